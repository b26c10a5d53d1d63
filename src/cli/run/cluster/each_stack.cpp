#include "cli/run/cluster/each_stack.h"

#include <algorithm>
#include <filesystem>

#include <fmt/format.h>

#include "cli/run/cluster_directory.h"
#include "hcl/native_body.h"

namespace terrace::cli {

std::vector<std::string> stack_names(Context& context) {
  std::vector<std::string> names;
  const Result<std::vector<DirectoryEntry>, FileError> entries = context.files.list("stacks");
  if (!entries) return names;
  for (const DirectoryEntry& entry : *entries) {
    if (entry.is_directory && has_configuration(context, "stacks/" + entry.name)) names.push_back(entry.name);
  }
  return names;
}

std::vector<std::string> chosen_stacks(Context& context, const Arguments& names) {
  const std::vector<std::string> known = stack_names(context);
  if (names.empty() || std::find(names.begin(), names.end(), "all") != names.end()) return known;
  for (const std::string& name : names) {
    if (std::find(known.begin(), known.end(), name) != known.end()) continue;
    context.fail("Unknown stack", fmt::format("There is no stack \"{}\".{} The stacks of this cluster are: {}.", name,
                                              hcl::did_you_mean(name, known), fmt::join(known, ", ")));
    return {};
  }
  return names;
}

int in_each_stack(Context& context, const Arguments& names, bool json, const std::function<int()>& command) {
  const std::vector<std::string> chosen = chosen_stacks(context, names);
  std::vector<std::string> failed;
  const std::filesystem::path cluster = std::filesystem::current_path();
  for (const std::string& name : chosen) {
    if (!json) context.print(context.style("\n[bold]") + "──── " + name + context.style("[reset]") + "\n");
    std::filesystem::current_path(cluster / "stacks" / name);
    if (command() != 0) failed.push_back(name);
  }
  std::filesystem::current_path(cluster);
  if (!json) print_failed(context, failed, chosen.size());
  return chosen.empty() || !failed.empty() ? 1 : 0;
}

void print_failed(Context& context, const std::vector<std::string>& failed, std::size_t all) {
  if (!failed.empty())
    context.terminal.print_error(
        fmt::format("\n{} of {} stacks failed: {}\n", failed.size(), all, fmt::join(failed, ", ")));
}

int too_many_arguments(Context& context, const std::string& command) {
  if (!has_configuration(context) && !is_cluster_directory(context.files))
    return context.fail(cluster::not_a_cluster());
  return context.fail("Too many command line arguments",
                      fmt::format("\"terrace {}\" accepts names of stacks only in a "
                                  "cluster directory. To specify a working directory, use the global -chdir option.",
                                  command));
}

}  // namespace terrace::cli
