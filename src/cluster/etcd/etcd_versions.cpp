#include "cluster/etcd/etcd_versions.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/json_fields.h"
#include "cluster/directory/platform_record.h"
#include "node/boot/ignition.h"

namespace terrace::cluster {

namespace {

using node::EtcdVersion;

// https://etcd.io/docs/v3.6/upgrades/upgrade_3_6/ requires this release of each member.
constexpr EtcdVersion kLeastBefore36{3, 5, 32};
constexpr EtcdVersion kTestedBefore36{3, 5, 36};

bool is_next_minor(const EtcdVersion& from, const EtcdVersion& to) {
  return to.major == from.major && to.minor - 1 == from.minor;
}

nlohmann::json without_etcd_environment(const std::string& configuration) {
  nlohmann::json document = checked_json(configuration);
  if (list_at(object_at(document, "storage"), "files").empty()) return document;
  for (nlohmann::json& file : document["storage"]["files"]) {
    if (text_at(file, "path") == node::kEtcdEnvironment) file = nullptr;
  }
  return document;
}

}  // namespace

EtcdVersion platform_etcd_version() {
  return node::version_of_image(node::image_in_environment(current_platform().at(kEtcdImageFile))).value();
}

std::string etcd_image_in(const std::string& configuration) {
  const Result<node::NodeConfiguration> parsed = node::parse_ignition(configuration);
  if (!parsed) return {};
  const auto file = std::ranges::find(parsed->files, node::kEtcdEnvironment, &node::ConfiguredFile::path);
  if (file == parsed->files.end()) return {};
  const Result<std::string> text = node::data_of(file->source);
  return text ? node::image_in_environment(*text) : std::string();
}

bool differ_only_in_etcd_image(const std::string& one, const std::string& other) {
  return without_etcd_environment(one) == without_etcd_environment(other);
}

bool changes_minor_version(const std::string& image, const std::string& other_image) {
  const std::optional<EtcdVersion> one = node::version_of_image(image), other = node::version_of_image(other_image);
  return one && other && !one->has_minor_of(*other);
}

std::optional<std::string> image_with_version(const std::string& image, const EtcdVersion& version) {
  const std::optional<EtcdVersion> old = node::version_of_image(image);
  if (old == version) return image;
  if (!old || image.find('@') != std::string::npos) return std::nullopt;
  return std::string(image).replace(image.find(old->text(), image.rfind(':')), old->text().size(), version.text());
}

std::vector<EtcdVersion> running_versions(const ClusterReport& report) {
  std::vector<EtcdVersion> versions;
  for (const MemberReport& each : report.members) {
    if (const auto version = node::parse_etcd_version(each.status.version)) versions.push_back(*version);
  }
  std::ranges::sort(versions);
  return versions;
}

EtcdVersion default_upgrade_target(const std::vector<EtcdVersion>& running, const std::optional<EtcdVersion>& of_file,
                                   const EtcdVersion& of_platform) {
  // An interrupted upgrade, or an edit of the file, is completed first.
  if (of_file && *of_file > running.front()) return std::max(*of_file, running.back());
  return std::max(of_platform, running.back());
}

Diagnostics check_upgrade(const std::vector<EtcdVersion>& running, const EtcdVersion& target,
                          const EtcdVersion& of_platform) {
  Diagnostics diagnostics;
  const EtcdVersion &lowest = running.front(), &highest = running.back();
  const auto refuse = [&](const EtcdVersion& from, const std::string& cause, const std::string& advice) {
    diagnostics.error(fmt::format("Cannot upgrade etcd from {} to {}", from.text(), target.text()),
                      fmt::format("{} Nothing was changed.\n\n{}", cause, advice));
  };
  const auto first = [](const EtcdVersion& version) {
    return "Run this first:\n  terrace etcd upgrade -to=" + version.text();
  };
  if (target < highest) {
    refuse(highest, "terrace does not downgrade etcd.", fmt::format("Choose {} or later.", highest.text()));
  } else if (target.has_minor_of(lowest)) {
    return diagnostics;
  } else if (lowest.has_minor_of(kLeastBefore36) && lowest < kLeastBefore36) {
    refuse(lowest, fmt::format("etcd requires {} or later on all members before 3.6.", kLeastBefore36.text()),
           first(kTestedBefore36));
  } else if (!is_next_minor(lowest, target)) {
    refuse(lowest, "etcd cannot skip a minor version.",
           is_next_minor(lowest, of_platform) ? first(of_platform)
                                              : fmt::format("Upgrade to {}.{} first.", lowest.major, lowest.minor + 1));
  } else if (target > of_platform && !target.has_minor_of(of_platform)) {
    refuse(lowest, fmt::format("This terrace supports etcd up to {}.{}.", of_platform.major, of_platform.minor),
           "Install a newer terrace.");
  }
  return diagnostics;
}

Task<Result<StoredEtcdVersion>> read_etcd_version(DurableStore& bucket) {
  const Result<std::optional<StoredObject>> configuration = co_await bucket.get(kEtcdConfiguration, kNoLimit);
  if (!configuration.ok()) co_return Failure{configuration.error()};
  const Result<Stored<ClusterReport>> report = co_await kEtcdReport.read(bucket, IfDamaged::kNoValue);
  if (!report.ok()) co_return Failure{report.error()};
  const Result<Stored<UpgradeRequest>> upgrade = co_await kUpgradeRequest.read(bucket);
  if (!upgrade.ok()) co_return Failure{upgrade.error()};
  co_return StoredEtcdVersion{etcd_image_in(configuration->value_or(StoredObject()).body),
                              running_versions(report->value.value_or(ClusterReport())),
                              upgrade->value.value_or(UpgradeRequest())};
}

Diagnostics check_image_edit(const StoredEtcdVersion& stored, const std::string& image) {
  Diagnostics diagnostics;
  if (image == stored.image || (!image.empty() && image == stored.upgrade.image)) return diagnostics;
  std::optional<EtcdVersion> current = node::version_of_image(stored.image);
  if (!current && !stored.running.empty()) current = stored.running.back();
  if (!current) return diagnostics;
  const std::string undo =
      fmt::format("To keep the cluster as it is, restore {} in {}.",
                  stored.image.empty() ? "the tag v" + current->text() : "ETCD_IMAGE=" + stored.image, kEtcdImageFile);
  const std::optional<EtcdVersion> wanted = node::version_of_image(image);
  if (!wanted) {
    diagnostics.error("etcd's image has no version",
                      fmt::format("{} must set ETCD_IMAGE to an image with a tag such as v{}, so that all members run "
                                  "the same version. Nothing was changed.\n\n{}",
                                  kEtcdImageFile, current->text(), undo));
    return diagnostics;
  }
  const auto is_wanted = [&](const EtcdVersion& each) { return each.has_minor_of(*wanted); };
  if (is_wanted(*current) || (!stored.running.empty() && std::ranges::all_of(stored.running, is_wanted)))
    return diagnostics;
  const bool is_next = is_next_minor(*current, *wanted);
  diagnostics.error(
      fmt::format("Cannot change etcd from {} to {}{}", current->text(), wanted->text(),
                  is_next ? " by editing its image" : ""),
      fmt::format("{} Nothing was changed.\n\n{}{}",
                  is_next ? "Members would switch versions at their next reboot, without a snapshot or any check."
                  : *wanted < *current ? "An earlier minor version of etcd does not start on the data of a later one."
                                       : "etcd cannot skip a minor version.",
                  undo, *wanted < *current ? "" : "\nTo upgrade, run \"terrace etcd upgrade\"."));
  return diagnostics;
}

}  // namespace terrace::cluster
