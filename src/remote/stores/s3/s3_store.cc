// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "remote/stores/s3/s3_store.h"

#include <algorithm>

#include "common/base/parse_number.h"
#include "common/base/words.h"
#include "common/logging/logger.h"
#include "remote/stores/s3/multipart_upload.h"

namespace castellan::stores {
namespace {

using Listed = std::vector<ListedObject>;

// The object exists, and ends at or before the first byte of the range.
bool is_behind_end(const S3Reply& reply) { return !reply && reply.error().code == "InvalidRange"; }

// The store may not support the request's checksum. Some stores leave its header out of their signature.
bool may_refuse_checksum(const Refusal& refusal) {
  return refusal.status == 501 || refusal.code == "SignatureDoesNotMatch" ||
         (refusal.status == 400 && !refusal.code.contains("Token") && refusal.code != "RequestTimeout");
}

// Tasks and callbacks refer to `this`: the destructor stops the transport.
class S3Store final : public io::ObjectStore {
 public:
  S3Store(std::shared_ptr<S3Client> client, std::string probe_key)
      : client_(std::move(client)), probe_key_(std::move(probe_key)) {
    if (client_->settings().uses_only_md5) probe_ = Probe::needs_md5;
  }
  ~S3Store() override { stop(); }

  void put(std::string key, Bytes content, io::Done<> done) override {
    client_->post([this, key, body = std::make_shared<const Bytes>(std::move(content)), done] {
      const Checksum kind = choose_checksum();
      S3Request request{
          .method = "PUT", .key = key, .headers = {{checksum_header(kind), checksum_of(kind, *body)}}, .body = body};
      if (const auto& name = client_->settings().storage_class; !name.empty())
        request.headers["x-amz-storage-class"] = name;
      client_->call(std::move(request), [this, key, done](const S3Reply& reply) {
        done(reply ? Result<void>() : client_->failure("upload", key, Refusal{.text = reply.error().text}));
      });
    });
  }

  std::shared_ptr<io::ObjectUpload> begin_upload(std::string key) override {
    return make_multipart_upload(
        client_, std::move(key),
        {.choose = [this] { return refuses_multipart_crc32c_ ? Checksum::md5 : choose_checksum(); },
         .on_crc32c_failure = [this](const Refusal& refusal) { on_multipart_failure(refusal); }});
  }

  uint64_t part_bytes() const override { return client_->settings().part_bytes; }

  void get(std::string key, uint64_t position, uint64_t length, io::Done<Bytes> done) override {
    if (length == 0) {  // HTTP has no empty range.
      return head(std::move(key),
                  [done](const Result<uint64_t>& size) { done(size ? Result<Bytes>() : unexpected(size.error())); });
    }
    client_->post([=, this] {
      client_->call(range_request(key, position, length), [=, this](S3Reply reply) {
        if (is_behind_end(reply)) return done(Bytes());
        if (!reply) return done(client_->failure("read", key, reply.error()));
        auto bytes = range_of(std::move(*reply), position, length);
        if (!bytes) return done(client_->failure("read", key, bytes.error()));
        done(std::move(bytes));
      });
    });
  }

  void head(std::string key, io::Done<uint64_t> done) override {
    client_->post([=, this] {
      client_->call({.method = "HEAD", .key = key}, [=, this](const S3Reply& reply) {
        if (reply ? !describes_object(*reply) : reply.error().status / 100 == 4) return head_by_get(key, done);
        if (!reply) return done(client_->failure("find", key, reply.error()));
        report_size(key, reply->header("content-length"), done);
      });
    });
  }

  void remove(std::string key, io::Done<> done) override {
    client_->post([=, this] {
      // A DELETE without a key would be one of the bucket.
      if (key.empty()) return done(client_->failure("delete", key, Refusal{.text = "the key is empty"}));
      client_->call({.method = "DELETE", .key = key}, [=, this](const S3Reply& reply) {
        done(reply || reply.error().code == "NoSuchKey" ? Result<void>()
                                                        : client_->failure("delete", key, reply.error()));
      });
    });
  }

  void abort_uploads(std::string key, io::Done<> done) override {
    client_->post([=, this] {
      list_pages({{"uploads", ""}, {"prefix", key}}, std::make_shared<Listed>(), [=, this](Result<Listed> uploads) {
        if (!uploads) return done(unexpected(uploads.error()));
        std::erase_if(*uploads, [&](const ListedObject& upload) { return upload.info.key != key; });
        abort_each(std::make_shared<Listed>(std::move(*uploads)), done);
      });
    });
  }

  void list(std::string prefix, io::Done<std::vector<io::ObjectInfo>> done) override {
    const auto report = [this, prefix, done](Result<Listed> listed) {
      if (!listed) return done(unexpected(listed.error()));
      std::vector<io::ObjectInfo> found;
      for (ListedObject& object : *listed) {
        // A caller would take an object under a changed key for one that nobody needs.
        if (!object.info.key.starts_with(prefix)) {
          const auto why = fmt::format("the store changes keys, and lists {}", words::printable(object.info.key, 400));
          return done(client_->failure("list", prefix, Refusal{.text = why}));
        }
        found.push_back(std::move(object.info));
      }
      std::ranges::stable_sort(found, {}, &io::ObjectInfo::key);
      done(std::move(found));
    };
    client_->post([=, this] {
      list_pages(
          {{"list-type", "2"}, {"prefix", prefix}}, std::make_shared<Listed>(), [=, this](Result<Listed> objects) {
            if (!objects) return report(std::move(objects));
            list_pages({{"uploads", ""}, {"prefix", prefix}}, std::make_shared<Listed>(std::move(*objects)), report);
          });
    });
  }

  void stop() override { client_->stop(); }

 private:
  enum class Probe { due, running, checks_crc32c, needs_md5 };

  static S3Request range_request(const std::string& key, uint64_t position, uint64_t length) {
    constexpr uint64_t max_object_bytes = uint64_t{1} << 42, max_error_bytes = 64 << 10;
    const std::string last = length < max_object_bytes ? std::to_string(position + length - 1) : "";
    return {.method = "GET",
            .key = key,
            .headers = {{"range", fmt::format("bytes={}-{}", position, last)}},
            .max_response_bytes = std::clamp<uint64_t>(length, max_error_bytes, UINT32_MAX)};
  }

  // A response to HEAD has no body. Only a body tells a missing object from a missing bucket, or names a reason.
  void head_by_get(const std::string& key, const io::Done<uint64_t>& done) {
    client_->call(range_request(key, 0, 1), [=, this](const S3Reply& reply) {
      if (is_behind_end(reply)) return done(uint64_t{0});
      if (!reply) return done(client_->failure("find", key, reply.error()));
      const std::string_view range = reply->header("content-range");
      report_size(key, range.substr(range.rfind('/') + 1), done);
    });
  }

  void report_size(const std::string& key, std::string_view text, const io::Done<uint64_t>& done) {
    if (const auto size = parse_number<uint64_t>(text)) return done(*size);
    done(client_->failure("find", key, Refusal{.text = "the response has no size"}));
  }

  // It adds the entries of this page and of all later ones to `found`.
  void list_pages(const Query& query, const std::shared_ptr<Listed>& found, const io::Done<Listed>& done) {
    const bool of_uploads = query.contains("uploads");
    S3Request request{.method = "GET", .query = query};
    request.result = of_uploads ? "ListMultipartUploadsResult" : "ListBucketResult";
    client_->call(std::move(request), [=, this](const S3Reply& reply) {
      if (!reply && of_uploads && refuses_cleanup(reply.error())) return done(std::move(*found));
      const auto refuse = [&](const std::string& why, const std::string& code = {}) {
        done(client_->failure(of_uploads ? "list the uploads of" : "list", query.at("prefix"),
                              Refusal{.code = code, .text = why}));
      };
      if (!reply) return refuse(reply.error().text, reply.error().code);
      auto page = of_uploads ? parse_uploads_page(reply->body) : parse_objects_page(reply->body);
      if (!page) return refuse(page.error().message);
      std::ranges::move(page->objects, std::back_inserter(*found));
      if (page->next.empty()) return done(std::move(*found));
      page->next.insert(query.begin(), query.end());
      if (page->next == query) return refuse("the store repeats a page");
      list_pages(page->next, found, done);
    });
  }

  // A store that never lists or aborts uploads must not block the deletion of segments. Aiven's plug-in lists none.
  bool refuses_cleanup(const Refusal& refusal) {
    const bool is_transient = refusal.status == 408 || refusal.status == 429 || refusal.code.contains("Token") ||
                              refusal.code.starts_with("RequestTime");
    if (is_transient || (refusal.status != 501 && refusal.status / 100 != 4)) return false;
    std::call_once(warned_of_uploads_, [&] {
      logging::server.warn(
          "the object store does not list or abort multipart uploads ({}), so those that a crash leaves are not "
          "removed. Allow s3:ListBucketMultipartUploads and s3:AbortMultipartUpload, or add a lifecycle rule",
          refusal.text);
    });
    return true;
  }

  void abort_each(const std::shared_ptr<Listed>& uploads, const io::Done<>& done) {
    if (uploads->empty()) return done({});
    const ListedObject upload = std::move(uploads->back());
    uploads->pop_back();
    client_->call(abort_request(upload.info.key, upload.upload_id), [=, this](const S3Reply& reply) {
      const bool is_gone = reply || reply.error().code == "NoSuchUpload" || reply.error().code == "NoSuchKey";
      if (is_gone || refuses_cleanup(reply.error())) return abort_each(uploads, done);
      done(client_->failure("abort the upload of", upload.info.key, reply.error()));
    });
  }

  // No write waits for the probe.
  Checksum choose_checksum() {
    if (probe_ == Probe::due) {
      probe_ = Probe::running;
      S3Request request{
          .method = "PUT",
          .key = probe_key_,
          .headers = {{checksum_header(Checksum::crc32c), checksum_of(Checksum::crc32c, as_bytes("other"))}},
          .body = std::make_shared<Bytes>(to_bytes("probe")),
          .is_probe = true};
      client_->call(std::move(request), [this](const S3Reply& reply) { on_probe(reply); });
    }
    return probe_ == Probe::checks_crc32c ? Checksum::crc32c : Checksum::md5;
  }

  void on_probe(const S3Reply& reply) {
    const Refusal refusal = reply ? Refusal() : reply.error();
    if (refusal.code == "BadDigest" || refusal.code == "XAmzContentChecksumMismatch") {
      probe_ = Probe::checks_crc32c;
    } else if (reply || refusal.code == "AccessDenied" || may_refuse_checksum(refusal)) {
      probe_ = Probe::needs_md5;
      logging::server.info("the object store has not rejected a wrong CRC-32C, so uploads use MD5");
      if (reply) client_->call({.method = "DELETE", .key = probe_key_}, [](const S3Reply&) {});
    } else {
      probe_ = Probe::due;
    }
  }

  void on_multipart_failure(const Refusal& refusal) {
    if (!may_refuse_checksum(refusal) || std::exchange(refuses_multipart_crc32c_, true)) return;
    logging::server.info("the object store has refused a multipart upload with CRC-32C, so later ones use MD5");
  }

  const std::shared_ptr<S3Client> client_;
  const std::string probe_key_;
  // These two belong to the transport's thread.
  Probe probe_ = Probe::due;
  bool refuses_multipart_crc32c_ = false;
  std::once_flag warned_of_uploads_;
};

}  // namespace

std::unique_ptr<io::ObjectStore> make_s3_store(std::unique_ptr<Transport> transport, S3Settings settings,
                                               CredentialSource source, const std::string& key_prefix, uint64_t seed) {
  auto client = std::make_shared<S3Client>(std::move(transport), std::move(settings), std::move(source), seed);
  return std::make_unique<S3Store>(std::move(client), key_prefix + "castellan/checksum-probe");
}

}  // namespace castellan::stores
