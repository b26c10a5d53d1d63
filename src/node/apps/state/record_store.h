// The applications' records. A record says which version runs and at which scale, so they are kept where workers cannot
// write: in one object of the bucket, which the swarm's leader caches. etcd gets a copy, which counts only if the
// object is missing. 0.1.0 has stored them only there.
#pragma once

#include <optional>
#include <string>

#include "node/etcd/etcd_client.h"
#include "node/runtime/warn_once.h"
#include "records/catalog.h"
#include "records/storage/store.h"

namespace terrace::node {

inline constexpr const char* kAppRecordKeys = "terrace/apps/";  // in etcd, followed by the name

class RecordStore {
 public:
  RecordStore(DurableStore& bucket, EtcdClient& etcd, std::string endpoint, Log& log)
      : bucket_(bucket), etcd_(etcd), endpoint_(std::move(endpoint)), warnings_(log) {}

  // Reads the records, unless they are cached. After an error the previous ones stay.
  Task<Status<>> refresh();
  bool is_in_bucket() const { return object_.has_value(); }
  const AppRecords& records() const { return records_; }

  // Replaces a record, or deletes it. Fails if another node has written since the records were read, which means that
  // it has become the leader.
  Task<Status<>> write(std::string app, std::optional<AppRecord> record);

 private:
  Task<Status<>> read_keys();
  Task<Result<bool>> read_object();
  Task<Status<>> write_key(std::string app, std::optional<AppRecord> record);
  Task<Status<>> write_object(std::string app, std::optional<AppRecord> record);

  DurableStore& bucket_;
  EtcdClient& etcd_;
  std::string endpoint_;
  WarnOnce warnings_;
  AppRecords records_;
  std::optional<StoredObject> object_;  // nullopt if it must be read
};

}  // namespace terrace::node
