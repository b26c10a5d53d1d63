// Estimates the monthly costs of the platform's stacks from a dated table of AWS's prices. `new` and `plan` print them.
#pragma once

#include <string>
#include <vector>

#include "cluster/groups.h"
#include "cluster/plans.h"
#include "cluster/values.h"

namespace terrace::cluster {

inline constexpr const char* kPricesOf = "June 2026 in US East";

struct StackCost {
  std::string stack;
  double dollars = 0;
};

struct Costs {
  std::vector<StackCost> stacks;            // those with a fixed cost, apart from storage and traffic
  std::vector<std::string> no_prices;       // instance types without a price; their disks still count
  std::vector<StackCost> unused_balancers;  // those of `stacks` whose load balancer has no nodes
  bool has_backups = false;
  bool has_snapshots = false;          // of kept disks
  bool has_unlimited_credits = false;  // a node is burstable, and billed for its extra CPU time

  double total() const;
};

// Returns the costs of the platform's stacks among `names`, with the sizes in `values` or their defaults.
// `has_certificate` means that certs/ has the site's certificate, which the registry's load balancer needs. The nodes
// of a role in `running` are priced as they run, not as `values` configures them.
Costs monthly_costs(const Values& values, const std::vector<std::string>& names, bool has_certificate,
                    const std::vector<Group>& running = {});

// Returns "These stacks cost about $36 a month (prices of June 2026 in US East, without traffic).", a line for each
// unused load balancer, and one for unlimited CPU credits. Returns an empty string if the total is zero.
std::string costs_text(const Costs& costs);

// Return the monthly price of a data disk, and of a snapshot with that much data: "$8.00".
std::string disk_price_text(uint64_t gib);
std::string snapshot_price_text(uint64_t gib);

// Returns "This plan adds about $53 a month.", from the prices of the objects before and after the plans. Running nodes
// count as if they were replaced.
std::string cost_change_text(const Values& values, const Plans& plans);

}  // namespace terrace::cluster
