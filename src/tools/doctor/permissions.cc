// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Whether the node may read and write each of its files, and whether other users can read its secrets.

#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstring>
#include <filesystem>

#include "log/directory/meta_properties.h"
#include "log/directory/topic_partition.h"
#include "metadata/quorum/metadata_directory.h"
#include "system/io/posix/file_access.h"
#include "system/io/posix/small_file.h"
#include "tools/doctor/checks.h"
#include "tools/stored_secrets.h"

namespace castellan::cli::doctor {
namespace {

// Root may use every file, so it looks at the mode on behalf of the user who has formatted the directory.
bool check_owner(const std::string& path, const struct stat& formatted, Report& report) {
  struct stat file{};
  if (::geteuid() != 0 || formatted.st_uid == 0 || ::stat(path.c_str(), &file) != 0) return true;
  const int shift = file.st_uid == formatted.st_uid ? 6 : file.st_gid == formatted.st_gid ? 3 : 0;
  const unsigned needed = R_OK | W_OK | (S_ISDIR(file.st_mode) ? X_OK : 0);
  if ((file.st_mode >> shift & needed) == needed) return true;
  report.warning("permissions",
                 fmt::format("{} belongs to user {}. User {}, who owns meta.properties, cannot read and write it", path,
                             file.st_uid, formatted.st_uid),
                 "Give the node's user the whole directory with chown -R, and run the doctor as that user");
  return false;
}

// The groups of the user's account, and that of meta.properties. A container's user may have no account.
std::vector<gid_t> groups_of(const struct stat& formatted) {
  constexpr int max_groups = 1024;
  std::vector<gid_t> groups(max_groups);
  int count = max_groups;
  const passwd* account = ::getpwuid(formatted.st_uid);
  if (account == nullptr || ::getgrouplist(account->pw_name, account->pw_gid, groups.data(), &count) < 0) count = 0;
  groups.resize(count);
  groups.push_back(formatted.st_gid);
  return groups;
}

// A child process opens the file as that user, so that parent directories, groups and ACLs count.
bool is_denied_to(const struct stat& formatted, const std::string& path) {
  const std::vector<gid_t> groups = groups_of(formatted);
  const pid_t child = ::fork();
  if (child == 0) {
    const bool is_user = ::setgroups(groups.size(), groups.data()) == 0 && ::setgid(formatted.st_gid) == 0 &&
                         ::setuid(formatted.st_uid) == 0;
    ::_exit(is_user && ::open(path.c_str(), O_RDONLY | O_CLOEXEC) < 0 && errno == EACCES ? EACCES : 0);
  }
  int status = 0;
  return child > 0 && ::waitpid(child, &status, 0) == child && WIFEXITED(status) && WEXITSTATUS(status) == EACCES;
}

bool has_stored_secret(const Subject& subject) {
  const image::Image& image = subject.stored.image;
  return !image.scram.empty() || has_secret(image.configs.of_cluster()) ||
         has_secret(image.configs.of_broker(subject.config.node_id));
}

// Reads the file again, because the node's settings have the values of their config providers.
bool file_has_secret(const std::string& path) {
  std::error_code error;
  if (!std::filesystem::is_regular_file(path, error)) return false;
  const auto text = io::read_small_file(path);
  return text && has_secret(config::parse_properties(*text, path).value_or(config::ConfigMap()));
}

void check_exposed_secrets(const Subject& subject, Report& report) {
  const auto warn = [&](const std::string& path, std::string_view content) {
    report.warning("permissions", fmt::format("Every user of this machine can read {}, which has {}", path, content),
                   fmt::format("Check that the node's user or group owns it, and run: chmod o-rwx {}", path));
  };
  if (io::is_readable_by_others(subject.file) && file_has_secret(subject.file))
    warn(subject.file, "a password or a key");
  const std::string folder = io::join(subject.config.metadata_log_dir, quorum::metadata_folder_name);
  const auto entries = subject.environment.files.list(folder).value_or(std::vector<io::DirectoryEntry>());
  const auto is_exposed = [&](const auto& file) { return io::is_readable_by_others(io::join(folder, file.name)); };
  if (std::ranges::any_of(entries, is_exposed) && has_stored_secret(subject))
    warn(folder, "SCRAM credentials or dynamic passwords");
}

}  // namespace

void check_inputs_for_owner(const Subject& subject, Report& report) {
  check_exposed_secrets(subject, report);
  struct stat formatted{};
  const std::string identity = io::join(subject.config.metadata_log_dir, log::meta_properties_name);
  if (::geteuid() != 0 || ::stat(identity.c_str(), &formatted) != 0 || formatted.st_uid == 0) return;
  std::vector<std::string> paths = subject.config.all_directories();
  paths.push_back(subject.file);
  for (const auto& [key, value] : subject.config.given) {
    if (key.ends_with("ssl.keystore.location") || key.ends_with("ssl.truststore.location")) paths.push_back(value);
  }
  for (const std::string& path : paths) {
    struct stat file{};
    const bool is_stored = ::stat(path.c_str(), &file) == 0 && (S_ISREG(file.st_mode) || S_ISDIR(file.st_mode));
    if (!is_stored || !is_denied_to(formatted, path)) continue;
    report.warning("permissions",
                   fmt::format("User {}, who owns meta.properties, cannot read {}", formatted.st_uid, path),
                   "Let the node's user read it and enter the directories above it, and run the doctor as that user");
  }
}

bool check_access(const std::string& path, int mode, Report& report) {
  if (::access(path.c_str(), mode) == 0 || errno == ENOENT) return true;
  const std::string reason = std::strerror(errno);
  report.error("permissions", fmt::format("User {} cannot read and write {}: {}", ::getuid(), path, reason),
               "Run the doctor as the node's user. Give that user the whole directory with chown -R, and mount it "
               "read-write");
  return false;
}

void check_file_permissions(const io::FileSystem& files, const std::string& directory, Report& report) {
  struct stat formatted{};
  ::stat(io::join(directory, log::meta_properties_name).c_str(), &formatted);
  const auto is_usable = [&](const std::string& path, bool is_directory) {
    return check_access(path, R_OK | W_OK | (is_directory ? X_OK : 0), report) && check_owner(path, formatted, report);
  };
  const auto listing = [&](const std::string& path) {
    return files.list(path).value_or(std::vector<io::DirectoryEntry>());
  };
  if (!is_usable(directory, true) || !is_usable(io::join(directory, ".lock"), false)) return;
  for (const auto& entry : listing(directory)) {
    const std::string path = io::join(directory, entry.name);
    // The node replaces its checkpoints with a rename.
    if (entry.name.ends_with("-checkpoint") && !check_access(path, R_OK, report)) return;
    const auto folder = log::parse_folder_name(entry.name);
    if (!entry.is_directory || !folder || folder->kind == log::FolderKind::stray) continue;
    if (!is_usable(path, true)) return;
    for (const auto& file : listing(path)) {
      const bool is_written = file.name.ends_with(".log") || file.name.ends_with("index");
      const std::string file_path = io::join(path, file.name);
      if (!(is_written ? is_usable(file_path, false) : check_access(file_path, R_OK, report))) return;
    }
  }
}

}  // namespace castellan::cli::doctor
