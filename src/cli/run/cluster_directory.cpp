#include "cli/run/cluster_directory.h"

#include "cluster/values.h"
#include "config/file_names.h"

namespace terrace::cli {

bool has_configuration(Context& context, const std::string& directory) {
  Result<std::vector<DirectoryEntry>, FileError> entries = context.files.list(directory);
  if (!entries) return false;
  for (const DirectoryEntry& entry : *entries) {
    if (config::is_configuration_file(entry.name)) return true;
  }
  return false;
}

bool is_cluster_directory(Context& context, const std::string& directory) {
  const Result<FileInfo, FileError> stacks = context.files.info(join_path(directory, "stacks"));
  return stacks && stacks->is_directory && context.files.exists(join_path(directory, cluster::kValuesFile));
}

int not_a_cluster(Context& context) {
  return context.fail("Not a cluster directory",
                      "This command needs a cluster directory, which has a cluster.tfvars and a folder stacks/. Change "
                      "to one, or create one with \"terrace new NAME\".");
}

void warn_of_overridden_values(Context& context) {
  const std::string warning = cluster::overridden_warning(context.files, context.environment.all());
  if (!warning.empty() && context.shown_once.insert(warning).second) context.terminal.print_error(warning);
}

}  // namespace terrace::cli
