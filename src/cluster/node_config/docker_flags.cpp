#include "cluster/node_config/docker_flags.h"

#include <algorithm>
#include <map>
#include <span>

#include "cluster/node_config/words.h"
#include "node/boot/file_units.h"

namespace terrace::cluster::node_config {

namespace {

std::vector<DockerFlag> flags_in(std::span<const Given> words) {
  static const std::map<char, std::string> kShort = {{'b', "bridge"},        {'D', "debug"},     {'G', "group"},
                                                     {'H', "host"},          {'l', "log-level"}, {'p', "pidfile"},
                                                     {'s', "storage-driver"}};
  std::vector<DockerFlag> flags;
  for (size_t i = 0; i < words.size(); ++i) {
    const std::string& word = words[i].value;
    DockerFlag& flag = flags.emplace_back(DockerFlag{"", word, words[i].place});
    if (word.size() < 2 || word[0] != '-') continue;
    const size_t end = word[1] == '-' ? std::min(word.find('='), word.size()) : 2;
    flag.name = word[1] == '-'             ? word.substr(2, end - 2)
                : kShort.contains(word[1]) ? kShort.at(word[1])
                                           : word.substr(1, 1);
    flag.value = word.substr(end < word.size() && word[end] == '=' ? end + 1 : end);
    flag.has_next_word = end == word.size() && i + 1 < words.size() && !words[i + 1].value.starts_with('-');
    if (flag.has_next_word) flag.value = words[++i].value;
  }
  return flags;
}

}  // namespace

std::string DockerStart::value_of(const std::string& flag) const {
  const auto found = std::ranges::find(flags.rbegin(), flags.rend(), flag, &DockerFlag::name);
  return found == flags.rend() ? "" : found->value;
}

DockerStart docker_start(NodeFiles& files, std::vector<Problem>& all) {
  const Unit docker = loaded_unit(node::kDockerUnit, files);
  DockerStart start{{}, environment_of(docker, files), {}};
  const std::vector<Given> words = expanded_command(docker, start.variables);
  const auto program =
      std::ranges::find_if(words, [](const Given& each) { return matches(each.value, R"(-?(\S*/)?dockerd)"); });
  if (program != words.end()) {
    start.flags = flags_in({program + 1, words.end()});
  } else if (!words.empty()) {
    Problems(all, "", "Docker's flags cannot be checked")
        .warning(docker.last("ExecStart").place,
                 "The command is not dockerd. Start dockerd without a script or a shell.");
  }
  const std::string named = start.value_of("config-file");
  const std::string path = named.empty() ? kDaemonJson : named;
  start.settings = files.read(path).value_or(NodeFile{path, ""});
  return start;
}

}  // namespace terrace::cluster::node_config
