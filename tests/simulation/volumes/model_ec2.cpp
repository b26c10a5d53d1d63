#include "simulation/volumes/model_ec2.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "base/try.h"
#include "simulation/volumes/shapes.h"

namespace terrace::simulation {

namespace {

using node::DiskCall;
using node::EbsSnapshot;
using node::EbsVolume;

constexpr std::array kZones = {"a", "b", "c"};
constexpr int64_t kMaxLagSeconds = 120;
constexpr int64_t kKeepSeconds = 600;  // that the leader may take once IAM lets it
constexpr int64_t kNever = int64_t{1} << 40U;

Failure<Error> ec2_refusal(const char* code) {
  return fail_with(Error::kRefused, code);
}

void set_free(ModelEc2::Volume& volume) {
  if (volume.state != EbsVolume::kError) volume.state = EbsVolume::kAvailable;
  volume.instance = volume.device = "";
  volume.is_deleted_on_termination = false;
}

}  // namespace

// ---- Instances ------------------------------------------------------------------------------------------------------

int64_t ModelEc2::after(int usual_seconds, int unlucky_seconds) const {
  return swarm_.now + scenario_.draw_below(is_unlucky() ? unlucky_seconds : usual_seconds);
}

ModelEc2::Machine& ModelEc2::add_machine(const std::string& instance, const std::string& label, std::string zone,
                                         bool is_swapped) {
  while (zone.empty() || is_down(zone) || zone == full_zone_) zone = one_of(scenario_, kZones);
  Machine& machine = machines[instance] = {zone, label, ""};
  for (const std::string device : {"xvdb", "xvdc"}) {
    const std::string id = fmt::format("vol-{}", ++ids_);
    volumes[id] = {{EbsVolume::kAttached, zone, 100, instance, device, true}};
    if ((device == "xvdc") != is_swapped) machine.disk = volumes[id].identity = id;
  }
  for (auto& [id, volume] : volumes) {
    if (volume.instance == instance && id != machine.disk) volume.twin = machine.disk;
  }
  scenario_.say(fmt::format("{} is launched in {} with {}", instance, zone, machine.disk));
  return machine;
}

void ModelEc2::adopt(const std::string& instance, const std::string& label) {
  const bool is_old = scenario_.draw() < chaos_.old_share;
  Machine& machine = add_machine(instance, label, "", is_old && scenario_.draw() < 0.5);
  machine.phase = Machine::kRunning;
  machine.is_old = is_old;
  volumes.at(machine.disk).user = instance;
}

std::string ModelEc2::launch(const std::string& label, std::string zone) {
  std::string instance = swarm_.new_instance();
  add_machine(instance, label, std::move(zone), false).until = after(100, 600);
  return instance;
}

void ModelEc2::terminate(const std::string& instance, bool has_hook, bool shrinks) {
  Machine& machine = machines.at(instance);
  if (machine.phase > Machine::kInHook || (machine.phase == Machine::kInHook && has_hook)) return;
  scenario_.say(instance + (has_hook ? " gets notice" : " dies"));
  const Volume& disk = volumes.at(machine.disk);
  const bool was_denied = swarm_.now < std::max(denied_until_, disk.refused) + kKeepSeconds &&
                          (disk.is_deleted_on_termination || disk.kept > denied_since_ - kKeepSeconds);
  machine.is_forfeited = machine.is_forfeited || was_denied || swarm_.now < machine.given_up;
  machine.is_replaced = machine.is_replaced || shrinks;
  if (machine.phase != Machine::kInHook) machine.noticed = has_hook || shrinks ? swarm_.now : after(60, 180);
  machine.phase = has_hook && machine.is_alive() ? Machine::kInHook : Machine::kShuttingDown;
  machine.until = after(100, machine.is_alive() ? 300 : 3000);
  if (!machine.is_alive()) unmount(instance);
  if (machine.is_forfeited) give_up(instance, 0);
}

void ModelEc2::give_up(const std::string& instance, int64_t seconds) {
  Machine& machine = machines.at(instance);
  machine.given_up = std::max(machine.given_up, swarm_.now + seconds);
  if (machine.phase < Machine::kInHook) return;
  machine.is_forfeited = true;
  const Volume& disk = volumes.at(machine.disk);
  judge_.waive(disk.identity, files_of(disk));
}

bool ModelEc2::is_listed(const Machine& machine) const {
  return machine.phase != Machine::kTerminated || swarm_.now < machine.noticed;
}

void ModelEc2::free_volumes(const std::string& instance) {
  for (auto& [id, volume] : volumes) {
    if (!volume.exists || volume.instance != instance) continue;
    volume.exists = !volume.is_deleted_on_termination;
    set_free(volume);
    if (volume.exists) continue;
    volume.may_stay = !volume.identity.empty();  // so Docker's disk may, if only that was kept
    std::vector<const Files*> others;
    for (const auto& [other_id, other] : volumes) {
      if (other.exists) others.push_back(&files_of(other));
    }
    judge_.lose(fmt::format("{} is deleted with {}", id, instance), volume.files, others);
  }
}

void ModelEc2::advance(const std::string& instance, Machine& machine) {
  if (machine.phase >= Machine::kInHook && swarm_.now >= machine.noticed && !std::exchange(machine.is_replaced, true))
    launch(machine.label);
  if (swarm_.now < machine.until || is_down(machine.zone)) return;
  if (machine.phase == Machine::kBooting) {
    machine.phase = Machine::kRunning;
  } else if (machine.phase == Machine::kInHook) {
    terminate(instance, false);
  } else if (machine.phase == Machine::kShuttingDown) {
    scenario_.say(instance + " is terminated");
    machine.phase = Machine::kTerminated;
    machine.until = swarm_.now;
    free_volumes(instance);
  }
}

Task<node::ClusterGroups::Listed> ModelEc2::list(Duration max_age) {
  const Duration now = std::chrono::seconds(swarm_.now);
  if (listing_ && now - listing_->time < max_age) co_return listing_;
  node::GroupListing listing{now, {}};
  node::GroupView& group = listing.groups["worker"];
  for (const auto& [id, machine] : machines) {
    const bool ends = machine.phase >= Machine::kInHook && swarm_.now >= machine.noticed;
    const char* ending = machine.phase == Machine::kInHook ? "Terminating:Wait" : "Terminating";
    if (is_listed(machine)) group.instances.push_back({id, "", ends ? ending : "InService", machine.zone});
    if (!machine.is_replaced) ++group.desired;
  }
  group.max = group.desired + 1;
  group.is_automatic = is_automatic;
  listing_ = std::make_shared<const node::GroupListing>(std::move(listing));
  co_return listing_;
}

// EC2 forgets an instance after an hour.
Task<std::set<std::string>> ModelEc2::terminated(std::set<std::string> instances) {
  std::erase_if(instances, [&](const std::string& each) {
    return machines.at(each).phase != Machine::kTerminated || swarm_.now - machines.at(each).until > 3600;
  });
  co_return instances;
}

// ---- Time and outages -----------------------------------------------------------------------------------------------

void ModelEc2::deny(int64_t seconds) {
  scenario_.say(fmt::format("IAM denies for {} seconds", seconds));
  if (swarm_.now >= denied_until_ + kKeepSeconds) denied_since_ = swarm_.now;
  denied_until_ = swarm_.now + seconds;
  denies_reading_ = scenario_.draw() < 0.5;
}

void ModelEc2::suffer_outage() {
  const int kind = scenario_.draw_below(5);
  if (kind == 0) return deny(scenario_.draw_below(1500));
  if (kind == 1) {
    full_zone_ = one_of(scenario_, kZones);
    return scenario_.say("the zone " + full_zone_ + " has no capacity");
  }
  if (kind == 2) {
    down_zone_ = one_of(scenario_, kZones);
    down_until_ = swarm_.now + scenario_.draw_below(3000);
    return scenario_.say(fmt::format("the zone {} is down for {} seconds", down_zone_, down_until_ - swarm_.now));
  }
  const std::string id = one_of(scenario_, volumes).first;
  Volume& volume = volumes.at(id);
  if (!volume.exists || volume.identity.empty() || volume.state == EbsVolume::kError) return;
  scenario_.say(id + " breaks");
  if (!volume.user.empty()) unmount(std::string(volume.user));
  if (!volume.is_copy) judge_.waive(volume.identity, volume.files);  // no node has had a copy yet
  volume.state = EbsVolume::kError;
  volume.may_stay = true;
}

void ModelEc2::end_outages() {
  full_zone_.clear();
  down_until_ = 0;
  denied_until_ = std::min(denied_until_, swarm_.now);
}

void ModelEc2::advance(Volume& volume) {
  if (swarm_.now < volume.until || is_down(volume.zone)) return;
  if (volume.state == EbsVolume::kCreating) {
    volume.state = EbsVolume::kAvailable;
    volume.exists = !is_unlucky();  // as if KMS denies its key
  } else if (volume.state == EbsVolume::kAttaching) {
    volume.state = EbsVolume::kAttached;
  } else if (volume.state == EbsVolume::kDetaching && volume.user.empty()) {  // else it is "busy"
    set_free(volume);
  }
}

void ModelEc2::advance() {
  history_.emplace_back(swarm_.now, facts());
  for (auto& [instance, machine] : machines) advance(instance, machine);
  for (auto& [id, volume] : volumes) {
    if (volume.exists) advance(volume);
  }
  for (auto& [id, snapshot] : snapshots) {
    if (snapshot.state != EbsSnapshot::kPending || swarm_.now < snapshot.until) continue;
    if (!is_down(volumes.at(snapshot.volume).zone))
      snapshot.state = is_unlucky() ? EbsSnapshot::kError : EbsSnapshot::kComplete;
  }
  while (swarm_.now - history_.front().first > kMaxLagSeconds) history_.pop_front();
}

// ---- Volumes --------------------------------------------------------------------------------------------------------

const Files& ModelEc2::files_of(const Volume& volume) const {
  return volume.user.empty() ? volume.files : swarm_.disks.at(volume.user);
}

void ModelEc2::mount(const std::string& instance, const std::string& id) {
  scenario_.say(fmt::format("  {} mounts {}", instance, id));
  Volume& volume = volumes.at(id);
  if (!volume.user.empty()) scenario_.violated(id + " is mounted twice");
  if (std::exchange(volume.is_copy, false)) judge_.go_back(volume.identity, volume.files);
  volume.user = instance;
  machines.at(instance).disk = id;
  swarm_.disks[instance] = volume.files;
}

void ModelEc2::unmount(const std::string& instance) {
  Volume& volume = volumes.at(machines.at(instance).disk);
  if (volume.user != instance) return;
  volume.files = swarm_.disks.extract(instance).mapped();
  volume.user.clear();
  swarm_.stop_docker(instance);
}

node::DiskFacts ModelEc2::facts() const {
  node::DiskFacts found;
  for (const auto& [id, volume] : volumes) {
    if (volume.exists) found.volumes.emplace(id, volume);
  }
  for (const auto& [id, snapshot] : snapshots) found.snapshots.push_back(snapshot);
  return found;
}

Task<Result<node::DiskFacts>> ModelEc2::describe(std::set<std::string> ids, std::set<std::string> instances) {
  if (denies_reading_ && swarm_.now < denied_until_) co_return fail_with(Error::kDenied, "UnauthorizedOperation");
  const bool is_stale = !history_.empty() && is_unlucky();
  if (is_stale && is_unlucky()) co_return fail_with(Error::kOther, "RequestLimitExceeded");
  if (is_stale) scenario_.say("  EC2's answer is stale");
  node::DiskFacts found = is_stale ? one_of(scenario_, history_).second : facts();
  std::erase_if(found.volumes, [&](const auto& each) {
    return !ids.contains(each.first) && !instances.contains(each.second.instance);
  });
  std::erase_if(found.snapshots, [&](const EbsSnapshot& each) { return !ids.contains(each.volume); });
  co_return found;
}

Task<Result<std::string>> ModelEc2::call(DiskCall call) {
  static constexpr std::array kVerbs = {"keep", "detach", "force", "attach", "snapshot", "create", "delete", "delete"};
  const bool fails = is_unlucky();
  Result<std::string> result = fail_with(Error::kDenied, "UnauthorizedOperation");
  if (swarm_.now >= denied_until_ && (!fails || scenario_.draw() < 0.5)) result = apply(call);
  if (call.kind == DiskCall::kKeep && !result.ok()) {
    int64_t& refused = volumes.at(call.volume).refused;
    if (swarm_.now < std::max(denied_until_, refused) + kKeepSeconds) refused = swarm_.now;
  }
  if (scenario_.traces())
    scenario_.say(fmt::format("  EC2: {} {} {}{} {}{}", kVerbs.at(call.kind), call.volume, call.instance, call.snapshot,
                              result.ok() ? *result : "without effect", fails ? ", and an error" : ""));
  if (fails) result = fail_with(Error::kOther, "InternalError");
  co_return result;
}

Result<std::string> ModelEc2::apply(const DiskCall& call) {
  if (call.kind == DiskCall::kCreate) return create(call);
  if (call.kind == DiskCall::kDeleteSnapshot) return delete_snapshot(call.snapshot);
  Volume& volume = volumes.at(call.volume);
  if (!volume.exists) return ec2_refusal("InvalidVolume.NotFound");
  if (is_down(volume.zone)) return fail_with(Error::kOther, "Unavailable");
  if (call.kind == DiskCall::kAttach) return attach(volume, call.instance);
  if (call.kind == DiskCall::kSnapshot) return take_snapshot(volume, call);
  if (call.kind == DiskCall::kKeep) {
    if (volume.instance != call.instance || machines.at(call.instance).phase > Machine::kInHook)
      return ec2_refusal("IncorrectInstanceState");
    if (std::exchange(volume.is_deleted_on_termination, false)) volume.kept = swarm_.now;
    return std::string();
  }
  if (call.kind != DiskCall::kDelete) return detach(volume, call);
  if (!volume.instance.empty()) return ec2_refusal("VolumeInUse");
  if (!is_saved(call.volume)) scenario_.violated(call.volume + " is deleted without a snapshot of its last write");
  volume.exists = false;
  volume.until = swarm_.now + kLastSnapshotSeconds;
  return std::string();
}

Result<std::string> ModelEc2::attach(Volume& volume, const std::string& instance) {
  if (volume.state != EbsVolume::kAvailable) return ec2_refusal("VolumeInUse");
  if (!machines.at(instance).is_alive()) return ec2_refusal("IncorrectState");
  if (machines.at(instance).zone != volume.zone) return ec2_refusal("InvalidVolume.ZoneMismatch");
  for (const auto& [id, other] : volumes) {
    if (other.instance == instance && other.device == "xvdc") return ec2_refusal("InvalidParameterValue");
  }
  volume.state = EbsVolume::kAttaching;
  volume.instance = instance;
  volume.device = "xvdc";
  volume.until = is_unlucky() ? kNever : swarm_.now;
  return std::string();
}

Result<std::string> ModelEc2::detach(Volume& volume, const DiskCall& call) {
  if (volume.instance != call.instance) return ec2_refusal("IncorrectState");
  if (!volume.user.empty()) scenario_.violated(call.volume + " is detached from " + volume.user + ", which uses it");
  if (volume.state == EbsVolume::kError) {
    set_free(volume);
    return std::string();
  }
  if (volume.state != EbsVolume::kDetaching)
    volume.until = machines.at(call.instance).is_alive() ? after(5, 900) : kNever;
  if (call.kind == DiskCall::kForceDetach) volume.until = swarm_.now;
  volume.state = EbsVolume::kDetaching;
  return std::string();
}

Result<std::string> ModelEc2::take_snapshot(Volume& volume, const DiskCall& call) {
  if (volume.state == EbsVolume::kError || volume.state == EbsVolume::kCreating) return ec2_refusal("IncorrectState");
  if (swarm_.now - volume.snapshotted < 15) return ec2_refusal("SnapshotCreationPerVolumeRateExceeded");
  volume.snapshotted = swarm_.now;
  const std::string id = fmt::format("snap-{}{}", scenario_.draw_below(10), ++ids_);
  snapshots[id] = {
      {id, call.volume, EbsSnapshot::kPending, swarm_.now, call.token}, files_of(volume), after(100, 2000)};
  return id;
}

Result<std::string> ModelEc2::create(const DiskCall& call) {
  if (tokens_.contains(call.token)) return tokens_.at(call.token);
  if (!snapshots.contains(call.snapshot)) return ec2_refusal("InvalidSnapshot.NotFound");
  const Image& snapshot = snapshots.at(call.snapshot);
  if (snapshot.state != EbsSnapshot::kComplete) return ec2_refusal("IncorrectState");
  if (is_down(call.zone) || call.zone == full_zone_) return fail_with(Error::kOther, "InsufficientVolumeCapacity");
  const std::string id = fmt::format("vol-{}", ++ids_);
  volumes[id] = {{EbsVolume::kCreating, call.zone, 100}, volumes.at(snapshot.volume).identity, snapshot.files};
  volumes[id].until = after(10, 200);
  volumes[id].is_copy = true;
  return tokens_[call.token] = id;
}

bool ModelEc2::is_saved(const std::string& volume) const {
  return std::ranges::any_of(snapshots, [&](const auto& each) {
    const Image& image = each.second;
    return image.volume == volume && image.state == EbsSnapshot::kComplete && image.files == volumes.at(volume).files;
  });
}

Result<std::string> ModelEc2::delete_snapshot(const std::string& id) {
  if (!snapshots.contains(id)) return ec2_refusal("InvalidSnapshot.NotFound");
  const std::string source = snapshots.at(id).volume;
  const bool was_saved = is_saved(source);
  snapshots.erase(id);
  if (was_saved && !is_saved(source) && !volumes.at(source).exists && swarm_.now < volumes.at(source).until)
    scenario_.violated("the last snapshot of " + source + " is deleted within seven days");
  return std::string();
}

}  // namespace terrace::simulation
