// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Which topics of a bucket a command concerns, by --topic, --exclude-topics and --owner. Values.

#pragma once

#include <ostream>

#include "remote/objects/survey/bucket_index.h"
#include "tools/arguments/parsed.h"

namespace castellan::cli::restore {

// `given` is the topic's name, or its folder in the bucket, which is NAME-ID.
bool names_topic(std::string_view given, const std::string& name, TopicId id);

class TopicChoice {
 public:
  explicit TopicChoice(const Parsed& parsed);

  bool includes(const std::string& name, TopicId id) const;
  // Fails if --exclude-topics names a topic that the bucket lacks.
  Result<void> check_exclusions(const objects::BucketIndex& index) const;
  // Returns the owners whose topics are restored. The zero id stands for topics without a description. If the included
  // topics have unrelated owners, `given` must choose one of them. Otherwise it prints them, and fails.
  Result<std::set<TopicId>> choose_owners(const objects::BucketIndex& index, const std::vector<std::string>& given,
                                          std::ostream& out) const;

 private:
  std::vector<std::string> wanted_;
  std::vector<std::string> excluded_;
};

// Returns the words that name an owner to the operator.
std::string describe_owner(const objects::BucketIndex& index, TopicId id);

}  // namespace castellan::cli::restore
