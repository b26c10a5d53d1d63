#include "records/data/data_jobs.h"

#include <array>

#include "records/storage/fields.h"

namespace terrace::inline records {

namespace {

constexpr std::array kDataSteps = {
    "prepare",   "create",  "hold",       "stop",        "record",  "switch", "release",    "start",   "redeploy",
    "remove",    "expire",  "open-trial", "close-trial", "drop",    "pull",   "claim",      "connect", "dump",
    "save-dump", "warm-up", "save",       "copy-out",    "copy-in", "fetch",  "fetch-dump", "load",    "end-load",
    "trial",     "swap",    "discard",    "erase",       "check",   "forget", "other"};
static_assert(kDataSteps.size() == DataStep::kOther + 1);

}  // namespace

std::string to_string(DataStep::Kind kind) {
  return kDataSteps.at(kind);
}

void describe(Fields& fields, RestoredCopy& copy) {
  fields.required("source", copy.source);
  fields.required("snapshot", copy.snapshot);
  fields.required("name", copy.name);
  fields.required("id", copy.id);
  fields.always("number", copy.number);
  fields.optional("new", copy.is_new);
}

void describe(Fields& fields, ImportedData& data) {
  fields.always("owner", data.owner);
  fields.optional("keep_owners", data.keeps_owners);
  fields.optional("file_mode", data.file_mode);
  fields.optional("folder_mode", data.folder_mode);
}

void describe(Fields& fields, DataRequest& request) {
  describe_kind(fields, request.kind);
  fields.required("app", request.app);
  fields.required("time", AsTime{request.time});
  fields.optional("instance", request.instance);
  fields.optional("avoided", request.avoided);
  fields.optional("forbidden", request.forbidden);
  fields.optional("volume", request.volume);
  fields.optional("source", request.source);
  fields.optional("skip_backup", request.skips_backup);
  fields.optional("version", request.first.version);
  fields.optional("first_scales", request.first.scales);
  fields.optional("scales", request.scales);
  fields.optional("target", request.target);
  fields.optional("instances", request.instances);
  fields.optional("copies", request.copies);
  fields.optional("imported", request.imported);
  fields.optional("sent", request.sent);
  describe(fields, request.scope);
  describe(fields, request.origin);
  if (fields.is_reading() && request.kind == DataJobKind::kRestore && !request.source)
    throw InvalidField{"is missing", "source"};
}

void describe(Fields& fields, DataStep& step) {
  fields.required("kind", AsWord<DataStep::Kind>{step.kind, kDataSteps, DataStep::kOther});
  fields.optional("instance", step.place.name);
  fields.optional("volumes", step.volumes);
  fields.optional("snapshot", step.snapshot);
  fields.optional("service", step.service);
  fields.optional("copies", step.copies);
}

void describe(Fields& fields, DataJob& job) {
  fields.required("id", job.id);
  fields.required("request", job.request);
  fields.optional("automatic", job.is_automatic);
  describe_state(fields, job.state);
  fields.required("steps", job.steps);
  fields.always("next", job.next);
  fields.optional("attempt", job.attempt);
  fields.required("since", AsTime{job.since});
  fields.optional("error", job.error);
  fields.optional("obstacle", job.obstacle);
  fields.optional("holds", job.holds);
  fields.optional("stopped", job.stopped);
  fields.optional("awaited", job.awaited);
  fields.optional("replaced", job.has_replaced);
  fields.optional("half_restored", job.is_half_restored);
  if (fields.is_reading() && !job.is_active() && !job.stopped.empty())
    job.is_half_restored = true;  // as 0.4.0 tells it
  if (fields.is_reading() || job.backup != AppBackup()) fields.always("backup", job.backup);
  fields.optional("recorded", job.is_recorded);
  fields.optional("from", job.from.name);
  fields.optional("snapshot", job.snapshot);
  fields.optional("copied_since", job.copied_since);
  fields.optional("previous_snapshot", job.previous_snapshot);
  fields.optional("warnings", job.warnings);
  fields.optional("untried", job.untried);
  fields.optional("moment", job.moment);
  fields.optional("cancelled_by", job.cancelled_by);
  fields.optional("cancelling", job.is_cancelling);
  if (fields.is_reading() && job.is_active() && job.next >= job.steps.size())
    throw InvalidField{"is not a step", "next"};
}

void describe(Fields& fields, DataOutcome& outcome) {
  fields.always("time", outcome.time);
  fields.optional("failures", outcome.failures);
  fields.optional("error", outcome.error);
}

void describe(Fields& fields, BackupState& state) {
  fields.always("schedule", state.schedule);
  fields.always("covered", state.covered);
  fields.optional("key", state.key);
  fields.optional("doomed", state.doomed);
  fields.optional("checks", state.checks);
  fields.always("backup", state.backup);
  fields.always("check", state.check);
  fields.always("prune", state.prune);
  fields.optional("partial", state.is_partial);
  fields.optional("dead_runs", state.dead_runs);
  fields.optional("dropped", state.is_dropped);
  if (fields.is_reading() || state.restores != RestoreHistory()) fields.always("restores", state.restores);
}

void describe(Fields& fields, DataBook& book) {
  fields.required("jobs", book.jobs);
  fields.always("applications", book.apps);
  fields.always("obsolete", book.obsolete);
  fields.optional("waiting", book.waiting);
}

}  // namespace terrace::inline records
