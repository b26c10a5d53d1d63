// Keeps the book of data disks in the bucket, and carries out the plans of node/apps/disks/disk_plan.h. Runs on the
// swarm leader. No call to EC2 and no order to a node comes before the book with its intent is stored.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "base/log.h"
#include "node/apps/disks/disk_plan.h"
#include "records/catalog.h"
#include "records/storage/cached_record.h"

namespace terrace::node {

class DiskKeeper {
 public:
  struct Parts {
    DurableStore& store;
    ClusterGroups& groups;
    DiskCloud& cloud;
    DiskNodes& nodes;
    std::function<VolumeView()> swarm;  // with book() as its disks
    std::function<const VolumeLedger&()> ledger;
    std::function<const DataBook&()> jobs;
    std::function<DiskSettings()> settings;
    Log& log;
    DiskPolicy policy = {};
  };
  explicit DiskKeeper(Parts parts) : parts_(std::move(parts)) {}

  // No copy may count as lost before this has succeeded.
  Task<Status<>> load() { return stored_.load(); }
  void expect_requests() { has_requests_ = false; }
  // Takes the steps that are due. The ledger must be loaded.
  Task<Status<>> reconcile();
  // Succeeds if a ledger may be stored, because the disks of its new places are kept. Fails with kConflict until then.
  Task<Status<>> keep_for(VolumeLedger next);

  const DiskBook& book() const { return stored_.value(); }
  bool has_stored_book() const { return stored_.has_existed(); }
  // Returns why a disk needs another worker, or an empty string.
  const std::string& shortage() const { return shortage_; }

 private:
  Task<Status<>> take_steps_alone();
  Task<Status<>> take_steps();
  Task<Status<>> read_requests();
  Task<Result<bool>> take_round(DiskQuestions questions);
  Task<Status<>> store(DiskBook next);
  std::set<Place> wanted() const;

  Parts parts_;
  CachedRecord<DiskBook> stored_{parts_.store, kDiskBook};
  DiskRequests requests_;
  std::map<Place, int64_t> wanted_;  // each with the last time that a ledger needed it
  std::optional<int64_t> planned_;
  std::string shortage_;
  bool has_requests_ = false;
  bool is_planning_ = false;  // a deploy runs next to the passes
};

}  // namespace terrace::node
