#include "node/swarm/task_database.h"

#include <cerrno>
#include <system_error>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

namespace terrace::node {

Status<std::string> reserve_room_for_tasks(const std::string& path) {
  const int file = ::open(path.c_str(), O_WRONLY | O_CLOEXEC);
  struct stat info {};
  const bool is_reserved = file >= 0 && ::fstat(file, &info) == 0 &&
                           ::fallocate(file, FALLOC_FL_KEEP_SIZE, 0, info.st_size + kRoomForTasks) == 0;
  const int error = errno;
  if (file >= 0) ::close(file);
  if (is_reserved || error == ENOENT) return {};
  return Failure{path + ": " + std::generic_category().message(error)};
}

}  // namespace terrace::node
