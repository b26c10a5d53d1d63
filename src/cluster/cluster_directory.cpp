#include "cluster/cluster_directory.h"

#include <fmt/format.h>
#include "cluster/data_requests.h"
#include "cluster/session_lock.h"
#include "stacks/own_states.h"

namespace terrace::cluster {

bool is_cluster_directory(FileSystem& files, const std::string& directory) {
  const Result<FileInfo, FileError> stacks = files.info(join_path(directory, "stacks"));
  return stacks && stacks->is_directory && files.exists(join_path(directory, kValuesFile));
}

Error not_a_cluster() {
  return {Error::kNotFound, "Not a cluster directory",
          "This command needs a cluster directory, which has a cluster.tfvars and a folder stacks/. Change to one, or "
          "create one with \"terrace new NAME\"."};
}

Status<> require_no_session_lock(const Host& host, const Cluster& cluster) {
  const std::optional<SessionLock> lock =
      TRY(host.query("Reading the cluster's session lock", read_session_lock(cluster.aws(), cluster.config_bucket())));
  if (!lock || lock->who == cluster.who) return {};
  return fail_with(
      Error::kConflict, "The cluster is locked",
      fmt::format("{} holds the session lock. Nothing was changed. Ask them to unlock the cluster. If they "
                  "can't, remove the lock with \"terrace session unlock -force\".",
                  describe(*lock)));
}

Status<> Directory::read(const std::vector<config::VariableOption>& options) {
  if (!is_cluster_directory(files)) return Failure{not_a_cluster()};
  Checked<stacks::StackGraph> found = stacks::find_stacks(files, backends, environment, options);
  if (!found.diagnostics.has_errors()) found.diagnostics.append(stacks::check_own_states(files, backends, found.value));
  TRY(reporter.check(found.diagnostics));
  stacks_ = std::move(found.value);
  values_ = read_values(files, stacks_, environment, options);
  if (takes_values_file) reporter.note_once(overridden_warning(files, environment));
  was_read_ = true;
  return {};
}

Status<> Directory::connect() {
  if (backend_) return {};
  if (!was_read_) TRY(read());
  TRY(require_values());
  backend_ = TRY(connect_to(values()));
  return {};
}

bool Directory::try_to_connect() {
  if (backend_ || values_.diagnostics.has_errors()) return backend_ != nullptr;
  auto opened = until_signal(pool.open(values().provider_config()));
  if (opened && !opened->diagnostics.has_errors()) backend_ = std::move(opened->value);
  return backend_ != nullptr;
}

Diagnostics Directory::other_profile() const {
  Diagnostics diagnostics;
  for (const auto& [name, stack] : stacks_.stacks()) {
    if (!stack.profile || *stack.profile == values().profile) continue;
    diagnostics.error(
        "The states use another AWS profile",
        fmt::format("{} has profile = \"{}\", but {}/backend.tf has \"{}\". To use the profile of {} for the states, "
                    "run \"terrace backend s3\".",
                    kValuesFile, values().profile, stack.directory, *stack.profile, kValuesFile));
    break;
  }
  return diagnostics;
}

Status<> Directory::check_session_lock() {
  if (!was_read_) TRY(read());
  TRY(shown_unless(can_read("s3")));
  if (!was_created("s3")) return {};
  TRY(connect());
  return require_no_session_lock(*this, cluster());
}

Result<std::vector<std::string>> Directory::select(std::vector<std::string> names, bool only, bool dependents) {
  if (!has_stack(kExistingStacks) && std::erase(names, kExistingStacks) > 0) {
    for (const std::string& stack : stacks_.order()) {
      TRY(shown_unless(can_read(stack)));
      if (was_created(stack)) names.push_back(stack);
    }
    if (names.empty()) return refuse("The cluster has no stack yet", "To create it, run \"terrace up worker\".");
  }
  Checked<std::vector<std::string>> selected = stacks_.select(names, only, dependents);
  TRY(reporter.check(selected.diagnostics));
  // Backups need their bucket, and the policies and settings in iam. No stack reads that of the bucket, so that it can
  // outlive the others.
  std::vector<std::string>& all = selected.value;
  const bool has_data = std::ranges::count(all, "worker") + std::ranges::count(all, kBackupsStack) > 0;
  if (only || dependents || !has_data || !wants_backups(values()) || !has_stack(kBackupsStack) || !has_stack("iam"))
    return std::move(all);
  all.insert(all.end(), {kBackupsStack, "iam"});
  return stacks_.select(all, false, false).value;
}

const Cluster& Directory::cluster() {
  if (!cluster_) cluster_.emplace(open_cluster(aws(), values()));
  return *cluster_;
}

Result<std::vector<Group>> Directory::groups(const std::string& role) {
  TRY(connect());
  return query("Reading the cluster's node groups", read_groups(aws(), values().name, role));
}

const state::State& Directory::state(const std::string& stack) {
  const auto [known, is_new] = states_.try_emplace(stack);
  if (!is_new || !has_stack(stack)) return known->second;
  if (std::optional<state::State> stored = root_state(stack).read())
    known->second = std::move(*stored);
  else if (unreadable_.insert(stack).second)
    reporter.diagnostics(other_profile(), "", Reporter::Show::kOnce);
  return known->second;
}

bool Directory::can_read(const std::string& stack) {
  (void)state(stack);
  return !unreadable_.contains(stack);
}

RootState Directory::root_state(const std::string& stack, bool is_quiet) const {
  const stacks::Stack& found = stacks_.at(stack);
  return {*this, {found.directory, found.configuration->root, state::kDefaultWorkspace, {}, is_quiet}};
}

std::optional<state::LockInfo> Directory::lock_of(const std::string& stack) {
  RootState root = root_state(stack);
  return root.open() ? loop.run(root.store().holder()) : std::nullopt;
}

Error Directory::never_created(const std::string& stack) {
  if (!can_read(stack) || (!has_stack(stack) && !select({stack}, true).ok())) return {Error::kShown, ""};
  return {Error::kNotFound, fmt::format("The stack {} was never created", stack),
          fmt::format("Its state is empty. To create it and the stacks it depends on, run \"terrace up {}\".", stack)};
}

}  // namespace terrace::cluster
