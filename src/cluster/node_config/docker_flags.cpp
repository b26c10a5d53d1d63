#include "cluster/node_config/docker_flags.h"

#include <algorithm>

#include "base/text.h"
#include "cluster/node_config/unit_values.h"
#include "cluster/node_config/words.h"

namespace terrace::cluster::node_config {

namespace {

std::vector<std::string> words_or_none(const std::string& value) {
  return unquoted_words(value).value_or(std::vector<std::string>());
}

std::map<std::string, std::string> environment_of(const Unit& unit, const Entries& entries) {
  std::map<std::string, std::string> variables;
  const auto assign = [&](const std::string& text) {
    if (const size_t equals = text.find('='); equals != std::string::npos)
      variables[text.substr(0, equals)] = text.substr(equals + 1);
  };
  for (const Setting& setting : unit.all("Environment")) std::ranges::for_each(words_or_none(setting.value), assign);
  for (const Setting& setting : unit.all("EnvironmentFile")) {
    const std::string path = setting.value.substr(setting.value.starts_with('-') ? 1 : 0);
    for (const std::string& line : split(text_in(entries, path), '\n')) assign(joined(words_or_none(line), " "));
    // The script writes this file when the node runs.
    if (path == "/run/flannel/docker.env" && entries.contains("/etc/terrace/connect-flannel"))
      assign("DOCKER_OPTS=--bip --mtu");
  }
  return variables;
}

std::vector<std::string> expanded_command(const Unit& unit, const Entries& entries) {
  std::map<std::string, std::string> variables = environment_of(unit, entries);
  std::vector<std::string> words;
  for (std::string word : words_or_none(unit.last("ExecStart").value)) {
    if (!word.starts_with('$')) {
      words.push_back(std::move(word));
      continue;
    }
    std::erase_if(word, [](char each) { return each == '$' || each == '{' || each == '}'; });
    std::ranges::move(words_or_none(variables[word]), std::back_inserter(words));
  }
  return words;
}

}  // namespace

std::map<std::string, std::string> docker_flags(const Unit& docker, const Entries& entries) {
  static const std::map<char, std::string> kShort = {{'b', "bridge"},        {'D', "debug"},     {'G', "group"},
                                                     {'H', "host"},          {'l', "log-level"}, {'p', "pidfile"},
                                                     {'s', "storage-driver"}};
  const std::vector<std::string> words = expanded_command(docker, entries);
  std::map<std::string, std::string> flags;
  for (size_t i = 0; i < words.size(); ++i) {
    const std::string& word = words[i];
    const size_t equals = word.find('=');
    const std::string next = i + 1 < words.size() && !words[i + 1].starts_with('-') ? words[i + 1] : "";
    const std::string value = equals == std::string::npos ? next : word.substr(equals + 1);
    if (word.starts_with("--"))
      flags[word.substr(0, equals).substr(2)] = value;
    else if (word.size() > 1 && word[0] == '-' && kShort.contains(word[1]))
      flags[kShort.at(word[1])] = value;
  }
  return flags;
}

}  // namespace terrace::cluster::node_config
