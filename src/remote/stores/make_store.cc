// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "remote/stores/make_store.h"

#include "common/base/words.h"
#include "common/config/loggable_key.h"
#include "remote/stores/folder/folder_store.h"
#include "remote/stores/http/curl_transport.h"
#include "remote/stores/s3/s3_store.h"
#include "system/io/posix/posix_file_system.h"

namespace castellan::stores {
namespace {

using MadeStore = Result<std::unique_ptr<io::ObjectStore>>;

constexpr std::string_view s3_class = "io.aiven.kafka.tieredstorage.storage.s3.S3Storage";
constexpr std::string_view folder_class = "io.aiven.kafka.tieredstorage.storage.filesystem.FileSystemStorage";

MadeStore s3_store_of(Properties& properties, const std::string& key_prefix, io::FileSystem& files,
                      std::vector<std::string>& warnings) {
  const Environment environment = process_environment();
  TRY(S3Settings settings, parse_s3_settings(properties, environment));
  if (!settings.checks_certificate && settings.bucket_url.is_https) {
    warnings.push_back(fmt::format("{}=false: anyone on the way to the store can read and change the objects",
                                   properties.name_of("aws.certificate.check.enabled")));
  }
  if (key_prefix.starts_with('/') || key_prefix.contains("//")) {
    warnings.push_back(fmt::format(
        "rsm.config.key.prefix={} has a leading or a double slash. If the store drops that slash from its keys, the "
        "doctor finds no object, and a restore needs the prefix without it. Keep the prefix if segments use it",
        words::printable(key_prefix)));
  }
  TRY(const auto defaults, config::SecuritySettings::of({}));
  TRY(auto trust, tls::Context::load(defaults, {.connects = true}));
  auto transport = make_curl_transport(std::move(trust));
  TRY(auto source, make_credential_source(settings.credentials, {*transport, files, environment, settings.region}));
  return make_s3_store(std::move(transport), std::move(settings), std::move(source), key_prefix,
                       io::make_system_entropy()->next());
}

MadeStore folder_store_of(Properties& properties, const std::string& key_prefix, io::FileSystem& files,
                          std::vector<std::string>& warnings) {
  TRY(std::string root, properties.required("root", "a directory that all brokers share"));
  // A mount that is missing after a reboot is an outage of the store, which must not stop the local tier.
  if (!files.is_directory(root)) {
    warnings.push_back(fmt::format("{}: {} is not a directory, so the remote tier is down. Create it, or mount it",
                                   properties.name_of("root"), root));
  }
  if (!stays_in_folder(key_prefix + "x")) {
    return fail(ErrorCode::INVALID_CONFIG,
                "rsm.config.key.prefix: '{}' leads out of {}. Use a relative path without ..",
                words::printable(key_prefix), root);
  }
  // The plug-in ignores it too.
  TRY_VOID(properties.boolean("overwrite.enabled"));
  return make_folder_store(files, std::move(root), io::make_system_entropy()->next());
}

}  // namespace

MadeStore make_store(const std::map<std::string, std::string>& given, const std::string& key_prefix,
                     io::FileSystem& files, std::vector<std::string>& warnings) {
  Properties properties(given, "rsm.config.storage.");
  const std::string choice = fmt::format("{} or {}", s3_class, folder_class);
  TRY(const std::string name, properties.required("backend.class", choice));
  if (name != s3_class && name != folder_class) {
    const std::string_view what = name.ends_with(".GcsStorage")         ? "Google Cloud Storage"
                                  : name.ends_with(".AzureBlobStorage") ? "Azure Blob Storage"
                                                                        : "a Java class";
    return properties.refuse("backend.class", fmt::format("{} is not supported: {} cannot be used here. Use {}",
                                                          words::printable(name), what, choice));
  }
  TRY(auto store, name == s3_class ? s3_store_of(properties, key_prefix, files, warnings)
                                   : folder_store_of(properties, key_prefix, files, warnings));
  for (const std::string& key : properties.unused())
    warnings.push_back(fmt::format("{} is not a setting of this back end, and is ignored", config::loggable_key(key)));
  return store;
}

}  // namespace castellan::stores
