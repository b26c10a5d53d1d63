#include "records/apps/messages.h"

#include "records/storage/fields.h"

namespace terrace::inline records {

void describe(Fields& fields, WebhookMessage& message) {
  fields.required("time", AsTime{message.time});
  fields.required("text", message.text);
}

void describe(Fields& fields, Incident& incident) {
  fields.required("summary", incident.summary);
  fields.required("began", incident.began);
  fields.optional("ended", incident.ended);
  fields.optional("repeats", incident.repeats);
  fields.optional("marks", incident.marks);
  fields.optional("apps", incident.apps);
}

void describe(Fields& fields, MessageBook& book) {
  fields.required("since", book.since);
  fields.optional("seen", book.seen);
  fields.optional("running", book.running);
  fields.optional("disk_event", book.disk_event);
  fields.optional("incidents", book.incidents);
  fields.optional("outbox", book.outbox);
  fields.optional("dropped", book.dropped);
  fields.optional("error", book.error);
  fields.optional("tested", book.tested);
  fields.optional("test_error", book.test_error);
}

}  // namespace terrace::inline records
