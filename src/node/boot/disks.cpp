#include "node/boot/disks.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>
#include <sys/statvfs.h>

#include "base/text.h"
#include "node/boot/file_units.h"

namespace terrace::node {

namespace {

constexpr double kDiskFullAt = 0.95;

struct KnownMount {
  const char* label;
  const char* path;
  const char* unit;
};

constexpr std::array kKnownMounts = {
    KnownMount{"docker", "/var/lib/docker", "var-lib-docker.mount"}, KnownMount{"data", kEtcdDiskPath, kEtcdMountUnit},
    KnownMount{"data", "/opt/data", "opt-data.mount"}, KnownMount{"data", "/var/opt/data", "var-opt-data.mount"}};

double used_share(uint64_t used, uint64_t available) {
  return used + available == 0 ? 0 : static_cast<double>(used) / static_cast<double>(used + available);
}

}  // namespace

std::optional<DiskUsage> disk_usage(const std::string& path) {
  struct statvfs found {};
  if (::statvfs(path.c_str(), &found) != 0) return std::nullopt;
  const double used = std::max(used_share(found.f_blocks - found.f_bfree, found.f_bavail),
                               used_share(found.f_files - found.f_ffree, found.f_favail));
  return DiskUsage{found.f_blocks * found.f_frsize, found.f_bavail * found.f_frsize, used,
                   (found.f_flag & ST_RDONLY) != 0};
}

bool is_mount_point(FileSystem& files, const std::string& path) {
  const Result<FileInfo, FileError> place = files.info(path);
  const Result<FileInfo, FileError> parent = files.info(directory_of(path));
  return place.ok() && parent.ok() && place->device != parent->device;
}

std::optional<NodeProblem> disk_problem(const Disk& disk, const std::string& report) {
  const std::string name = fmt::format("The {} disk ({})", disk.label, disk.path);
  if (disk.usage) {
    if (disk.usage->read_only) return node_problem(problem_code::kDiskUnusable, name + " is read-only.");
    if (disk.usage->used < kDiskFullAt) return std::nullopt;
    return node_problem(problem_code::kDiskFull, name + " is more than 95% full.");
  }
  const size_t space = report.find(' ');
  const bool is_missing = report.substr(0, space) == problem_code::kDiskMissing;
  const std::string cause =
      space == std::string::npos ? "See: journalctl -u " + disk.mount_unit : std::string(trim(report.substr(space)));
  return node_problem(is_missing ? problem_code::kDiskMissing : problem_code::kDiskUnusable,
                      fmt::format("{} is not mounted, so {} does not run. {}", name,
                                  disk.path == kEtcdDiskPath ? "etcd" : "Docker", cause));
}

void NodeDisks::refresh(bool changes_disk) {
  disks_.clear();
  for (const KnownMount& each : kKnownMounts) {
    const std::string path = clean_path(root_ + "/" + each.path);
    const bool is_mounted = is_mount_point(files_, path);
    const bool is_etcds = std::string_view(each.path) == kEtcdDiskPath;
    saw_etcd_disk_ = saw_etcd_disk_ || (is_etcds && is_mounted);
    if (!files_.exists(root_ + kUnitsFolder + each.unit) && !(is_etcds && saw_etcd_disk_)) continue;
    disks_.push_back(Disk{each.label, each.path, each.unit, is_mounted ? disk_usage(path) : std::nullopt});
  }
  // Not "/", which is read-only on Fedora CoreOS.
  if (const std::optional<DiskUsage> usage = disk_usage(root_ + "/var"))
    disks_.push_back(Disk{"system", "/var", "", usage});
  problems_.clear();
  for (const Disk& disk : disks_) {
    if (changes_disk && !disk.usage && disk.label == "data") continue;
    std::string report;
    if (!disk.usage) {
      Result<std::string, FileError> text = files_.read(root_ + "/run/terrace/disks/" + disk.label);
      if (text.ok()) report = std::move(*text);
    }
    if (std::optional<NodeProblem> problem = disk_problem(disk, report)) problems_.push_back(std::move(*problem));
  }
  std::ranges::stable_partition(problems_,
                                [](const NodeProblem& each) { return each.code != problem_code::kDiskFull; });
}

}  // namespace terrace::node
