#include "records/data/data_report.h"

#include <array>

#include "records/storage/fields.h"

namespace terrace::inline records {

namespace {

constexpr std::array kDataJobKinds = {"backup", "restore", "move",        "delete", "check",
                                      "prune",  "erase",   "delete-data", "other"};
constexpr std::array kDataJobStates = {"active", "succeeded", "failed"};

}  // namespace

std::string to_string(DataJobKind kind) {
  return kDataJobKinds.at(static_cast<size_t>(kind));
}

void describe_kind(Fields& fields, DataJobKind& kind) {
  fields.required("kind", AsWord<DataJobKind>{kind, kDataJobKinds, DataJobKind::kOther});
}

void describe_state(Fields& fields, DataJobState& state) {
  fields.required("state", AsWord<DataJobState>{state, kDataJobStates, DataJobState::kFailed});
}

void describe(Fields& fields, RestoreScope& scope) {
  fields.optional("only", scope.only);
  fields.optional("only_lost", scope.is_for_lost);
}

void describe(Fields& fields, VolumeReport& volume) {
  fields.required("name", volume.name);
  fields.always("app", volume.app);
  fields.required("instance", volume.instance);
  fields.always("lost", volume.is_lost);
  fields.always("supported", volume.is_supported);
  fields.always("movable", volume.is_movable);
  fields.always("used", volume.is_used);
  fields.optional("bytes", volume.bytes);
  if (fields.is_reading() || volume.backed_up != 0) fields.always("backed_up", AsTime{volume.backed_up});
  if (fields.is_reading() && volume.is_used) volume.state = CopyState::kInUse;
  if (fields.is_reading() && volume.is_lost) volume.state = CopyState::kLost;
  describe_copy_state(fields, volume.state);
  fields.optional("id", volume.id);
  fields.always("number", volume.number);
  fields.optional("services", volume.services);
  fields.optional("found", volume.is_found);
  fields.optional("split", volume.is_split);
  fields.optional("tied", volume.is_tied);
}

void describe(Fields& fields, DataJobReport& job) {
  fields.required("id", job.id);
  describe_kind(fields, job.kind);
  fields.always("app", job.app);
  describe_state(fields, job.state);
  fields.optional("doing", job.doing);
  fields.optional("error", job.error);
  fields.optional("backup", job.backup);
  fields.optional("source", job.source);
  fields.optional("instances", job.instances);
  fields.optional("replaced", job.has_replaced);
  fields.optional("starting", job.is_starting);
  describe(fields, job.scope);
  fields.optional("warnings", job.warnings);
  fields.optional("untried", job.untried);
  fields.optional("cancelled_by", job.cancelled_by);
  fields.optional("first_backup", job.first_backup);
  if (fields.is_reading() || job.ended != 0) fields.always("ended", AsTime{job.ended});
}

void describe(Fields& fields, RestoreHistory& history) {
  if (fields.is_reading() || history.time != 0) fields.always("time", AsTime{history.time});
  fields.optional("backup", history.backup);
  fields.optional("trial", history.is_trial);
  fields.optional("untried", history.untried);
}

void describe(Fields& fields, DataProblem& problem) {
  fields.always("app", problem.app);
  fields.required("code", problem.code);
  fields.always("cause", problem.cause);
}

void describe(Fields& fields, DataReport& report) {
  fields.always("backups", report.has_backups);
  fields.required("volumes", report.volumes);
  fields.optional("obsolete", report.obsolete);
  fields.always("jobs", report.jobs);
  fields.always("problems", report.problems);
  fields.optional("unsealed", report.unsealed);
  fields.optional("last_backups", report.last_backups);
  fields.optional("leftovers", report.leftovers);
  fields.optional("backup_warnings", report.backup_warnings);
  fields.optional("risks", report.risks);
  fields.optional("restores", report.restores);
}

}  // namespace terrace::inline records
