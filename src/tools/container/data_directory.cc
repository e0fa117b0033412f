// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/container/data_directory.h"

#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <unistd.h>

#include "tools/container/variables.h"

namespace castellan::cli {
namespace {

// Somebody has mounted storage on the directory or on /tmp, as users of apache/kafka do to keep their data.
bool is_on_a_volume(const std::string& directory, const std::string& root, const io::FileSystem& files) {
  if (files.is_directory(directory)) return true;
  const std::string tmp = root + "/tmp";
  struct stat own{}, top{};
  struct statfs kind{};
  return ::stat(tmp.c_str(), &own) == 0 && ::stat((root + '/').c_str(), &top) == 0 && own.st_dev != top.st_dev &&
         ::statfs(tmp.c_str(), &kind) == 0 && kind.f_type != TMPFS_MAGIC;
}

}  // namespace

void choose_data_directory(ContainerPlan& plan, const std::string& root, bool is_bitnami, const io::FileSystem& files) {
  const std::string given(text_at(plan.settings, "log.dirs"));
  const std::string of_apache = given.empty() ? root + "/tmp/kafka-logs" : given;
  const std::string of_confluent = root + "/var/lib/kafka/data", of_bitnami = root + "/bitnami/kafka/data";
  std::vector<std::string> formatted{of_apache, of_confluent, of_bitnami};
  if (is_bitnami) std::ranges::reverse(formatted);
  std::erase_if(formatted, [&](const std::string& path) { return !files.exists(io::join(path, "meta.properties")); });
  if (formatted.size() > 1) {
    plan.warnings.push_back(
        fmt::format("{} is used, but {} has data too. KAFKA_LOG_DIRS chooses one of them", formatted[0], formatted[1]));
  }
  if (!formatted.empty()) return plan.set("log.dirs", formatted.front());
  if (is_bitnami) return plan.set("log.dirs", of_bitnami);
  if (!files.is_directory(of_confluent) || is_on_a_volume(of_apache, root, files)) return;
  if (::access(of_confluent.c_str(), W_OK) == 0) return plan.set("log.dirs", of_confluent);
  plan.warnings.push_back(fmt::format(
      "this user cannot write {}, so the data goes to {}. Set KAFKA_LOG_DIRS to keep it", of_confluent, of_apache));
}

}  // namespace castellan::cli
