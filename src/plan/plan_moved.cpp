// Says what became of objects that have moved.
#include "plan/planner.h"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <set>

#include "base/json_fields.h"

namespace terrace::plan {

using lang::Path;
using lang::Type;
using lang::Value;
using state::InstanceKey;
using state::Object;
using state::ObjectPtr;
using state::ResourceAddress;

std::string Planner::previous_address(const std::string& address) const {
  auto moved = moved_.from.find(address);
  return moved == moved_.from.end() ? std::string() : moved->second;
}

void Planner::note_move(ResourceChange& change, const std::string& address) const {
  std::string previous = previous_address(address);
  if (!previous.empty()) change.details.edit().previous_address = std::move(previous);
}

void Planner::show_moves_as_drift() {
  std::set<std::string> shown;
  for (Drift& drift : plan_.drift) {
    std::string address = plan_.resources[drift.resource].address.instance_text(drift.key);
    drift.previous_address = previous_address(address);
    shown.insert(address);
  }
  for (const auto& [address, from] : moved_.from) {
    Result<state::Address, std::string> place = state::parse_instance_address(address);
    const Prior* there = place ? prior(place->resource, place->key, "") : nullptr;
    if (there == nullptr || shown.count(address) > 0) continue;
    Drift drift;
    const std::string& provider = plan_.prior_state.resources.at(place->resource).provider;
    drift.resource = planned_resource(units_.of(place->resource), place->resource, provider);
    drift.key = place->key;
    drift.previous_address = from;
    drift.action = Action::kNoOp;
    drift.before = drift.after = lang::mark_paths(there->value, there->marks);
    plan_.drift.push_back(std::move(drift));
  }
}

void Planner::check_moved_targets() {
  std::set<std::string> missing;
  for (const auto& [to, from] : moved_.from) {
    for (const std::string& address : {to, from}) {
      if (is_excluded(address))
        diagnostics_.error(
            "Moved resource instances excluded by targeting",
            fmt::format("{} has moved to {}, so it can't be left out. Remove the -exclude option that names it.", from,
                        to));
      if (!is_targeted(address)) missing.insert(address);
    }
  }
  if (options_.targets.empty() || missing.empty()) return;
  std::string options;
  for (const std::string& address : missing)
    options += fmt::format("\n  -target={}", json_text(nlohmann::json(address)));
  diagnostics_.error(
      "Moved resource instances excluded by targeting",
      fmt::format("Resource instances in your current state have moved to new addresses in the latest configuration. "
                  "terrace must include those resource instances while planning in order to ensure a correct result, "
                  "but your -target=... options do not fully cover all of those resource instances.\n\nTo create a "
                  "valid plan, either remove your -target=... options altogether or add the following additional "
                  "target options:{}\n\nNote that adding these options may include further additional resource "
                  "instances in your plan, in order to respect object dependencies.",
                  options));
}

void Planner::warn_of_blocked_moves() {
  if (moved_.blocked.empty()) return;
  std::string list;
  for (const auto& [from, to] : moved_.blocked) list += fmt::format("\n  - {} could not move to {}", from, to);
  diagnostics_.warning(
      "Unresolved resource instance address changes",
      fmt::format("terrace tried to adjust resource instance addresses in the prior state based on change information "
                  "recorded in the configuration, but some adjustments did not succeed due to existing objects already "
                  "at the intended addresses:{}\n\nterrace has planned to destroy these objects. If terrace's proposed "
                  "changes aren't appropriate, you must first resolve the conflicts using the \"terrace state\" "
                  "subcommands and then create a new plan.",
                  list));
}

}  // namespace terrace::plan
