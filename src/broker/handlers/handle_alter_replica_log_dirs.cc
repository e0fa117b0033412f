// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// AlterReplicaLogDirs: partitions of this broker are to lie in another log directory. The response says that the move
// has begun.

#include <climits>

#include "broker/broker.h"
#include "broker/handlers/handlers.h"
#include "common/config/log_word.h"
#include "common/logging/audit.h"
#include "protocol/wire/messages/alter_replica_log_dirs_request.h"
#include "protocol/wire/messages/alter_replica_log_dirs_response.h"
#include "replica/manager/moves/directory_moves.h"
#include "replica/manager/replica_manager.h"

namespace castellan::broker {

namespace {

ErrorCode move_partition(Broker& broker, const std::string& topic, int32_t index, const std::string& path) {
  if (log::folder_name({topic, index}, log::FolderKind::future, Uuid{}).size() > NAME_MAX)
    return ErrorCode::INVALID_TOPIC_EXCEPTION;
  const auto* named = broker.partitions().directories().named_by_client(path);
  if (!named) return ErrorCode::LOG_DIR_NOT_FOUND;
  const std::string& directory = named->path;
  if (auto* partition = broker.partitions().find(topic, index).partition)
    return broker.moves().begin(*partition, directory);
  if (!named->online()) return ErrorCode::KAFKA_STORAGE_ERROR;
  if (broker.partitions().directories().is_cordoned(*named)) return ErrorCode::INVALID_REPLICA_ASSIGNMENT;
  // The request may precede the reassignment or the topic's creation. The replica is then created in that directory.
  broker.partitions().logs().prefer_directory({topic, index}, directory);
  return broker.image().topics.partition(topic, index) ? ErrorCode::REPLICA_NOT_AVAILABLE
                                                       : ErrorCode::UNKNOWN_TOPIC_OR_PARTITION;
}

void audit_move(const Request& request, const std::string& topic, int32_t index, const std::string& path) {
  logging::record_audit_event(
      {.principal = request.principal(),
       .address = request.client_host(),
       .message = fmt::format("moves {}-{} to the log directory {}", topic, index, config::log_word(path)),
       .api = "AlterReplicaLogDirs",
       .resource_type = "Topic",
       .resource = topic});
}

}  // namespace

void handle_alter_replica_log_dirs(Broker& broker, RequestPtr request, wire::AlterReplicaLogDirsRequest& body) {
  const bool allowed = broker.rights(*request).allow(AclOperation::ALTER);
  std::map<std::string, std::map<int32_t, ErrorCode>> errors;
  for (const auto& directory : body.dirs) {
    for (const auto& topic : directory.topics) {
      for (const int32_t index : topic.partitions) {
        const ErrorCode error = allowed ? move_partition(broker, topic.name, index, directory.path)
                                        : ErrorCode::CLUSTER_AUTHORIZATION_FAILED;
        errors[topic.name][index] = error;
        if (error == ErrorCode::NONE) audit_move(*request, topic.name, index, directory.path);
      }
    }
  }
  wire::AlterReplicaLogDirsResponse response;
  for (const auto& [name, partitions] : errors) {
    auto& topic = response.results.emplace_back();
    topic.topic_name = name;
    for (const auto& [index, error] : partitions)
      topic.partitions.push_back({.partition_index = index, .error_code = static_cast<int16_t>(error)});
  }
  reply(*request, response);
}

}  // namespace castellan::broker
