#include "node/boot/file_units.h"

#include <algorithm>
#include <array>
#include <string_view>

namespace terrace::node {

namespace {

// A setting outside of systemd's folder of units.
struct UnitSetting {
  std::string_view prefix;
  const char* unit;
  bool waits;
};

constexpr std::array kUnitSettings = {
    UnitSetting{"/etc/docker/daemon.json", "docker.service", true},
    UnitSetting{"/etc/sysconfig/docker", "docker.service", true},
    UnitSetting{"/etc/containerd/", "containerd.service", true},
    UnitSetting{"/etc/systemd/network/", "systemd-networkd.service", true},
    UnitSetting{"/etc/tmpfiles.d/", "systemd-tmpfiles-setup.service", true},
    UnitSetting{"/etc/systemd/system/terrace-data.target", "terrace-data.target", true},
    UnitSetting{"/etc/systemd/system/var-lib-docker-volumes.mount", "var-lib-docker-volumes.mount", true},
    UnitSetting{"/etc/terrace/etcd.env", kEtcdImageUnit, false},
    UnitSetting{"/etc/terrace/pull-etcd-image", kEtcdImageUnit, false},
    UnitSetting{"/etc/terrace/connect-flannel", "flannel.service", false},
    UnitSetting{"/etc/terrace/pull-flannel-image", "flannel.service", false},
    UnitSetting{"/etc/sysctl.", "systemd-sysctl.service", false},
    UnitSetting{"/etc/modules-load.d/", "systemd-modules-load.service", false},
    UnitSetting{"/etc/systemd/journald.conf", "systemd-journald.service", false},
    UnitSetting{"/etc/systemd/resolved.conf", "systemd-resolved.service", false},
    UnitSetting{"/etc/systemd/timesyncd.conf", "systemd-timesyncd.service", false},
    UnitSetting{"/etc/zincati/", "zincati.service", false},
};

const UnitSetting* unit_setting(const std::string& path) {
  const auto* found =
      std::ranges::find_if(kUnitSettings, [&](const UnitSetting& each) { return path.starts_with(each.prefix); });
  return found == kUnitSettings.end() ? nullptr : found;
}

// Whether etcd stops with the unit: its own unit, what its container runs in, and the disks of both.
bool carries_etcd(const std::string& unit) {
  return unit == kEtcdUnit || unit.ends_with(".mount") || unit.starts_with("docker.") ||
         unit.starts_with("containerd.");
}

}  // namespace

std::string unit_of_file(const std::string& path) {
  if (const UnitSetting* setting = unit_setting(path)) return setting->unit;
  if (!path.starts_with(kUnitsFolder)) return {};
  std::string name = path.substr(std::string_view(kUnitsFolder).size());
  const size_t slash = name.find('/');
  if (slash == std::string::npos) return name;
  name.resize(slash);
  return name.ends_with(".d") ? name.substr(0, name.size() - 2) : std::string();
}

bool is_unit_file(const std::string& path) {
  const std::string unit = unit_of_file(path);
  return !unit.empty() && path == kUnitsFolder + unit;
}

bool is_agent_file(const std::string& path) {
  return unit_of_file(path) == kAgentUnit || path.starts_with("/etc/terrace/") || path.starts_with("/opt/terrace/");
}

bool waits_for_reboot(const std::string& path, bool is_member) {
  const UnitSetting* setting = unit_setting(path);
  return (setting != nullptr && setting->waits) || (is_member && carries_etcd(unit_of_file(path)));
}

}  // namespace terrace::node
