#include "node/repair/repair_record.h"

#include <algorithm>
#include <array>
#include <stdexcept>

#include "base/json_fields.h"

namespace terrace::node {

namespace {

using Json = nlohmann::json;

constexpr std::array kHoldNames = {"none",         "paused",         "restoring",    "responds",  "outage",
                                   "rebooting",    "volumes",        "data_unknown", "protected", "suspended",
                                   "stopped",      "booting",        "waiting",      "rolling",   "etcd_quorum",
                                   "swarm_quorum", "group_changing", "denied",       "queued",    "other"};
static_assert(kHoldNames.size() == static_cast<size_t>(RepairHold::kOther) + 1);
constexpr std::array kReplacementStates = {"pending", "done", "failed", "dismissed"};

RepairHold hold_named(const std::string& name) {
  const auto found = std::find(kHoldNames.begin(), kHoldNames.end(), name);
  return found == kHoldNames.end() ? RepairHold::kOther : static_cast<RepairHold>(found - kHoldNames.begin());
}

std::set<std::string> texts_in(const Json& list) {
  std::set<std::string> texts;
  for (const Json& each : list) texts.insert(each.get<std::string>());
  return texts;
}

NodeReplacement replacement_of(const Json& json) {
  const auto state = std::find(kReplacementStates.begin(), kReplacementStates.end(), need_text(json, "state"));
  if (state == kReplacementStates.end()) throw std::invalid_argument("a replacement has an unknown state");
  return {need_text(json, "instance"),
          need_text(json, "role"),
          text_at(json, "reason"),
          static_cast<int64_t>(need_number(json, "time")),
          static_cast<NodeReplacement::State>(state - kReplacementStates.begin()),
          text_at(json, "successor"),
          texts_in(list_at(json, "peers"))};
}

}  // namespace

const char* to_string(RepairHold hold) {
  return kHoldNames.at(static_cast<size_t>(hold));
}

const char* to_string(NodeReplacement::State state) {
  return kReplacementStates.at(static_cast<size_t>(state));
}

void resume_repairs(RepairRecord& record) {
  record.pauses.clear();
  for (NodeReplacement& each : record.replacements) {
    const bool has_failed_successor = std::ranges::count(record.failed, each.successor, &FailedNode::instance) > 0;
    if (each.state != NodeReplacement::State::kFailed && !has_failed_successor) continue;
    each.state = NodeReplacement::State::kDismissed;
    each.peers.clear();
  }
}

std::string to_text(const RepairRecord& record) {
  Json pauses = Json::object(), failed = Json::array(), replacements = Json::array();
  for (const auto& [target, pause] : record.pauses)
    pauses[target] = Json{{"who", pause.who}, {"why", pause.why}, {"time", pause.time_s}};
  for (const FailedNode& each : record.failed)
    failed.push_back(Json{{"instance", each.instance}, {"role", each.role}, {"hold", to_string(each.hold)}});
  for (const NodeReplacement& each : record.replacements)
    replacements.push_back(Json{{"instance", each.instance},
                                {"role", each.role},
                                {"reason", each.reason},
                                {"time", each.time_s},
                                {"state", to_string(each.state)},
                                {"successor", each.successor},
                                {"peers", each.peers}});
  return json_text(Json{{"version", 1},
                        {"pauses", std::move(pauses)},
                        {"leader", record.leader},
                        {"failed", std::move(failed)},
                        {"replacements", std::move(replacements)},
                        {"volumes", record.volumes}}) +
         "\n";
}

// Strict, because a part that was skipped could be a pause or a volume.
Result<RepairRecord, std::string> parse_repair_record(const std::string& text) {
  try {
    const Json document = need_object(text);
    if (need_number(document, "version") != 1) throw std::invalid_argument("a later version of terrace wrote it");
    const auto part = [&](const char* key, Json::value_t type) -> const Json& {
      const auto found = document.find(key);
      if (found == document.end() || found->type() != type)
        throw std::invalid_argument("\"" + std::string(key) + "\" is missing or has the wrong type");
      return *found;
    };
    RepairRecord record;
    for (const auto& [target, pause] : part("pauses", Json::value_t::object).items())
      record.pauses[target] = {text_at(pause, "who"), text_at(pause, "why"),
                               static_cast<int64_t>(number_at(pause, "time"))};
    record.leader = text_at(document, "leader");
    for (const Json& each : list_at(document, "failed"))
      record.failed.push_back(
          {need_text(each, "instance"), need_text(each, "role"), hold_named(text_at(each, "hold"))});
    for (const Json& each : part("replacements", Json::value_t::array))
      record.replacements.push_back(replacement_of(each));
    for (const auto& [instance, names] : part("volumes", Json::value_t::object).items())
      record.volumes[instance] = texts_in(names);
    return record;
  } catch (const std::exception& error) {
    return Failure{std::string(kRepairsObject) + " cannot be read: " + error.what()};
  }
}

std::string roll_notice(int64_t until_s) {
  return json_text(Json{{"version", 1}, {"until", until_s}}) + "\n";
}

int64_t parse_roll_notice(const std::string& text) {
  const Json document = checked_json(text);
  return static_cast<int64_t>(number_at(document, "until"));
}

}  // namespace terrace::node
