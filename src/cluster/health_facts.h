// Everything that the verdict on a cluster's health rests on, and reading it from AWS.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cluster/activities.h"
#include "cluster/certificates.h"
#include "cluster/groups.h"
#include "cluster/images.h"
#include "cluster/stack_status.h"
#include "cluster/values.h"
#include "node/apps/report.h"
#include "node/etcd/cluster_report.h"
#include "node/etcd/membership.h"
#include "node/swarm/machines.h"

namespace terrace::cluster {

// Leaders report every 30 seconds. After this time three reports are missing, and a monitor still learns of it within
// two minutes.
inline constexpr int64_t kReportTimeout_s = 100;
// Returns whether a report with this RFC 3339 time is younger than that, by AWS's clock.
bool is_recent_report(const std::string& time, aws::Backend& backend);

// The first three say whether the cluster has formed.
enum class HealthArea : uint8_t { kEtcd, kNodes, kSwarm, kEtcdUpkeep, kApplications, kUpkeep };

// What could not be read or parsed. The verdict says nothing that depends on it.
struct Unreadable {
  enum class Part : uint8_t { kGroups, kActivities, kEtcd, kMachines, kSwarm, kSnapshots, kCa, kImages };
  Part part = Part::kGroups;
  std::string why;
  bool is_denied = false;  // reading it again will not help
};

struct HealthFacts {
  int64_t now_s = 0;  // by AWS's clock
  std::vector<Unreadable> unreadable;

  std::vector<Group> groups;
  std::map<std::string, std::vector<ScalingActivity>> activities;  // by role
  std::map<std::string, Image> images;                             // that are still published, by id

  std::optional<node::Marker> marker;
  std::optional<node::ClusterReport> etcd;
  int64_t etcd_stored_s = 0;  // when the bucket got the report
  std::vector<node::Machine> machines;
  std::vector<std::string> snapshots;  // keys in the bucket
  bool is_ca_published = false;

  bool wants_containers = false;
  std::optional<node::AppsReport> swarm;
  int64_t swarm_stored_s = 0;

  // From the cluster's directory; read_health_facts() leaves them empty.
  std::vector<CertificateReport> certificates;
  std::vector<StackStatus> stacks;

  bool has(Unreadable::Part part) const;  // it was read
  const Group* group(std::string_view role) const;
};

enum class HealthDepth : uint8_t {
  kFormation,  // groups and reports: enough to tell whether the cluster has formed, cheap enough to poll
  kAll,
};

// Never fails: what cannot be read is listed in `unreadable`. `bucket` is the cloudinit bucket.
Task<HealthFacts> read_health_facts(aws::Backend& backend, const Values& values, std::string bucket, HealthDepth depth);

}  // namespace terrace::cluster
