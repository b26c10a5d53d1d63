#include "node/swarm/task_database.h"

#include <cerrno>
#include <system_error>

#include <fcntl.h>
#include <sys/stat.h>

#include "base/descriptor.h"

namespace terrace::node {

Status<> reserve_room_for_tasks(const std::string& path) {
  const Descriptor file = open_file(path, O_WRONLY);
  struct stat info {};
  const bool is_reserved = file.valid() && ::fstat(file.get(), &info) == 0 &&
                           ::fallocate(file.get(), FALLOC_FL_KEEP_SIZE, 0, info.st_size + kRoomForTasks) == 0;
  const int error = errno;
  if (is_reserved || error == ENOENT) return {};
  return Failure{path + ": " + std::generic_category().message(error)};
}

}  // namespace terrace::node
