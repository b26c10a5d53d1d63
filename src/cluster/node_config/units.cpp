#include "cluster/node_config/units.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "base/text.h"
#include "cluster/node_config/unit_keys.h"
#include "cluster/node_config/words.h"
#include "node/boot/file_units.h"
#include "node/boot/ignition.h"
#include "node/boot/unit_text.h"

namespace terrace::cluster::node_config {

namespace {

constexpr const char* kUnitTypes = "service socket device mount automount swap target path timer slice";

// The folders that a configuration can write, in the order in which systemd searches them.
constexpr std::array kUnitFolders = {"/etc/systemd/system.control/", node::kUnitsFolder,
                                     "/etc/systemd/system.attached/", "/usr/local/lib/systemd/system/"};

// What the checks need of the system's own file.
Unit unit_of_system(const std::string& name, const std::string& system) {
  Unit unit{name, {}, true, {}};
  const auto set = [&](const char* key, const char* value) { unit.settings.push_back({"Service", key, value, {}}); };
  if (name == node::kDockerUnit) unit.settings.push_back({"Unit", "After", "containerd.service", {}});
  if (name == node::kDockerUnit && system == node::kFedoraCoreOs) {
    set("ExecStart",
        "/usr/bin/dockerd -H fd:// --containerd=/run/containerd/containerd.sock --selinux-enabled "
        "--userland-proxy-path /usr/bin/docker-proxy --init-path /usr/bin/tini-static");
  } else if (name == node::kDockerUnit) {
    set("Environment", "DOCKER_SELINUX=--selinux-enabled=true");
    set("ExecStart",
        "/usr/bin/dockerd --host=fd:// --containerd=/run/containerd/containerd.sock $DOCKER_SELINUX $DOCKER_OPTS "
        "$DOCKER_CGROUPS $DOCKER_OPT_BIP $DOCKER_OPT_MTU $DOCKER_OPT_IPMASQ");
  } else if (name == "containerd.service") {
    set("ExecStart", "/usr/bin/containerd");
  } else if (name == "locksmithd.service") {
    set("EnvironmentFile", "-/etc/flatcar/update.conf");
  }
  return unit;
}

void report_unknown_key(const Setting& setting, const std::vector<std::string>& sections, Problems& problems) {
  const auto right =
      std::ranges::find_if(sections, [&](const std::string& each) { return is_one_of(setting.key, keys_of(each)); });
  const std::string advice = right != sections.end()
                                 ? "Move it to [" + *right + "]."
                                 : spelling_advice(setting.key, words_of(keys_of(setting.section)), "Remove it.");
  problems.warning(setting.place, fmt::format("[{}] has no key {}. {}", setting.section, setting.key, advice));
}

void read_settings(const std::string& path, const std::string& text, Unit& unit, Problems& problems) {
  const std::string type = type_of_unit(unit.name);
  std::vector<std::string> sections = {"Unit", "Install", ascii_upper(type.substr(0, 1)) + type.substr(1)};
  std::optional<std::string> section;
  for (const node::UnitLine& each : node::logical_lines(text)) {
    const std::string_view line = trim(each.text);
    const Place place{path, each.number};
    const size_t equals = line.find('=');
    if (line.empty()) continue;
    if (line.starts_with('[')) {
      if (!line.ends_with(']'))
        return problems.error(place, "The section's header is invalid. Put [NAME] alone on its line.");
      section = line.substr(1, line.size() - 2);
      if (std::ranges::count(sections, *section) == 0 && !section->starts_with("X-"))
        problems.warning(place, fmt::format("A {} has no section [{}]. {}", type, *section,
                                            spelling_advice(*section, sections, "Remove it.")));
    } else if (!section) {
      problems.warning(place, "The line is outside of any section. Put a header such as [Service] above it.");
    } else if (equals == std::string_view::npos) {
      problems.warning(place, "The line has no \"=\". If it continues a value, end the line above with a backslash.");
    } else if (std::ranges::count(sections, *section) > 0 && !line.starts_with("X-")) {
      Setting setting{*section, std::string(trim(line.substr(0, equals))), std::string(trim(line.substr(equals + 1))),
                      place};
      if (is_one_of(setting.key, keys_of(*section)))
        unit.settings.push_back(std::move(setting));
      else
        report_unknown_key(setting, sections, problems);
    }
  }
}

void read_unit_file(const std::string& name, const Entry& entry, Units& units, Problems& problems) {
  const std::string path = node::kUnitsFolder + name;
  if (!is_unit_name(name)) {
    return problems.add(entry.kind == Entry::Kind::kUnit, {path},
                        name +
                            " is not the name of a unit that systemd loads. Use letters, digits and \"-_.@\", "
                            "and end it in a type such as .service.");
  }
  // An empty file masks a unit.
  Unit& unit = units[name] = {name, {path}, !entry.text->empty(), {}};
  read_settings(path, *entry.text, unit, problems);
  if (entry.kind == Entry::Kind::kFile && !unit.all("WantedBy").empty())
    problems.warning(unit.last("WantedBy").place, "A unit under files/ is not enabled. Move it to units/.");
}

void read_drop_in(const std::string& relative, const Entry& entry, Units& units, Problems& problems) {
  const std::string path = node::kUnitsFolder + relative;
  const std::vector<std::string> parts = split(relative, '/');
  const std::string name = parts[0].substr(0, parts[0].rfind('.'));
  if (parts.size() != 2 || !parts[0].ends_with(".d") || !parts[1].ends_with(".conf") ||
      !(is_unit_name(name) || is_one_of(name, kUnitTypes)))
    return problems.warning({path}, "The file is not a drop-in. Name it as in docker.service.d/50-mine.conf.");
  Unit& unit = units[name];
  unit.name = name;
  if (unit.place.path != node::kUnitsFolder + name) unit.place = {path};
  read_settings(path, *entry.text, unit, problems);
}

}  // namespace

std::vector<Setting> Unit::all(std::string_view key) const {
  std::vector<Setting> found;
  for (const Setting& setting : settings) {
    if (setting.key != key) continue;
    if (setting.value.empty())
      found.clear();
    else
      found.push_back(setting);
  }
  return found;
}

Setting Unit::last(std::string_view key) const {
  const std::vector<Setting> found = all(key);
  return found.empty() ? Setting{"", std::string(key), "", place} : found.back();
}

std::string type_of_unit(const std::string& name) {
  return name.substr(name.rfind('.') + 1);
}

bool is_unit_name(const std::string& name) {
  const std::string type = type_of_unit(name);
  const bool may_be_template = is_one_of(type, "service socket target path timer");
  return name.size() < 256 && is_one_of(type, kUnitTypes) &&
         matches(name, may_be_template ? R"([\w:.\\-][\w:.\\@-]*[.]\w+)" : R"([\w:.\\-]+[.]\w+)");
}

Units read_units(const Entries& entries, const std::string& system, Problems& problems) {
  Units units;
  for (const char* name : {node::kDockerUnit, "containerd.service"}) units[name] = unit_of_system(name, system);
  // In the order of their paths, a unit comes before its drop-ins.
  for (const auto& [path, entry] : entries) {
    if (!path.starts_with(node::kUnitsFolder) || !entry.text) continue;
    const std::string relative = path.substr(std::string_view(node::kUnitsFolder).size());
    if (relative.find('/') == std::string::npos)
      read_unit_file(relative, entry, units, problems);
    else
      read_drop_in(relative, entry, units, problems);
  }
  return units;
}

std::optional<NodeFile> unit_file(const std::string& name, NodeFiles& files) {
  for (const char* folder : kUnitFolders) {
    if (std::optional<NodeFile> file = files.read(folder + name)) return file;
  }
  return std::nullopt;
}

Unit loaded_unit(const std::string& name, NodeFiles& files) {
  std::vector<Problem> ignored;  // read_units() reports them
  Problems problems(ignored, "", "");
  const std::optional<NodeFile> own = unit_file(name, files);
  Unit unit = own ? Unit{name, {own->path}, true, {}} : unit_of_system(name, files.system());
  if (own) read_settings(own->path, own->text, unit, problems);
  // Of the drop-ins with one name, the first that is found counts. Those of the type are searched last.
  std::map<std::string, std::string> drop_ins;
  for (const bool of_type : {false, true}) {
    for (const char* folder : kUnitFolders) {
      for (const std::string& owner : node::drop_in_names(name)) {
        if ((owner == type_of_unit(name)) != of_type) continue;
        for (const std::string& each : files.names_in(folder + owner + ".d", "*.conf"))
          drop_ins.emplace(each, concatenated({folder, owner, ".d/", each}));
      }
    }
  }
  for (const auto& [each, path] : drop_ins) {
    if (const std::optional<NodeFile> file = files.read(path)) read_settings(file->path, file->text, unit, problems);
  }
  return unit;
}

}  // namespace terrace::cluster::node_config
