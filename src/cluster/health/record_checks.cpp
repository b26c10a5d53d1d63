#include "cluster/health/record_checks.h"
#include "cluster/account/policy_scopes.h"

#include <fmt/format.h>
#include <algorithm>

namespace terrace::cluster {

namespace {

constexpr size_t kMaxRecordErrors = 10;

class RecordCheck {
 public:
  RecordCheck(BucketStore& bucket, const HealthFacts& facts) : bucket_(bucket), facts_(facts) {}

  Task<RecordChecks> run(Loop& loop) {
    const Result<std::vector<std::string>> keys = co_await bucket_.list_keys("");
    if (!keys.ok())
      co_return RecordChecks{std::vector<Error>(keys.error().code == Error::kNotFound ? 0 : 1, keys.error())};
    keys_.insert(keys->begin(), keys->end());
    if (keys_.contains(kAppRecords.key)) co_await read_applications();
    TaskGroup reads(loop);
    for (const std::string& key : keys_) {
      const CatalogEntry* entry = catalog_entry_of(key);
      if (entry != nullptr && is_due(entry->kind, key)) reads.add(check(*entry, key));
    }
    co_await reads.join();
    // A record is written before what names it, and so may be newer than the listing.
    const std::set<std::string> expected = expected_keys();
    for (const std::string& key : expected) {
      const CatalogEntry* entry = catalog_entry_of(key);
      if (entry != nullptr && !keys_.contains(key)) co_await check(*entry, key);
    }
    // The read-only policy is denied all private records. Any other denial is a fault, which the nodes may share.
    const size_t withheld = std::erase_if(errors_, [&](const auto& each) {
      return !has_read_private_ && each.second.code == Error::kDenied && !is_open_to_readers(each.first);
    });
    co_return RecordChecks{first_errors(), withheld};
  }

 private:
  Task<void> read_applications() {
    const Result<Stored<AppRecords>> stored = co_await kAppRecords.read(bucket_);
    if (!stored.ok()) errors_[kAppRecords.key] = stored.error();
    has_read_private_ = stored.ok();
    if (stored.ok() && stored->value) apps_ = *stored->value;
    for (const auto& [app, record] : apps_) {
      for (const std::string& version : {record.target.version, record.good.version}) {
        if (!version.empty()) versions_.insert(kAppVersion.of(app).of(version).key);
      }
    }
  }

  // Returns the keys that other records show to have existed.
  std::set<std::string> expected_keys() const {
    std::set<std::string> keys = versions_;
    if (facts_.swarm) keys.insert(facts_.swarm->objects.begin(), facts_.swarm->objects.end());
    for (const auto& [app, record] : apps_) keys.insert(kDesiredApp.of(app).key);
    return keys;
  }

  bool is_due(const RecordKind& kind, const std::string& key) const {
    for (const std::string& read :
         {kEtcdReport.key, kMachines.key, kAppsReport.key, kRepairs.key, kMemberProblems.key, kAppRecords.key}) {
      if (kind.key == read) return false;
    }
    if (kind.key == kDiskBook.key && facts_.wants_containers) return false;
    if (kind.key == kAppVersion.key) return versions_.contains(key);
    if (kind.life != RecordKind::kPerNode) return kind.life == RecordKind::kLasting;
    const std::string instance = kind.names_in(key)->front();
    return std::ranges::any_of(
        facts_.groups, [&](const Group& group) { return std::ranges::count(group.nodes, instance, &Node::id) > 0; });
  }

  Task<void> check(const CatalogEntry& entry, std::string key) {
    RecordKind named = entry.kind;
    named.key = key;
    const Result<std::optional<StoredObject>> object = co_await bucket_.get(key, named.max_bytes);
    has_read_private_ = has_read_private_ || (object.ok() && *object && !is_open_to_readers(key));
    if (!object.ok()) {
      errors_[key] = named.unreadable(object.error());
    } else if (!*object) {
      if (!keys_.contains(key)) errors_[key] = named.lost();
    } else if (const Status<> checked = entry.check(key, (*object)->body); !checked.ok()) {
      errors_[key] = checked.error();
    }
  }

  std::vector<Error> first_errors() const {
    std::vector<Error> first;
    for (const auto& [key, error] : errors_) {
      if (first.size() < kMaxRecordErrors) first.push_back(error);
    }
    if (errors_.size() > first.size())
      first.emplace_back(fmt::format("{} more can't be read either", errors_.size() - first.size()));
    return first;
  }

  BucketStore& bucket_;
  const HealthFacts& facts_;
  std::set<std::string> keys_;
  AppRecords apps_;
  std::set<std::string> versions_;  // the keys of those in use
  std::map<std::string, Error> errors_;
  bool has_read_private_ = false;
};

}  // namespace

Task<RecordChecks> check_records(Loop& loop, BucketStore& bucket, const HealthFacts& facts) {
  RecordCheck check(bucket, facts);
  co_return co_await check.run(loop);
}

}  // namespace terrace::cluster
