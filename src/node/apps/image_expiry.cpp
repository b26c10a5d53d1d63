#include "node/apps/image_expiry.h"

#include <fmt/format.h>

#include "app/backups/backup_bucket.h"
#include "app/registry/built_tags.h"
#include "aws/to_error.h"
#include "base/json_fields.h"
#include "base/try.h"
#include "node/runtime/background_task.h"

namespace terrace::node {

namespace {

using Json = nlohmann::json;

constexpr Duration kExpiryInterval = std::chrono::days(1);
constexpr size_t kMaxTagsInRequest = 100;

}  // namespace

void ImageExpiry::reconcile(const StackSettings& stacks, const DockerView& docker) {
  const Duration now = clock_.monotonic();
  if (stacks.applications.empty() || (last_pass_ && now - *last_pass_ < kExpiryInterval)) return;
  last_pass_ = now;
  Names running;
  for (const Service& service : docker.services) add_image_names(service.task.image, running);
  tasks_.add(run_pass(stacks, std::move(running)));
}

Task<void> ImageExpiry::run_pass(StackSettings stacks, Names running) {
  const Status<> done = co_await catch_exceptions(expire(std::move(stacks), std::move(running)));
  if (!done.ok()) log_.write(LogLevel::kWarn, "old images are kept: " + done.error().message);
}

Task<Status<>> ImageExpiry::expire(StackSettings stacks, Names used) {
  std::map<std::string, Json> images;  // by repository
  const auto now = [this] { return clock_.wall() + client_.clock_offset(); };
  for (const auto& [app, listed] : stacks.applications) {
    const std::string repository = listed.repository.substr(listed.repository.find('/') + 1);
    Json params{{"repositoryName", repository}};
    const aws::ApiResult found = co_await client_.call_all("ecr", "DescribeImages", std::move(params));
    if (!found.ok()) co_return Failure{aws::to_error(found.error())};
    if (!expired_tags(list_at(*found, "imageDetails"), used, now()).empty())
      images[repository] = list_at(*found, "imageDetails");
  }
  if (images.empty()) co_return Status<>();
  // In this order: a backup is made of a stored version, and that may be deleted afterwards.
  CO_TRY(co_await add_names_in_versions(used));
  if (stacks.backups) CO_TRY(co_await add_names_in_backups(stacks.backups->bucket, used));
  for (const auto& [repository, details] : images)
    CO_TRY(co_await delete_tags(repository, expired_tags(details, used, now())));
  co_return Status<>();
}

Task<Status<>> ImageExpiry::add_names_in_versions(Names& names) {
  const Result<std::vector<std::string>> keys = co_await store_.list_keys(kAppVersion.prefix());
  if (!keys.ok()) co_return Failure{keys.error()};
  for (const std::string& key : *keys) {
    records::Record<AppVersion> record = kAppVersion;
    record.key = key;
    const Result<Stored<AppVersion>> stored = co_await record.read(store_);
    if (!stored.ok()) co_return Failure{stored.error()};
    if (const std::optional<AppVersion>& version = stored->value) add_image_names(*version, names);
  }
  co_return Status<>();
}

Task<Status<>> ImageExpiry::add_names_in_backups(std::string bucket, Names& names) {
  BucketStore store(client_, std::move(bucket));
  const std::string all;
  const BackupListing nothing;
  const Result<BackupListing> listing = co_await list_backups(store, all, nothing);
  if (!listing.ok()) co_return Failure{listing.error()};
  if (!listing->damaged.empty()) co_return Failure{listing->damaged.front()};
  Names seen;
  for (const auto& [key, object] : listing->objects) {
    const AppBackup& backup = object.second;
    if (!seen.insert(fmt::format("{} {} {}", backup.app, backup.key, backup.version)).second) continue;
    const Result<std::optional<std::string>> found =
        co_await find_backup_password(client_, cluster_, backup.app, backup.key);
    if (!found.ok()) co_return Failure{found.error()};
    const std::optional<std::string>& password = *found;
    if (!password) co_return Failure{fmt::format("another key has made the backup {} of {}", backup.id, backup.app)};
    const Result<BackedUpApp> app = co_await read_backed_up_app(store, backup, *password);
    if (!app.ok()) co_return Failure{app.error()};
    add_image_names(app->version, names);
  }
  co_return Status<>();
}

// By tag, and not by digest: an image stays that a build has tagged again meanwhile.
Task<Status<>> ImageExpiry::delete_tags(std::string repository, std::vector<std::string> tags) {
  for (size_t done = 0; done < tags.size(); done += kMaxTagsInRequest) {
    Json params{{"repositoryName", repository}};
    for (size_t i = done; i < std::min(tags.size(), done + kMaxTagsInRequest); ++i)
      params["imageIds"].push_back(Json{{"imageTag", tags[i]}});
    const aws::ApiResult deleted = co_await client_.call("ecr", "BatchDeleteImage", std::move(params));
    if (!deleted.ok()) co_return Failure{aws::to_error(deleted.error())};
    log_.write(LogLevel::kInfo,
               fmt::format("deleted old tags of {}: {}", repository, list_at(*deleted, "imageIds").size()));
    for (const Json& failure : list_at(*deleted, "failures"))
      log_.write(LogLevel::kWarn,
                 fmt::format("an old tag of {} is kept: {}", repository, text_at(failure, "failureReason")));
  }
  co_return Status<>();
}

}  // namespace terrace::node
