#include "modules/netrc.h"

#include <map>
#include <sstream>

#include "base/encoding.h"
#include "base/text.h"

namespace terrace::modules {

Headers netrc_authorization(FileSystem& files, const Environment& environment, const std::string& url) {
  const std::size_t from = url.find("://") + 3;
  const std::string host = ascii_lower(url.substr(from, url.find_first_of("/?", from) - from));
  if (host.find('@') != std::string::npos) return {};
  const std::string named = environment("NETRC");
  std::istringstream words(files.read(named.empty() ? join_path(environment("HOME"), ".netrc") : named).value_or(""));
  std::map<std::string, std::map<std::string, std::string>> machines;  // the default has no name
  std::string machine, value;
  for (std::string word; words >> word;) {
    if (word.starts_with('#')) {
      std::getline(words, value);
    } else if (word == "default") {
      machine.clear();
    } else if (word == "machine" && words >> value) {
      machine = ascii_lower(value);
    } else if ((word == "login" || word == "password") && words >> value) {
      machines[machine].emplace(word, value);
    }
  }
  auto& login = machines.contains(host) ? machines[host] : machines[""];
  if (login.empty()) return {};
  return {{"Authorization", "Basic " + base64_encode(login["login"] + ":" + login["password"])}};
}

}  // namespace terrace::modules
