#include "base/own_process.h"

#include <pwd.h>
#include <unistd.h>

#include <array>
#include <filesystem>

#include "base/file_system.h"

namespace terrace {

std::string user_name() {
  const passwd* user = getpwuid(getuid());
  return user != nullptr ? user->pw_name : std::to_string(getuid());
}

std::string host_name() {
  std::array<char, 256> host{};
  gethostname(host.data(), host.size() - 1);
  return host.data();
}

std::string own_program() {
  std::error_code error;
  return std::filesystem::read_symlink("/proc/self/exe", error).string();
}

std::string working_directory() {
  std::array<char, 4096> path{};
  return getcwd(path.data(), path.size()) != nullptr ? std::string(path.data()) : std::string(".");
}

std::string find_program(const std::string& path, const std::string& name) {
  std::string folders = directory_of(own_program()) + ":" + path;
  for (size_t at = 0; at <= folders.size();) {
    const size_t colon = std::min(folders.find(':', at), folders.size());
    std::string file = join_path(folders.substr(at, colon - at), name);
    at = colon + 1;
    if (::access(file.c_str(), X_OK) == 0) return file;
  }
  return {};
}

}  // namespace terrace
