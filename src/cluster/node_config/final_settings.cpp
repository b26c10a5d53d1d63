#include "cluster/node_config/final_settings.h"

#include <algorithm>

#include <nlohmann/json.hpp>

#include "base/file_system.h"
#include "base/json_fields.h"
#include "base/text.h"
#include "cluster/node_config/docker_settings.h"
#include "cluster/node_config/toml.h"
#include "cluster/node_config/unit_values.h"
#include "cluster/node_config/words.h"
#include "node/boot/file_units.h"
#include "node/boot/ignition.h"

namespace terrace::cluster::node_config {

namespace {

constexpr const char* kUpdateConf = "/etc/flatcar/update.conf";
constexpr const char* kZincatiFolder = "/etc/zincati/config.d/";
constexpr const char* kStrategyOfSystem = "30-updates-strategy.toml";
constexpr const char* kUnquotedKeysOfZincati =
    "updates.enabled updates.allow_downgrade identity.rollout_wariness agent.timing.steady_interval_secs";
constexpr const char* kVolumesMount = "var-lib-docker-volumes.mount";
constexpr const char* kDataTarget = "terrace-data.target";

void append_word(Given& list, const std::string& word, const Place& place) {
  list = {list.value.empty() ? word : list.value + " " + word, place};
}

// An object's members are named as in "log-opts.max-size". A list is its words.
void add_keys(const NodeFile& file, GivenValues& values) {
  const auto add = [&](const std::string& name, const std::string& key, const nlohmann::json& value) {
    // A string is a range of itself, and null an empty one.
    for (const nlohmann::json& each : value)
      append_word(values[name], each.is_string() ? each.get<std::string>() : json_text(each), place_of_key(file, key));
  };
  const nlohmann::json settings = checked_json(file.text);
  if (!settings.is_object()) return;
  for (const auto& item : settings.items()) {
    if (!item.value().is_object()) {
      add(item.key(), item.key(), item.value());
      continue;
    }
    for (const auto& inner : item.value().items()) add(item.key() + "." + inner.key(), inner.key(), inner.value());
  }
}

// Go's spellings. A switch without a value is on.
std::string switch_value(const std::string& value) {
  return is_one_of(value, "0 f F false False FALSE") ? "false" : "true";
}

void add_flag(const DockerFlag& flag, GivenValues& values) {
  const std::string key = key_of_flag(flag.name);
  const size_t equals = std::min(flag.value.find('='), flag.value.size());
  const std::string inner = flag.value.substr(std::min(equals + 1, flag.value.size()));
  if (key == "log-opts" || key == "features")
    values[key + "." + flag.value.substr(0, equals)] = {key == "features" ? switch_value(inner) : inner, flag.place};
  else if (key == "hosts" || key == "storage-opts")
    append_word(values[key], flag.value, flag.place);
  else
    values[key] = {is_switch(key) ? switch_value(flag.value) : flag.value, flag.place};
}

class SettingsReader {
 public:
  SettingsReader(NodeFiles& files, std::vector<Problem>& all)
      : files_(files), problems_(all, "The nodes would not update", "") {}

  FinalSettings read(const std::string& role, const DockerStart& docker) {
    const nlohmann::json agent = checked_json(files_.text_of("/etc/terrace/node.json"));
    note("swarm", !text_at(agent, "containers").empty());
    note("no-flannel", !files_.read("/etc/terrace/connect-flannel"));
    note("pinned", !trim(files_.text_of("/etc/terrace/pinned-release")).empty());
    // These came together with the limit of the logs, and with the target of the data disk.
    note("recent",
         files_.read("/etc/terrace/prepare-disks") || state_of("terrace-configure.service").value != "missing");
    read_docker(docker);
    read_units_of(role);
    read_sysctl();
    if (files_.system() == node::kFedoraCoreOs)
      read_zincati();
    else
      read_update_conf();
    return std::move(final_);
  }

 private:
  void note(const char* trait, bool is_true) {
    if (is_true) final_.traits.insert(trait);
  }

  Given state_of(const std::string& name) {
    const std::optional<NodeFile> file = unit_file(name, files_);
    if (!file) return {"missing", {node::kUnitsFolder + name}};
    return {file->text.empty() ? "masked" : file->is_enabled ? "enabled" : "disabled", {file->path}};
  }

  Given sockets_of_docker() {
    const Given state = state_of("docker.socket");
    // A masked unit has its own fault.
    Given sockets = is_one_of(state.value, "missing masked") ? Given{"/run/docker.sock"} : Given{"", state.place};
    for (const Setting& setting : loaded_unit("docker.socket", files_).settings) {
      if (setting.key != "ListenStream") continue;
      if (setting.value.empty()) sockets.value.clear();
      append_word(sockets, setting.value, setting.place);
    }
    return sockets;
  }

  void read_docker(const DockerStart& start) {
    // Docker's own check reports such a file.
    if (!trim(start.settings.text).empty() && !checked_json(start.settings.text).is_object()) return;
    ProgramSettings& docker = final_.programs["dockerd"] = {{start.settings.path}, {}};
    for (const DockerFlag& flag : start.flags) {
      if (flag.name == "config-file" && start.settings.text.empty()) docker.place = flag.place;
      add_flag(flag, docker.values);
    }
    add_keys(start.settings, docker.values);
    if (start.variables.contains("DOCKER_DRIVER"))
      docker.values["storage-driver"] = start.variables.at("DOCKER_DRIVER");
    const std::string driver = docker.values["log-driver"].value;
    note("json-file", driver.empty());
    note(driver.c_str(), is_one_of(driver, "json-file local gelf awslogs splunk"));
    const std::string compress = docker.values["log-opts.compress"].value;
    note("compressed-logs", compress.empty() ? driver == "local" : switch_value(compress) == "true");
    const std::string hosts = docker.values["hosts"].value;
    note("only-fd", hosts.find("fd://") != std::string::npos && hosts.find("unix://") == std::string::npos);
    docker.values["ListenStream"] = sockets_of_docker();
    note("remote-logs", !driver.empty() && !is_one_of(driver, "json-file local journald"));
  }

  ProgramSettings& add_unit(const std::string& name) {
    const Given state = state_of(name);
    ProgramSettings& program = final_.programs[name] = {state.place, {{"state", state}}};
    const Unit unit = loaded_unit(name, files_);
    for (const Setting& setting : unit.settings) {
      // An empty value removes no dependency.
      for (const std::string& word : words_of(setting.value)) {
        if (is_one_of(setting.key, "Requires BindsTo")) append_word(program.values["needs"], word, state.place);
        if (setting.key == "RequiresMountsFor")
          append_word(program.values["needs"], escaped_path(word) + ".mount", state.place);
      }
      if (!is_one_of(setting.key, "WantedBy RequiredBy")) program.values[setting.key] = {setting.value, setting.place};
    }
    for (const char* key : {"WantedBy", "RequiredBy"}) {
      for (const Setting& setting : unit.all(key)) append_word(program.values[key], setting.value, setting.place);
    }
    // systemd mounts nothing behind a link.
    if (Given& where = program.values["Where"]; where.value.starts_with('/'))
      where.value = files_.resolved(where.value) == clean_path(where.value) ? "" : "link";
    return program;
  }

  void read_units_of(const std::string& role) {
    const bool is_recent = final_.traits.contains("recent");
    const bool is_fedora = files_.system() == node::kFedoraCoreOs;
    for (const char* name : {"docker.socket", "containerd.service", node::kAgentUnit, "var-lib-docker.mount"})
      add_unit(name);
    add_unit(node::kDockerUnit).values["needs"].place = {"/etc/systemd/system/docker.service.d/10-own-disk.conf"};
    if (is_recent) {
      for (const char* name : {"terrace-configure.service", "terrace-disks.service"}) add_unit(name);
    }
    if (role == "etcd") {
      for (const char* name : {node::kEtcdUnit, "var-lib-etcd.mount"}) add_unit(name);
    }
    if (!is_one_of(role, "worker admiral")) return;
    if (is_recent || !is_fedora) add_unit(is_fedora ? "var-opt-data.mount" : "opt-data.mount");
    // The platform has had the target for longer than the mount.
    const bool needs_volumes = is_recent && is_one_of(kVolumesMount, add_unit(kDataTarget).values["needs"].value);
    if (needs_volumes || state_of(kVolumesMount).value != "missing") {
      add_unit(kVolumesMount);
      note("volumes", true);
    }
  }

  void read_sysctl() {
    std::vector<std::string> paths;
    for (const std::string& name : files_.names_in("/etc/sysctl.d", "*.conf")) paths.push_back("/etc/sysctl.d/" + name);
    paths.emplace_back("/etc/sysctl.conf");
    for (const std::string& path : paths) {
      GivenValues values;
      read_assignments(files_.read(path).value_or(NodeFile()), values);
      for (const auto& [name, given] : values) {
        if (matches(name, "-?net[./]ipv4[./](ip_forward|conf[./]all[./]forwarding)"))
          final_.programs["sysctl"].values["net.ipv4.ip_forward"] = given;
      }
    }
  }

  void read_update_conf() {
    if (state_of("locksmithd.service").value != "masked")
      final_.programs["locksmithd"] = {{kUpdateConf},
                                       environment_of(loaded_unit("locksmithd.service", files_), files_)};
    if (state_of("update-engine.service").value == "masked") return;
    // Unlike systemd, update_engine takes spaces for a part of the name or the value.
    ProgramSettings& engine = final_.programs["update_engine"] = {{kUpdateConf}, {}};
    const NodeFile file = files_.read(kUpdateConf).value_or(NodeFile());
    size_t number = 0;
    for (const std::string& line : split(file.text, '\n')) {
      ++number;
      if (line.starts_with("SERVER=")) engine.values["SERVER"] = {line.substr(line.find('=') + 1), {file.path, number}};
    }
  }

  // Zincati reads its own files and those of /etc together, in the order of their names.
  void read_zincati() {
    if (state_of("zincati.service").value == "masked") return;
    ProgramSettings& zincati = final_.programs["zincati"] = {{std::string(kZincatiFolder) + "55-terrace.toml"}, {}};
    std::set<std::string> names = files_.names_in(kZincatiFolder, "*.toml");
    names.insert(kStrategyOfSystem);
    for (const std::string& name : names) {
      const std::optional<NodeFile> file = files_.read(kZincatiFolder + name);
      if (!file && name == kStrategyOfSystem) zincati.values["updates.strategy"] = {"immediate"};
      if (file) read_toml(*file, zincati.values, problems_);
    }
    for (const auto& [key, given] : zincati.values) {
      if (given.is_quoted && is_one_of(key, kUnquotedKeysOfZincati))
        problems_.error(given.place, key + " is a string, so Zincati does not start. Remove the quotes.");
    }
    note("updates", zincati.values["updates.enabled"].value != "false");
  }

  NodeFiles& files_;
  Problems problems_;
  FinalSettings final_;
};

}  // namespace

FinalSettings final_settings(NodeFiles& files, const std::string& role, const DockerStart& docker,
                             std::vector<Problem>& all) {
  return SettingsReader(files, all).read(role, docker);
}

}  // namespace terrace::cluster::node_config
