// The facts behind the verdict on a cluster's health, and how they are read from AWS.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cluster/account/alarms.h"
#include "cluster/account/https.h"
#include "cluster/activities.h"
#include "cluster/groups.h"
#include "cluster/health/additions.h"
#include "cluster/health/stack_status.h"
#include "cluster/images.h"
#include "cluster/kept_disks.h"
#include "cluster/secrets/certificates.h"
#include "cluster/values.h"
#include "node/health/facts.h"

namespace terrace::cluster {

using node::HealthArea;
using node::kBootTimeout_s;
using node::kReportTimeout_s;
using node::Unreadable;

// Returns whether a report with this RFC 3339 time is within the timeout. `now` is by AWS's clock.
bool is_recent_report(const std::string& time, Duration now);

// A state with objects, whose stack has no configuration in the cluster directory.
struct FolderlessState {
  std::string name;
  std::string place;  // a path or an s3:// URL
  std::size_t objects = 0;
  std::vector<std::string> needs;  // the stacks that it depended on
  std::string destroy_command;
  std::string keep_command;  // moves the state out of terrace's sight
  state::State state;
};

// Adds what only an operator reads.
struct HealthFacts : node::ClusterFacts {
  size_t withheld_records = 0;          // that the read-only policy does not cover
  std::map<std::string, Image> images;  // those that are still published, by ID
  std::vector<std::string> snapshots;   // keys in the bucket
  bool is_ca_published = false;

  std::vector<std::string> alarm_emails;  // empty unless the recipients were asked for
  AlarmRecipients alarm_recipients;

  bool wants_https = false;  // false unless the targets were asked for
  HttpsTargets https_targets;

  std::vector<TaggedVolume> ebs_volumes;
  std::vector<TaggedSnapshot> ebs_snapshots;
  std::string region;  // these two are for the commands that delete those
  std::string profile;

  // These come from the cluster directory. read_health_facts() leaves them empty.
  std::vector<CertificateReport> certificates;
  bool uses_site_certificate = true;  // elb-ci or elb-dockerhub may exist
  bool has_wide_deploy_roles = false;
  std::vector<StackStatus> stacks;
  struct Message {
    std::string summary;
    std::string detail;
  };
  std::vector<Message> refused_edits;  // why `plan` refuses the files
  std::vector<FolderlessState> folderless_states;
  std::vector<Message> unread_states;        // where the search for those failed
  std::vector<std::string> unshared_stacks;  // with local states, while the others are shared
  Additions additions;
  std::string additions_skipped;  // why nothing was searched for; empty if it was
};

// Returns whether the stack has changes that wait for a refused edit to be undone.
inline bool is_refused(const HealthFacts& facts, const StackStatus& stack) {
  return !facts.refused_edits.empty() && stack.condition == Condition::kChanged;
}

enum class HealthDepth : uint8_t {
  kNodes,      // groups and reports
  kFormation,  // and the load balancer: enough to tell whether the cluster works, cheap enough to poll
  kEtcd,       // etcd's group, reports, snapshots and CA; neither images nor the swarm
  kAll,
};

// Returns the problems that etcd's nodes have stored in the bucket, by instance. Some of these may no longer exist.
Task<Result<std::map<std::string, NodeCondition>>> read_member_conditions(DurableStore& bucket);

// Reads only the reports of etcd, the registry and the swarm. With `groups`, they give the stages of its nodes.
Task<HealthFacts> read_node_reports(aws::Backend& backend, const Values& values, std::string bucket,
                                    std::vector<Group> groups);

// Never fails: parts that cannot be read are listed in `unreadable`. `bucket` is the cloudinit bucket.
Task<HealthFacts> read_health_facts(aws::Backend& backend, const Values& values, std::string bucket, HealthDepth depth);

}  // namespace terrace::cluster
