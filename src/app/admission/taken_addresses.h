// Finds the subnets and ports of a version that the cluster itself uses.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "app/composition.h"
#include "compose/source.h"

namespace terrace::inline app {

struct TakenAddresses {
  std::map<std::string, std::string> blocks = {};  // the user of each CIDR block, such as "the VPC"
  bool has_dns_port = false;                       // the nodes' resolver may listen on port 53
};

// A network or a port that one of the `running` versions has stays as it is.
std::vector<AppProblem> address_conflicts(const std::string& app, const Composition& composition,
                                          const std::vector<Composition>& running, const TakenAddresses& taken);

}  // namespace terrace::inline app
