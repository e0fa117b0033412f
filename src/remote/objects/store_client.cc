// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "remote/objects/store_client.h"

#include "remote/objects/format/keys.h"

namespace castellan::objects {

void StoreClient::open(const catalog::RemoteSegment& segment, const io::Done<StoredSegment>& done) {
  download<StoredSegment>(
      key_stem(segment, prefix()).append(manifest_suffix), {0, max_manifest_bytes},
      [segment, settings = settings_](BytesView text) { return StoredSegment::open(text, segment, *settings); }, done);
}

void StoreClient::read_owner(TopicId owner, const io::Done<Owner>& done) {
  download<Owner>(owner_key(prefix(), owner), {0, max_cluster_object_bytes}, decode_owner, done);
}

void StoreClient::read_description(TopicId topic, const io::Done<TopicDescription>& done) {
  download<TopicDescription>(description_key(prefix(), topic), {0, max_cluster_object_bytes}, decode_description, done);
}

void StoreClient::expect_byte(const std::string& key, uint64_t position, const io::Done<>& done) {
  store_.get(key, position, 1, completions_.on_loop<Bytes>([key, done](const Result<Bytes>& bytes) {
    if (!bytes) done(unexpected(bytes.error()));
    else if (bytes->empty()) done(fail(ErrorCode::CORRUPT_MESSAGE, "{} is too short", key));
    else done({});
  }));
}

void StoreClient::list(const std::string& prefix, const io::Done<Listing>& done) {
  store_.list(prefix, completions_.on_loop<Listing>(done));
}

void StoreClient::put(const std::string& key, Bytes content, const io::Done<>& done) {
  store_.put(key, std::move(content), completions_.on_loop(done));
}

void StoreClient::remove(const std::string& key, const io::Done<>& done) {
  store_.remove(key, completions_.on_loop(done));
}

}  // namespace castellan::objects
