// Derives the applications' history from their requests, records and jobs: a pure function.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "records/apps/databases.h"
#include "records/apps_report.h"
#include "records/cluster/history.h"
#include "records/data/data_jobs.h"

namespace terrace::node {

inline constexpr size_t kMaxEntriesOfApp = 100;
inline constexpr size_t kMaxHistoryEntries = 2000;

// A task that the swarm leader has moved or replaced by itself.
struct TaskMove {
  std::string app;
  std::string detail;
  int64_t time = 0;
};

struct HistoryView {
  const AllChanges& desired;
  const AppRecords& records;
  const std::map<std::string, std::vector<ServiceView>>& services;
  const DataBook* data;  // null while it is unknown
  const DatabaseBook& databases;
  std::vector<TaskMove> moves;
  int64_t now = 0;
};

AppHistory next_history(AppHistory history, const HistoryView& view);

}  // namespace terrace::node
