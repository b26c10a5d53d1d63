#include "cli/run/state_checks.h"

#include <fmt/format.h>

#include "cli/run/signals.h"
#include "cluster/state_values.h"
#include "cluster/strays.h"

namespace terrace::cli {

namespace {

// The tags that an object would have; empty where they are not known yet.
std::map<std::string, std::string> tags_of(const lang::Value& object) {
  std::map<std::string, std::string> tags;
  const lang::Value* all =
      object.has_content() && object.type().is_object() ? object.find_attribute("tags_all") : nullptr;
  if (all == nullptr || !all->is_wholly_known() || !all->has_content()) return tags;
  for (const std::string& key : all->keys()) {
    const lang::Value* value = all->find_key(key);
    tags[key] = value->has_content() ? value->as_string() : "";
  }
  return tags;
}

}  // namespace

bool check_state_places(Context&, ClusterAccess&, const RunFlags&, const std::vector<std::string>&) {
  return true;
}

bool creates_no_duplicates(Context& context, ClusterAccess& access, const cluster::Plans& plans,
                           Diagnostics& diagnostics) {
  std::vector<cluster::Creation> creations;
  std::set<std::string> known;
  for (const std::string& stack : access.stacks().order()) {
    if (!access.can_read(stack)) return false;
    const plan::Plan* plan = plans.contains(stack) ? plans.at(stack) : nullptr;
    // What was deleted by hand is in the state as it was stored, what a killed run had made in the plan's alone.
    for (std::string& id : cluster::ids_of(access.state(stack))) known.insert(std::move(id));
    if (plan == nullptr) continue;
    for (std::string& id : cluster::ids_of(plan->prior_state)) known.insert(std::move(id));
    for (const plan::ResourceChange& change : plan->changes) {
      std::map<std::string, std::string> tags = tags_of(change.after);
      if (change.action == plan::Action::kCreate && change.details->importing_id.empty() && tags.contains("Cluster"))
        creations.push_back({stack, plan->address_of(change), plan->resource_of(change).address.type, std::move(tags)});
    }
  }
  if (creations.empty()) return true;
  if (!access.connect()) return false;
  const auto found = run_until_signal(
      context, cluster::find_strays(access.aws(), access.values().name, std::move(creations), std::move(known)));
  if (!found) return false;
  const Result<std::vector<cluster::Stray>, aws::ApiError>& strays = *found;
  if (!strays) return access.refuse("Searching for objects that are in no state", strays.error());
  if (strays->empty()) return true;
  const std::string& stack = strays->front().as.stack;
  std::string commands;
  for (const cluster::Stray& stray : *strays)
    commands += fmt::format("\n  terrace -chdir=stacks/{} import -var-file=../../{} '{}' {}", stray.as.stack,
                            cluster::kValuesFile, stray.as.address, stray.id);
  diagnostics.error(
      "What this plan would create exists already",
      fmt::format(
          "AWS already has {} object{} with the tags of objects to create, but no state contains {}. Nothing was "
          "changed.\n\nIf stacks/{}/terraform.tfstate is an old copy, replace it with the newest one; "
          "terraform.tfstate.backup next to it is the state before the last run. If you have no newer copy, import the "
          "objects one by one:\n{}\n\nIf an object does not belong to this cluster, remove its tag Cluster.",
          strays->size(), strays->size() == 1 ? "" : "s", strays->size() == 1 ? "it" : "them", stack, commands));
  return false;
}

}  // namespace terrace::cli
