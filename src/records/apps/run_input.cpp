#include "records/apps/run_input.h"

#include <array>
#include "records/storage/fields.h"

namespace terrace::inline records {

namespace {

constexpr std::array kInputSteps = {"append", "start", "delete"};
constexpr std::array kInputOutcomes = {"done", "unread", "unreachable", "failed"};

}  // namespace

void describe(Fields& fields, InputRequest& request) {
  fields.required("run", request.run);
  fields.required("step", AsWord<InputRequest::Step>{request.step, kInputSteps});
  fields.required("position", request.position);
  fields.optional("size", request.size);
  fields.optional("page", request.page);
}

void describe(Fields& fields, InputAnswer& answer) {
  using Outcome = InputAnswer::Outcome;
  fields.required("outcome", AsWord<Outcome>{answer.outcome, kInputOutcomes, Outcome::kFailed});
  fields.optional("why", answer.why);
}

}  // namespace terrace::inline records
