// Checks of edits that would break a running cluster. guards.cpp says when each runs.
#pragma once

#include <string>
#include <vector>

#include "cluster/cluster_directory.h"
#include "cluster/edits/stack_order.h"
#include "cluster/plans.h"

namespace terrace::cluster {

// Returns an error if the plans move a network to another block, which would never take effect.
Diagnostics check_networks(const Plans& plans);

// Returns an error if the plans give etcd another minor version than it runs.
Result<Diagnostics> check_etcd_image(Directory& directory, const Plans& plans);

// Finds the objects that `plans` remove while another stack or a running node uses them. Returns the order that makes
// this safe, or an error. `selected` are the stacks of the run, including those whose plan failed.
Result<Checked<StackOrders>> order_edits(Directory& directory, const Plans& plans,
                                         const std::vector<std::string>& selected);

// Returns an error if `orders` needs a pause, which an apply in one stack's folder does not have.
Diagnostics refuse_order(const StackOrders& orders, const std::string& stack);

}  // namespace terrace::cluster
