// Converts the ledger to and from the format of version 0.2. A leader of 0.4.0 needs the homes to match the copies.
#pragma once

#include <vector>

#include "records/data/volumes.h"

namespace terrace::node {

std::vector<VolumeHome> homes_of(const VolumeLedger& ledger);

// Brings the copies in line with the homes that version 0.2 has stored. It forgets no copy that may have data.
VolumeLedger take_over_homes(VolumeLedger ledger);

// Marks the copies that version 0.2 has moved away or erased.
void take_over_obsolete(VolumeLedger& ledger, const NodeVolumes& obsolete, int64_t now);

}  // namespace terrace::node
