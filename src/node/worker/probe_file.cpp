#include "node/worker/probe_file.h"

#include <sys/xattr.h>

#include <system_error>

#include "docker/task_spec.h"

namespace terrace::node {

namespace {

// A container may begin with a program of this type, as with those of its image.
constexpr std::string_view kSelinuxContext = "system_u:object_r:container_ro_file_t:s0";

}  // namespace

Status<> install_probe(FileSystem& files, const std::string& root, std::string_view program) {
  const std::string folder = join_path(root, std::string(kProbeFolder).substr(1));
  const std::string path = join_path(folder, "probe");
  if (files.read(path).value_or("") != program) {
    Status<FileError> written = files.make_directories(directory_of(folder), 0700);
    if (written.ok()) written = files.make_directories(folder, 0755);
    if (written.ok()) written = files.write_atomic(path, std::string(program), 0755);
    if (!written.ok()) return Failure{written.error().message};
  }
  if (files.read(join_path(root, "sys/fs/selinux/enforce")).value_or("") != "1") return {};
  for (const std::string& each : {folder, path}) {
    if (::setxattr(each.c_str(), "security.selinux", kSelinuxContext.data(), kSelinuxContext.size(), 0) != 0)
      return Failure{each + " can't be labeled for SELinux: " + std::generic_category().message(errno)};
  }
  return {};
}

}  // namespace terrace::node
