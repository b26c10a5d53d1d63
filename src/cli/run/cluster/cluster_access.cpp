#include "cli/run/cluster/cluster_access.h"

#include <filesystem>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "aws/provider/advice.h"
#include "base/process_mark.h"
#include "cli/run/cluster/edit_checks.h"
#include "cli/run/cluster/moved_states.h"
#include "cli/run/cluster/session_check.h"
#include "cli/run/cluster_directory.h"
#include "cli/run/own_process.h"
#include "cli/run/signals.h"
#include "cli/views/state_view.h"
#include "stacks/own_states.h"

namespace terrace::cli {

std::shared_ptr<aws::Backend> connect_to_aws(Context& context, AwsAccess& aws, const cluster::Values& values) {
  std::optional<Checked<std::shared_ptr<aws::Backend>>> opened =
      run_until_signal(context, aws.pool.open(values.provider_config()));
  if (!opened) return nullptr;
  context.show(opened->diagnostics);
  return opened->diagnostics.has_errors() ? nullptr : std::move(opened->value);
}

cluster::Cluster open_cluster(Context& context, aws::Backend& backend, const cluster::Values& values) {
  const std::string bucket = values.bucket(backend.account_id, "cloudinit");
  return {.loop = context.loop,
          .files = context.files,
          .random = context.random,
          .values = values,
          .who = user_at_host(),
          .process = process_mark(),
          .bucket_name = bucket,
          .bucket = std::make_shared<BucketStore>(backend.client(), bucket, cluster::advised),
          .backend = &backend};
}

const cluster::Cluster& ClusterAccess::cluster() {
  if (!cluster_) cluster_.emplace(open_cluster(context_, aws(), values()));
  return *cluster_;
}

std::string ClusterAccess::folder_of(const std::string& stack) const {
  const auto found = stacks_.stacks().find(stack);
  return found == stacks_.stacks().end() ? "" : found->second.directory;
}

Diagnostics request_failure(const std::string& action, const aws::ApiError& error) {
  const Error failed = cluster::request_failed(action, error);
  Diagnostics diagnostics;
  diagnostics.error(failed.message, failed.detail);
  return diagnostics;
}

bool ClusterAccess::read(const std::vector<config::VariableOption>& options) {
  if (!is_cluster_directory(context_)) {
    not_a_cluster(context_);
    return false;
  }
  Checked<stacks::StackGraph> found =
      stacks::find_stacks(context_.files, aws_.backends, context_.environment.all(), options);
  if (!found.diagnostics.has_errors())
    found.diagnostics.append(stacks::check_own_states(context_.files, aws_.backends, found.value));
  context_.show(found.diagnostics);
  if (found.diagnostics.has_errors()) return false;
  stacks_ = std::move(found.value);
  values_ = cluster::read_values(context_.files, stacks_, context_.environment.all(), options);
  if (takes_values_file) warn_of_overridden_values(context_);
  was_read_ = true;
  return true;
}

bool ClusterAccess::require_values() const {
  context_.show(values_.diagnostics);
  return !values_.diagnostics.has_errors();
}

bool ClusterAccess::connect() {
  if (backend_) return true;
  if (!was_read_ && !read()) return false;
  if (!require_values()) return false;
  backend_ = connect_to_aws(context_, aws_, values());
  return backend_ != nullptr;
}

bool ClusterAccess::try_to_connect() {
  if (backend_ || values_.diagnostics.has_errors()) return backend_ != nullptr;
  std::optional<Checked<std::shared_ptr<aws::Backend>>> opened =
      run_until_signal(context_, aws_.pool.open(values().provider_config()));
  if (opened && !opened->diagnostics.has_errors()) backend_ = std::move(opened->value);
  return backend_ != nullptr;
}

Diagnostics ClusterAccess::other_profile() const {
  Diagnostics diagnostics;
  for (const auto& [name, stack] : stacks_.stacks()) {
    if (!stack.profile || *stack.profile == values().profile) continue;
    diagnostics.error(
        "The states use another AWS profile",
        fmt::format("{} has profile = \"{}\", but {}/backend.tf has \"{}\". To use the profile of {} for the states, "
                    "run \"terrace backend s3\".",
                    cluster::kValuesFile, values().profile, stack.directory, *stack.profile, cluster::kValuesFile));
    break;
  }
  return diagnostics;
}

std::string ClusterAccess::bucket(const std::string& purpose) const {
  return values().bucket(backend_->account_id, purpose);
}

const state::State& ClusterAccess::state(const std::string& stack) {
  auto known = states_.find(stack);
  if (known != states_.end()) return known->second;
  state::State& state = states_[stack];
  auto found = stacks_.stacks().find(stack);
  if (found == stacks_.stacks().end()) return state;
  std::optional<state::State> read = root_state(stack).read();
  if (read)
    state = std::move(*read);
  else if (unreadable_.insert(stack).second)
    context_.show_once(other_profile());
  return state;
}

bool ClusterAccess::can_read(const std::string& stack) {
  (void)state(stack);
  return !unreadable_.contains(stack);
}

RootState ClusterAccess::root_state(const std::string& stack) {
  const stacks::Stack& found = stacks_.at(stack);
  return RootState(context_, aws_, {found.directory, found.configuration->root, state::kDefaultWorkspace, {}});
}

std::optional<state::LockInfo> ClusterAccess::lock_of(const std::string& stack) {
  RootState root = root_state(stack);
  if (!root.open()) return std::nullopt;
  return context_.loop.run(root.store().holder());
}

bool ClusterAccess::check_session_lock() {
  if (!was_read_ && !read()) return false;
  if (!can_read("s3")) return false;
  if (!was_created("s3")) return true;  // there is no bucket yet that it could lie in
  return connect() && is_free();
}

bool ClusterAccess::matches_states() {
  if (!was_read_ && !read()) return false;
  const Diagnostics diagnostics = check_fixed_values(context_, *this);
  context_.show(diagnostics);
  return !diagnostics.has_errors();
}

bool ClusterAccess::is_free() {
  return is_free_of_session_lock(context_, aws(), bucket("config"));
}

bool holds_in_cluster(Context& context, const std::function<bool(ClusterAccess&)>& check) {
  constexpr const char* kCluster = "../..";
  if (!context.files.exists(join_path(kCluster, cluster::kValuesFile))) return true;
  const std::filesystem::path here = std::filesystem::current_path();
  std::filesystem::current_path(kCluster);
  bool holds = true;
  if (is_cluster_directory(context)) {
    ClusterAccess access(context);
    access.takes_values_file = false;
    holds = check(access);
  }
  std::filesystem::current_path(here);
  return holds;
}

bool cluster_is_free(Context& context) {
  return holds_in_cluster(context, [&context](ClusterAccess& access) {
    return access.check_session_lock() && require_current_states(context, access);
  });
}

bool ClusterAccess::refuse(const std::string& what, const aws::ApiError& error) const {
  fail(what, error);
  return false;
}

int ClusterAccess::fail(const std::string& what, const aws::ApiError& error) const {
  context_.show(request_failure(what, error));
  return 1;
}

int ClusterAccess::never_created(const std::string& stack) {
  if (!can_read(stack)) return 1;
  if (!stacks_.stacks().contains(stack)) {
    context_.show(stacks_.select({stack}, true, false).diagnostics);
    return 1;
  }
  return context_.fail(
      fmt::format("The stack {} was never created", stack),
      fmt::format("Its state is empty. To create it and the stacks it depends on, run \"terrace up {}\".", stack));
}

}  // namespace terrace::cli
