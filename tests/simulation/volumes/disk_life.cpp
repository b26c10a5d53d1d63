// The parts of a life in which the data disks outlive their nodes.
#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "simulation/volumes/life.h"
#include "simulation/volumes/shapes.h"

namespace terrace::simulation {

namespace {

using Machine = ModelEc2::Machine;

constexpr int64_t kConsentSeconds = 3600;
constexpr int64_t kRequestSeconds = 4 * 3600;
constexpr int64_t kCalmSeconds = 3 * 3600;
constexpr int64_t kFreshSnapshotSeconds = 1500;

}  // namespace

void Life::add_disks() {
  Disks& disks = disks_.emplace(*this);
  leader_.disks = &disks.leader;
  disks.ec2.is_automatic = draw() < 0.5;
  for (const docker::SwarmNode& node : swarm_.docker.nodes) disks.ec2.adopt(node.id, node.labels.at("zone"));
  if (draw() < 5 * disks.chaos.outage_rate) disks.ec2.deny(draw_below(1500));  // the role of etcd is still the old one
}

void Life::advance_disks() {
  Disks& disks = *disks_;
  if (draw() < disks.chaos.outage_rate) {
    ++faults_;
    disks.ec2.suffer_outage();
  }
  if (draw() < disks.chaos.death_rate) {
    ++faults_;
    std::vector<std::string> victims = {any_worker()};
    for (const KeptDisk& disk : disks.leader.book().disks) {
      if (disk.state == DiskState::kMoving) victims.insert(victims.end(), {disk.place.name, disk.move.successor});
    }
    terminate(one_of(*this, victims));
  }
  // Sooner or later, an operator replaces a node that is down with a broken disk. A command may wait for that.
  for (const auto& [id, machine] : disks.ec2.machines) {
    if (machine.phase == Machine::kRunning && disks.nodes.mounted_on(id).empty() &&
        disks.ec2.volumes.at(machine.disk).state == node::EbsVolume::kError && draw() < 0.05)
      terminate(id);
  }
  if (disks.leader.needs_worker()) add_spare_worker();
  disks.ec2.advance();
  disks.nodes.advance();
}

std::string Life::any_worker() {
  std::vector<std::string> instances;
  for (const auto& [id, machine] : disks_->ec2.machines) {
    if (!machine.is_replaced) instances.push_back(id);
  }
  return one_of(*this, instances);
}

void Life::add_spare_worker() {
  const auto is_booting = [](const auto& each) { return each.second.phase == Machine::kBooting; };
  if (std::ranges::none_of(disks_->ec2.machines, is_booting)) disks_->ec2.launch(std::to_string(draw_below(2)));
}

void Life::check_disks() {
  ModelEc2& ec2 = disks_->ec2;
  for (const auto& [id, machine] : ec2.machines) {
    if (machine.is_forfeited && machine.is_alive()) ec2.give_up(id, 0);
  }
  // An operator who is told so restores a backup, or starts empty.
  for (const VolumeCopy& copy : leader_.ledger.copies) {
    if (!copy.is_lost()) continue;
    const Files& files = ec2.files_of(ec2.volumes.at(ec2.machines.at(copy.place.name).disk));
    if (files.contains(copy.name))
      disks_->judge.lose("terrace calls the copy on " + copy.place.name + " lost", {*files.find(copy.name)});
  }
  std::map<std::string, std::string> writers;  // by identity
  for (const docker::SwarmTask& task : swarm_.docker.tasks) {
    if (!task.is_running() || task.spec.volumes.empty() || !swarm_.disks.contains(task.node_id)) continue;
    const std::string& identity = ec2.volumes.at(ec2.machines.at(task.node_id).disk).identity;
    if (const std::string& first = writers.try_emplace(identity, task.node_id).first->second; first != task.node_id)
      violated(fmt::format("{} and {} both write to the disk {}", first, task.node_id, identity));
  }
}

// ---- Commands -------------------------------------------------------------------------------------------------------

std::string Life::send(DiskRequest request) {
  ++faults_;
  request.id = std::to_string(++ids_);
  request.time = swarm_.now;
  disks_->leader.send(request);
  return request.id;
}

bool Life::await(const std::string& command, const std::string& request) {
  for (const int64_t end = swarm_.now + kRequestSeconds; !over_ && swarm_.now < end; tick()) {
    const std::map<std::string, DiskOutcome>& outcomes = disks_->leader.book().outcomes;
    if (outcomes.contains(request) && outcomes.at(request).has_ended) return note(command, outcomes.at(request).error);
    if (draw() < 0.02) return note(command, "it is interrupted");
  }
  return note(command, "it times out");
}

// As `terrace roll` does.
void Life::hand_disk_over(const std::string& instance) {
  ModelEc2& ec2 = disks_->ec2;
  const std::string successor = ec2.launch(ec2.machines.at(instance).label, ec2.machines.at(instance).zone);
  say(fmt::format("hand over from {} to {}", instance, successor));
  while (!over_ && ec2.machines.at(successor).phase == Machine::kBooting) tick();
  if (!await("hand over", send(DiskRequest{.id = "", .instance = instance, .successor = successor}))) return;
  if (draw() < 0.2) {
    await("hand over", send(DiskRequest{.id = "", .instance = successor, .successor = instance}));
  } else {
    terminate(instance, true);
  }
}

void Life::recover_disk(const KeptDisk& disk) {
  const std::string instance = disk.place.name;
  say(fmt::format("recover {} from \"{}\"", instance, disk.snapshot.id));
  for (const std::string& id : {disk.volume, disk.spare}) {
    if (!id.empty()) disks_->ec2.volumes.at(id).may_stay = true;
  }
  const std::string request =
      send(DiskRequest{.id = "", .kind = DiskRequest::kRecover, .instance = instance, .snapshot = disk.snapshot.id});
  disks_->ec2.give_up(instance, kConsentSeconds);
  disks_->ec2.terminate(instance, false);
  await("recover", request);
}

void Life::take_disk_command() {
  const std::string instance = any_worker();
  const int kind = draw_below(10);
  std::vector<KeptDisk> disks = disks_->leader.book().disks;
  std::erase_if(disks, [](const KeptDisk& each) { return !each.has_copies() && each.state != DiskState::kLost; });
  if (kind < 3) return hand_disk_over(disks.empty() || kind == 0 ? instance : one_of(*this, disks).place.name);
  if (kind == 3 && !disks.empty()) return recover_disk(one_of(*this, disks));
  if (kind == 4) {
    say("give up " + instance);
    send(DiskRequest{.id = "", .kind = DiskRequest::kGiveUp, .instance = instance});
    disks_->ec2.give_up(instance, kConsentSeconds);
    note("give up", "");
  }
  if (kind >= 4 && kind < 8 && draw() < 0.8) {
    ++faults_;
    terminate(instance);
  }
  for (int passes = draw_below(25); passes > 0 && !over_; --passes) tick();
}

// Does what `terrace status` asks for, until all disks and nodes have come to rest.
void Life::tend_disks() {
  Disks& disks = *disks_;
  for (const int64_t end = swarm_.now + kCalmSeconds; !over_; tick()) {
    std::string unrest;
    for (const KeptDisk& disk : std::vector(disks.leader.book().disks)) {
      if (disk.is_away() || disk.former != Place()) unrest = "the disk of " + disk.place.name + ". " + disk.why;
      if (!disk.needs_operator) continue;
      if (disk.command.starts_with("terrace up ")) add_spare_worker();
      if (disk.command.starts_with("terrace apps volumes recover ")) recover_disk(disk);
    }
    for (const auto& [id, machine] : disks.ec2.machines) {
      if (machine.phase == Machine::kTerminated && !disks.ec2.is_listed(machine)) continue;
      const docker::SwarmNode* node = leader_.view().node_of(id);
      const std::map<std::string, DiskOrder>& orders = disks.leader.book().orders;
      const bool is_useless = disks.ec2.volumes.at(machine.disk).state == node::EbsVolume::kError ||
                              (orders.contains(id) && orders.at(id).volume.empty() &&
                               !disks.leader.book().is_in_handover(id));  // the roll that has emptied it is run again
      if (machine.phase == Machine::kRunning && is_useless && disks.nodes.mounted_on(id).empty()) terminate(id);
      if (machine.phase != Machine::kRunning || node == nullptr || !node->is_up()) unrest = "the node " + id;
    }
    for (const VolumeCopy& copy : leader_.ledger.copies) {
      if (!copy.is_lost() && !swarm_.disks.contains(copy.place.name)) unrest = "the copy on " + copy.place.name;
    }
    if (unrest.empty()) return;
    if (swarm_.now > end) violated("no end of waiting for " + unrest);
  }
}

void Life::check_leftovers() {
  const ModelEc2& ec2 = disks_->ec2;
  // Only the disks go on. The first hour ends what is slow, and the week what is kept.
  for (const int64_t pause : {int64_t{0}, kLastSnapshotSeconds}) {
    swarm_.now += pause;
    for (int i = 0; i < (pause == 0 ? 20 : 8) && !over_; ++i) {
      swarm_.now += 200;
      advance_disks();
      disks_->nodes.report();
      disks_->leader.pass();
    }
  }
  const std::vector<KeptDisk>& book = disks_->leader.book().disks;
  std::map<std::string, int> counts;
  std::map<std::string, int64_t> newest;
  for (const auto& [id, snapshot] : ec2.snapshots) {
    if (snapshot.state == node::EbsSnapshot::kPending) continue;
    newest[snapshot.volume] = std::max(newest[snapshot.volume], snapshot.time);
    const bool is_named = std::ranges::any_of(book, [&, &name = id](const KeptDisk& each) {
      return each.snapshot.id == name && each.state != DiskState::kDeleted;
    });
    if (!is_named && (!ec2.volumes.at(snapshot.volume).exists || ++counts[snapshot.volume] > 2))
      violated(fmt::format("the snapshot {} of {} is left over", id, snapshot.volume));
  }
  for (const auto& [id, volume] : ec2.volumes) {
    if (!volume.exists || !volume.user.empty() || (volume.identity.empty() && !volume.instance.empty())) continue;
    const auto excuses = [&, &twin = volume.twin](const auto& other) {
      return other.second.may_stay && !twin.empty() && other.second.identity == twin;
    };
    const bool may_stay = volume.may_stay || std::ranges::any_of(ec2.volumes, excuses);
    if (std::ranges::count(book, id, &KeptDisk::volume) == 0 || !may_stay)
      violated("the volume " + id + " is left over");
  }
  for (const docker::SwarmTask& task : swarm_.docker.tasks) {
    if (!task.is_running() || task.spec.volumes.empty()) continue;
    // The agent of 0.4.0 can't say that its disks are swapped, so the other one gets the snapshots.
    const std::string& disk = ec2.machines.at(task.node_id).disk;
    if (ec2.volumes.at(disk).device == "xvdc" && swarm_.now - newest[disk] > kFreshSnapshotSeconds)
      violated("the disk of " + task.node_id + " has no recent snapshot");
  }
}

}  // namespace terrace::simulation
