#include "aws/provider/settle.h"

#include <utility>

namespace terrace::aws {

namespace {

using lang::Value;

struct Settling {
  schema::Provider& provider;
  Loop& loop;
  int64_t begun_s;
};

// Reads the object by its attributes if some are known, or else by the create's intent.
Task<schema::ReadResponse> read_object(Settling& settling, const schema::ApplyRequest& request, Value known) {
  schema::ReadResponse found;
  if (known.has_content()) {
    schema::ReadRequest read;
    read.type = request.type;
    read.current = std::move(known);
    found = co_await settling.provider.read_resource(std::move(read));
  } else {
    schema::RecoverRequest recover;
    recover.type = request.type;
    recover.planned = request.planned;
    recover.intent_token = request.intent_token;
    recover.intent_time_s = settling.begun_s;
    found = co_await settling.provider.recover_create(std::move(recover));
  }
  co_return found;
}

// Polls for an object that may have just been created, because AWS may take a while to show it.
Task<schema::ReadResponse> poll_for_created(Settling& settling, const schema::ApplyRequest& request, Value known) {
  constexpr int kPolls = 6;
  for (int attempt = 1;; ++attempt) {
    Duration pause = std::chrono::milliseconds(125 << attempt);
    co_await settling.loop.sleep(pause);
    schema::ReadResponse found = co_await read_object(settling, request, known);
    if (found.diagnostics.has_errors() || found.new_state.has_content() || attempt == kPolls) co_return found;
  }
}

// Turns an interrupted create into an update of the existing object. Returns false if no update can reach the plan.
Task<bool> resume_from(Settling& settling, Value found, schema::ApplyRequest& request) {
  const schema::TypeSchema& type = settling.provider.schema().resources.at(request.type);
  schema::PlanRequest plan;
  plan.type = request.type;
  plan.prior = found;
  plan.proposed = schema::proposed_new(type.block, found, request.config);
  plan.config = request.config;
  plan.private_data = request.private_data;
  schema::PlanResponse planned = co_await settling.provider.plan_resource(std::move(plan));
  if (planned.diagnostics.has_errors() || !planned.requires_replace.empty()) co_return false;
  request.prior = std::move(found);
  request.planned = std::move(planned.planned);
  co_return true;
}

}  // namespace

void note_doubt(Diagnostics& diagnostics, const ApiError& error) {
  diagnostics.warning("A request may have been carried out", error.describe());
  diagnostics.items().back().code = Code::kRequestInDoubt;
}

bool take_doubts(Diagnostics& diagnostics) {
  Diagnostics others;
  for (const Diagnostic& each : diagnostics.items()) {
    if (each.code != Code::kRequestInDoubt) others.add(each);
  }
  const bool had_doubts = others.items().size() < diagnostics.items().size();
  diagnostics = std::move(others);
  return had_doubts;
}

Task<schema::ApplyResponse> apply_settled(schema::Provider& provider, Loop& loop, schema::ApplyRequest request,
                                          ApplyOnce apply_once) {
  constexpr int kRounds = 4;
  const auto begun = std::chrono::duration_cast<std::chrono::seconds>(loop.clock().wall());
  Settling settling{provider, loop, begun.count()};
  bool was_in_doubt = false;
  Attempts attempts;
  for (int attempt = 1;; ++attempt) {
    schema::ApplyRequest same = request;
    schema::ApplyResponse response = co_await apply_once(std::move(same), attempts);
    const bool in_doubt = attempts.in_doubt;
    was_in_doubt = was_in_doubt || in_doubt;
    if (!response.diagnostics.has_errors() || !was_in_doubt) co_return response;
    // A step on an existing object has failed for certain. Another attempt could only fail again, or leave it out.
    if (!in_doubt && !request.planned.is_null() && response.new_state.has_content()) co_return response;
    // The next run also searches for an object that may have been created but was never seen.
    response.unsettled = request.prior.is_null() && !response.new_state.has_content();
    if (attempt == kRounds) co_return response;

    const bool is_create = request.prior.is_null();
    const Value known = response.new_state.has_content() ? response.new_state : request.prior;
    schema::ReadResponse found;
    if (is_create)
      found = co_await poll_for_created(settling, request, known);
    else
      found = co_await read_object(settling, request, known);
    if (found.diagnostics.has_errors()) co_return response;
    if (!found.new_state.has_content()) {
      if (request.planned.is_null()) {
        response.diagnostics = {};
        response.new_state = found.new_state;
        co_return response;
      }
      // The object was not created, so retry. If no response was lost this time, a conflicting object is somebody
      // else's.
      if (is_create && in_doubt && !known.has_content()) continue;
      co_return response;
    }
    if (!is_create) {
      if (attempts.first_prior.is_null()) attempts.first_prior = request.prior;
      request.prior = found.new_state;
      continue;
    }
    response.unsettled = false;
    // An object that was created but does not become ready fails like a normal create.
    if (!found.diagnostics.items().empty()) {
      for (Diagnostic& each : found.diagnostics.items()) each.severity = Severity::kError;
      response.diagnostics = std::move(found.diagnostics);
      response.new_state = std::move(found.new_state);
      co_return response;
    }
    const bool can_resume = co_await resume_from(settling, found.new_state, request);
    if (!can_resume) {
      response.new_state = found.new_state;
      co_return response;
    }
    if (!request.planned.identical(request.prior)) continue;
    response.diagnostics = {};
    response.new_state = found.new_state;
    co_return response;
  }
}

}  // namespace terrace::aws
