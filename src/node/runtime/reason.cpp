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
  return Reason::kOther;
}

}  // namespace terrace::node
