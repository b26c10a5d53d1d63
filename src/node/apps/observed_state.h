// The swarm leader's view of the running applications: Docker's services, tasks and nodes, and the records in etcd.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "node/apps/documents.h"
#include "node/apps/tasks.h"
#include "node/etcd/etcd_client.h"
#include "node/runtime/warn_once.h"
#include "node/swarm/docker_engine.h"

namespace terrace::node {

class ObservedState {
 public:
  ObservedState(DockerEngine& docker, EtcdClient& etcd, std::string endpoint, const Clock& clock, Log& log)
      : engine_(docker), etcd_(etcd), endpoint_(std::move(endpoint)), clock_(clock), warnings_(log) {}

  // Polls Docker and etcd. After an error the previous state stays.
  Task<Status<std::string>> refresh();

  const DockerView& docker() const { return docker_; }
  std::vector<ServiceView> services(const std::string& app) const;
  const std::map<std::string, AppRecord>& records() const { return records_; }
  // Returns null if the application has no record.
  const AppRecord* record(const std::string& app) const;

  // Fails if the record has changed since it was read, which means that another node has become the leader.
  Task<Status<std::string>> write_record(std::string app, AppRecord record);
  Task<Status<std::string>> delete_record(const std::string& app) { return etcd_.erase(endpoint_, kAppRecords + app); }

 private:
  DockerEngine& engine_;
  EtcdClient& etcd_;
  std::string endpoint_;
  const Clock& clock_;
  WarnOnce warnings_;
  DockerView docker_;
  std::map<std::string, std::vector<ServiceView>> services_;
  std::map<std::string, AppRecord> records_;
  std::map<std::string, uint64_t> revisions_;  // of the records in etcd
};

}  // namespace terrace::node
