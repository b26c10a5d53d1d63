#include "cli/run/own_process.h"

#include <pwd.h>
#include <unistd.h>

#include <array>
#include <filesystem>

#include "base/process_mark.h"

namespace terrace::cli {

state::Identity process_identity() {
  std::array<char, 256> host{};
  gethostname(host.data(), host.size() - 1);
  const passwd* user = getpwuid(getuid());
  return {user != nullptr ? user->pw_name : std::to_string(getuid()), host.data(), process_mark(), process_is_gone};
}

std::string user_at_host() {
  const state::Identity identity = process_identity();
  return identity.user + "@" + identity.host;
}

std::string own_program() {
  std::error_code error;
  return std::filesystem::read_symlink("/proc/self/exe", error).string();
}

std::string working_directory() {
  std::array<char, 4096> path{};
  return getcwd(path.data(), path.size()) != nullptr ? std::string(path.data()) : std::string(".");
}

std::string find_program(Context& context, const std::string& name) {
  std::string folders = directory_of(own_program()) + ":" + context.environment.get("PATH");
  for (size_t at = 0; at <= folders.size();) {
    const size_t colon = std::min(folders.find(':', at), folders.size());
    const std::string path = join_path(folders.substr(at, colon - at), name);
    at = colon + 1;
    if (::access(path.c_str(), X_OK) == 0) return path;
  }
  return {};
}

}  // namespace terrace::cli
