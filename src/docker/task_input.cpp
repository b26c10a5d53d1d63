#include "docker/task_input.h"

#include "docker/task_spec.h"

namespace terrace::inline docker {

std::vector<std::string> with_input_wait(std::vector<std::string> entrypoint) {
  entrypoint.insert(entrypoint.begin(), {kProbeProgram, kInputOption});
  return entrypoint;
}

std::vector<std::string> without_input_wait(std::vector<std::string> entrypoint) {
  if (has_input_wait(entrypoint)) entrypoint.erase(entrypoint.begin(), entrypoint.begin() + 2);
  return entrypoint;
}

bool has_input_wait(const std::vector<std::string>& entrypoint) {
  return entrypoint.size() >= 2 && entrypoint[0] == kProbeProgram && entrypoint[1] == kInputOption;
}

}  // namespace terrace::inline docker
