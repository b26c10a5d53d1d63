#include "node/runtime/reason.h"

#include "base/json_fields.h"

namespace terrace::node {

const char* to_string(Reason reason) {
  switch (reason) {
    case Reason::kSteady:
      return "steady";
    case Reason::kTerminating:
      return "terminating";
    case Reason::kOther:
      break;
  }
  return "other";
}

Reason reason_in(const nlohmann::json& component) {
  const std::string code = text_at(component, "reason");
  for (const Reason each : {Reason::kSteady, Reason::kTerminating}) {
    if (code == to_string(each)) return each;
  }
  if (!code.empty()) return Reason::kOther;
  // Released agents send only these sentences. They are fixed, whatever wording today's agent uses.
  const std::string why = text_at(component, "why");
  if (why == "everything is as it should be") return Reason::kSteady;
  return why == "this instance goes" ? Reason::kTerminating : Reason::kOther;
}

}  // namespace terrace::node
