// A bucket in memory, with S3's conditional writes.
#pragma once

#include <map>
#include <set>
#include <string>

#include "base/clock.h"
#include "records/storage/store.h"

namespace terrace::test {

class MemoryStore final : public ErasingStore {
 public:
  explicit MemoryStore(const terrace::Clock& clock) : clock_(clock) {}

  std::map<std::string, StoredObject> objects;
  std::set<std::string> denied;  // keys that may not be read

  void set(const std::string& key, std::string body) {
    objects[key] = {std::move(body), std::to_string(++writes_), "", rfc3339(clock_.wall())};
  }
  // Returns an empty string for a missing object.
  std::string text(const std::string& key) const { return objects.contains(key) ? objects.at(key).body : ""; }
  std::string etag(const std::string& key) const { return objects.contains(key) ? objects.at(key).etag : ""; }

  Task<Result<std::optional<StoredObject>>> get(std::string key, size_t max_bytes) override {
    if (denied.contains(key)) co_return Failure{Error(Error::kDenied, "access denied")};
    if (!objects.contains(key)) co_return std::optional<StoredObject>();
    StoredObject object = objects.at(key);
    if (max_bytes != kNoLimit && object.body.size() > max_bytes) object.body.resize(max_bytes + 1);
    co_return std::optional(std::move(object));
  }
  Task<Status<>> put(std::string key, std::string content) override {
    set(key, std::move(content));
    co_return Status<>();
  }
  Task<Result<bool>> put_if_absent(std::string key, std::string content) override {
    return put_if_match(std::move(key), std::move(content), "");
  }
  Task<Result<bool>> put_if_match(std::string key, std::string content, std::string expected) override {
    if (etag(key) != expected) co_return false;
    set(key, std::move(content));
    co_return true;
  }
  Task<Result<std::vector<std::string>>> list_keys(std::string prefix) override {
    std::vector<std::string> keys;
    for (const auto& [key, object] : objects) {
      if (key.starts_with(prefix)) keys.push_back(key);
    }
    co_return keys;
  }
  Task<Status<>> erase(std::string key) override {
    objects.erase(key);
    co_return Status<>();
  }
  Task<Status<>> erase_versions(std::string key) override { return erase(std::move(key)); }

 private:
  const terrace::Clock& clock_;
  int writes_ = 0;
};

}  // namespace terrace::test
