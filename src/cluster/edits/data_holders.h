// The objects that hold data or etcd's quorum, and what plans do to them.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "cluster/plans.h"

namespace terrace::cluster {

// Returns the name of the kind, such as "the bucket", or nothing if objects of `type` hold no data. A type that terrace
// does not know counts as holding data.
std::string_view data_holder(const std::string& stack, const std::string& type);

struct DataLoss {
  std::string stack;
  std::string address;
  std::string_view kind;  // from data_holder()
  std::string name;       // in AWS
  bool is_database = false;
  bool is_etcd_group = false;
  bool is_replaced = false;
  bool is_requested = false;  // by -replace
  bool is_tainted = false;    // and not requested
};

// Returns the data holders that the plans delete or replace. An object whose creation failed holds nothing yet.
std::vector<DataLoss> data_losses(const Plans& plans);

// Returns the data holders that the states have, and AWS no longer has.
std::vector<DataLoss> vanished_holders(const Plans& plans);

// Returns false if the plans alone show that they lose nothing.
bool may_lose_data(const Plans& plans);

// Returns the names of the groups of workers and admiral nodes that the plans delete or make smaller.
std::vector<std::string> shrinking_groups(const Plans& plans);
// The same for those whose nodes AWS replaces after the plans, as it does when their share of Spot changes.
std::vector<std::string> renewed_groups(const Plans& plans);
// Returns whether there is a group of either kind.
bool terminates_nodes(const Plans& plans);
// Returns the new sizes of the groups that get smaller, and keep a node.
std::map<std::string, int64_t> smaller_groups(const Plans& plans);

}  // namespace terrace::cluster
