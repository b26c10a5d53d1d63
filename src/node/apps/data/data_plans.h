// The steps of each kind of job, and where they take place. These are pure functions. An error says why the job can't
// be done.
#pragma once

#include <string>
#include <vector>

#include "node/apps/data/data_view.h"

namespace terrace::node {

using DataSteps = std::vector<DataStep>;

// The code of the errors that end when a node has booted or joined.
inline constexpr Error::Code kLacksNode = Error::kNotFound;

// Leaves out the volumes that are lost.
Result<DataSteps> plan_backup(const DataView& view, const std::string& app);
// Everything after the application is held. Nothing is replaced before the whole backup has been fetched.
Result<DataSteps> plan_restore(const DataView& view, const DataRequest& request);
Result<DataSteps> plan_move(const DataView& view, const DataRequest& request);
// The part of a move for which its services are stopped.
DataSteps plan_handover(const std::string& from, const std::string& to, const std::set<std::string>& volumes);
Result<DataSteps> plan_deletion(const DataView& view, const DataRequest& request);
// For a step that needs no volume, returns a ready worker.
Result<std::string> any_node(const DataView& view);

// Returns the name that a volume of the application `from` has in the application `to`. It is empty if the volume has a
// `name` of its own, and so is the same for both.
std::string renamed_volume(const std::string& volume, const std::string& from, const std::string& to);

// Returns the ledger after a step of the kind kSwitch. `from` is empty for a restore.
VolumeLedger ledger_after_switch(const DataView& view, const std::string& app, const DataStep& step,
                                 const std::string& from);
// The same for kRelease. Without volumes, that step only gives up the copies that are lost.
VolumeLedger ledger_after_release(const DataView& view, const DataRequest& request, const DataStep& step);

}  // namespace terrace::node
