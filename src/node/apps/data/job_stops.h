// What the jobs keep stopped, and when it starts again. The book stores that, and these pure functions own it.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "node/apps/data/data_view.h"
#include "records/apps/app_changes.h"

namespace terrace::node {

// Stops services, or lets them go, for the step that the job has just reached.
void follow_stops(const DataView& view, DataBook& book, DataJob& job);
// Returns whether all tasks have ended that must not run during the job's present step, or those of the services with
// a label.
bool are_tasks_stopped(const DataView& view, const DataJob& job, const char* label = nullptr);
// Returns the sum of their grace periods.
Duration time_to_stop(const DataView& view, const DataJob& job);

// Returns whether a restore has failed with the data half replaced. What the services wrote would be lost with the
// undo.
bool is_half_restored(const DataBook& book, const std::string& app);
// Fails if that state forbids a job its `next` steps.
Status<> check_not_half_restored(const DataBook& book, const DataJob& job, const std::vector<DataStep>& next);
// Ends that state where a later deploy has begun.
void end_stops(const DataView& view, const AllChanges& desired, DataBook& book);

AppStops stops_of(const DataBook& book, const AllChanges& desired);

// Returns the spec that stops a service for its application's job, or starts it again, if either is due. Those that
// finish their work stop first.
std::optional<nlohmann::json> spec_for_job(const DataView& view, const DataBook& book, const Service& service);

}  // namespace terrace::node
