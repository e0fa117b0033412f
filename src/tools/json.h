// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// JSON for tools, behind an interface that costs nothing to compile.
//
//   Json topics = Json::array();
//   topics.add(Json::object().set("name", name).set("replicas", replicas));
//   out << topics.text();

#pragma once

#include <optional>
#include <string>
#include <vector>

#include "common/base/result.h"

namespace castellan::cli {

// A value to print: on one line, its members in the order in which they were set. Bytes that are no UTF-8 become
// U+FFFD.
class Json {
 public:
  Json();  // null
  Json(bool value);
  Json(int32_t value);
  Json(int64_t value);
  Json(size_t value);
  Json(double value);
  Json(const char* value);
  Json(std::string_view value);
  Json(const std::string& value);
  Json(const std::optional<std::string>& value);
  Json(std::optional<int64_t> value);
  Json(const std::vector<int32_t>& values);
  Json(const std::vector<std::string>& values);
  static Json array();
  static Json object();

  Json& add(const Json& element);                       // this must be an array
  Json& set(std::string_view name, const Json& value);  // this must be an object; set each name once
  const std::string& text() const { return text_; }

 private:
  Json& append(std::string_view text);
  std::string text_;
};

// A value that was read.
struct JsonNode {
  enum class Kind : uint8_t { null, boolean, number, string, array, object };

  Kind kind = Kind::null;
  std::string name;  // It is the key, if the parent is an object.
  std::string text;  // a string's content, or the JSON of another value
  std::vector<JsonNode> children;

  // The first value in the text, as Kafka's tools take it. Errors come from mistake() (tools/exceptions.h), in their
  // words.
  static Result<JsonNode> parse(std::string_view text);

  const JsonNode* find(std::string_view member) const;
  Result<const JsonNode*> at(std::string_view member, Kind wanted) const;
  Result<void> expect(Kind wanted) const;
  Result<int32_t> as_int() const;
  Result<std::string> string_at(std::string_view member) const;
  Result<int32_t> int_at(std::string_view member) const;
  Result<int64_t> long_at(std::string_view member) const;
};

}  // namespace castellan::cli
