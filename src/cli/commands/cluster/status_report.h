// The status of a cluster as `status` and `dashboard` read and word it.
#pragma once

#include <optional>
#include <string>

#include "cli/run/run_flags.h"
#include "cluster/run/status.h"

namespace terrace::cli {

using cluster::ClusterStatus;
using cluster::Condition;
using cluster::StackStatus;

// Returns the JSON value, such as "changed in the files".
const char* name_of(Condition condition);
// Returns the text for people, such as "configuration changed".
const char* condition_text(Condition condition);
// Returns that text with the counts and the additions: "configuration changed (1 to add, ...); 1 addition by hand".
std::string stack_sentence(const cluster::HealthFacts& facts, const StackStatus& stack);
// Formats an image with its age: "ami-0123 (40 days)".
std::string image_text(const cluster::HealthFacts& facts, const std::string& id, int64_t now_s);

// Reads the status with the named stacks, or with all. Prints the error and returns nullopt on failure.
std::optional<ClusterStatus> read_status(Context& context, const Arguments& names);
// The same without a cluster directory: only the health.
std::optional<ClusterStatus> read_status_by_name(Context& context, const std::string& name);

}  // namespace terrace::cli
