// When backups, checks and pruning are due, and what retention deletes. These are pure functions.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "node/apps/data/data_view.h"

namespace terrace::node {

// Brings each application's schedule up to date with the settings and its label.
void follow_schedules(const DataView& view, DataBook& book);

// Returns the job that an application is due for.
std::optional<DataJobKind> due_job(const DataView& view, const std::string& app, const BackupState& state);

// Returns the backups of the application that the cluster's present key has made, the oldest first.
std::vector<const AppBackup*> own_backups(const DataView& view, const std::string& app, const BackupState& state);
// Returns the backup that a check restores on trial: the newest with data that does not lack its dump, or else the
// newest with data. May return null.
const AppBackup* backup_to_try(const std::vector<const AppBackup*>& own);
// Returns the IDs of all but the newest `keep` of each kind, the first of each hour for a day, and the first of each
// day for `keep` days. There are none while a check fails. Backups of earlier data don't count, and don't expire.
std::set<std::string> expired_backups(const DataView& view, const std::string& app, const BackupState& state);

std::vector<DataProblem> backup_problems(const DataView& view, const std::string& app, const BackupState& state);
// Returns what may fail later, or is unknown.
std::vector<DataProblem> backup_risks(const DataView& view, const std::string& cluster, const std::string& app,
                                      const BackupState& state);

}  // namespace terrace::node
