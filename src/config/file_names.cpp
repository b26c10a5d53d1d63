#include "config/file_names.h"

#include <algorithm>
#include <array>
#include <set>

namespace terrace::config {

namespace {

struct Extension {
  std::string_view terraform, opentofu;
};
using Extensions = std::array<Extension, 2>;

constexpr Extensions kConfigurationExtensions = {{{".tf", ".tofu"}, {".tf.json", ".tofu.json"}}};
constexpr Extensions kTestExtensions = {{{".tftest.hcl", ".tofutest.hcl"}, {".tftest.json", ".tofutest.json"}}};

bool has_extension(std::string_view name, const Extensions& extensions) {
  return !name.starts_with('.') && std::ranges::any_of(extensions, [name](const Extension& each) {
    return name.ends_with(each.terraform) || name.ends_with(each.opentofu);
  });
}

std::vector<std::string> files_with(const std::vector<DirectoryEntry>& entries, const Extensions& extensions) {
  std::vector<std::string> names;
  std::set<std::string> hidden;
  for (const DirectoryEntry& entry : entries) {
    if (entry.is_directory || !has_extension(entry.name, extensions)) continue;
    names.push_back(entry.name);
    for (const Extension& each : extensions) {
      if (entry.name.ends_with(each.opentofu))
        hidden.insert(entry.name.substr(0, entry.name.size() - each.opentofu.size()).append(each.terraform));
    }
  }
  std::erase_if(names, [&hidden](const std::string& name) { return hidden.contains(name); });
  return names;
}

}  // namespace

bool is_configuration_file(std::string_view name) {
  return has_extension(name, kConfigurationExtensions);
}

std::vector<std::string> configuration_files(const std::vector<DirectoryEntry>& entries) {
  return files_with(entries, kConfigurationExtensions);
}

std::vector<std::string> test_files(const std::vector<DirectoryEntry>& entries) {
  return files_with(entries, kTestExtensions);
}

bool is_override_file(std::string_view name) {
  if (name.ends_with(".json")) name.remove_suffix(5);
  name = name.substr(0, name.rfind('.'));
  return name == "override" || name.ends_with("_override");
}

}  // namespace terrace::config
