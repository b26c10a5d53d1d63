#include "records/apps/runs.h"

#include <array>
#include "records/storage/fields.h"

namespace terrace::inline records {

namespace {

constexpr std::array kRunKinds = {"migration", "schedule", "manual", "data"};
constexpr std::array kRunStates = {"pending", "running", "succeeded", "failed", "lost", "skipped"};
constexpr std::array kPreparations = {"unknown", "stuck", "rejected", "done"};

}  // namespace

std::string to_string(RunKind kind) {
  return kRunKinds.at(static_cast<size_t>(kind));
}

std::string to_string(RunState state) {
  return kRunStates.at(static_cast<size_t>(state));
}

Run RunRequest::run(std::string app, std::string id) const {
  Run run{std::move(app), std::move(id), service};
  run.command = command;
  run.started = started;
  run.delivers_output = delivers_output;
  run.who = who;
  run.sent = sent;
  run.entrypoint = entrypoint;
  return run;
}

void describe(Fields& fields, Run& run) {
  if (fields.is_reading()) run.state = RunState::kLost;
  fields.always("id", run.id);
  fields.required("service", run.service);
  fields.always("kind", AsWord<RunKind>{run.kind, kRunKinds, RunKind::kManual});
  fields.always("version", run.version);
  fields.always("state", AsWord<RunState>{run.state, kRunStates, RunState::kLost});
  fields.always("started", AsTime{run.started});
  if (!run.is_active()) fields.always("ended", AsTime{run.ended});
  fields.optional("instance", run.instance);
  fields.optional("exit_code", run.exit_code);
  fields.optional("why", run.why);
  fields.optional("delivers_output", run.delivers_output);
  fields.optional("from", run.who);
  fields.optional("cancelled_by", run.cancelled_by);
}

struct BookedRun {
  Run run;
};

void describe(Fields& fields, BookedRun& booked) {
  Run& run = booked.run;
  describe(fields, run);
  fields.always("app", run.app);
  fields.always("swarm", run.swarm);
  fields.always("timeout", run.timeout);
  fields.always("attempts", run.attempts);
  fields.optional("undone", run.is_undone);
  fields.optional("retries", run.retries);
  if (fields.is_reading() || run.preparation != Preparation::kUnknown)
    fields.always("preparation", AsWord<Preparation>{run.preparation, kPreparations, Preparation::kUnknown});
  fields.optional("image", run.image);
  if (run.is_active()) fields.always("command", run.command);
  if (run.is_active()) fields.optional("entrypoint", run.entrypoint);
}

void describe(Fields& fields, RunBook::Schedule& schedule) {
  fields.always("line", schedule.line);
  fields.always("handled", schedule.handled);
}

void describe(Fields& fields, RunBook& book) {
  std::vector<BookedRun> runs;
  for (Run& run : std::exchange(book.runs, {})) runs.push_back({std::move(run)});
  fields.required("runs", runs);
  for (BookedRun& each : runs) book.runs.push_back(std::move(each.run));
  fields.always("schedules", book.schedules);
  fields.optional("waiting", book.waiting);
}

void describe(Fields& fields, RunRequest& request) {
  fields.required("service", request.service);
  fields.always("command", request.command);
  fields.always("started", AsTime{request.started});
  fields.optional("delivers_output", request.delivers_output);
  fields.optional("who", request.who);
  fields.optional("sent", request.sent);
  fields.optional("entrypoint", request.entrypoint);
}

}  // namespace terrace::inline records
