#include "cluster/node_config/environment.h"

#include <re2/re2.h>

#include "base/file_system.h"
#include "base/text.h"
#include "cluster/node_config/unit_values.h"
#include "cluster/node_config/words.h"
#include "node/boot/unit_text.h"

namespace terrace::cluster::node_config {

namespace {

std::vector<std::string> words_or_none(const std::string& value) {
  return unquoted_words(value).value_or(std::vector<std::string>());
}

void assign_words(const std::string& words, const Place& place, GivenValues& values) {
  for (const std::string& word : words_or_none(words)) {
    if (const size_t equals = word.find('='); equals != std::string::npos)
      values[word.substr(0, equals)] = {word.substr(equals + 1), place};
  }
}

void read_default_environment(NodeFiles& files, GivenValues& values) {
  std::vector<std::string> paths = {"/etc/systemd/system.conf"};
  for (const std::string& name : files.names_in(paths[0] + ".d", "*.conf")) paths.push_back(paths[0] + ".d/" + name);
  for (const std::string& path : paths) {
    for (const node::UnitLine& line : node::logical_lines(files.text_of(path))) {
      if (std::string words; RE2::FullMatch(line.text, R"(\s*DefaultEnvironment\s*=(.*))", &words))
        assign_words(words, {path, line.number}, values);
    }
  }
}

}  // namespace

void read_assignments(const NodeFile& file, GivenValues& values) {
  for (const node::UnitLine& line : node::logical_lines(file.text)) {
    const std::string_view text = line.text;
    const size_t equals = text.find('=');
    if (equals == std::string::npos) continue;
    std::string value(trim(text.substr(equals + 1)));
    if (value.starts_with('"') || value.starts_with('\'')) value = joined(words_or_none(value), " ");
    values[std::string(trim(text.substr(0, equals)))] = {value, {file.path, line.number}};
  }
}

GivenValues environment_of(const Unit& unit, NodeFiles& files) {
  GivenValues values;
  read_default_environment(files, values);
  for (const Setting& setting : unit.all("Environment")) assign_words(setting.value, setting.place, values);
  for (const Setting& setting : unit.all("EnvironmentFile")) {
    const std::string path = setting.value.substr(setting.value.starts_with('-') ? 1 : 0);
    const std::string folder = directory_of(path);
    for (const std::string& name : files.names_in(folder, path.substr(path.rfind('/') + 1)))
      read_assignments(files.read(join_path(folder, name)).value_or(NodeFile()), values);
    // The script writes this file when the node runs.
    if (path == "/run/flannel/docker.env" && files.read("/etc/terrace/connect-flannel"))
      values["DOCKER_OPTS"] = {"--bip=10.1.0.1/24 --mtu=1450"};
  }
  for (const Setting& setting : unit.all("UnsetEnvironment")) {
    for (const std::string& word : words_or_none(setting.value)) {
      std::erase_if(
          values, [&](const auto& each) { return word == each.first || word == each.first + "=" + each.second.value; });
    }
  }
  return values;
}

std::vector<Given> expanded_command(const Unit& unit, const GivenValues& variables) {
  static const RE2 kBraced(R"(([^$]*)\$\{(\w+)\})");
  const auto value_of = [&](const std::string& name) {
    return variables.contains(name) ? variables.at(name) : Given();
  };
  const Setting command = unit.last("ExecStart");
  std::vector<Given> words;
  for (const std::string& word : words_or_none(command.value)) {
    // Only this form is split into words.
    if (matches(word, R"(\$\w+)")) {
      const Given variable = value_of(word.substr(1));
      for (std::string& each : words_or_none(variable.value)) words.push_back({std::move(each), variable.place});
      continue;
    }
    Given expanded{"", command.place};
    re2::StringPiece rest(word);
    for (std::string before, name; RE2::Consume(&rest, kBraced, &before, &name);)
      expanded.value += before + value_of(name).value;
    expanded.value.append(rest.data(), rest.size());
    words.push_back(std::move(expanded));
  }
  return words;
}

}  // namespace terrace::cluster::node_config
