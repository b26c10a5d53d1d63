#include "node/runtime/bucket_watch.h"

namespace terrace::node {

namespace {

constexpr std::string_view kWatchedFolder = "etcd/";
constexpr Duration kBucketListingAge = std::chrono::seconds(90);

bool is_watched(const std::string& key) {
  return key.starts_with(kWatchedFolder) && key.find('/', kWatchedFolder.size()) == std::string::npos;
}

}  // namespace

Task<void> BucketWatch::refresh() {
  listed_ = clock_.monotonic();
  std::string folder(kWatchedFolder);
  const Result<std::vector<ListedObject>> listed = co_await store_.list_folder(std::move(folder));
  etags_.reset();
  if (!listed.ok()) co_return;  // readers then make their own requests, and see the error
  etags_.emplace();
  for (const ListedObject& each : *listed) (*etags_)[each.key] = each.etag;
}

Task<Result<std::optional<StoredObject>>> BucketWatch::get_cached(std::string key, size_t max_bytes) {
  using Answer = Result<std::optional<StoredObject>>;
  if (!activity_.may_sleep()) {
    etags_.reset();
    listed_.reset();
  } else if (is_watched(key)) {
    if (!listed_ || clock_.monotonic() - *listed_ >= kBucketListingAge) co_await refresh();
    if (!may_have(key)) co_return Answer(std::optional<StoredObject>());
    const auto known = objects_.find(key);
    if (etags_ && known != objects_.end() && known->second.etag == etags_->at(key))
      co_return Answer(std::optional<StoredObject>(known->second));
  }
  Answer object = co_await store_.get(key, max_bytes);
  if (object.ok() && *object) objects_[key] = **object;
  co_return object;
}

}  // namespace terrace::node
