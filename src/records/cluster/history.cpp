#include "records/cluster/history.h"

#include "records/storage/fields.h"

namespace terrace::inline records {

void add_event(std::vector<ClusterEvent>& events, ClusterEvent event) {
  events.push_back(std::move(event));
  if (events.size() > kMaxEvents) events.erase(events.begin(), events.end() - kMaxEvents);
}

void describe(Fields& fields, Origin& origin) {
  fields.optional("who", origin.who);
  fields.optional("identity", origin.identity);
  fields.optional("commit", origin.commit);
  fields.optional("ci_run", origin.ci_run);
}

void describe(Fields& fields, Change& change) {
  fields.required("id", change.id);
  fields.required("action", change.action);
  fields.optional("detail", change.detail);
  fields.always("time", AsTime{change.time});
  describe(fields, change.origin);
}

void describe(Fields& fields, HistoryEntry& entry) {
  fields.required("app", entry.app);
  fields.required("number", entry.number);
  describe(fields, entry.change);
  fields.required("outcome", entry.outcome);
  fields.optional("why", entry.why);
  fields.optional("version", entry.version);
  fields.optional("images", entry.images);
}

void describe(Fields& fields, HistoryMark& mark) {
  fields.required("number", mark.number);
  fields.optional("request", mark.request);
  fields.optional("maintenance", mark.maintenance);
  fields.optional("secrets", mark.secrets);
}

void describe(Fields& fields, AppHistory& history) {
  fields.required("entries", history.entries);
  fields.always("marks", history.marks);
  fields.always("jobs", history.jobs);
}

void describe(Fields& fields, ClusterEvent& event) {
  fields.required("time", AsTime{event.time});
  fields.required("kind", event.kind);
  fields.always("subject", event.subject);
  fields.always("text", event.text);
  fields.optional("outcome", event.outcome);
  describe(fields, event.origin);
}

void describe(Fields& fields, OperationLog& log) {
  fields.required("events", log.events);
}

void describe(Fields& fields, NodeLog& log) {
  fields.required("events", log.events);
  fields.always("booted", log.booted);
  fields.always("silent", log.silent);
}

}  // namespace terrace::inline records
