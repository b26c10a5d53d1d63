#include "cluster/may_change.h"

#include <fmt/format.h>
#include <algorithm>
#include "cluster/fixed_values.h"

namespace terrace::cluster {

namespace {

// Returns the account of the credentials, or an empty string if they do not work. The plans then report why.
std::string account_in_use(Directory& directory, const Values& values) {
  const auto opened = directory.until_signal(directory.pool.open(values.provider_config()));
  return opened && !opened->diagnostics.has_errors() ? opened->value->account_id : std::string();
}

}  // namespace

void refuse_fixed(Diagnostics& diagnostics, const std::string& name, const std::string& before,
                  const std::string& after, const char* reason) {
  diagnostics.error(fmt::format(R"(Cannot change {} from "{}" to "{}")", name, before, after),
                    fmt::format("{} Nothing was changed.\n\nTo keep the cluster as it is, restore {} = \"{}\".\n{}",
                                reason, name, before, kNewClusterAdvice));
}

// One state that agrees is enough: stacks may have objects in further regions, and an older version may have left a
// rename half done. Usually only the state of s3 is read, which the deployment user may read, too.
Diagnostics check_identity(Directory& directory, const Values& values) {
  Diagnostics diagnostics;
  Identity identity;
  std::string account;
  std::vector<std::string> stacks = directory.stacks().order();
  std::ranges::stable_partition(stacks, [](const std::string& stack) { return stack == "s3"; });
  for (const std::string& stack : stacks) {
    const std::optional<state::State> state = directory.root_state(stack, true).read();  // else its plan reports why
    if (!state) return diagnostics;
    identity.add(*state);
    if (!identity.names.contains(values.name) || !identity.regions.contains(values.region)) continue;
    if (account.empty()) account = account_in_use(directory, values);
    if (account.empty() || identity.accounts.contains(account)) return diagnostics;
  }
  const auto differs = [](const std::set<std::string>& known, const std::string& value) {
    return !known.empty() && !value.empty() && !known.contains(value);
  };
  if (differs(identity.names, values.name))
    refuse_fixed(diagnostics, "cluster_name", *identity.names.begin(), values.name,
                 "The name is part of every bucket, role and group in the states.");
  if (differs(identity.regions, values.region))
    refuse_fixed(diagnostics, "region", *identity.regions.begin(), values.region,
                 "The objects in the states cannot move to another region.");
  if (diagnostics.has_errors() || identity.accounts.empty()) return diagnostics;
  if (account.empty()) account = account_in_use(directory, values);
  if (differs(identity.accounts, account)) {
    diagnostics.error(
        fmt::format("Cannot change the AWS account from {} to {}", *identity.accounts.begin(), account),
        fmt::format("The objects in the states belong to the account {0}, but the credentials of {1} belong to {2}. "
                    "Nothing was changed.\n\nUse credentials of the account {0}: check AWS_PROFILE, "
                    "AWS_ACCESS_KEY_ID, and profile in {3}.",
                    *identity.accounts.begin(), values.profile.empty() ? "this shell" : "the profile " + values.profile,
                    account, kValuesFile));
  }
  return diagnostics;
}

Status<> may_change(Directory& directory) {
  TRY(directory.connect());
  TRY(directory.reporter.check(check_identity(directory, directory.values())));
  return directory.check_session_lock();
}

Status<> may_change_states(Directory& directory) {
  TRY(directory.connect());
  TRY(directory.reporter.check(check_identity(directory, directory.values())));
  return require_no_session_lock(directory, directory.cluster());
}

Error no_nodes(Directory& directory, const std::string& role) {
  if (!directory.reporter.check(check_identity(directory, directory.values())).ok()) return {Error::kShown, ""};
  if (role.empty())
    return {Error::kNotFound, "The cluster has no nodes",
            "No node groups exist yet. To create them, run \"terrace up\"."};
  if (directory.has_stack(role) && !directory.was_created(role)) return directory.never_created(role);
  return {Error::kNotFound, "There is no node group " + role,
          fmt::format("AWS has no Auto Scaling group {}-{}. To list all nodes, run \"terrace nodes\".",
                      directory.values().name, role)};
}

}  // namespace terrace::cluster
