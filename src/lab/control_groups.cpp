#include "lab/control_groups.h"

#include <filesystem>
#include <fstream>
#include <vector>

#include <fmt/format.h>

namespace terrace::lab {

namespace {

// Lists the folders in `parent`. Others may remove them meanwhile.
std::vector<std::filesystem::path> folders_in(const std::filesystem::path& parent) {
  std::vector<std::filesystem::path> folders;
  std::error_code error;
  for (std::filesystem::directory_iterator each(parent, error), end; each != end; each.increment(error)) {
    if (each->is_directory(error)) folders.push_back(each->path());
  }
  return folders;
}

// A group can be removed once it has no processes, and no groups within it.
void remove_control_group(const std::filesystem::path& group) {
  for (const std::filesystem::path& inner : folders_in(group)) remove_control_group(inner);
  std::error_code error;
  std::filesystem::remove(group, error);
}

bool set(const std::filesystem::path& file, const std::string& value) {
  return static_cast<bool>(std::ofstream(file) << value << std::flush);
}

}  // namespace

std::string control_group_of(const std::string& instance) {
  return "/terrace-lab-" + instance;
}

std::string freeze_command(const std::string& group, bool frozen) {
  constexpr const char* kFreeze = R"(
group=$(findmnt --noheadings --first-only --types cgroup2 --output TARGET || :){0}
if [ -e "$group/cgroup.freeze" ]; then
  echo {1} > "$group/cgroup.freeze"
  for _ in $(seq 500); do ! grep -qx "frozen {1}" "$group/cgroup.events" || break; sleep 0.01; done
fi
)";
  return fmt::format(kFreeze, group, frozen ? 1 : 0);
}

Result<std::string> limit_memory(const std::string& instance, int mib) {
  std::error_code error;
  const bool is_v2 = std::filesystem::exists("/sys/fs/cgroup/cgroup.controllers", error);
  const std::filesystem::path root = is_v2 ? "/sys/fs/cgroup" : "/sys/fs/cgroup/memory";
  const std::filesystem::path group = root.string() + control_group_of(instance);
  // In v2, a group that has groups can't have processes.
  const std::filesystem::path processes = group / "system";
  const std::string bytes = std::to_string(int64_t{mib} << 20);
  bool done = std::filesystem::exists(root / "cgroup.procs", error);
  if (done) std::filesystem::create_directories(processes, error);
  if (is_v2) done = done && set(root / "cgroup.subtree_control", "+memory");
  if (!done || error || !set(group / (is_v2 ? "memory.max" : "memory.limit_in_bytes"), bytes))
    return Failure{"cannot limit the memory of " + group.string() + ". -memory needs the memory controller of cgroups"};
  // A kernel that does not account for swap lacks these files.
  set(group / (is_v2 ? "memory.swap.max" : "memory.memsw.limit_in_bytes"), is_v2 ? "0" : bytes);
  return (processes / "cgroup.procs").string();
}

void forget_containers(const std::string& instance) {
  const std::filesystem::path root = "/sys/fs/cgroup";
  std::vector<std::filesystem::path> hierarchies = folders_in(root);
  hierarchies.push_back(root);
  for (const std::filesystem::path& hierarchy : hierarchies)
    remove_control_group(hierarchy.string() + control_group_of(instance));
}

void forget_all_containers(const std::string& directory) {
  for (const std::filesystem::path& node : folders_in(directory + "/nodes")) forget_containers(node.filename());
}

}  // namespace terrace::lab
