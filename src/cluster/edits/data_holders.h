// The objects that hold data or etcd's quorum, and the plans that delete them.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "cluster/plans.h"

namespace terrace::cluster {

// Returns the name of the kind, such as "the bucket", or nothing if objects of `type` hold no data.
std::string_view data_holder(const std::string& stack, const std::string& type);

struct DataLoss {
  std::string stack;
  std::string address;
  std::string_view kind;  // from data_holder()
  std::string name;       // in AWS
  bool is_replaced = false;
  bool is_etcd_group = false;
  bool is_requested = false;  // by -replace
  bool is_tainted = false;    // and not requested
};

// Returns the data holders that the plans of `mode` delete or replace. An object whose creation failed holds nothing
// yet.
std::vector<DataLoss> data_losses(const Plans& plans, plan::Mode mode = plan::Mode::kNormal);

// Returns the names of the groups of workers and admiral nodes that the plans make smaller, replace or delete.
std::vector<std::string> shrinking_groups(const Plans& plans);

}  // namespace terrace::cluster
