// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The documents and headers of S3's responses, and the one document that a request has. Pure.
//
// An error is KAFKA_STORAGE_ERROR, and says what the response lacks.

#pragma once

#include "remote/stores/credentials/formats.h"
#include "remote/stores/s3/signature.h"

namespace castellan::stores {

struct Refusal {
  int status = 0;    // It is 0 if there was no response.
  std::string code;  // It is empty if the body is not an error document.
  std::string text;  // It has the status, the code and the store's message, for people.
};

// The text does not repeat any of `secrets`.
Refusal refusal_of(const HttpResponse& response, const Credentials& secrets);

// S3 may send the status 200 before it knows the result of a POST. The body then says what has happened.
bool has_root(const HttpResponse& response, std::string_view name);

// A proxy may send a page of its own with a status of success. It may even apply the request's range to that page.
bool is_html_page(const HttpResponse& response);

// S3 sends an ETag with each object.
bool describes_object(const HttpResponse& response);

// The bytes of a response to a GET with that range. It checks that they are the ones that were asked for.
Result<Bytes> range_of(HttpResponse response, uint64_t position, uint64_t length);

struct ListedObject {
  io::ObjectInfo info;
  std::string upload_id;
};

struct Page {
  std::vector<ListedObject> objects;
  Query next;  // These parameters ask for the next page. There are none on the last one.
};

Result<Page> parse_objects_page(BytesView body);  // ListObjectsV2
Result<Page> parse_uploads_page(BytesView body);  // ListMultipartUploads
Result<std::string> parse_upload_id(BytesView body);

struct UploadedPart {
  std::string etag;
  std::string crc32c;  // It is empty in an upload with MD5.
};

Bytes completion_document(const std::vector<UploadedPart>& parts);

}  // namespace castellan::stores
