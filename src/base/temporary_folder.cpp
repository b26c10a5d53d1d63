#include "base/temporary_folder.h"

#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <system_error>

namespace terrace {

Result<TemporaryFolder, std::string> TemporaryFolder::create() {
  std::error_code error;
  std::filesystem::path parent = std::filesystem::temp_directory_path(error);
  if (!error) parent = std::filesystem::absolute(parent, error);
  if (error) return Failure{"TMPDIR: " + error.message()};
  std::string path = (parent / "terrace-XXXXXX").string();
  if (::mkdtemp(path.data()) == nullptr)
    return Failure{parent.string() + ": " + std::generic_category().message(errno)};
  return TemporaryFolder(std::move(path));
}

TemporaryFolder::~TemporaryFolder() {
  std::error_code ignored;
  if (!path_.empty()) std::filesystem::remove_all(path_, ignored);
}

}  // namespace terrace
