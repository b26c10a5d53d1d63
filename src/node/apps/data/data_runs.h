// The services of the runs that copy data, and what their output says. The programs are in scripts/.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "node/apps/data/data_jobs.h"
#include "records/apps/logs.h"

namespace terrace::node {

// The exit code of a load that has failed outside of a transaction.
inline constexpr int kPartlyLoaded = 70;
// The exit code of a step of a trial restore that says nothing about the backup, such as for lack of room.
inline constexpr int kNotTried = 71;

// Returns the text of a file in scripts/.
std::string data_script(std::string_view name);

// What a run needs beyond its job.
struct RunAccess {
  std::string image;
  std::map<std::string, std::string> environment = {};
  std::string secret_id = {};  // of the Docker secret with its password; empty if it needs none
  std::string secret_name = {};
};

// Returns `image`, or its second source if `image` is the last of the two that `instance` has failed to pull. So a
// step that is repeated takes the other registry, and the node's later steps stay with it.
std::string image_for_node(const std::string& image, const std::string& instance, const std::vector<Run>& runs);

// Returns the spec of the service for the job's present step.
Result<nlohmann::json> data_run_spec(const DataView& view, const DataBook& book, const DataJob& job, RunAccess access);

// Returns the result of a run that has ended with an exit code, or its cause.
Result<StepResult> read_run_output(const DataStep& step, const Run& run, const std::vector<LogLine>& lines);
// Returns whether a run of the kind kPull has found its image.
bool has_pulled(const Run& run);

}  // namespace terrace::node
