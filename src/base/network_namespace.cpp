#include "base/network_namespace.h"

#include <sched.h>

#include <cstring>

#include "base/descriptor.h"

namespace terrace {

Status<> inside_network(const std::string& path, const std::function<void()>& work) {
  const Descriptor mine = open_file("/proc/thread-self/ns/net", O_RDONLY);
  const Descriptor wanted = open_file(path, O_RDONLY);
  if (mine.get() < 0 || wanted.get() < 0) return Failure{path + ": " + std::strerror(errno)};
  if (::setns(wanted.get(), CLONE_NEWNET) != 0) return Failure{"entering " + path + ": " + std::strerror(errno)};
  work();
  if (::setns(mine.get(), CLONE_NEWNET) != 0) return Failure{"leaving " + path + ": " + std::strerror(errno)};
  return {};
}

}  // namespace terrace
