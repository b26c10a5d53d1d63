// Follows the first start on each new volume. A database loads its init scripts only then: a later task finds files,
// and skips the rest. So a volume whose first start was cut off fails each rollout, until an operator decides.
#pragma once

#include <map>
#include <set>
#include <string>

#include "app/volumes/users.h"
#include "node/apps/volumes/volume_view.h"

namespace terrace::node {

// Sets VolumeCopy::first_start and first_task. It must see a task before VolumeCopy::is_empty follows that.
void follow_first_starts(const VolumeView& view, VolumeLedger& ledger);

// Returns the volumes whose first start was cut off, of those users that have replicas.
std::set<std::string> cut_off_volumes(const VolumeLedger& ledger, const VolumeUsers& users);
// Returns the cause and both ways on, as sentences that follow a colon. Empty without volumes.
std::string cut_off_advice(const std::string& app, const AppRecords& records, const std::set<std::string>& volumes);

// Returns the volume that a task of each service is filling now, by service.
std::map<std::string, std::string> filling_services(const VolumeLedger& ledger, const DockerView& docker,
                                                    const std::string& app);

}  // namespace terrace::node
