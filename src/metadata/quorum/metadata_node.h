// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The metadata half of a node: the quorum's replica with its log on disk, the image of the metadata, and the controller when this
// replica leads. Everything else asks it through this class.
//
//   TRY(auto node, MetadataNode::open(surroundings, options));      // reads the disk; blocks; errors name the file
//   node->add_reader(&reader);                                      // images for a broker's threads
//   node->start();                                                  // from now on the two loops run
//   node->handle({.api_key = 19, ...}, [](Result<Bytes> body) {...});
//   node->stop([] { ... });                                         // hands leadership over, syncs, closes
//
// Threads: two loops, `raft` (core and metadata log) and `metadata` (image and controller), each on the executor it was given.
// handle, start, stop and the small questions may be called on any thread; answers come on a thread of this class and must not block.
//
// The caller holds the lock of the metadata directory before it opens this.

#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "common/base/bytes.h"
#include "common/base/ids.h"
#include "common/base/result.h"
#include "common/base/time.h"
#include "common/config/server_config.h"
#include "common/logging/logger.h"
#include "metadata/authorizer/rights.h"
#include "metadata/quorum/executor.h"
#include "metadata/quorum/image_reader.h"
#include "metadata/raft/types.h"
#include "system/io/channel.h"
#include "system/io/clock.h"
#include "system/io/connector.h"
#include "system/io/file.h"

namespace castellan::metrics {
class Registry;
}

namespace castellan::security {
class DecisionLog;
}

namespace castellan::quorum {

class MetadataLoop;
class RaftLoop;
struct QuorumReport;

struct Surroundings {
  io::FileSystem& files;
  io::Clock& clock;
  io::Channel* channel = nullptr;  // to other nodes, called on the raft executor; none: there are no others
  Executor& raft;
  Executor& metadata;
  Executor& log_sync;  // blocks in fdatasync of the metadata log and of quorum-state
  Executor& workers;    // blocks in what is short: cold reads, pieces of snapshots for others, small files
  Executor& snapshots;  // blocks in whole snapshots and the balancer's plans, which may take many seconds
  io::Connector* connector = nullptr;  // for controllers, to see at once that a broker is gone; none: its session tells
};

struct Options {
  config::ServerConfigPtr config;
  std::string cluster_id;
  std::string directory;         // metadata.log.dir
  DirectoryId directory_id;      // of its meta.properties
  // The controller listeners, by upper-case name, as other nodes reach them; none on a broker.
  raft::Endpoints controller_listeners;
  // The known addresses of those listeners: the advertised ones and the bound ones. A wildcard has this machine's name.
  std::vector<raft::Endpoint> own_addresses;
  uint64_t seed = 0;
  // While this replica does not lead, so long may committed records wait for others, to be applied together with them. For a
  // node whose image nobody waits for; a new leader applies what is waiting at once.
  Duration standby_patience{0};
  std::optional<size_t> slice_size;  // instead of controller::Settings::slice_size, for tests
  metrics::Registry* metrics = nullptr;  // where a controller counts; none: nowhere
  // Writes a line for the operator. Any thread.
  std::function<void(logging::Level level, const std::string& line)> print;
  // The same for the controller's decisions, and for the authorizer's denials. None: `print`.
  std::function<void(logging::Level level, const std::string& line)> print_controller, print_denial;
  const security::DecisionLog* decisions = nullptr;  // outlives the node; none: the authorizer logs only denials
  // The node cannot go on (a disk error on the metadata directory, a quorum that contradicts itself). Called once.
  std::function<void(const std::string& reason)> fatal;
  // Each image, on the metadata loop. No reply waits for what follows from it, as it would for an ImageReader. Must be quick.
  std::function<void(const image::Image&)> published;
  // Once, within open(), where it is set: see metadata/quorum/logged_access.h.
  std::function<void(const image::Image&)> logged_access;
};

struct MetadataRequest {
  int16_t api_key = 0;
  int16_t api_version = 0;
  Bytes body;
  std::string listener;     // where it came in, upper case; in process: the first controller listener
  std::string principal;    // "User:alice"; empty for the node itself
  std::string client_host;
  std::string client_id;
  bool forwarded = false;   // by a broker, for a client of its own
  bool by_token = false;    // the principal has logged in with a delegation token
};

struct QuorumView {
  Epoch epoch;
  std::optional<NodeId> leader;
  std::optional<raft::Endpoint> leader_endpoint;  // on the default controller listener
  bool is_leader = false;
  bool active = false;                            // leads, and the controller takes requests
  bool has_outdated_address = false;              // the voter set has another address for this voter
  int16_t kraft_version = 0;                      // of this replica's log
  Offset high_watermark{-1};
  Offset applied{-1};                             // last offset of the published image
  uint64_t leader_changes = 0;                    // to another leader or none, since the start
  uint64_t leaders_elected = 0;                   // those to another leader
  Now leader_since;                               // the leader, or its absence, is news of this time
  MonotonicTime advanced;                         // the high watermark last moved

  // What others may be told: nothing before it is known what is committed.
  int16_t finalized_kraft_version() const { return high_watermark.value < 0 ? int16_t{0} : kraft_version; }
};

class MetadataNode {
 public:
  using Reply = std::function<void(Result<Bytes> body)>;

  // Reads quorum-state, snapshots and the log, and decides whether this directory may be used at all.
  static Result<std::unique_ptr<MetadataNode>> open(Surroundings surroundings, Options options);
  ~MetadataNode();

  // The loops, for whoever runs their executors (Mailbox::run(clock, &loop)).
  Loop& raft_loop();
  Loop& metadata_loop();

  void start();
  // Resigns, writes what is waiting, closes the log. Requests that come later get NOT_CONTROLLER. `done` is called once, on the raft
  // executor, within some ten seconds. Work for this node may still be queued then: close the executors before it is destroyed.
  void stop(std::function<void()> done);

  // True for the APIs that handle() answers: the quorum's and the controller's.
  static bool handles(int16_t api_key);
  // Answers with the body of the response in the request's version. An Error instead is for bodies that cannot be decoded
  // (INVALID_REQUEST), and NOT_CONTROLLER for a controller's API when this node is not the active one.
  // Who lacks the right on the cluster that the API needs is answered at once, and reaches neither loop.
  void handle(MetadataRequest request, Reply reply);

  // The connection has ended over which that broker's heartbeats came. Any thread.
  void heartbeats_ended(NodeId broker, BrokerEpoch epoch);
  // When each broker's last heartbeat came to this node, whatever became of it. Any thread.
  std::map<NodeId, MonotonicTime> heartbeat_times() const;

  // The body that says `error` in the way of this request's API, for a caller that must answer with one (a listener). The error itself when
  // the API is not one that handle() answers or the body cannot be decoded.
  static Result<Bytes> error_body(const MetadataRequest& request, const Error& error);

  // Readers get the current image at once. A removed reader is not called any more when this returns, and no reply waits for it.
  void add_reader(ImageReader* reader);
  void remove_reader(ImageReader* reader);
  // The last published; never null, empty before the first record.
  ImagePtr image() const;
  // By the ACLs of that image, or of a later one. Null when none is configured.
  security::AuthorizerPtr authorizer() const;
  QuorumView view() const;
  // The last time at which the image with that last offset had all committed metadata. It may be in the future.
  MonotonicTime current_as_of(Offset image_offset) const;
  // `changed` is called, on the metadata executor, whenever the view's leader, epoch or activity changed.
  void on_view_changed(std::function<void(const QuorumView&)> changed);
  // `done` is called on the raft executor; never when the loops have ended.
  void report(std::function<void(QuorumReport)> done);

 private:
  MetadataNode() = default;

  std::unique_ptr<RaftLoop> raft_;
  std::unique_ptr<MetadataLoop> metadata_;
};

}  // namespace castellan::quorum
