// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/doctor/report.h"

#include <fmt/format.h>

#include <algorithm>
#include <nlohmann/json.hpp>

#include "common/base/words.h"
#include "common/config/mask_secrets.h"

namespace castellan::cli::doctor {
namespace {

std::string_view severity_name(Severity severity) {
  return severity == Severity::error ? "error" : severity == Severity::warning ? "warning" : "note";
}

// Findings quote files and other nodes.
std::string safe_sentence(std::string_view text) {
  if (text.ends_with('.')) text.remove_suffix(1);
  return words::printable(config::mask_secrets(text), 2000);
}

}  // namespace

void Report::add(Finding finding) {
  finding.problem = safe_sentence(finding.problem);
  finding.remedy = safe_sentence(finding.remedy);
  if (std::ranges::contains(findings_, finding)) return;
  const auto place = std::ranges::upper_bound(findings_, finding.severity, {}, &Finding::severity);
  findings_.insert(place, std::move(finding));
}

size_t Report::count(Severity severity) const { return std::ranges::count(findings_, severity, &Finding::severity); }

int Report::exit_code() const {
  if (count(Severity::error) > 0) return exit_errors;
  return count(Severity::warning) > 0 ? exit_warnings : 0;
}

std::string Report::text() const {
  if (findings_.empty()) return "No problems found.\n";
  std::string text;
  for (const Finding& finding : findings_) {
    text += fmt::format("{} [{}]: {}\n  fix: {}\n\n", severity_name(finding.severity), finding.check, finding.problem,
                        finding.remedy);
  }
  return text + fmt::format("Errors: {}. Warnings: {}. Notes: {}.\n", count(Severity::error), count(Severity::warning),
                            count(Severity::note));
}

std::string Report::json() const {
  using Document = nlohmann::ordered_json;
  Document findings = Document::array();
  for (const Finding& finding : findings_) {
    findings.push_back({{"severity", severity_name(finding.severity)},
                        {"check", finding.check},
                        {"problem", finding.problem},
                        {"remedy", finding.remedy}});
    if (finding.reason.empty()) continue;
    findings.back()["reason"] = finding.reason;
    findings.back()["partitions"] = finding.partitions;
  }
  const Document document{{"errors", count(Severity::error)},
                          {"warnings", count(Severity::warning)},
                          {"notes", count(Severity::note)},
                          {"findings", findings}};
  return document.dump(2, ' ', false, Document::error_handler_t::replace) + '\n';
}

}  // namespace castellan::cli::doctor
