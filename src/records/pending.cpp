#include "records/pending.h"

#include <array>
#include <map>

#include <fmt/format.h>

#include "records/cluster/node_condition.h"
#include "records/data/data_jobs.h"
#include "records/storage/fields.h"

namespace terrace::inline records {

namespace {

constexpr std::array kRequestTypes = {"change", "run", "job"};
constexpr size_t kShortIdLength = 8;

// Commands before 0.4.0 have stored only the seconds.
int64_t sending_time(int64_t milliseconds, int64_t seconds) {
  return milliseconds / 1000 == seconds ? milliseconds : seconds * 1000;
}

}  // namespace

std::string PendingRequest::title() const {
  static const std::map<std::string, std::string> kNouns = {
      {"remove", "removal"},           {"delete", "deletion"},
      {"erase", "deletion"},           {"other", "job"},
      {"schedule", "scheduled run"},   {"prune", "pruning"},
      {"secret", "change of secrets"}, {"delete-data", "deletion of data"}};
  return fmt::format("the {} {}{}", kNouns.contains(kind) ? kNouns.at(kind) : kind, id,
                     subject.empty() ? "" : " (" + subject + ")");
}

std::string short_request_id(const std::string& request) {
  std::string id;
  for (const char each : request) {
    if (id.size() < kShortIdLength && ((each >= '0' && each <= '9') || (each >= 'a' && each <= 'z'))) id += each;
  }
  return id;
}

// A deploy role writes its requests itself, so no text is trusted to be short.
PendingRequest pending_change(const std::string& app, const AppChange& change) {
  const std::string& action = change.change.action;
  const bool has_detail =
      action == "scale" || action == "restart" || action == "secret" || action == "stop" || action == "start";
  return {app,
          short_request_id(change.change.id),
          PendingRequest::kChange,
          action == "change" ? "deploy" : one_line(action),
          one_line(has_detail || !change.version ? change.change.detail : "version " + change.version->name),
          one_line(change.change.origin.who),
          change.sent};
}

PendingRequest pending_change(const std::string& app, const DesiredApp& desired) {
  return pending_change(app, change_between(AppChanges().accepted, desired));
}

PendingRequest pending_run(const Run& run) {
  const bool is_manual = run.kind == RunKind::kManual;
  return {run.app,
          run.id,
          PendingRequest::kRun,
          is_manual ? "run" : to_string(run.kind),
          one_line(run.service),
          is_manual ? one_line(run.who) : kAutomatic,
          sending_time(run.sent, run.started)};
}

PendingRequest pending_job(const std::string& id, const DataRequest& request) {
  PendingRequest job{request.app, id, PendingRequest::kJob, to_string(request.kind), one_line(request.volume)};
  if (request.imported) job.kind = request.source && request.source->database ? "import" : "copy";
  if (request.source && !request.imported) job.subject = one_line("backup " + request.source->id);
  if (request.kind == DataJobKind::kMove) {
    job.node = one_line(request.instance);
    job.target = one_line(request.target);
  }
  job.who = one_line(request.origin.who);
  job.sent = sending_time(request.sent, request.time);
  return job;
}

void describe(Fields& fields, PendingRequest& request) {
  fields.required("app", request.app);
  fields.required("id", request.id);
  fields.always("type", AsWord<PendingRequest::Type>{request.type, kRequestTypes, PendingRequest::kJob});
  fields.always("kind", request.kind);
  fields.optional("subject", request.subject);
  fields.always("from", request.who);
  int64_t since = request.sent / 1000;
  fields.always("since", AsTime{since});
  request.sent = sending_time(request.sent, since);
  fields.optional("doing", request.doing);
  fields.optional("waits_for", request.awaited);
  if (!request.awaited.empty()) fields.always("waits_since", AsTime{request.waits_since});
  fields.optional("final", request.why_final);
  fields.optional("stopping", request.is_stopping);
  fields.optional("obstacle", request.obstacle);
  fields.optional("node", request.node);
  fields.optional("target", request.target);
}

void describe(Fields& fields, CancelRequest& request) {
  fields.required("who", request.who);
}

}  // namespace terrace::inline records
