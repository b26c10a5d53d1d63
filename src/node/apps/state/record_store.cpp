#include "node/apps/state/record_store.h"

#include "base/json_fields.h"
#include "node/apps/compat/compose.h"

namespace terrace::node {

namespace {

std::string records_text(const RecordStore::Records& records) {
  nlohmann::json all = nlohmann::json::object();
  for (const auto& [app, record] : records) all[app] = checked_json(to_text(record));
  return json_text(nlohmann::json{{"records", std::move(all)}}) + "\n";
}

}  // namespace

Task<Status<std::string>> RecordStore::read_keys() {
  const std::string prefix = kAppRecords;
  const Result<std::vector<KeyValue>, std::string> stored = co_await etcd_.list(endpoint_, prefix);
  if (!stored.ok()) co_return Failure{stored.error()};
  records_.clear();
  revisions_.clear();
  for (const KeyValue& each : *stored) {
    const std::string app = each.key.substr(prefix.size());
    if (!check_app_name(app).ok()) continue;
    revisions_[app] = each.mod_revision;
    const Result<AppRecord, std::string> parsed = parse_app_record(each.value);
    warnings_.check("the record of " + app, parsed);
    if (parsed.ok()) records_[app] = *parsed;
  }
  co_return Status<std::string>();
}

// Returns false if the object is missing. An application whose record is damaged has none, and is deployed again.
Task<Result<bool, std::string>> RecordStore::read_object() {
  const std::string key = kAppRecordsObject;
  const Result<std::optional<StoredObject>, std::string> object = co_await bucket_.get(key);
  if (!object.ok()) co_return Failure{object.error()};
  if (!*object) co_return false;
  const nlohmann::json document = checked_json((*object)->body);
  if (!document.is_object()) warnings_.warn(key, "it is not a JSON object, and will be replaced");
  records_.clear();
  for (const auto& [app, each] : object_at(document, "records").items()) {
    const Result<AppRecord, std::string> parsed = parse_app_record(json_text(each));
    warnings_.check("the record of " + app, parsed);
    if (parsed.ok()) records_[app] = *parsed;
  }
  etag_ = (*object)->etag;
  co_return true;
}

Task<Status<std::string>> RecordStore::refresh() {
  in_etcd_ = has_old_agents_ && has_old_agents_();
  if (in_etcd_) {
    reset();
    co_return co_await read_keys();
  }
  if (etag_) co_return Status<std::string>();
  const Result<bool, std::string> found = co_await read_object();
  if (!found.ok()) co_return Failure{found.error()};
  if (*found) co_return Status<std::string>();
  // The first leader after the old agents takes their records over.
  const Status<std::string> read = co_await read_keys();
  if (!read.ok()) co_return read;
  const std::string key = kAppRecordsObject;
  const std::string text = records_text(records_);
  const Result<bool, std::string> written = co_await bucket_.put_if_absent(key, text);
  if (!written.ok()) co_return Failure{written.error()};
  const Result<bool, std::string> again = co_await read_object();
  if (!again.ok()) co_return Failure{again.error()};
  co_return Status<std::string>();
}

Task<Status<std::string>> RecordStore::write_key(std::string app, std::optional<AppRecord> record) {
  const std::string key = kAppRecords + app;
  if (!record) co_return co_await etcd_.erase(endpoint_, key);
  const std::string text = to_text(*record);
  if (!in_etcd_) co_return co_await etcd_.put(endpoint_, key, text, 0);
  const uint64_t revision = revisions_[app];
  const Result<bool, std::string> written = co_await etcd_.put_if(endpoint_, key, text, 0, revision);
  if (!written.ok()) co_return Failure{written.error()};
  if (!*written) co_return Failure{"another node has changed the record of " + app};
  co_return co_await read_keys();  // for the new revision
}

Task<Status<std::string>> RecordStore::write_object(std::string app, std::optional<AppRecord> record) {
  if (!etag_) co_return Failure{"the record of " + app + " must be read again"};
  Records next = records_;
  next.erase(app);
  if (record) next.emplace(app, std::move(*record));
  const std::string key = kAppRecordsObject;
  const std::string text = records_text(next);
  const std::string etag = *etag_;
  const Result<bool, std::string> written = co_await bucket_.put_if_match(key, text, etag);
  reset();  // a request that failed may have taken effect
  if (!written.ok()) co_return Failure{written.error()};
  if (!*written) co_return Failure{"another node has changed the record of " + app};
  const Result<bool, std::string> read = co_await read_object();  // for the new ETag
  if (!read.ok()) co_return Failure{read.error()};
  co_return Status<std::string>();
}

Task<Status<std::string>> RecordStore::write(std::string app, std::optional<AppRecord> record) {
  if (in_etcd_) co_return co_await write_key(std::move(app), std::move(record));
  const Status<std::string> written = co_await write_object(app, record);
  if (!written.ok()) co_return written;
  const Status<std::string> copied = co_await write_key(std::move(app), std::move(record));
  warnings_.check("copying a record to etcd", copied);
  co_return written;
}

}  // namespace terrace::node
