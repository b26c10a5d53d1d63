// What the steps kSwitch and kRelease do to the ledger. These are pure functions, and each can be repeated.
#pragma once

#include <string>

#include "node/apps/data/data_view.h"

namespace terrace::node {

VolumeLedger ledger_after_step(const DataView& view, const DataJob& job);

// Notes that the place has a copy from a backup of the time `saved`.
void note_restored(VolumeLedger& ledger, const std::string& app, const RestoredCopy& restored, const Place& place,
                   int64_t saved, int64_t now);

}  // namespace terrace::node
