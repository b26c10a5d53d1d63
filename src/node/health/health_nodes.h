// The part of the verdict on single nodes: the problems that they report, and what auto-repair does about them. Nodes
// with the same problem share one entry, so that the verdict on a large cluster stays short.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "node/health/verdict.h"

namespace terrace::node {

// Returns "The worker node i-1 is" or "3 worker nodes are", with `verb` and `plural` instead of "is" and "are".
std::string nodes_subject(const std::string& role, const std::vector<std::string>& ids, const char* verb,
                          const char* plural);
// Returns the first five, and then "and 995 more".
std::string some_of(const std::vector<std::string>& names);

// `etcd_works` means that etcd's reports are recent.
std::vector<Problem> condition_problems(const ClusterFacts& facts, bool etcd_works);
std::vector<Problem> repair_problems(const ClusterFacts& facts, bool etcd_works);

}  // namespace terrace::node
