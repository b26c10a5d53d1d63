#include "node/apps/state/record_store.h"

#include "app/compat/compose.h"
#include "base/try.h"

namespace terrace::node {

Task<Status<>> RecordStore::read_keys() {
  const std::string prefix = kAppRecordKeys;
  const Result<std::vector<KeyValue>> stored = co_await etcd_.list(endpoint_, prefix);
  if (!stored.ok()) co_return Failure{stored.error()};
  records_.clear();
  for (const KeyValue& each : *stored) {
    const std::string app = each.key.substr(prefix.size());
    if (!check_app_name(app).ok()) continue;
    const Result<AppRecord> parsed = from_text<AppRecord>(each.value);
    warnings_.check("the record of " + app, parsed);
    if (parsed.ok()) records_[app] = *parsed;
  }
  co_return Status<>();
}

// Returns false if the object is missing.
Task<Result<bool>> RecordStore::read_object() {
  Result<Stored<AppRecords>> stored = co_await kAppRecords.read(bucket_);
  if (!stored.ok()) co_return Failure{stored.error()};
  if (!stored->value) co_return false;
  records_ = std::move(*stored->value);
  object_ = std::move(stored->object);
  co_return true;
}

Task<Status<>> RecordStore::refresh() {
  if (object_) co_return Status<>();
  const Result<bool> found = co_await read_object();
  if (!found.ok()) co_return Failure{found.error()};
  if (*found) co_return Status<>();
  CO_TRY(co_await read_keys());
  const StoredObject missing;
  const Status<> written = co_await kAppRecords.update(bucket_, missing, records_);
  if (!written.ok() && written.error().code != Error::kConflict) co_return written;
  CO_TRY(co_await read_object());
  co_return Status<>();
}

Task<Status<>> RecordStore::write_key(std::string app, std::optional<AppRecord> record) {
  const std::string key = kAppRecordKeys + app;
  if (!record) co_return co_await etcd_.erase(endpoint_, key);
  const std::string text = to_text(*record);
  co_return co_await etcd_.put(endpoint_, key, text, 0);
}

Task<Status<>> RecordStore::write_object(std::string app, std::optional<AppRecord> record) {
  if (!object_) co_return fail_with(Error::kConflict, "the record of " + app + " must be read again");
  AppRecords next = records_;
  next.erase(app);
  if (record) next.emplace(app, std::move(*record));
  const Status<> written = co_await kAppRecords.update(bucket_, *object_, std::move(next));
  object_.reset();  // a request that failed may have taken effect
  if (!written.ok()) co_return written;
  CO_TRY(co_await read_object());  // for the new ETag
  co_return Status<>();
}

Task<Status<>> RecordStore::write(std::string app, std::optional<AppRecord> record) {
  const Status<> written = co_await write_object(app, record);
  if (!written.ok()) co_return written;
  const Status<> copied = co_await write_key(std::move(app), std::move(record));
  warnings_.check("copying a record to etcd", copied);
  co_return written;
}

}  // namespace terrace::node
