// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "remote/stores/s3/responses.h"

#include <pugixml.hpp>

#include "common/base/parse_number.h"
#include "common/base/trimmed.h"
#include "common/base/words.h"

namespace castellan::stores {
namespace {

// The node is empty if the body is not XML. pugixml expands no entities of a document type.
pugi::xml_node load_root(pugi::xml_document& document, BytesView body) {
  // White space that kept the connection alive may come first.
  const std::string_view text = trimmed(as_text(body), " \t\r\n");
  const bool is_xml = document.load_buffer(text.data(), text.size(), pugi::parse_default, pugi::encoding_utf8);
  return is_xml ? document.document_element() : pugi::xml_node();
}

Result<pugi::xml_node> load_document(pugi::xml_document& document, BytesView body, std::string_view name) {
  const pugi::xml_node root = load_root(document, body);
  if (root.name() != name) return fail(ErrorCode::KAFKA_STORAGE_ERROR, "the response is not a {}", name);
  return root;
}

io::ObjectInfo listed_info(const pugi::xml_node& entry, const char* time) {
  return {.key = entry.child_value("Key"),
          .modified_ms = parse_iso_time(entry.child_value(time)).value_or(WallTime()).milliseconds};
}

bool is_truncated(const pugi::xml_node& root) { return words::lower_case(root.child_value("IsTruncated")) == "true"; }

bool has_html_type(const HttpResponse& response) {
  return words::lower_case(response.header("content-type")).starts_with("text/html");
}

std::string xml_escaped(std::string_view text) {
  std::string escaped;
  for (const char c : text) escaped += c == '&' ? "&amp;" : c == '<' ? "&lt;" : c == '>' ? "&gt;" : std::string(1, c);
  return escaped;
}

}  // namespace

Refusal refusal_of(const HttpResponse& response, const Credentials& secrets) {
  pugi::xml_document document;
  const pugi::xml_node root = load_root(document, response.body);
  // STS wraps the element in an ErrorResponse.
  const pugi::xml_node error = root.name() == std::string_view("Error") ? root : root.child("Error");
  Refusal refusal{response.status, error.child_value("Code"), fmt::format("HTTP status {}", response.status)};
  if (!refusal.code.empty()) refusal.text += fmt::format(", {}: {}", refusal.code, error.child_value("Message"));
  if (const auto region = response.header("x-amz-bucket-region"); !region.empty() && response.status <= 400)
    refusal.text += fmt::format(" (the bucket's s3.region is {})", region);
  refusal.text = words::printable(without_secrets(std::move(refusal.text), secrets), 400);
  return refusal;
}

bool has_root(const HttpResponse& response, std::string_view name) {
  pugi::xml_document document;
  return load_root(document, response.body).name() == name;
}

// Some stores give that type to each response without a body.
bool is_html_page(const HttpResponse& response) { return has_html_type(response) && !response.body.empty(); }

bool describes_object(const HttpResponse& response) {
  return !response.header("etag").empty() && !has_html_type(response);
}

Result<Bytes> range_of(HttpResponse response, uint64_t position, uint64_t length) {
  const uint64_t size = response.body.size();
  if (response.status == 200 && response.header("content-range").empty() && !describes_object(response))
    return fail(ErrorCode::KAFKA_STORAGE_ERROR, "the response is not an object: it is HTML, or has no ETag");
  // A server may respond to a range that covers the object as if there were no range.
  if (response.status == 200 && position == 0 && size <= length &&
      parse_number<uint64_t>(response.header("content-length")) == size)
    return std::move(response.body);
  std::string_view range = response.header("content-range");
  const bool has_range = size > 0 && words::skip(range, fmt::format("bytes {}-{}/", position, position + size - 1));
  if (has_range && (size == length || (size < length && parse_number<uint64_t>(range) == position + size)))
    return std::move(response.body);
  return fail(ErrorCode::KAFKA_STORAGE_ERROR,
              "the response has {} bytes and the range '{}', but {} bytes at position {} were asked for", size,
              words::printable(response.header("content-range"), 80), length, position);
}

Result<Page> parse_objects_page(BytesView body) {
  pugi::xml_document document;
  TRY(const pugi::xml_node root, load_document(document, body, "ListBucketResult"));
  Page page;
  for (const pugi::xml_node entry : root.children("Contents")) {
    io::ObjectInfo info = listed_info(entry, "LastModified");
    const auto size = parse_number<uint64_t>(entry.child_value("Size"));
    if (info.key.empty() || !size) return fail(ErrorCode::KAFKA_STORAGE_ERROR, "a listed object has no key or no size");
    info.size = *size;
    page.objects.push_back({std::move(info)});
  }
  if (!is_truncated(root)) return page;
  const std::string token = root.child_value("NextContinuationToken");
  if (token.empty()) return fail(ErrorCode::KAFKA_STORAGE_ERROR, "a truncated listing has no NextContinuationToken");
  page.next = {{"continuation-token", token}};
  return page;
}

Result<Page> parse_uploads_page(BytesView body) {
  pugi::xml_document document;
  TRY(const pugi::xml_node root, load_document(document, body, "ListMultipartUploadsResult"));
  Page page;
  for (const pugi::xml_node entry : root.children("Upload")) {
    ListedObject upload{listed_info(entry, "Initiated"), entry.child_value("UploadId")};
    if (upload.info.key.empty() || upload.upload_id.empty())
      return fail(ErrorCode::KAFKA_STORAGE_ERROR, "a listed upload has no key or no id");
    upload.info.is_unfinished = true;
    page.objects.push_back(std::move(upload));
  }
  if (!is_truncated(root)) return page;
  page.next = {{"key-marker", root.child_value("NextKeyMarker")},
               {"upload-id-marker", root.child_value("NextUploadIdMarker")}};
  std::erase_if(page.next, [](const auto& marker) { return marker.second.empty(); });
  if (page.next.empty()) return fail(ErrorCode::KAFKA_STORAGE_ERROR, "a truncated listing has no NextKeyMarker");
  return page;
}

Result<std::string> parse_upload_id(BytesView body) {
  pugi::xml_document document;
  TRY(const pugi::xml_node root, load_document(document, body, "InitiateMultipartUploadResult"));
  std::string id = root.child_value("UploadId");
  if (id.empty()) return fail(ErrorCode::KAFKA_STORAGE_ERROR, "the response has no UploadId");
  return id;
}

Bytes completion_document(const std::vector<UploadedPart>& parts) {
  std::string text = R"(<CompleteMultipartUpload xmlns="http://s3.amazonaws.com/doc/2006-03-01/">)";
  for (size_t i = 0; i < parts.size(); ++i) {
    text += fmt::format("<Part><PartNumber>{}</PartNumber><ETag>{}</ETag>", i + 1, xml_escaped(parts[i].etag));
    if (!parts[i].crc32c.empty()) text += fmt::format("<ChecksumCRC32C>{}</ChecksumCRC32C>", parts[i].crc32c);
    text += "</Part>";
  }
  return to_bytes(text + "</CompleteMultipartUpload>");
}

}  // namespace castellan::stores
