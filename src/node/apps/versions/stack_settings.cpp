#include "node/apps/versions/stack_settings.h"

#include <fmt/format.h>

#include "base/json_fields.h"
#include "compose/files.h"

namespace terrace::node {

namespace {

constexpr Duration kStackSettingsInterval = std::chrono::minutes(1);

// Throws std::invalid_argument if the object is damaged.
std::map<std::string, ListedApp> listed_applications(const std::string& text) {
  const nlohmann::json document = need_object(text);
  std::map<std::string, ListedApp> apps;
  for (const auto& [name, app] : object_at(document, "applications").items()) {
    apps[name] = {need_text(app, "role"), need_text(app, "repository"), need_text(app, "log_group"),
                  text_at(app, "bucket"), flag_at(app, "database"),     flag_at(app, "host_access")};
  }
  if (apps.empty()) throw std::invalid_argument("it lists no application");
  return apps;
}

}  // namespace

bool ListedApp::is_in_cluster_registry(const std::string& image) const {
  return image.starts_with(repository.substr(0, repository.rfind('/') + 1));
}

std::string ListedApp::revision() const {
  return short_hash(fmt::format("{} {} {} {} {}", role, repository, log_group, bucket, host_access));
}

const ListedApp* StackSettings::find(const std::string& app) const {
  const auto found = applications.find(app);
  return found == applications.end() ? nullptr : &found->second;
}

Task<Result<StackSettings, std::string>> read_stack_settings(DurableStore& store) {
  StackSettings settings;
  std::string key = kHttpsSettings;
  Result<std::optional<StoredObject>, std::string> object = co_await store.get(key);
  if (!object.ok()) co_return Failure{object.error()};
  if (*object) settings.domain = text_at(checked_json((*object)->body), "domain");
  if (*object && settings.domain.empty()) co_return Failure{key + " is damaged"};
  key = kApplicationSettings;
  object = co_await store.get(key);
  if (!object.ok()) co_return Failure{object.error()};
  try {
    if (*object) settings.applications = listed_applications((*object)->body);
  } catch (const std::exception& error) {
    co_return Failure{fmt::format("{} is damaged: {}", key, error.what())};
  }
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
  is_current_ = was_read_ = true;
  co_return Status<std::string>();
}

}  // namespace terrace::node
