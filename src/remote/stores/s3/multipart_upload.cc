// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "remote/stores/s3/multipart_upload.h"

namespace castellan::stores {
namespace {

// Its functions run on the transport's thread. Each request in flight keeps it alive.
class UploadState : public std::enable_shared_from_this<UploadState> {
 public:
  UploadState(std::shared_ptr<S3Client> client, std::string key, ChecksumPolicy policy)
      : client_(std::move(client)), key_(std::move(key)), policy_(std::move(policy)) {}

  // If this fails, ObjectStore::abort_uploads finds the upload later.
  ~UploadState() {
    if (id_.empty() || is_completed_) return;
    client_->post(
        [&client = *client_, request = abort_request(key_, id_)] { client.call(request, [](const S3Reply&) {}); });
  }

  S3Client& client() { return *client_; }

  void add_part(std::shared_ptr<const Bytes> body, io::Done<> done) {
    Part part{parts_.size(), std::move(body), std::move(done)};
    parts_.emplace_back();
    if (failure_) return part.done(unexpected(*failure_));
    if (!id_.empty()) return send(std::move(part));
    waiting_.push_back(std::move(part));
    if (parts_.size() == 1) create();
  }

  void complete(const io::Done<>& done) {
    if (parts_.empty()) {  // S3 refuses an upload without parts.
      return add_part(std::make_shared<Bytes>(), [self = shared_from_this(), done](const Result<void>& added) {
        added ? self->complete(done) : done(added);
      });
    }
    if (std::ranges::any_of(parts_, [](const UploadedPart& part) { return part.etag.empty(); }))
      return done(client_->failure("upload", key_, Refusal{.text = "a part has not been stored"}));
    S3Request request{.method = "POST",
                      .key = key_,
                      .query = {{"uploadId", id_}},
                      .headers = {{"content-type", "application/xml"}},
                      .body = std::make_shared<Bytes>(completion_document(parts_)),
                      .result = "CompleteMultipartUploadResult"};
    call(std::move(request), [this, done](const S3Reply& reply) {
      is_completed_ = reply.has_value();
      done(reply ? Result<void>() : client_->failure("complete the upload of", key_, reply.error()));
    });
  }

 private:
  struct Part {
    size_t index;
    std::shared_ptr<const Bytes> body;
    io::Done<> done;
  };

  void call(S3Request request, std::function<void(const S3Reply&)> done) {
    client_->call(std::move(request), [this, self = shared_from_this(), done = std::move(done)](const S3Reply& reply) {
      if (!reply && checksum_ == Checksum::crc32c) policy_.on_crc32c_failure(reply.error());
      done(reply);
    });
  }

  void create() {
    checksum_ = policy_.choose();
    S3Request request{
        .method = "POST", .key = key_, .query = {{"uploads", ""}}, .result = "InitiateMultipartUploadResult"};
    if (checksum_ == Checksum::crc32c) request.headers["x-amz-checksum-algorithm"] = "CRC32C";
    if (const auto& name = client_->settings().storage_class; !name.empty())
      request.headers["x-amz-storage-class"] = name;
    call(std::move(request), [this](const S3Reply& reply) {
      const auto id =
          reply ? parse_upload_id(reply->body) : fail(ErrorCode::KAFKA_STORAGE_ERROR, "{}", reply.error().text);
      if (id) id_ = *id;
      else failure_ = client_->failure("begin the upload of", key_, id.error()).error();
      for (Part& part : std::exchange(waiting_, {})) id ? send(std::move(part)) : part.done(unexpected(*failure_));
    });
  }

  void send(Part part) {
    const std::string checksum = checksum_of(checksum_, *part.body);
    if (checksum_ == Checksum::crc32c) parts_[part.index].crc32c = checksum;
    S3Request request{.method = "PUT",
                      .key = key_,
                      .query = {{"partNumber", std::to_string(part.index + 1)}, {"uploadId", id_}},
                      .headers = {{checksum_header(checksum_), checksum}},
                      .body = std::move(part.body)};
    call(std::move(request), [this, part](const S3Reply& reply) {
      if (reply) parts_[part.index].etag = reply->header("etag");
      if (!parts_[part.index].etag.empty()) return part.done({});
      const Refusal refusal{.text = reply ? "the response has no ETag" : reply.error().text};
      failure_ = client_->failure(fmt::format("upload part {} of", part.index + 1), key_, refusal).error();
      part.done(unexpected(*failure_));
    });
  }

  std::shared_ptr<S3Client> client_;
  std::string key_;
  ChecksumPolicy policy_;
  Checksum checksum_ = Checksum::md5;
  std::string id_;
  std::vector<UploadedPart> parts_;
  std::vector<Part> waiting_;  // These wait for the id.
  std::optional<Error> failure_;
  bool is_completed_ = false;
};

class MultipartUpload final : public io::ObjectUpload {
 public:
  explicit MultipartUpload(std::shared_ptr<UploadState> state) : state_(std::move(state)) {}

  void add_part(Bytes part, io::Done<Bytes> done) override {
    state_->client().post([state = state_, body = std::make_shared<Bytes>(std::move(part)), done = std::move(done)] {
      // No transfer reads the body after its response.
      state->add_part(body, [body, done](const Result<void>& added) {
        done(added ? Result<Bytes>(std::move(*body)) : unexpected(added.error()));
      });
    });
  }

  void complete(io::Done<> done) override {
    state_->client().post([state = state_, done = std::move(done)] { state->complete(done); });
  }

 private:
  std::shared_ptr<UploadState> state_;
};

}  // namespace

std::shared_ptr<io::ObjectUpload> make_multipart_upload(std::shared_ptr<S3Client> client, std::string key,
                                                        ChecksumPolicy policy) {
  return std::make_shared<MultipartUpload>(
      std::make_shared<UploadState>(std::move(client), std::move(key), std::move(policy)));
}

S3Request abort_request(const std::string& key, const std::string& id) {
  return {.method = "DELETE", .key = key, .query = {{"uploadId", id}}};
}

}  // namespace castellan::stores
