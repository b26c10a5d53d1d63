// What both an operator and the swarm leader can learn of a cluster's health.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "node/health/groups.h"
#include "records/catalog.h"
#include "records/cluster/etcd_recovery.h"

namespace terrace::node {

// Leaders report within seconds of a change, and at least every 75 seconds. With this timeout a monitor learns of a
// missing report within two minutes.
inline constexpr int64_t kReportTimeout_s = 100;
// A node that has not registered by then is no longer just booting.
inline constexpr int64_t kBootTimeout_s = 5 * 60;

// The first three areas decide whether the cluster has formed.
enum class HealthArea : uint8_t { kEtcd, kNodes, kSwarm, kEtcdUpkeep, kApplications, kUpkeep };

// A part that could not be read or parsed. The verdict leaves out everything that depends on it.
struct Unreadable {
  enum class Part : uint8_t {
    kGroups,
    kActivities,
    kEtcd,
    kMachines,
    kSwarm,
    kSnapshots,
    kCa,
    kImages,
    kConditions,
    kRepairs,
    kAlarms,
    kHttps,
    kCertificates,
    kDisks,
    kEbs,
    kRecords  // those of the bucket that no other part has
  };
  Part part = Part::kGroups;
  std::string why;
  bool is_denied = false;  // a retry will not help
};

struct ClusterFacts {
  int64_t now_s = 0;  // by AWS's clock
  std::vector<Unreadable> unreadable;

  std::vector<Group> groups;
  std::map<std::string, std::vector<ScalingActivity>> activities;  // by role

  std::optional<Marker> marker;
  std::optional<EtcdRecovery> recovery = EtcdRecovery();  // nullopt if it can't be read
  std::optional<ClusterReport> etcd;
  int64_t etcd_stored_s = 0;  // when S3 stored the report
  std::vector<Machine> machines;
  std::optional<int64_t> machines_stored_s;                // nullopt without a registry
  std::map<std::string, NodeCondition> member_conditions;  // from the bucket, by instance
  std::optional<RepairRecord> repairs;                     // nullopt unless it was read

  bool wants_containers = false;
  std::optional<AppsReport> swarm;
  int64_t swarm_stored_s = 0;

  std::optional<DiskBook> disks;  // nullopt unless it was read, with its settings
  DiskSettings disk_settings;

  bool has(Unreadable::Part part) const;  // whether the part was read without an error
  const Group* group(std::string_view role) const;
};

}  // namespace terrace::node
