// What the jobs on the applications' data are decided from, and the questions that they ask of it.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "app/stack_settings.h"
#include "app/volumes/users.h"
#include "node/apps/volumes/volume_view.h"
#include "records/data/data_jobs.h"

namespace terrace::node {

struct DataView : VolumeView {
  const VolumeLedger& ledger;
  const StackSettings& stacks;

  bool has_database(const std::string& app) const;
  // Returns the services of an application in Docker that mount one of the volumes.
  std::vector<const Service*> users_of(const std::string& app, const std::set<std::string>& volumes) const;
  // Returns the users that have one of the volumes in the place, each with its replicas there.
  VolumeUsers users_on(const std::string& app, const Place& place, const std::set<std::string>& volumes) const;
  // Returns whether a task of one of the application's jobs may be writing.
  bool has_running_job(const std::string& app) const;

  // Return whether a backup saves a copy, and the volumes and folders of an application that it saves.
  bool is_saved(const VolumeCopy& copy) const;
  PlacedVolumes saved_volumes(const std::string& app) const;
  // Returns the paths of nodes that the application's services write to, and that no backup can have.
  std::set<std::string> unsaved_folders(const std::string& app) const;
  // Returns the volumes that the application's services wait for.
  std::set<std::string> lost_volumes(const std::string& app) const;
  // Returns whether a job must leave the copy's files alone: another application or a global service uses them, or any
  // service does so by another name.
  bool is_tied(const VolumeCopy& copy) const;
  // Divides an application's named volumes in a place into the sets that must stay together.
  std::vector<std::set<std::string>> groups_on(const std::string& app, const Place& place) const;
  // Returns the volumes that a move can take from the place. One that can't move keeps its group there.
  std::set<std::string> movable_volumes(const std::string& app, const Place& place) const;
  // Returns the start of the newest backup with the copy's data, or 0.
  int64_t backed_up(const VolumeCopy& copy) const;
};

}  // namespace terrace::node
