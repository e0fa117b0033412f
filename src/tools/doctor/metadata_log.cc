// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What keeps a stopped node from opening its metadata log, or from voting with it.

#include "log/quorum_state_file.h"
#include "metadata/quorum/acknowledged.h"
#include "metadata/quorum/feature_levels.h"
#include "metadata/quorum/metadata_directory.h"
#include "metadata/quorum/survey.h"
#include "metadata/raft/rebuild_advice.h"
#include "server/node/metadata_location.h"
#include "tools/doctor/checks.h"

namespace castellan::cli::doctor {
namespace {

class MetadataLogChecks {
 public:
  MetadataLogChecks(Subject& subject, Report& report)
      : subject_(subject),
        config_(subject.config),
        files_(subject.environment.files),
        folder_(io::join(config_.metadata_log_dir, quorum::metadata_folder_name)),
        acknowledged_(files_, config_.metadata_log_dir),
        report_(report) {}

  void run() {
    // check_directories() reports a directory that is not formatted for KRaft, and the errors of the disk.
    if (subject_.cluster_id.empty()) return;
    if (!log::read_meta_properties(files_, config_.metadata_log_dir).value_or(std::nullopt)) return;
    if (!files_.exists(folder_)) return check_missing_folder();
    check_quorum_state();
    check_acknowledged_file();
    check_feature_levels();
    const auto survey = quorum::survey_directory(files_, config_.metadata_log_dir);
    if (!survey || !subject_.stored.corruption.empty()) return;
    subject_.stored.corruption = survey->damage;
    for (const std::string& damage : survey->damage) report_corrupt_metadata(subject_, damage, report_);
    if (survey->damage.empty() && config_.is_controller && survey->lost_acknowledged()) report_lost_records(*survey);
  }

 private:
  bool knows_other_controllers() const {
    return config_.static_voters.size() > 1 || config_.bootstrap_servers.size() > 1;
  }

  void check_missing_folder() {
    // Apache Kafka before 4.0 formats a controller with this file, and without the folder.
    const bool is_new = files_.exists(io::join(config_.metadata_log_dir, "bootstrap.checkpoint")) &&
                        !files_.exists(acknowledged_.path());
    if (!config_.is_controller || is_new || node::find_misplaced_metadata_log(files_, config_)) return;
    const std::string problem = fmt::format("The metadata log {} is missing from a formatted directory", folder_);
    if (knows_other_controllers()) return report_.warning("lost-metadata", problem, fetch_advice);
    report_.error("lost-metadata", problem,
                  fmt::format("{}. Otherwise restore the folder from a backup", raft::rebuild_advice));
  }

  void check_quorum_state() {
    const auto state = log::read_quorum_state(files_, folder_);
    if (state || state.error().code != ErrorCode::CORRUPT_MESSAGE) return;
    report_.error("quorum-state", state.error().message,
                  config_.is_controller ? "Restore the file, which has this node's vote. Or replace this node's "
                                          "metadata as doc/operations/runbooks/failed-disk.md describes"
                                        : "Remove the file. A broker does not vote");
  }

  void check_acknowledged_file() {
    if (!config_.is_controller) return;
    const auto recorded = acknowledged_.read();
    if (recorded || recorded.error().code != ErrorCode::CORRUPT_MESSAGE) return;
    report_.error("quorum-state", fmt::format("{} has no valid record", acknowledged_.path()),
                  "Remove the file if the metadata log is complete. Otherwise, if the other controllers have a leader, "
                  "run: " +
                      drop_metadata_command(subject_));
  }

  void check_feature_levels() {
    const auto check = [&](std::string_view feature, int16_t level) {
      if (const auto supported = quorum::check_node_supports(config_, feature, level); !supported)
        report_.error("feature-level", "The node does not start: " + supported.error().message,
                      "Run the release and the settings that the other nodes have");
    };
    const image::Features& features = subject_.stored.image.features;
    if (features.metadata_version)
      check(image::metadata_version_feature, features.level(image::metadata_version_feature));
    for (const auto& [feature, level] : features.levels) check(feature, level);
  }

  // Follows the rule by which open_metadata_directory() refuses to start.
  bool is_only_voter(const quorum::Survey& survey) const {
    if (survey.voters.empty() && !config_.static_voters.empty())
      return config_.static_voters.size() == 1 && config_.static_voters.contains(config_.node_id);
    if (survey.voters.empty())
      return !knows_other_controllers() && (!survey.election || survey.election->leader == config_.node_id);
    // Without records the voters are those of the format, and may be outdated.
    return survey.voters.size() == 1 && survey.voters.find(config_.node_id) != nullptr &&
           (subject_.stored.has_records || !knows_other_controllers());
  }

  void report_lost_records(const quorum::Survey& survey) {
    const std::string problem = fmt::format(
        "The metadata log {} ends at offset {} in epoch {}, and lacks records that this node has acknowledged", folder_,
        survey.end.offset, survey.end.epoch);
    if (!is_only_voter(survey)) return report_.warning("lost-metadata", problem, fetch_advice);
    report_.error("lost-metadata", problem,
                  fmt::format("{}. To continue without those records, leave out --from", raft::rebuild_advice));
  }

  static constexpr std::string_view fetch_advice =
      "Start this node and the other voters. It votes again when it has fetched the records from a leader. If no "
      "majority can vote, run castellan quorum recover with the longest log of any node";

  Subject& subject_;
  const config::ServerConfig& config_;
  io::FileSystem& files_;
  const std::string folder_;
  quorum::AcknowledgedFile acknowledged_;
  Report& report_;
};

}  // namespace

std::string drop_metadata_command(const Subject& subject) {
  return "castellan quorum drop-metadata --config " + subject.file;
}

void report_corrupt_metadata(const Subject& subject, std::string_view problem, Report& report) {
  report.error(
      "corrupt-metadata", problem,
      fmt::format("If the other controllers have a leader, stop this node and run: {}. If the quorum was restored or "
                  "recovered since this node last ran, give it empty directories instead. For a faulty disk, "
                  "follow doc/operations/runbooks/failed-disk.md. Without a leader, rebuild the quorum from another "
                  "node's log with castellan quorum recover --from DIR. If no log is whole, restore a backup, or give "
                  "up the damaged records with castellan quorum recover --truncate-at-damage",
                  drop_metadata_command(subject)));
}

void check_metadata_log(Subject& subject, Report& report) {
  // A running node has passed these checks, and writes the files meanwhile.
  if (std::ranges::contains(subject.locked_directories, subject.config.metadata_log_dir)) return;
  MetadataLogChecks(subject, report).run();
}

}  // namespace castellan::cli::doctor
