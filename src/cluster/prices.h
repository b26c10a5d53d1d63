// What the platform's stacks cost a month, from one dated table of AWS's prices. new and plan print the sum.
#pragma once

#include <string>
#include <vector>

#include "cluster/groups.h"
#include "cluster/values.h"

namespace terrace::cluster {

inline constexpr const char* kPricesOf = "June 2026 in US East";

struct StackCost {
  std::string stack;
  double dollars = 0;
};

struct Costs {
  std::vector<StackCost> stacks;            // those that cost more than what is stored and sent
  std::vector<std::string> no_prices;       // instance types that the table does not have; their disks are counted
  std::vector<StackCost> unused_balancers;  // of `stacks`: load balancers without nodes behind them

  double total() const;
};

// Of the stacks `names`, as far as they are the platform's, with the sizes that `values` give and the defaults for the
// others. `has_certificate`: certs/ holds the site's, without which there is no balancer for the registry.
// The nodes of a role in `running` are priced as they are, not as `values` have them.
Costs monthly_costs(const Values& values, const std::vector<std::string>& names, bool has_certificate,
                    const std::vector<Group>& running = {});

// "These stacks cost about $43 a month (prices of June 2026 in US East, without traffic).", and a line for each unused
// load balancer; empty where they cost nothing that the table has.
std::string costs_text(const Costs& costs);

}  // namespace terrace::cluster
