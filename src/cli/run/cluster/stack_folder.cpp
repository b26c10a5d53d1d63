#include "cli/run/cluster/stack_folder.h"

#include <filesystem>

#include "cli/run/cluster/cluster_access.h"
#include "cli/run/cluster_directory.h"
#include "cli/run/own_process.h"

namespace terrace::cli {

namespace {

bool has_own_state(Context& context, ClusterAccess& access, stacks::StateCheck check, const std::string& only) {
  state::Backends& backends = access.aws_access().backends;
  // The command itself reports the errors of the configurations that it needs.
  const stacks::StackGraph graph = stacks::find_stacks(context.files, backends, context.environment.all()).value;
  const Diagnostics diagnostics = stacks::check_own_states(context.files, backends, graph, check, only);
  context.show(diagnostics);
  return !diagnostics.has_errors();
}

}  // namespace

bool require_own_state(Context& context, stacks::StateCheck check) {
  const std::filesystem::path here = working_directory();
  if (here.parent_path().filename() != "stacks") return true;
  return holds_in_cluster(
      context, [&](ClusterAccess& access) { return has_own_state(context, access, check, here.filename().string()); });
}

bool require_own_states(Context& context) {
  if (!is_cluster_directory(context)) return true;
  ClusterAccess access(context);
  return has_own_state(context, access, stacks::StateCheck::kLocationsAndCopies, "");
}

}  // namespace terrace::cli
