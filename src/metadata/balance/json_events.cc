// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/balance/json_events.h"

// This header compiles the library, and includes its parser.
#include <boost/json/src.hpp>

namespace castellan::balance {

namespace {

constexpr size_t max_json_depth = 1000;  // The parser recurses.

// The handler of boost::json::basic_parser. A string with escapes arrives in parts.
class JsonHandler {
 public:
  using Code = boost::system::error_code;
  using View = boost::json::string_view;
  static constexpr size_t max_array_size = SIZE_MAX, max_object_size = SIZE_MAX;
  static constexpr size_t max_string_size = SIZE_MAX, max_key_size = SIZE_MAX;

  explicit JsonHandler(JsonEvents* events) : events_(*events) {}

  bool on_null(Code& code) { return go_on(events_.null(), code); }
  bool on_bool(bool value, Code& code) { return go_on(events_.boolean(value), code); }
  bool on_int64(int64_t value, View /*text*/, Code& code) { return go_on(events_.number_integer(value), code); }
  bool on_uint64(uint64_t value, View text, Code& code) {
    return on_int64(static_cast<int64_t>(std::min<uint64_t>(value, INT64_MAX)), text, code);
  }
  bool on_double(double value, View /*text*/, Code& code) { return go_on(events_.number_float(value), code); }
  bool on_string(View last, size_t size, Code& code) { return go_on(events_.string(whole(last, size)), code); }
  bool on_key(View last, size_t size, Code& code) { return go_on(events_.key(whole(last, size)), code); }
  bool on_string_part(View part, size_t size, Code& /*code*/) { return add_part(part, size); }
  bool on_key_part(View part, size_t size, Code& /*code*/) { return add_part(part, size); }
  bool on_object_begin(Code& code) { return go_on(events_.start_object(), code); }
  bool on_object_end(size_t /*size*/, Code& code) { return go_on(events_.end_object(), code); }
  bool on_array_begin(Code& code) { return go_on(events_.start_array(), code); }
  bool on_array_end(size_t /*size*/, Code& code) { return go_on(events_.end_array(), code); }

  static bool on_document_begin(Code& /*code*/) { return true; }
  static bool on_document_end(Code& /*code*/) { return true; }
  static bool on_number_part(View /*part*/, Code& /*code*/) { return true; }
  static bool on_comment_part(View /*part*/, Code& /*code*/) { return true; }
  static bool on_comment(View /*last*/, Code& /*code*/) { return true; }

 private:
  static bool go_on(bool is_accepted, Code& code) {
    if (!is_accepted) code = boost::json::error::syntax;
    return is_accepted;
  }
  // `size` counts this part and the earlier ones of its string.
  bool add_part(View part, size_t size) {
    parts_.resize(size - part.size());
    parts_.append(part.data(), part.size());
    return true;
  }
  std::string_view whole(View last, size_t size) {
    if (last.size() == size) return {last.data(), last.size()};
    add_part(last, size);
    return parts_;
  }

  JsonEvents& events_;
  std::string parts_;
};

}  // namespace

Result<void> parse_json(std::string_view text, JsonEvents& events) {
  constexpr std::string_view byte_order_mark = "\xef\xbb\xbf";
  size_t position = text.starts_with(byte_order_mark) ? byte_order_mark.size() : 0;
  const std::string_view document = text.substr(position);
  boost::json::parse_options options;
  options.max_depth = max_json_depth;
  boost::json::basic_parser<JsonHandler> parser(options, &events);
  boost::system::error_code code;
  position += parser.write_some(false, document.data(), document.size(), code);
  if (code == boost::json::error::too_deep)
    return fail(ErrorCode::INVALID_REQUEST, "the text is nested more than {} levels deep", max_json_depth);
  if (code || position < text.size())
    return fail(ErrorCode::INVALID_REQUEST, "the text is no valid JSON at byte {}", position + 1);
  return {};
}

}  // namespace castellan::balance
