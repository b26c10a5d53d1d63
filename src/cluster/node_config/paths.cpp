#include "cluster/node_config/paths.h"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>

#include "base/file_system.h"
#include "cluster/node_config/words.h"
#include "node/boot/ignition.h"

namespace terrace::cluster::node_config {

namespace {

constexpr std::array<std::pair<std::string_view, std::string_view>, 6> kFedoraLinks = {
    {{"/opt", "/var/opt"},
     {"/home", "/var/home"},
     {"/root", "/var/roothome"},
     {"/srv", "/var/srv"},
     {"/mnt", "/var/mnt"},
     {"/usr/local", "/var/usrlocal"}}};

constexpr std::string_view kOldFlatcarFolder = "/etc/coreos";

constexpr std::string_view kSystemFolders =
    "/etc /var /opt /home /root /srv /mnt /media /run /tmp /usr/local /home/core /etc/ssh /etc/ssl /etc/docker "
    "/etc/systemd /etc/systemd/system /etc/systemd/network /etc/sysctl.d /etc/tmpfiles.d /etc/modules-load.d "
    "/etc/profile.d /etc/sudoers.d /etc/udev /var/lib /var/log /var/tmp /var/lib/docker /var/lib/terrace /opt/data "
    "/opt/terrace /opt/terrace/bin /opt/terrace/lib";

// What is mounted there at each boot covers what Ignition has written.
constexpr std::string_view kMountPoints = "/run /var/run /tmp /var/lib/docker /var/lib/etcd /opt/data";

bool is_writable(const std::string& real, const std::string& system) {
  const std::string top = real.substr(0, real.find('/', 1));
  if (system == node::kFedoraCoreOs) return is_one_of(top, "/etc /var");
  return !is_one_of(top, "/usr /bin /sbin /lib /lib64 /boot /proc /sys /dev");
}

}  // namespace

bool is_within(std::string_view path, std::string_view folder) {
  return path.starts_with(folder) && (path.size() == folder.size() || path[folder.size()] == '/');
}

std::string real_path(const std::string& path, const std::string& system) {
  if (system != node::kFedoraCoreOs)
    return is_within(path, kOldFlatcarFolder) ? "/etc/flatcar" + path.substr(kOldFlatcarFolder.size()) : path;
  for (const auto& [link, target] : kFedoraLinks) {
    if (is_within(path, link)) return std::string(target) + path.substr(link.size());
  }
  return path;
}

void check_paths(const Entries& entries, const std::string& system, std::vector<Problem>& all) {
  Problems problems(all, "A file cannot be written on the nodes", "A file would be hidden on the nodes");
  std::map<std::string, std::string> files;  // their paths as written, by real path
  for (const auto& [path, entry] : entries) {
    const std::string real = real_path(path, system);
    if (!is_writable(real, system)) {
      problems.error({path}, fmt::format("{} is read-only on {}, so no new node would boot. Put the file under /etc, "
                                         "/var or /opt, such as in /opt/bin.",
                                         directory_of(path), system));
      continue;
    }
    if (entry.kind == Entry::Kind::kDirectory || entry.kind == Entry::Kind::kLink) continue;
    if (const auto [other, is_new] = files.emplace(real, path); !is_new)
      problems.error({path},
                     fmt::format("{} is the same file as {} on {}. Remove one of them.", path, other->second, system));
    if (is_one_of(path, kSystemFolders))
      problems.error({path}, path + " is a folder of the system. Put the file into that folder.");
    for (const std::string& mount : words_of(kMountPoints)) {
      if (real.starts_with(real_path(mount, system) + "/"))
        problems.warning({path}, "Another file system is mounted at " + mount + ". Put the file somewhere else.");
    }
  }
  for (const auto& [path, entry] : entries) {
    for (std::string folder = directory_of(real_path(path, system)); folder.size() > 1; folder = directory_of(folder)) {
      if (const auto file = files.find(folder); file != files.end())
        problems.error({file->second}, fmt::format("{} is a file, and {} needs it as a folder. Rename one of them.",
                                                   file->second, path));
    }
  }
}

}  // namespace terrace::cluster::node_config
