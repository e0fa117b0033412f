// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// kafka-features: the levels of the cluster's features, and changes of them while it runs (KIP-584, KIP-778, KIP-1022). Output forms are Kafka's.

#include <algorithm>
#include <ostream>

#include "common/base/parse_number.h"
#include "tools/cluster/downgrade_warnings.h"
#include "tools/cluster/feature_arguments.h"
#include "tools/cluster/nodes.h"
#include "tools/feature_lookup.h"
#include "tools/terminal.h"
#include "tools/tools.h"
#include "tools/version.h"
#include "client/admin/admin.h"
#include "metadata/image/metadata_version.h"
#include "protocol/wire/messages/api_versions_request.h"
#include "protocol/wire/messages/update_features_request.h"
#include "protocol/wire/messages/update_features_response.h"

namespace castellan::cli {
namespace {

using image::MetadataVersion;

// The numbers are on the wire.
enum class Change : int8_t { upgrade = 1, safe_downgrade = 2, unsafe_downgrade = 3 };

std::string level_text(std::string_view feature, int16_t level) {
  if (feature != image::metadata_version_feature) return std::to_string(level);
  const auto version = MetadataVersion::from_level(level);
  return version ? std::string(version->name()) : fmt::format("UNKNOWN {}", level);
}

Result<wire::ApiVersionsResponse> ask_node(const AdminConnection& connection, const std::optional<std::string>& id_text) {
  TRY(const auto cluster, describe_cluster(connection));
  if (cluster.brokers.empty()) return fail(ErrorCode::BROKER_NOT_AVAILABLE, "the cluster names no node that could be asked");
  if (!id_text) return ask_api_versions(connection, endpoint_of(cluster.brokers.front()));
  const auto id = parse_number<int32_t>(*id_text);
  if (!id) return fail(ErrorCode::INVALID_REQUEST, "could not convert '{}' to an integer", *id_text);
  if (*id < 0) return fail(ErrorCode::INVALID_REQUEST, "Invalid node id {}: must be non-negative.", *id);
  const auto node = std::ranges::find(cluster.brokers, *id, &ClusterNode::broker_id);
  if (node == cluster.brokers.end()) return fail(ErrorCode::BROKER_NOT_AVAILABLE, "the cluster has no node {}", *id);
  return ask_api_versions(connection, endpoint_of(*node));
}

Result<std::string> describe(const AdminConnection& connection, const Parsed& parsed) {
  TRY(auto versions, ask_node(connection, parsed.find("node-id")));
  std::ranges::sort(versions.supported_features, {}, [](const auto& feature) { return std::string_view(feature.name); });
  std::string text;
  Json features = Json::array();
  for (const auto& feature : versions.supported_features) {
    const int16_t level = finalized_level(versions, feature.name);
    text += fmt::format("Feature: {:<40}  SupportedMinVersion: {:<15}  SupportedMaxVersion: {:<15}  FinalizedVersionLevel: {:<15}  Epoch: {}\n", feature.name,
                        level_text(feature.name, feature.min_version), level_text(feature.name, feature.max_version), level_text(feature.name, level),
                        versions.finalized_features_epoch < 0 ? "-" : std::to_string(versions.finalized_features_epoch));
    features.add(Json::object().set("feature", feature.name).set("supportedMinVersion", feature.min_version).set("supportedMaxVersion", feature.max_version)
                     .set("finalizedVersionLevel", level).set("finalizedVersion", level_text(feature.name, level)).set("epoch", versions.finalized_features_epoch));
  }
  return parsed.has("json") ? features.text() + "\n" : text;
}

wire::ApiVersionsRequest api_versions_request() { return {.client_software_name = "castellan", .client_software_version = std::string(program_version)}; }

// For a warning only, so a broker that is silent is not waited for long.
Result<std::vector<client::admin::GroupListing>> list_cluster_groups(const AdminConnection& connection) {
  if (connection.options.controllers) return fail(ErrorCode::UNSUPPORTED_ENDPOINT_TYPE, "only brokers know them; use --bootstrap-server");
  client::ClusterOptions options = connection.options;
  options.timeout = std::min<Duration>(options.timeout, std::chrono::seconds(5));
  client::admin::Admin admin(options);
  return client::admin::list_groups(admin);
}

void until_levels_known(const AdminConnection& connection, const image::FeatureLevels& levels) {
  client::admin::Admin admin(connection.options);
  const wire::ApiVersionsRequest request = api_versions_request();
  admin.until_known([&](const client::admin::Route& broker) -> Result<bool> {
    TRY(const auto versions, admin.ask<wire::ApiVersionsResponse>("describeFeatures", broker, request));
    return std::ranges::all_of(levels, [&](const auto& one) { return finalized_level(versions, one.first) == one.second; });
  });
}

// Prints a line for each feature; an error when one of them could not be changed.
Result<void> update(const AdminConnection& connection, const Parsed& parsed, Environment& environment) {
  std::ostream& out = environment.out;
  const bool unsafe = parsed.has("unsafe") || parsed.has("force");
  const Change change = parsed.command == "upgrade" ? Change::upgrade : unsafe ? Change::unsafe_downgrade : Change::safe_downgrade;
  TRY(auto levels, requested_levels(parsed, out));
  client::Cluster cluster(connection.options);
  TRY(const auto before, cluster.ask<wire::ApiVersionsResponse>(api_versions_request(), 0, top_error<wire::ApiVersionsResponse>));
  fit_levels_to_cluster(parsed, before, levels);
  if (levels.empty()) {
    clear_progress();
    out << fmt::format("There is nothing to {}.\n", parsed.command);
    return {};
  }
  const bool dry_run = parsed.has("dry-run");
  const auto warnings = downgrade_warnings(before, levels, [&] { return list_cluster_groups(connection); });
  wire::UpdateFeaturesRequest request;
  request.validate_only = dry_run;
  for (const auto& [name, level] : levels) {
    auto& update = request.feature_updates.emplace_back();
    update.feature = name;
    update.max_version_level = level;
    update.upgrade_type = static_cast<int8_t>(change);
  }
  TRY(const auto response, cluster.ask<wire::UpdateFeaturesResponse>(request, 1, top_error<wire::UpdateFeaturesResponse>));

  clear_progress();
  const auto all = succeeded(response);
  size_t failed = 0;
  for (const auto& [name, level] : levels) {
    std::string error = all ? "" : response.error_message.value_or(std::string(error_name(all.error().code)));
    const auto own = std::ranges::find(response.results, name, [](const auto& result) { return std::string_view(result.feature); });
    if (all && own != response.results.end() && own->error_code != 0)
      error = own->error_message.value_or(std::string(error_name(static_cast<ErrorCode>(own->error_code))));
    const bool disables = parsed.command == "disable";
    if (error.empty()) {
      out << fmt::format("{}{}{}\n", name, dry_run ? " can be " : " was ", disables ? "disabled." : fmt::format("{}d to {}.", parsed.command, level));
    } else {
      ++failed;
      out << fmt::format("{}{} {}{}. {}\n", dry_run ? "Can not " : "Could not ", parsed.command, name, disables ? "" : fmt::format(" to {}", level), error);
    }
  }
  if (failed > 0) return fail(ErrorCode::INVALID_UPDATE_VERSION, "{} out of {} operation(s) failed.", failed, levels.size());
  // What is lost, and the controllers that have left.
  if (response.error_message && !response.error_message->empty()) out << *response.error_message << "\n";
  if (!dry_run) until_levels_known(connection, levels);
  clear_progress();
  for (const std::string& warning : warnings) environment.err << "WARN " << warning << "\n";
  return {};
}

Result<void> run_features_command(const Parsed& parsed, Environment& environment) {
  if (parsed.command == "version-mapping") return print_version_mapping(parsed.find("release-version"), environment.out);
  if (parsed.command == "feature-dependencies") return print_feature_dependencies(parsed.values("feature"), environment.out);
  if (!parsed.has("bootstrap-server") && !parsed.has("bootstrap-controller"))
    return fail(ErrorCode::INVALID_REQUEST, "Command line error: You must specify either --bootstrap-controller or --bootstrap-server. Type --help for help.");
  TRY(const AdminConnection connection, read_connection(parsed, "kafka-features", environment.files));
  if (parsed.command != "describe") return update(connection, parsed, environment);
  TRY(const std::string text, describe(connection, parsed));
  clear_progress();
  environment.out << text;
  return {};
}

}  // namespace


int run_features(Parsed& parsed, Environment& environment) {
  on_interrupt_say("A change that was sent is not undone; describe shows the levels.");
  return end_with(run_features_command(parsed, environment), environment);
}

}  // namespace castellan::cli
