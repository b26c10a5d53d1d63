// The steps of each kind of job, and where they take place. These are pure functions. An error says why the job can't
// be done.
#pragma once

#include <string>
#include <vector>

#include "node/apps/data/data_view.h"
#include "node/apps/volumes/node_choice.h"

namespace terrace::node {

using DataSteps = std::vector<DataStep>;

// The code of the errors that end when a node has booted or joined.
inline constexpr Error::Code kLacksNode = Error::kNotFound;

// Two lookups of a restore. The first pulls the image of pg_dump. The second opens one snapshot.
inline bool pulls_dump_image(const DataStep& step) {
  return step.kind == DataStep::kPull && step.service.empty();
}
inline bool opens_snapshot(const DataStep& step) {
  return step.kind == DataStep::kCheck && !step.snapshot.empty();
}

// Leaves out the volumes that are lost. The nodes of an application that is running pause together.
Result<DataSteps> plan_backup(const DataView& view, const std::string& app, bool is_running);
// Everything after the application is held. Nothing is replaced before the whole backup has been fetched.
Result<DataSteps> plan_restore(const DataView& view, const DataRequest& request);
// If no node fits all groups on the instance, it moves the first.
Result<DataSteps> plan_move(const DataView& view, const DataRequest& request);
// Fails if a deploy during the first copy has changed what must move, or where it may.
Status<> check_move(const DataView& view, const std::string& app, const Place& from, const Place& to,
                    const std::set<std::string>& volumes);
// The part of a move for which its services are stopped.
DataSteps plan_handover(const Place& from, const Place& to, const std::set<std::string>& volumes);
Result<DataSteps> plan_deletion(const DataView& view, const DataRequest& request);
// Erases the application's obsolete copies that are due. There may be none.
DataSteps plan_cleanup(const DataView& view, const std::string& app);

// For a step that needs no volume, returns the place of a ready worker.
Result<Place> any_node(const DataView& view);
Status<> require_ready(const DataView& view, const Place& place, const std::set<std::string>& volumes);
// Returns a place for further copies of the volumes: one that has none.
Result<Place> node_for_copies(const DataView& view, const std::string& app, const std::set<std::string>& volumes,
                              NodeNeed need);
// Returns the steps that leave empty volumes in the place, or fail if it has somebody else's.
DataSteps plan_claim(const DataView& view, const Place& place, const std::set<std::string>& volumes);

}  // namespace terrace::node
