// A recreated volume lacks what the migrations have written.
#pragma once

#include "node/apps/volumes/volume_view.h"
#include "records/apps/runs.h"
#include "records/data/volumes.h"

namespace terrace::node {

// Marks the migrations of an application's version as undone if one of its volumes is newer than its last migration.
RunBook without_outdated_migrations(RunBook book, const VolumeLedger& ledger, const AppRecords& records);

}  // namespace terrace::node
