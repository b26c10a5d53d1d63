#include "app/versions/versions.h"

#include "base/json_fields.h"
#include "base/try.h"

namespace terrace::inline app {

namespace {

constexpr int kMaxVersionWrites = 5;

bool contradicts(const AppVersion& stored, const AppVersion& next) {
  const bool runs_alike = stored.images == next.images && stored.defaults == next.defaults &&
                          stored.ending == next.ending && stored.first_starts == next.first_starts &&
                          stored.sharing == next.sharing && stored.without_syn_cookies == next.without_syn_cookies;
  return stored.secrets != next.secrets || (stored.images && next.images && !runs_alike);
}

std::string complete_name(const AppVersion& version) {
  nlohmann::json parts{version_of(version.files), version.secrets, version.images.value_or(PinnedImages())};
  if (!version.defaults.empty()) parts.insert(parts.end(), {version.defaults, version.ending});
  if (!version.sharing.empty()) parts.push_back({{"sharing", version.sharing}});
  if (!version.first_starts.empty()) parts.push_back({{"first_starts", version.first_starts}});
  if (!version.without_syn_cookies.empty()) parts.push_back({{"without_syn_cookies", version.without_syn_cookies}});
  return short_hash(json_text(parts));
}

}  // namespace

Task<Result<std::optional<StoredVersion>>> read_version(DurableStore& store, std::string app, std::string name) {
  Result<Stored<AppVersion>> stored = co_await kAppVersion.of(app).of(name).read(store, IfDamaged::kNoValue);
  if (!stored.ok()) co_return Failure{stored.error()};
  if (!stored->value) co_return std::optional<StoredVersion>();
  co_return std::optional(StoredVersion{std::move(*stored->value), std::move(stored->object)});
}

Task<Result<std::string>> add_version(DurableStore& store, std::string app, std::string name, AppVersion version) {
  const std::string fallback = complete_name(version);
  for (int i = 0; i < kMaxVersionWrites; ++i) {
    const auto record = kAppVersion.of(app).of(name);
    const Result<Stored<AppVersion>> before = co_await record.read(store, IfDamaged::kNoValue);
    if (!before.ok()) co_return Failure{before.error()};
    const std::optional<AppVersion>& stored = before->value;
    if (stored && contradicts(*stored, version) && name != fallback) {
      name = fallback;
      continue;
    }
    if (stored && stored->images && !version.images) {
      if (version.sent_secrets != version.secrets || stored->sent_secrets == version.secrets) co_return name;
      version = *stored;  // the files now have the values that were set
      version.sent_secrets = version.secrets;
    }
    const bool was_deployed = stored && (stored->has_run.has_value() || stored->images.has_value());
    version.has_run = was_deployed ? stored->has_run : false;
    const Status<> written = co_await record.update(store, before->object, version);
    if (written.ok()) co_return name;
    if (written.error().code != Error::kConflict) co_return Failure{written.error()};
  }
  co_return fail_with(Error::kConflict, "concurrent writes keep conflicting on version " + name);
}

Task<Result<std::string>> add_holder(DurableStore& store, std::string app, std::string name, SecretVersions secrets,
                                     std::string who, std::string time) {
  Result<std::optional<StoredVersion>> stored = co_await read_version(store, app, name);
  if (!stored.ok()) co_return Failure{stored.error()};
  if (!*stored) co_return name;
  AppVersion& version = (*stored)->version;
  std::erase_if(secrets, [&](const auto& each) { return !version.secrets.contains(each.first); });
  if (secrets.empty()) co_return name;
  if (!version.sent_secrets) version.sent_secrets = version.secrets;
  for (const auto& [key, value] : secrets) version.secrets[key] = value;
  version.who = std::move(who);
  version.time = std::move(time);
  co_return co_await add_version(store, std::move(app), std::move(name), std::move(version));
}

Task<Status<>> mark_as_run(DurableStore& store, std::string app, std::string name) {
  Result<std::optional<StoredVersion>> stored = co_await read_version(store, app, name);
  if (!stored.ok()) co_return Failure{stored.error()};
  if (!*stored || (*stored)->version.has_run == true) co_return Status<>();
  (*stored)->version.has_run = true;
  co_return co_await complete_version(store, app, name, std::move(**stored));
}

Task<Status<>> complete_version(DurableStore& store, const std::string& app, const std::string& name,
                                StoredVersion stored) {
  return kAppVersion.of(app).of(name).update(store, stored.object, std::move(stored.version));
}

}  // namespace terrace::inline app
