// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "common/config/values.h"

#include "common/base/check.h"

namespace castellan::config {

Result<Values> Values::parse(Scope scope, const ConfigMap& given) {
  Values values;
  values.scope_ = scope;
  for (const Key& key : keys_of(scope)) {
    auto found = given.find(key.name);
    if (found == given.end()) {
      if (key.required) return fail(ErrorCode::INVALID_CONFIG, "Missing required configuration \"{}\" which has no default value.", key.name);
      continue;
    }
    TRY(Value value, parse_value(key, found->second));
    values.put(&key - keys_of(scope).data(), std::move(value));
  }
  return values;
}

const Value& Values::at(Scope scope, size_t index) const {
  CHECK(scope == scope_ && index < slots_.size(), "no key of this scope");
  return slots_[index] != 0 ? given_[slots_[index] - 1] : default_value(keys_of(scope)[index]);
}

void Values::put(size_t index, Value value) {
  uint16_t& slot = slots_.at(index);
  if (slot == 0) {
    given_.emplace_back();
    slot = static_cast<uint16_t>(given_.size());
  }
  given_[slot - 1] = std::move(value);
}

const Value& Values::value(AnyKey key) const { return at(Scope::broker, key.index()); }

void Values::set(AnyKey key, Value value) {
  CHECK(scope_ == Scope::broker, "{} is a broker's key", key);
  put(key.index(), std::move(value));
}

bool Values::is_null(AnyKey key) const { return std::holds_alternative<std::monostate>(value(key)); }

bool Values::boolean(BooleanKey key) const {
  auto* found = std::get_if<bool>(&value(key));
  CHECK(found != nullptr, "{} is null", key);
  return *found;
}

int64_t Values::integer(IntegerKey key) const {
  auto* found = std::get_if<int64_t>(&value(key));
  CHECK(found != nullptr, "{} is null", key);
  return *found;
}

std::optional<int64_t> Values::integer_or_null(IntegerKey key) const {
  if (is_null(key)) return std::nullopt;
  return integer(key);
}

double Values::real(RealKey key) const {
  auto* found = std::get_if<double>(&value(key));
  CHECK(found != nullptr, "{} is null", key);
  return *found;
}

const std::string& Values::text(TextKey key) const {
  auto* found = std::get_if<std::string>(&value(key));
  CHECK(found != nullptr, "{} is null", key);
  return *found;
}

std::optional<std::string> Values::text_or_null(TextKey key) const {
  if (is_null(key)) return std::nullopt;
  return text(key);
}

const std::vector<std::string>& Values::list(ListKey key) const {
  auto* found = std::get_if<std::vector<std::string>>(&value(key));
  CHECK(found != nullptr, "{} is null", key);
  return *found;
}

}  // namespace castellan::config
