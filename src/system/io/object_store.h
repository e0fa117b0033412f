// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A bucket of objects, as tiered storage sees it. remote/stores has S3 and a folder, and io/memory keeps the objects in
// memory and injects faults.
//
// Threads: every function may be called on any thread, and none of them blocks. Each callback runs at most once, on any
// thread, and never inside the call. It must not block. No callback runs after stop() has returned.
//
// Errors: RESOURCE_NOT_FOUND means that the store has no such object. Every other error is KAFKA_STORAGE_ERROR, and a
// write that has failed may still take effect later. A message names the key, and never contains a secret.

#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "common/base/bytes.h"
#include "common/base/result.h"

namespace castellan::io {

template <class T = void>
using Done = std::function<void(Result<T>)>;

struct ObjectInfo {
  std::string key;
  uint64_t size = 0;
  int64_t modified_ms = 0;
  bool is_unfinished = false;  // It is a multipart upload that was neither completed nor aborted.
};

// One object that is written in parts. It does not exist before complete() has succeeded. Destroying an upload that was
// not completed aborts it.
class ObjectUpload {
 public:
  virtual ~ObjectUpload() = default;
  // Parts join in the order of the calls, and several may be in flight. Each part but the last has at least
  // ObjectStore::part_bytes(). A success returns `part`, so that the caller can use its memory again.
  virtual void add_part(Bytes part, Done<Bytes> done) = 0;
  // All parts must have succeeded.
  virtual void complete(Done<> done) = 0;
};

class ObjectStore {
 public:
  virtual ~ObjectStore() = default;

  // The store rejects bytes that have changed on the way.
  virtual void put(std::string key, Bytes content, Done<> done) = 0;
  virtual std::shared_ptr<ObjectUpload> begin_upload(std::string key) = 0;
  virtual uint64_t part_bytes() const = 0;
  // It returns fewer than `length` bytes only where the object ends. A range behind the end is empty.
  virtual void get(std::string key, uint64_t position, uint64_t length, Done<Bytes> done) = 0;
  // It returns the object's size.
  virtual void head(std::string key, Done<uint64_t> done) = 0;
  // An absent object is a success.
  virtual void remove(std::string key, Done<> done) = 0;
  // It aborts the unfinished uploads of that key, also those of other processes.
  virtual void abort_uploads(std::string key, Done<> done) = 0;
  // It returns all objects and unfinished uploads whose key begins with `prefix`, in the order of their keys.
  virtual void list(std::string prefix, Done<std::vector<ObjectInfo>> done) = 0;
  // It cancels what is in flight, and returns promptly. Later calls do nothing.
  virtual void stop() = 0;
};

}  // namespace castellan::io
