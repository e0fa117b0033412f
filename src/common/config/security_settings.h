// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The ssl.* and sasl.* settings as one listener or one client sees them. The most particular spelling holds:
//
//   listener.name.internal.plain.sasl.jaas.config      this listener, this mechanism
//   listener.name.internal.ssl.keystore.location       this listener
//   ssl.keystore.location                              all; a client's have no prefix
//
// Types and defaults are those of the broker's table. Pure; a value that is cheap to copy.

#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <vector>

#include "common/config/properties.h"
#include "common/config/typed_key.h"

namespace castellan::config {

class SecuritySettings {
 public:
  // `listener` empty: a client's. INVALID_CONFIG for a value that its key cannot have, and for a Java class that is
  // not Apache Kafka's own: what it would forbid would be allowed here.
  static Result<SecuritySettings> of(ConfigMap given, std::string_view listener = {});
  SecuritySettings of_mechanism(std::string_view mechanism) const;

  const std::string& listener() const { return listener_; }  // in lower case
  // The spelling that holds, for messages; the key itself when it is not given.
  std::string name_of(AnyKey key) const { return spelling_of(key); }
  // The most particular spelling, and whether it is given so.
  std::string own_name(AnyKey key) const { return prefixed(key); }
  bool has_own(AnyKey key) const { return given_->contains(own_name(key)); }

  // Without blanks at its ends, as Kafka has even passwords. Null is empty.
  std::string text(AnyKey key) const;
  std::optional<std::string> text_or_null(AnyKey key) const;
  std::vector<std::string> list(ListKey key) const { return split_list(text(key)); }
  int64_t integer(IntegerKey key) const;                         // null is 0
  std::chrono::milliseconds milliseconds(IntegerKey key) const;  // none to a hundred years
  double real(RealKey key) const;
  bool boolean(BooleanKey key) const;
  // A property that only clients have, such as sasl.mechanism. The table lacks it, so it has no default.
  std::optional<std::string> client_property(std::string_view name) const;

  // INVALID_CONFIG: "the.key: why".
  std::unexpected<Error> refuse(AnyKey key, std::string_view why) const;

 private:
  std::string prefixed(std::string_view key) const;
  std::string spelling_of(std::string_view key) const;
  Value value(AnyKey key) const;

  std::shared_ptr<const ConfigMap> given_;
  std::string listener_;
  std::string mechanism_;
};

// Whether a listener's key, without its prefix, says which keystore or truststore it has. These change while it runs.
bool names_a_store(std::string_view key);

}  // namespace castellan::config
