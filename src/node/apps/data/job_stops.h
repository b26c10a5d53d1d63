// Which services a job keeps stopped, and when they start again. These are pure functions.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "node/apps/data/data_view.h"

namespace terrace::node {

// Stops services, or lets them go, for the step that the job has just reached.
void follow_stops(const DataView& view, DataBook& book, DataJob& job);
// Returns whether all tasks have ended that must not run during the job's present step.
bool are_tasks_stopped(const DataView& view, const DataJob& job);
// Returns the job's stopped services, without those that a deploy has started or deleted.
std::set<std::string> still_stopped(const DataView& view, const DataJob& job);

// Returns whether a restore has failed with the data half replaced, and its services are still stopped. Only a later
// restore or a requested deploy starts them: what they wrote would be lost with the undo.
bool has_left_stopped(const DataJob& job);
std::set<std::string> left_stopped_apps(const DataBook& book);

// Returns the spec that stops a service for its application's job, or starts it again, if either is due.
std::optional<nlohmann::json> spec_for_job(const DataView& view, const DataBook& book, const Service& service);

}  // namespace terrace::node
