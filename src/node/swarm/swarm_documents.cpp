#include "node/swarm/swarm_documents.h"

#include "base/json_fields.h"

namespace terrace::node {

using Json = nlohmann::json;

namespace {

Json json_of(const SwarmRecord& record) {
  return Json{{"id", record.id}, {"generation", record.generation}};
}

SwarmRecord record_of(const Json& json) {
  return SwarmRecord{need_text(json, "id"), need_number(json, "generation")};
}

Leaving leaving_of(const std::string& text) {
  for (const Leaving each : {Leaving::kScaleIn, Leaving::kSpot, Leaving::kReboot})
    if (text == to_string(each)) return each;
  return Leaving::kNo;
}

}  // namespace

std::string to_text(const SwarmRecord& record) {
  return json_text(json_of(record)) + "\n";
}

Result<SwarmRecord, std::string> parse_swarm_record(const std::string& text) {
  try {
    return record_of(need_object(text));
  } catch (const std::exception& error) {
    return Failure{std::string("the record of the swarm cannot be read: ") + error.what()};
  }
}

std::string to_text(const SwarmState& state) {
  return json_text(Json{{"id", state.id},
                        {"generation", state.generation},
                        {"forming", state.forming},
                        {"token", state.token},
                        {"managers", state.managers},
                        {"strays", state.orphans}});
}

Result<SwarmState, std::string> parse_swarm_state(const std::string& text) {
  try {
    const Json document = need_object(text);
    SwarmState state;
    state.id = text_at(document, "id");
    state.generation = need_number(document, "generation");
    state.forming = text_at(document, "forming");
    state.token = text_at(document, "token");
    for (const auto& [instance, address] : object_at(document, "managers").items())
      if (address.is_string()) state.managers[instance] = address;
    for (const Json& each : list_at(document, "strays"))
      if (each.is_string()) state.orphans.insert(each);
    return state;
  } catch (const std::exception& error) {
    return Failure{std::string("the state of the swarm cannot be read: ") + error.what()};
  }
}

void write_swarm_status(const SwarmStatus& status, Json* document) {
  if (status.membership) {
    (*document)["swarm"] = json_of(status.membership->record);
    (*document)["swarm_node"] = status.membership->node;
    (*document)["manager"] = status.membership->manager;
  }
  if (status.leaving != Leaving::kNo) (*document)["leaving"] = to_string(status.leaving);
}

SwarmStatus read_swarm_status(const Json& document) {
  SwarmStatus status;
  status.leaving = leaving_of(text_at(document, "leaving"));
  const Json& record = object_at(document, "swarm");
  if (!record.contains("id")) return status;
  status.membership = SwarmMembership{SwarmRecord{text_at(record, "id"), number_at(record, "generation")},
                                      text_at(document, "swarm_node"), flag_at(document, "manager")};
  return status;
}

}  // namespace terrace::node
