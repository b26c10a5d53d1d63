#include "cluster/apps/deploy_summary.h"

#include <utility>
#include <vector>

#include <fmt/format.h>
#include <re2/re2.h>

#include "app/render/description.h"
#include "base/age.h"
#include "base/json_fields.h"
#include "base/text.h"
#include "cluster/apps/new_digests.h"

namespace terrace::cluster {

namespace {

// Returns the names of the members that differ. Both are objects.
std::set<std::string> differing_members(const nlohmann::json& before, const nlohmann::json& after) {
  std::set<std::string> names;
  for (const nlohmann::json* side : {&before, &after}) {
    for (const auto& [name, value] : side->items()) {
      if (!before.contains(name) || !after.contains(name) || before.at(name) != after.at(name)) names.insert(name);
    }
  }
  return names;
}

// Returns "deploy.replicas, image".
std::string changed_settings(const nlohmann::json& before, const nlohmann::json& after) {
  std::vector<std::string> paths;
  for (const std::string& name : differing_members(before, after)) {
    const std::set<std::string> inner =
        differing_members(object_at(before, name.c_str()), object_at(after, name.c_str()));
    if (inner.empty()) paths.push_back(name);
    for (const std::string& each : inner) paths.push_back(fmt::format("{}.{}", name, each));
  }
  return joined(paths);
}

// Returns lines such as "service web: image".
std::vector<std::string> changed_parts(const nlohmann::json& before, const nlohmann::json& after) {
  std::vector<std::string> lines;
  for (const std::string kind : {"service", "volume", "network", "config", "secret"}) {
    const std::string part = kind + "s";
    const nlohmann::json earlier = object_at(before, part.c_str()), later = object_at(after, part.c_str());
    for (const std::string& name : differing_members(earlier, later)) {
      std::string how = !earlier.contains(name) ? "added" : !later.contains(name) ? "removed" : "";
      if (how.empty()) how = changed_settings(object_at(earlier, name.c_str()), object_at(later, name.c_str()));
      lines.push_back(fmt::format("{} {}: {}", kind, name, how.empty() ? "changed" : how));
    }
  }
  return lines;
}

// A remark stays the same when an edit moves its line.
std::string hash_of_remark(std::string remark) {
  static const RE2 kLines(R"(:\d+(?:, \d+)*([;)]))");
  RE2::GlobalReplace(&remark, kLines, R"(\1)");
  return short_hash(remark);
}

}  // namespace

std::set<std::string> report_remarks(Reporter& reporter, const app::AppPackage& package,
                                     const std::set<std::string>& known) {
  std::set<std::string> hashes;
  size_t old_notes = 0, old_warnings = 0;
  const auto is_new = [&](const std::string& remark, size_t& old) {
    const bool is_known = known.contains(*hashes.insert(hash_of_remark(remark)).first);
    if (is_known) ++old;
    return !is_known;
  };
  std::vector<std::string> notes;
  for (const std::string& each : package.warnings) {
    if (package.harmless.contains(each)) {
      notes.push_back(each);
    } else if (is_new(each, old_warnings)) {
      reporter.caution(each);
    }
  }
  notes.insert(notes.end(), package.translations.begin(), package.translations.end());
  bool has_heading = false;
  for (const std::string& each : notes) {
    if (!is_new(each, old_notes)) continue;
    if (!std::exchange(has_heading, true)) reporter.note("Notes:");
    reporter.remark(each, Reporter::Remark::kItem);
  }
  std::vector<std::string> counts;
  if (old_warnings > 0) counts.push_back(count_text(old_warnings, "warning"));
  if (old_notes > 0) counts.push_back(count_text(old_notes, "note"));
  if (!counts.empty())
    reporter.note(fmt::format("As at the last deploy: {}. \"terrace apps check\" lists all.", joined(counts, " and ")));
  return hashes;
}

void report_changes(Reporter& reporter, const DeployPlan& plan) {
  std::vector<std::string> digests;
  for (const auto& [name, image] : plan.new_digests)
    digests.push_back(fmt::format("service {}: {}", name, new_digest_text(image)));
  if (!plan.running && !digests.empty()) reporter.say("Changes since its removal:\n  " + joined(digests, "\n  "));
  if (!plan.running) return;
  const nlohmann::json before = app::describe_version(plan.running->composition);
  const nlohmann::json after = app::describe_version(plan.app.package.composition);
  std::vector<std::string> lines = changed_parts(before, after);
  lines.insert(lines.end(), digests.begin(), digests.end());
  for (const std::string& key : plan.changed_secrets) lines.push_back(fmt::format("secret {}: a new value", key));
  if (!lines.empty()) {
    reporter.say(fmt::format("Changes since version {}:\n  {}", plan.running_name, joined(lines, "\n  ")));
  } else if (before == after) {
    reporter.say(fmt::format("No setting has changed since version {}.", plan.running_name));
  }
}

}  // namespace terrace::cluster
