#include "node/boot/vital_units.h"

#include <fnmatch.h>

#include <algorithm>

#include "base/text.h"
#include "node/boot/file_units.h"
#include "node/boot/unit_text.h"

namespace terrace::node {

namespace {

// Docker's own unit, which is not in /etc, needs the first six. Flatcar's Docker is a system extension. flannel
// restarts Docker for a new subnet.
constexpr const char* kAlwaysVital =
    "docker.socket containerd.service sysinit.target dbus.service dbus.socket dbus-broker.service "
    "systemd-sysext.service systemd-networkd.service systemd-tmpfiles-setup.service flannel.service "
    "terrace-data.target";
constexpr const char* kVitalTypes = "mount automount slice";
// With these keys, a unit stops with those that it names, or they stop with it. Conflicts works both ways.
constexpr const char* kStopsWith = "Requires Requisite BindsTo BindTo PartOf StopPropagatedFrom Conflicts";
constexpr const char* kStopsOthers = "RequiredBy PropagatesStopTo Conflicts";

// Returns the names of units and files in a value.
std::vector<std::string> names_in(std::string value) {
  std::ranges::replace_if(
      value, [](char each) { return std::string_view("\t\"'=;").find(each) != std::string::npos; }, ' ');
  std::vector<std::string> names = split(value, ' ');
  // Nearly every unit conflicts with the two targets.
  std::erase_if(names, [](const std::string& each) {
    return each.empty() || each == "shutdown.target" || each == "umount.target";
  });
  return names;
}

bool names_file(const std::string& value, const std::string& path) {
  return std::ranges::any_of(names_in(value), [&](const std::string& name) {
    const size_t start = name.find_first_not_of("-@:+!");
    return start != std::string::npos && name[start] == '/' && fnmatch(&name[start], path.c_str(), FNM_PATHNAME) == 0;
  });
}

// systemd can't tell when a type, a prefix or a template has started.
std::string started_unit(const std::string& owner) {
  const size_t dot = owner.rfind('.');
  const bool is_unit = dot != std::string::npos && dot > 0 && owner[dot - 1] != '-' && owner[dot - 1] != '@';
  return is_unit ? owner : kDockerUnit;
}

}  // namespace

VitalUnits::VitalUnits(FileSystem& files, const std::string& root) : vital_{kDockerUnit, kEtcdUnit} {
  for (const std::string& name : names_in(kAlwaysVital)) vital_.insert(name);
  read(files, root);
  for (size_t known = 0; std::exchange(known, vital_.size()) != vital_.size();) {
    for (const auto& [owner, assignments] : owners_) follow(owner, assignments);
  }
}

void VitalUnits::read(FileSystem& files, const std::string& root) {
  const auto read_file = [&](const std::string& path) {
    for (const UnitLine& line : logical_lines(files.read(root + path).value_or(""))) {
      const std::string_view text = line.text;
      if (const size_t equals = text.find('='); equals != std::string::npos)
        owners_[unit_of_file(path)].emplace_back(trim(text.substr(0, equals)), trim(text.substr(equals + 1)));
    }
  };
  for (const DirectoryEntry& entry : files.list(root + kUnitsFolder).value_or({})) {
    const std::string path = kUnitsFolder + entry.name;
    const bool has_requirements = path.ends_with(".requires");
    if (!has_requirements && !path.ends_with(".d")) {
      read_file(path);
      continue;
    }
    for (const DirectoryEntry& inner : files.list(root + path).value_or({})) {
      if (has_requirements)
        owners_[entry.name.substr(0, entry.name.rfind('.'))].emplace_back("Requires", inner.name);
      else
        read_file(join_path(path, inner.name));
    }
  }
}

void VitalUnits::follow(const std::string& owner, const Assignments& assignments) {
  for (const auto& [key, value] : assignments) {
    if (key.starts_with("Exec") && restarts_docker(value)) vital_.insert(owner);
    if (!has_word(kStopsOthers, key) && !has_word(kStopsWith, key)) continue;
    for (const std::string& name : names_in(value)) {
      if (has_word(kStopsOthers, key) && is_vital(name)) vital_.insert(owner);
      if (has_word(kStopsWith, key) && is_vital(owner)) vital_.insert(name);
    }
  }
}

bool VitalUnits::is_vital(const std::string& owner) const {
  const auto applies_to = [](const std::string& name, const std::string& unit) {
    return std::ranges::count(drop_in_names(unit), name) > 0;
  };
  return has_word(kVitalTypes, owner.substr(owner.rfind('.') + 1)) ||
         std::ranges::any_of(
             vital_, [&](const std::string& each) { return applies_to(owner, each) || applies_to(each, owner); });
}

std::string VitalUnits::reader_of(const std::string& path) const {
  if (is_agent_file(path) && is_vital(kAgentUnit)) return kAgentUnit;
  if (const std::string unit = unit_of_file(path); !unit.empty()) return is_vital(unit) ? started_unit(unit) : "";
  for (const auto& [owner, assignments] : owners_) {
    for (const auto& [key, value] : assignments) {
      const bool may_name_files = key.starts_with("Exec") || key.starts_with("Environment");
      if (may_name_files && names_file(value, path) && is_vital(owner)) return started_unit(owner);
    }
  }
  return {};
}

}  // namespace terrace::node
