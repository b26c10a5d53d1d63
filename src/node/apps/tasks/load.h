// Turns a node's measurements into loads, and all nodes' loads into the report's Usage. These are pure functions.
#pragma once

#include <optional>
#include <string>

#include "node/apps/tasks/tasks.h"
#include "node/apps/tasks/worker_report.h"
#include "records/apps/usage.h"

namespace terrace::node {

struct TaskSample {
  Duration time{0};  // monotonic
  Duration cpu{0};   // since the task's start
  uint64_t memory = 0;
};
// Reads Docker's response to GET /containers/ID/stats. Returns nullopt if that has no figures.
std::optional<TaskSample> sample_of(const nlohmann::json& stats, Duration now);
TaskLoad load_between(const std::optional<TaskSample>& before, const TaskSample& sample);

// Reads /proc/meminfo.
std::optional<Space> memory_in(const std::string& meminfo);

// These return whether a change is too small for a new report. So an idle node sends none.
bool is_close(const TaskLoad& reported, const TaskLoad& measured);
bool is_close(const NodeLoad& reported, const NodeLoad& measured);

Usage usage_of(const DockerView& docker, const WorkerReports& reports);

}  // namespace terrace::node
