#include "node/apps/stack_settings.h"

#include "base/json_fields.h"

namespace terrace::node {

namespace {

constexpr Duration kStackSettingsInterval = std::chrono::minutes(1);

}  // namespace

Task<Result<StackSettings, std::string>> read_stack_settings(DurableStore& store) {
  StackSettings settings;
  const std::string key = kHttpsSettings;
  const Result<std::optional<StoredObject>, std::string> object = co_await store.get(key);
  if (!object.ok()) co_return Failure{object.error()};
  if (*object) settings.domain = text_at(checked_json((*object)->body), "domain");
  if (*object && settings.domain.empty()) co_return Failure{key + " is damaged"};
  co_return settings;
}

Task<Status<std::string>> StackSettingsCache::refresh(bool has_request) {
  if (has_request) is_current_ = false;
  const bool is_due = clock_.monotonic() - read_ >= kStackSettingsInterval;
  // A cluster without these stacks pays for no request.
  if (is_current_ && (!is_due || (etags_.empty() && !watch_.may_have(kStackSettingsFolder))))
    co_return Status<std::string>();
  read_ = clock_.monotonic();
  const std::string folder = kStackSettingsFolder;
  const Result<std::vector<ListedObject>, std::string> listed = co_await store_.list(folder);
  if (!listed.ok()) co_return Failure{listed.error()};
  std::map<std::string, std::string> etags;
  for (const ListedObject& each : *listed) etags[each.key] = each.etag;
  if (etags != etags_) {
    Result<StackSettings, std::string> parsed = co_await read_stack_settings(store_);
    if (!parsed.ok()) co_return Failure{error_ = parsed.error()};
    settings_ = std::move(*parsed);
    etags_ = std::move(etags);
  }
  error_.clear();
  is_current_ = true;
  co_return Status<std::string>();
}

}  // namespace terrace::node
