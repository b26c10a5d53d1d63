// etcd on this node, for real: its configuration file, its data on the disk, its process by a supervisor.
#pragma once

#include <string>

#include <nlohmann/json_fwd.hpp>

#include "base/file_system.h"
#include "base/network.h"
#include "node/etcd/effects.h"
#include "node/runtime/settings.h"
#include "node/runtime/supervisor.h"
#include "records/storage/bucket_store.h"

namespace terrace::node {

class LocalEtcd final : public EtcdProcess {
 public:
  // The supervisor runs etcd with `paths.etcd_config`. `tls` are the files that etcd shows and trusts.
  LocalEtcd(Loop& loop, FileSystem& files, BucketStore& store, Supervisor& supervisor, NodePaths paths, TlsFiles tls,
            std::string instance, std::string address);

  Result<bool> has_data() override;
  Result<std::optional<Record>> record() override;
  Status<> write_record(const Record& record) override;
  Task<Status<>> start(EtcdStart how) override;
  Task<void> stop() override;
  Task<bool> running() override;
  bool serves_privately() override;
  Task<Status<>> put_aside() override;
  Task<Status<>> restore(Record record, std::string key) override;

  // Whether it would begin with other certificates to trust, or with other peers to accept, than it did: etcd reads
  // both at its start alone.
  bool is_outdated();
  // From now on, a folder that is not a mount point is a missing disk, not lost data.
  void require_disk() { has_own_disk_ = true; }
  // Returns why etcd's recent starts did not last. It is empty two minutes after the last such start.
  std::string start_failure() const;

 private:
  // The error says that the disk of etcd's data is not mounted.
  Status<> find_disk();
  Status<> make_place();
  Status<> write_configuration(const EtcdStart& how);
  Status<> write_trusted();
  void note_failure(std::string why);
  nlohmann::json security(bool of_peers) const;

  Loop& loop_;
  FileSystem& files_;
  BucketStore& store_;
  Supervisor& supervisor_;
  NodePaths paths_;
  TlsFiles tls_;
  std::string instance_;
  std::string address_;
  std::string data_;
  std::string record_;
  std::string trusted_;              // whom etcd trusts since its start: ca.pem of then
  bool has_own_disk_ = false;        // it has been seen at paths_.etcd, or is required
  std::optional<Duration> started_;  // monotonic; set while a start has neither lasted nor ended
  std::string start_failure_;
  Duration failure_noted_{0};  // monotonic
  Duration last_failure_{0};   // monotonic
};

}  // namespace terrace::node
