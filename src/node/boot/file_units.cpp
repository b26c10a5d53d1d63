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
};

constexpr std::array kUnitSettings = {
    UnitSetting{"/etc/docker/daemon.json", kDockerUnit},
    UnitSetting{"/etc/sysconfig/docker", kDockerUnit},
    UnitSetting{"/etc/containerd/", "containerd.service"},
    UnitSetting{"/etc/systemd/network/", "systemd-networkd.service"},
    UnitSetting{"/etc/tmpfiles.d/", "systemd-tmpfiles-setup.service"},
    UnitSetting{"/etc/extensions/", "systemd-sysext.service"},
    UnitSetting{"/etc/terrace/etcd.env", kEtcdImageUnit},
    UnitSetting{"/etc/terrace/pull-etcd-image", kEtcdImageUnit},
    UnitSetting{"/etc/terrace/connect-flannel", "flannel.service"},
    UnitSetting{"/etc/terrace/pull-flannel-image", "flannel.service"},
    UnitSetting{"/etc/sysctl.", "systemd-sysctl.service"},
    UnitSetting{"/etc/modules-load.d/", "systemd-modules-load.service"},
    UnitSetting{"/etc/systemd/journald.conf", "systemd-journald.service"},
    UnitSetting{"/etc/systemd/resolved.conf", "systemd-resolved.service"},
    UnitSetting{"/etc/systemd/timesyncd.conf", "systemd-timesyncd.service"},
    UnitSetting{"/etc/zincati/", "zincati.service"},
};

const UnitSetting* unit_setting(const std::string& path) {
  const auto* found =
      std::ranges::find_if(kUnitSettings, [&](const UnitSetting& each) { return path.starts_with(each.prefix); });
  return found == kUnitSettings.end() ? nullptr : found;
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

}  // namespace terrace::node
