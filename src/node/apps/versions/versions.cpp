#include "node/apps/versions/versions.h"

#include "base/json_fields.h"

namespace terrace::node {

namespace {

constexpr int kMaxVersionWrites = 5;

bool contradicts(const AppVersion& stored, const AppVersion& next) {
  return stored.secrets != next.secrets || (stored.images && next.images && stored.images != next.images);
}

std::string complete_name(const AppVersion& version) {
  const nlohmann::json parts{version_of(version.files), version.secrets, version.images.value_or(PinnedImages())};
  return short_hash(json_text(parts));
}

}  // namespace

Task<Result<std::optional<StoredVersion>, std::string>> read_version(DurableStore& store, std::string app,
                                                                     std::string name) {
  const std::string key = version_key(app, name);
  const Result<std::optional<StoredObject>, std::string> object = co_await store.get(key);
  if (!object.ok()) co_return Failure{object.error()};
  std::optional<StoredVersion> stored;
  Result<AppVersion, std::string> version = parse_app_version(*object ? (*object)->body : "");
  if (version.ok()) stored = StoredVersion{std::move(*version), (*object)->etag};
  co_return stored;
}

Task<Result<std::string, std::string>> add_version(DurableStore& store, std::string app, std::string name,
                                                   AppVersion version) {
  const std::string fallback = complete_name(version);
  for (int i = 0; i < kMaxVersionWrites; ++i) {
    const std::string key = version_key(app, name);
    const Result<std::optional<StoredObject>, std::string> object = co_await store.get(key);
    if (!object.ok()) co_return Failure{object.error()};
    const Result<AppVersion, std::string> stored = parse_app_version(*object ? (*object)->body : "");
    if (stored.ok() && contradicts(*stored, version) && name != fallback) {
      name = fallback;
      continue;
    }
    if (stored.ok() && stored->images && !version.images) co_return name;
    const bool was_deployed = stored.ok() && (stored->has_run.has_value() || stored->images.has_value());
    version.has_run = was_deployed ? stored->has_run : false;
    const std::string text = to_text(version);
    Task<Result<bool, std::string>> write =
        *object ? store.put_if_match(key, text, (*object)->etag) : store.put_if_absent(key, text);
    const Result<bool, std::string> written = co_await write;
    if (!written.ok()) co_return Failure{written.error()};
    if (*written) co_return name;
  }
  co_return Failure{"concurrent writes keep conflicting on version " + name};
}

Task<Status<std::string>> mark_as_run(DurableStore& store, std::string app, std::string name) {
  Result<std::optional<StoredVersion>, std::string> stored = co_await read_version(store, app, name);
  if (!stored.ok()) co_return Failure{stored.error()};
  if (!*stored || (*stored)->version.has_run == true) co_return Status<std::string>();
  (*stored)->version.has_run = true;
  co_return co_await complete_version(store, app, name, std::move(**stored));
}

Task<Status<std::string>> complete_version(DurableStore& store, std::string app, std::string name,
                                           StoredVersion stored) {
  const std::string key = version_key(app, name);
  const std::string text = to_text(stored.version);
  const Result<bool, std::string> written = co_await store.put_if_match(key, text, stored.etag);
  if (!written.ok()) co_return Failure{written.error()};
  if (!*written) co_return Failure{"another process has written version " + name};
  co_return Status<std::string>();
}

}  // namespace terrace::node
