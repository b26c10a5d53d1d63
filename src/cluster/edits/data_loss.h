// Which data a plan or an operation on nodes loses, and whether it may. Every way to delete data comes through here.
#pragma once

#include "cluster/cluster_directory.h"
#include "cluster/consent.h"
#include "cluster/edits/data_holders.h"
#include "cluster/edits/disk_removal.h"
#include "records/cluster/repairs.h"

namespace terrace::cluster {

struct Effects {
  Plans plans;
  std::vector<Node> terminated = {};  // by the operation itself, as in a roll
  // The operation first takes the volumes off those nodes, and chooses the nodes of a smaller group.
  bool moves_volumes = false;
  std::set<std::string> destroyed_roles = {};  // whose disks it deletes, also if their groups are gone already
};

// A group that keeps the nodes with the most volumes.
struct SmallerGroup {
  Group group;
  int64_t size = 0;
  std::vector<std::string> leaving;  // instances
};

struct Losses {
  std::vector<DataLoss> objects = {};
  NodeVolumes volumes = {};
  bool has_shrinking_group = false;     // then only some of the volumes may be lost
  std::vector<DataLoss> vanished = {};  // deleted outside of terrace
  NodeVolumes moved = {};               // instead of being lost
  std::vector<SmallerGroup> smaller = {};
  NodeVolumes stuck = {};  // those of `moved` that have failed to move before; -allow-data-loss covers them, too
  std::vector<std::string> exposed = {};  // the instances that applying the plans may terminate
  // Those of `volumes` whose nodes a roll has terminated. They may start empty on its next node, as its question says.
  std::set<std::string> restarted = {};
  NodeVolumes kept = {};                // on disks that outlive their nodes, and go to those that replace them
  bool has_renewed_group = false;       // AWS chooses which of its nodes to replace
  std::set<std::string> given_up = {};  // the instances whose disks no node will take after the plans
  DiskRemains disks = {};

  bool deletes_data() const { return !objects.empty() || !volumes.empty() || !disks.empty(); }
  bool empty() const { return !deletes_data() && vanished.empty(); }
};

// Fails if it cannot tell. Sends no request unless nodes are terminated, or roles destroyed.
Result<Losses> find_losses(Directory& directory, const Effects& effects);

// Returns the indented lines that name what is deleted.
std::string loss_list(const Losses& losses);
// Returns a sentence, and indented lines that name the volumes.
std::string move_list(const Losses& losses);
std::string kept_list(const Losses& losses);

// Returns the warnings that end a plan.
Diagnostics loss_warnings(const Losses& losses, bool destroys);

// Fails unless `consent` covers the losses. `subject` is a word such as "roll".
Status<> require_consent(const Values& values, const Losses& losses, Consent consent, std::string_view subject);
// The same for the losses of plans.
Status<> require_consent_to_plans(Directory& directory, Losses losses, Consent consent);

// Fails if one of the instances has a volume that the operator has not given up, unless it was listed as kept and still
// is. Call it just before they are terminated.
Task<Status<>> check_termination(DurableStore& store, const Losses& approved, std::vector<std::string> instances);
Status<> check_termination(const Cluster& cluster, const Losses& approved, const std::vector<std::string>& instances);

// Returns the question for a plan with losses. Its answer is the cluster's name.
Question loss_question(const Values& values, const Losses& losses);

}  // namespace terrace::cluster
