// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A response of an S3 server. The first line is its Content-Range, and the rest is its body.

#include "common/base/check.h"
#include "remote/stores/s3/responses.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace castellan;
  using namespace castellan::stores;
  const std::string_view text = as_text({data, size});
  const size_t end = std::min(text.find('\n'), text.size());
  const HttpResponse response{206,
                              {{"content-range", std::string(text.substr(0, end))}},
                              to_bytes(text.substr(std::min(end + 1, text.size())))};

  const Refusal refusal = refusal_of(response, {.secret = "SECRET"});
  CHECK(!refusal.text.contains("SECRET") && !refusal.text.contains('\n'));
  for (const auto& page : {parse_objects_page(response.body), parse_uploads_page(response.body)}) {
    if (!page) continue;
    for (const ListedObject& object : page->objects) CHECK(!object.info.key.empty());
    // What a server has chosen cannot break the next request's URL.
    CHECK(parse_url("http://store/" + query_text(page->next)));
  }
  if (const auto id = parse_upload_id(response.body)) CHECK(!id->empty());
  if (const auto range = range_of(response, 2, 5)) CHECK(!range->empty() && range->size() <= 5);
  CHECK(has_root({.body = completion_document({{.etag = std::string(text.substr(0, std::min(end, text.find('\0'))))}})},
                 "CompleteMultipartUpload"));
  return 0;
}
