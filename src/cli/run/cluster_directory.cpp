#include "cli/run/cluster_directory.h"

#include "cli/run/reporter.h"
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

bool selects_stacks(Context& context, const std::string& word, const std::string& directory) {
  return word == "all" || word == cluster::kExistingStacks ||
         (!word.empty() && has_configuration(context, directory + "/stacks/" + word));
}

void warn_of_overridden_values(Context& context) {
  TerminalReporter(context, false).note_once(cluster::overridden_warning(context.files, context.environment.all()));
}

}  // namespace terrace::cli
