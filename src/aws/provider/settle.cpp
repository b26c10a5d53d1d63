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

// What there is of the object: by its attributes where some are known, else by the create's intent.
Task<schema::ReadResponse> look(Settling& settling, const schema::ApplyRequest& request, Value known) {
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

// The same for what may just have been made, which AWS may take a while to show.
Task<schema::ReadResponse> look_for_made(Settling& settling, const schema::ApplyRequest& request, Value known) {
  constexpr int kLooks = 6;
  for (int round = 1;; ++round) {
    Duration pause = std::chrono::milliseconds(125 << round);
    co_await settling.loop.sleep(pause);
    schema::ReadResponse found = co_await look(settling, request, known);
    if (found.diagnostics.has_errors() || found.new_state.has_content() || round == kLooks) co_return found;
  }
}

// Makes an interrupted create an update of what there is. False where no update can give what was asked for.
Task<bool> go_on_from(Settling& settling, Value found, schema::ApplyRequest& request) {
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
  for (int round = 1;; ++round) {
    bool in_doubt = false;
    schema::ApplyRequest same = request;
    schema::ApplyResponse response = co_await apply_once(std::move(same), in_doubt);
    was_in_doubt = was_in_doubt || in_doubt;
    if (!response.diagnostics.has_errors() || !was_in_doubt) co_return response;
    // Another round would only wait as long again.
    if (response.is_resumable && !in_doubt) co_return response;
    // What may have been made and was never seen is looked for by the next run, too.
    response.unsettled = request.prior.is_null() && !response.new_state.has_content();
    if (round == kRounds) co_return response;

    const bool is_create = request.prior.is_null();
    const Value known = response.new_state.has_content() ? response.new_state : request.prior;
    schema::ReadResponse found;
    if (is_create)
      found = co_await look_for_made(settling, request, known);
    else
      found = co_await look(settling, request, known);
    if (found.diagnostics.has_errors()) co_return response;
    if (!found.new_state.has_content()) {
      if (request.planned.is_null()) {
        response.diagnostics = {};
        response.new_state = found.new_state;
        co_return response;
      }
      // It was not made: then it can be tried again. But what stands in its way is not ours where nothing was lost now.
      if (is_create && in_doubt && !known.has_content()) continue;
      co_return response;
    }
    if (!is_create) {
      request.prior = found.new_state;
      continue;
    }
    response.unsettled = false;
    // What was made and does not get ready fails as an undisturbed create does.
    if (!found.diagnostics.items().empty()) {
      for (Diagnostic& each : found.diagnostics.items()) each.severity = Severity::kError;
      response.diagnostics = std::move(found.diagnostics);
      response.new_state = std::move(found.new_state);
      co_return response;
    }
    const bool can_go_on = co_await go_on_from(settling, found.new_state, request);
    if (!can_go_on) {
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
