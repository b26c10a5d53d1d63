#include "node/apps/state/stack_settings_cache.h"

namespace terrace::node {

namespace {

constexpr Duration kStackSettingsInterval = std::chrono::minutes(1);

}  // namespace

Task<Status<>> StackSettingsCache::refresh(bool has_request) {
  if (has_request) is_current_ = false;
  const bool is_due = clock_.monotonic() - read_ >= kStackSettingsInterval;
  // A cluster without these stacks pays for no request.
  if (is_current_ && (!is_due || (etags_.empty() && !watch_.may_have(kStackSettingsFolder)))) co_return Status<>();
  read_ = clock_.monotonic();
  const Result<std::vector<ListedObject>> listed = co_await store_.list(kStackSettingsFolder);
  if (!listed.ok()) co_return Failure{error_.emplace(listed.error())};
  std::map<std::string, std::string> etags;
  for (const ListedObject& each : *listed) etags[each.key] = each.etag;
  if (etags != etags_) {
    Result<StackSettings> parsed = co_await read_stack_settings(store_);
    if (!parsed.ok()) co_return Failure{error_.emplace(parsed.error())};
    settings_ = std::move(*parsed);
    etags_ = std::move(etags);
  }
  error_.reset();
  is_current_ = was_read_ = true;
  co_return Status<>();
}

}  // namespace terrace::node
