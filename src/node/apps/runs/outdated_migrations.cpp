#include "node/apps/runs/outdated_migrations.h"

#include <algorithm>
#include <map>
#include <string>

namespace terrace::node {

RunBook without_outdated_migrations(RunBook book, const VolumeLedger& ledger, const AppRecords& records) {
  std::map<std::string, int64_t> created, migrated;  // the last times, by application
  for (const VolumeCopy& copy : ledger.copies) {
    if (copy.number == 1 && !copy.services.empty()) created[copy.app] = std::max(created[copy.app], copy.born);
  }
  for (const Run& run : book.runs) {
    if (run.kind == RunKind::kMigration) migrated[run.app] = std::max(migrated[run.app], run.started);
  }
  for (Run& run : book.runs) {
    const auto record = records.find(run.app);
    run.is_undone |= run.kind == RunKind::kMigration && created[run.app] > migrated[run.app] &&
                     record != records.end() && record->second.target.version == run.version;
  }
  return book;
}

}  // namespace terrace::node
