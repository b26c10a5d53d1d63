#include "lab/stand_in.h"

#include <fmt/format.h>

#include "base/encoding.h"

namespace terrace::lab {

std::string scripts_folder(const std::string& directory) {
  return directory + "/boot";
}

Status<FileError> write_scripts(FileSystem& files, const std::string& folder) {
  for (const EmbeddedFile& file : boot_files()) {
    const std::string path = join_path(folder, file.path);
    Status<FileError> done = files.make_directories(directory_of(path));
    if (done.ok()) done = files.write_atomic(path, file.content, file.content.starts_with("#!") ? 0755 : 0644);
    if (!done.ok()) return done;
  }
  return {};
}

std::string kind_name(NodeKind kind) {
  return kind == NodeKind::kMachines ? "machines" : "systemd";
}

std::string stand_in_name(NodeKind kind) {
  const std::string own = "image/" + kind_name(kind) + "/";
  std::string recipe;
  for (const EmbeddedFile& file : boot_files()) {
    if (file.path == "image/build" || file.path.starts_with("image/common/") || file.path.starts_with(own))
      recipe += fmt::format("{} {}\n{}", file.path, file.content.size(), file.content);
  }
  return kind_name(kind) + "-" + hex_encode(sha256(recipe)).substr(0, 16);
}

}  // namespace terrace::lab
