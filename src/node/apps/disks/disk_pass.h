// One run of plan_disks(). Each file of this folder has the rules for one part of a disk's life.
#pragma once

#include <list>
#include <set>
#include <string>

#include "node/apps/disks/disk_plan.h"

namespace terrace::node {

inline constexpr int64_t kStaleFactSeconds = 300;  // the longest that EC2's answers are taken to lag behind

class DiskPass {
 public:
  DiskPass(const DiskView& view, DiskBook book);
  DiskPlan run() &&;

 private:
  // disk_pass.cpp
  const EbsVolume* volume_of(const std::string& id) const;
  const DiskAnswer* answer_of(const std::string& instance) const;
  const Instance* listed(const std::string& instance) const;
  bool is_in_service(const std::string& instance) const;
  bool is_gone(const std::string& instance) const;
  bool has_data(const KeptDisk& disk) const;
  KeptDisk* disk_in(const std::string& instance);
  KeptDisk* recorded(const std::string& volume);
  KeptDisk& record(const std::string& volume, const std::string& instance, const std::string& role);
  // Returns the new entry, or null for an empty `volume`.
  KeptDisk* split_off(const KeptDisk& disk, const std::string& volume, DiskState state);
  void enter(KeptDisk& disk, DiskState state, const std::string& text);
  void note(const KeptDisk& disk, const char* kind, const std::string& text);
  void explain(KeptDisk& disk, std::string why, std::string command = {}, bool needs_operator = false) const;
  void call(DiskCall call, int64_t retry_seconds);
  void order(const std::string& instance, const std::string& volume, std::set<std::string> images = {});
  bool has_obeyed(const std::string& instance) const;
  bool stays_missing(KeptDisk& disk, const std::string& volume) const;

  // keeping.cpp
  void keep(const Place& place);
  void protect(KeptDisk& disk);
  void note_outside(KeptDisk& disk) const;
  void follow_volume(KeptDisk& disk);
  void follow_node(KeptDisk& disk);
  void follow_loss(KeptDisk& disk);
  void go_home(KeptDisk& disk);
  void retire(KeptDisk& disk, const std::string& why);

  // successors.cpp
  std::string misfit(const KeptDisk& disk, const std::string& instance) const;
  std::string drawback(const KeptDisk& disk, const std::string& instance) const;
  std::string choose_successor(const KeptDisk& disk) const;
  void find_successor(KeptDisk& disk);
  void explain_wait(KeptDisk& disk);
  bool has_job(const Place& place) const;
  bool has_run(const std::string& instance) const;

  // moves.cpp
  void begin_move(KeptDisk& disk, const std::string& successor, const std::string& request);
  void begin_step(KeptDisk& disk, DiskStep step);
  void move(KeptDisk& disk);
  void take_step(KeptDisk& disk);
  void ask_for_copy(const KeptDisk& disk, int64_t retry_seconds);
  void create_copy(KeptDisk& disk);
  void clear_successor(KeptDisk& disk);
  void doubt_snapshot(KeptDisk& disk);
  void await_mount(KeptDisk& disk);
  void arrive(KeptDisk& disk, const VolumeInventory& inventory);
  void find_stray(KeptDisk& stray);
  void abandon_move(KeptDisk& disk, const std::string& why, bool blames_successor);
  void explain_move(KeptDisk& disk) const;
  void follow_orders(const KeptDisk& disk, const std::string& volume);

  // snapshots.cpp
  void note_freed(KeptDisk& disk) const;
  const EbsSnapshot* last_snapshot(KeptDisk& disk);
  void keep_snapshots(KeptDisk& disk);
  void prune_snapshots(const KeptDisk& disk);
  void delete_when_saved(KeptDisk& disk);

  // operator_requests.cpp
  void take_requests();
  Status<> hand_over(const DiskRequest& request);
  DiskOutcome recover(const DiskRequest& request);

  const DiskView& view_;
  const int64_t now_;
  DiskPlan plan_;
  DiskBook& book_ = plan_.book;
  std::list<KeptDisk> disks_;  // the book's, while it grows
  std::set<Place> taken_;      // the places that have copies, or are about to
};

// Adds an event, unless it repeats a recent failure.
void add_event(DiskBook& book, DiskEvent event);
// Returns the key of DiskBook::tried.
std::string key_of(const DiskCall& call);
std::string recover_command(const KeptDisk& disk);

}  // namespace terrace::node
