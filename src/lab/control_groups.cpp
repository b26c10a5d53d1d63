#include "lab/control_groups.h"

#include <filesystem>
#include <vector>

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

}  // namespace

std::string control_group_of_engine(const std::string& instance) {
  return "/terrace-lab/" + instance;
}

std::string control_group_of_container(const std::string& instance) {
  return "/terrace-lab-" + instance;
}

void forget_containers(const std::string& instance) {
  const std::filesystem::path root = "/sys/fs/cgroup";
  std::vector<std::filesystem::path> hierarchies = folders_in(root);
  hierarchies.push_back(root);
  for (const std::filesystem::path& hierarchy : hierarchies) {
    remove_control_group(hierarchy.string() + control_group_of_engine(instance));
    remove_control_group(hierarchy.string() + control_group_of_container(instance));
  }
}

void forget_all_containers(const std::string& directory) {
  for (const std::filesystem::path& node : folders_in(directory + "/nodes")) forget_containers(node.filename());
}

}  // namespace terrace::lab
