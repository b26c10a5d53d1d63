// Snapshots of etcd in the durable store, each checked before it counts. The agent takes one before it changes the
// membership, the node's program on a schedule; the operator's etcd commands list and take them, too.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/loop.h"
#include "node/etcd/etcd_client.h"
#include "records/storage/bucket_store.h"

namespace terrace::node {

inline constexpr const char* kSnapshotPrefix = "etcd/snapshots/";

// "etcd/snapshots/2026-11-26T16-35-51Z.db"
std::string snapshot_key(Duration wall);
// When a snapshot was taken; nothing where the key is none of ours.
std::optional<Duration> snapshot_time(const std::string& key);

// The newest of `keys`; empty where there is none. One that was taken later than `now`, by a clock that was wrong, does
// not count; a few minutes are forgiven.
std::string newest_snapshot(const std::vector<std::string>& keys, Duration now);

// Which of `keys` may go: all of the last day stay, the last one of each of the last 14 days that have any, and the
// newest ever.
std::vector<std::string> expired_snapshots(std::vector<std::string> keys, Duration now);

// Looks at a snapshot as it passes: etcd ends it with the SHA-256 of all before it.
class SnapshotCheck {
 public:
  SnapshotCheck();
  ~SnapshotCheck();
  void read(std::string_view bytes);
  uint64_t size() const { return size_; }
  bool is_whole() const;
  std::string sha256() const;  // of all of it, in hex

 private:
  struct Digest;
  std::unique_ptr<Digest> digest_;  // of all but `end_`
  std::string end_;                 // what may be etcd's own digest
  uint64_t size_ = 0;
};

class Snapshots final : public Backups {
 public:
  // On its way to the store a snapshot lies in the file `path`: memory may not hold it.
  Snapshots(Loop& loop, FileSystem& files, EtcdClient& etcd, BucketStore& store, std::string path, Log& log)
      : clock_(loop.clock()),
        files_(files),
        etcd_(etcd),
        store_(store),
        path_(std::move(path)),
        log_(log),
        turn_(loop, 1) {}

  Task<Status<>> take(std::string endpoint, std::string why) override;
  // The key of the last one that was taken here; empty for none.
  const std::string& last() const { return last_; }
  // When the newest one in the store was taken; nothing where there is none.
  Task<Result<std::optional<Duration>>> newest();
  // Removes those that are expired.
  Task<Status<>> trim();

 private:
  const Clock& clock_;
  FileSystem& files_;
  EtcdClient& etcd_;
  BucketStore& store_;
  std::string path_;
  Log& log_;
  Semaphore turn_;  // whose the file is
  std::string last_;
};

}  // namespace terrace::node
