#include "simulation/volumes/life.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "app/backups/restore_scope.h"
#include "app/backups/restored_copies.h"
#include "app/render/render.h"
#include "app/volumes/sharing.h"
#include "base/text.h"
#include "node/apps/data/data_report.h"
#include "simulation/volumes/shapes.h"

namespace terrace::simulation {

namespace {

constexpr int kCommands = 12;
constexpr int kMaxPasses = 300;   // of one command
constexpr int kMaxRivalries = 4;  // during one command
constexpr int kMaxAdvice = 12;
constexpr int64_t kPassSeconds = 50;
constexpr std::array kApps = {"shop", "staging"};

}  // namespace

Life::Life(uint64_t seed, LeaderPolicy policy, bool trace, void (*focus)(LifeChaos&))
    : Scenario(seed, trace),
      chaos_{one_of(*this, std::array{0.0, 0.03, 0.1}), draw() < 0.8, one_of(*this, std::array{0.0, 0.05, 0.2}),
             one_of(*this, std::array{0.0, 0.0, 0.3})},
      policy_(policy) {
  if (seed % 2 == 0)
    chaos_.disks = {one_of(*this, std::array{0.0, 0.05, 0.2}), one_of(*this, std::array{0.0, 0.01, 0.04}),
                    one_of(*this, std::array{0.0, 0.01, 0.04}), one_of(*this, std::array{0.0, 0.02, 0.1}),
                    one_of(*this, std::array{0.0, 0.0, 0.7})};
  if (focus != nullptr) focus(chaos_);
  leader_.failure_rate = chaos_.fault_rate;
  for (int i = 1 + draw_below(3); i >= 0; --i) swarm_.add_worker(std::to_string(i % 2));
  if (chaos_.disks) add_disks();
  if (!disks_ && !chaos_.reports_volumes) return;
  Mark& mark = swarm_.disks[one_of(*this, swarm_.docker.nodes).id][kExternalVolume];
  judge_.touch("the operator", kExternalVolume, mark, true);
  judge_.expect(kExternalVolume, {mark.line});
  imported_ = mark;
}

// ---- Time and faults ------------------------------------------------------------------------------------------------

void Life::report_volumes() {
  if (disks_) {
    disks_->nodes.report();
  } else if (chaos_.reports_volumes) {
    swarm_.report_volumes();
  }
}

void Life::terminate(const std::string& instance, bool shrinks) {
  // No application has had these, so terrace has nobody to tell.
  for (const VolumeReport& each : node::volume_reports(leader_.view())) {
    if (each.is_found && each.instance == instance && each.name == kExternalVolume) judge_.excuse(each.name);
  }
  if (!disks_) return swarm_.replace_worker(instance);
  // Nothing waits for the disk of a volume that somebody has filled by hand.
  const ModelEc2::Volume& disk = disks_->ec2.volumes.at(disks_->ec2.machines.at(instance).disk);
  const Files& files = disks_->ec2.files_of(disk);
  if (files.contains(kExternalVolume) && files.at(kExternalVolume) == imported_ &&
      (disk.is_deleted_on_termination || swarm_.now - disk.kept < 300)) {
    disks_->judge.waive(disk.identity, {{kExternalVolume, imported_}});
    judge_.excuse(kExternalVolume);
  }
  disks_->ec2.terminate(instance, shrinks || draw() < 0.4, shrinks);
}

void Life::suffer() {
  if (swarm_.docker.nodes.empty()) return;
  ++faults_;
  docker::SwarmNode& node = swarm_.docker.nodes.at(draw_below(static_cast<int>(swarm_.docker.nodes.size())));
  const int kind = draw_below(8);
  if (kind < 2) {
    terminate(std::string(node.id));
  } else if (kind < 4) {
    say(node.id + " is down");
    node.state = docker::SwarmNode::State::kDown;
  } else {
    if (kind == 4) say("the swarm is rebuilt");
    if (kind == 4) swarm_.rebuild();
    leader_.hand_over();
  }
}

void Life::compete() {
  ++faults_;
  const std::vector<PendingRequest> pending = leader_.queue().requests;
  const int kind = draw_below(13);
  if (kind < 4 && !pending.empty()) {
    const PendingRequest request = one_of(*this, pending);
    if (!leader_.cancel(request)) return;
    note("cancel", "");
    say("  " + request.title());
    if (request.kind == "remove") removed_.erase(request.app);
  } else if (kind < 6 && !leader_.backups["shop"].empty()) {
    const Result<DataRequest> request = restore_request(one_of(*this, leader_.backups["shop"]), "shop", {});
    if (request.ok()) say("a rival restores: " + send(*request));
  } else if (kind < 8) {
    say("a rival backs up: " + send({DataJobKind::kBackup, "shop"}));
  } else if (kind == 8 && leader_.records.contains("shop")) {
    say("a rival deploys");
    send("shop", "deploy", {.version = NewVersion{leader_.records.at("shop").target.version}});
  } else if (kind == 9) {
    remove("shop");
  } else if (kind > 9 && !leader_.desired["shop"].expected().is_removed) {
    say("a rival restarts: " + send("shop", "restart", {}));
  }
}

int64_t Life::sending_time() {
  return sent_ = std::max(sent_ + 1, swarm_.now * 1000);
}

std::string Life::send(const std::string& app, const std::string& action, AppChange change) {
  std::string id = std::to_string(++ids_);
  change.sent = sending_time();
  change.change = {id, action, "", change.sent / 1000};
  change.restarts[id] = "";
  const DataJob* job = node::active_job(leader_.book, app);
  requests_judge_.send(app, change.change, change.sent, job != nullptr && job->id == requests_judge_.stopped_by(app));
  if (change.version) removed_.erase(app);
  leader_.desired[app].waiting.push_back(std::move(change));
  return id;
}

std::string Life::send(DataRequest request) {
  std::string id = std::to_string(99'999'999 - ++ids_);  // against the order of time
  request.sent = sending_time();
  request.time = request.sent / 1000;
  if (!request.first.version.empty()) removed_.erase(request.app);
  leader_.requests[id] = std::move(request);
  return id;
}

void Life::remove(const std::string& app) {
  say("remove " + app);
  send(app, "remove", {.removes = true});
  removed_.insert(app);
}

// All requests have ended.
void Life::check_requests() {
  requests_judge_.check_all_ended();
  for (const docker::Service& service : swarm_.docker.services) {
    if (removed_.contains(service.app)) violated("the removal of " + service.app + " is undone");
    // A deploy that is refused for lost data has started nothing.
    const bool is_refused =
        leader_.records.contains(service.app) && !leader_.records.at(service.app).missing_volumes.empty();
    if (service.labels.contains(docker::kStoppedLabel) && !is_refused &&
        !requests_judge_.must_stay_stopped(service.app))
      violated(service.full_name + " stays stopped");
  }
  for (const DataJob& job : leader_.book.jobs) {
    if (!job.cancelled_by.empty() && job.has_replaced) violated("a cancelled job has replaced data");
    if (job.error.find("no leader") != std::string::npos) violated("a request is dropped while it waits");
  }
}

void Life::tick() {
  if (!calm_ && rivalries_ < kMaxRivalries && draw() < chaos_.rival_rate) {
    ++rivalries_;
    compete();
  }
  swarm_.now += disks_ && draw() < 0.3 ? kPassSeconds / 5 : kPassSeconds;
  for (docker::SwarmNode& node : swarm_.docker.nodes) {
    if (node.is_down() && draw() < 0.4) node.state = docker::SwarmNode::State::kReady;
  }
  if (!calm_ && draw() < chaos_.fault_rate) suffer();
  for (const DataJob& job : leader_.book.jobs) {
    if (calm_ || !job.is_active() || job.step().kind != DataStep::kSwap || draw() >= chaos_.swap_loss_rate) continue;
    ++faults_;
    if (swarm_.disks.contains(job.step().place.name)) terminate(job.step().place.name);
  }
  if (disks_) advance_disks();
  swarm_.schedule();
  report_volumes();
  leader_.pass();
  if (disks_) check_disks();
  for (const docker::Service& service : swarm_.docker.services) {
    if (service.replicas > 0) requests_judge_.use_data(service.app, service.full_name + " runs");
  }
}

void Life::settle() {
  rivalries_ = 0;
  for (int passes = 0; !over_; ++passes) {
    tick();
    if (leader_.queue().requests.empty()) return check_requests();
    if (passes == kMaxPasses) violated("a command does not end");
  }
}

// ---- Commands -------------------------------------------------------------------------------------------------------

bool Life::note(const std::string& command, const std::string& error) {
  error_ = error;
  say(command + (error.empty() ? " succeeds" : " fails: " + error));
  if (error.empty()) ++successes[command];
  return error.empty();
}

// `known` are the volumes that existed before the rollout, or that the operator has let start empty.
void Life::check_paths(const std::string& app, const app::VolumeUsers& before, const std::set<std::string>& known) {
  for (const app::VolumeUser& user : app::users_in(swarm_.docker.services, app)) {
    const app::VolumeUser* old = app::find_user(before, user.name);
    for (const auto& [path, volume] : user.mounts) {
      if (old != nullptr && old->replicas > 0 && old->mounts.contains(path) && !known.contains(volume))
        violated(fmt::format("{} gets the empty {} in place of {}, unasked", user.name, volume, old->mounts.at(path)));
    }
  }
}

bool Life::roll_out(const std::string& command, const std::string& app, const AppTarget& target,
                    std::set<std::string> empty) {
  say(fmt::format("{} {}: version {}, scales {}, empty {}", command, app, target.version, target.scales, empty));
  AppChange change{.scales = target.scales};
  if (command != "scale") change.version = NewVersion{.name = target.version, .migrates = true, .empty_volumes = empty};
  for (const docker::Service* service : leader_.view().services_of(app)) change.unscaled.insert(service->name);
  for (const auto& [service, count] : leader_.desired[app].expected().scales) change.unscaled.insert(service);
  for (const auto& [service, count] : target.scales) change.unscaled.erase(service);
  const app::VolumeUsers before = app::users_in(swarm_.docker.services, app);
  empty.merge(app::volumes_of(before));
  for (const auto& [instance, volumes] : swarm_.disks) {
    for (const auto& [name, mark] : volumes) empty.insert(name);
  }
  requested_[app] = target;
  const std::string id = send(app, command == "create" ? "deploy" : command, std::move(change));
  settle();
  if (leader_.desired[app].find_dropped(id) != nullptr) return note(command, "it is dropped");
  if (faults_ == 0) check_paths(app, before, empty);
  return note(command, leader_.records.contains(app) ? leader_.records.at(app).why : "it is removed");
}

void Life::deploy(const nlohmann::json& project) {
  const std::string version = std::to_string(leader_.versions.size());
  leader_.versions[version] = stored_version(project);
  if (traces()) say(project.at("services").dump());
  const AppTarget target{version, leader_.records.contains("shop") ? leader_.records["shop"].target.scales : Scales()};
  bool runs = roll_out("deploy", "shop", target);
  for (int i = 0; i < 2 && !runs && draw() < 0.9 && follow(error_); ++i) runs = roll_out("deploy", "shop", target);
  if (runs || project_.is_null()) project_ = project;
}

bool Life::run_job(const std::string& command, DataRequest request) {
  say(fmt::format("{} {} {} {}", command, request.app, request.volume, request.instance));
  const std::string id = send(std::move(request));
  settle();
  const auto job = std::ranges::find(leader_.book.jobs, id, &DataJob::id);
  return note(command, job == leader_.book.jobs.end() ? "its end is forgotten" : job->error);
}

Result<DataRequest> Life::restore_request(const AppBackup& backup, const std::string& app, const RestoreScope& scope) {
  const bool is_deployed = leader_.view().is_deployed(app);
  const AppTarget target = is_deployed ? leader_.records.at(app).target : AppTarget{backup.version, {}};
  const app::Composition& version = leader_.versions.at(target.version);
  app::VolumeNames names;
  if (app != backup.app) {
    const app::Composition& source = leader_.versions.at(backup.version);
    const auto apart =
        app::check_copy(app::storage_uses(backup.app, source), app::storage_uses(app, version), is_deployed);
    if (!apart.ok()) return Failure{apart.error()};
    names = app::names_in_copy(backup.app, source, app, version);
  }
  const app::RestoreTarget present{app, app::users_in(version, app, target.scales),
                                   node::volume_reports(leader_.view()), names};
  const auto copies = app::match_copies(backup, present, policy_.restore_by_copy);
  if (!copies.ok()) return Failure{copies.error()};
  DataRequest request{.kind = DataJobKind::kRestore,
                      .app = app,
                      .source = backup,
                      .skips_backup = draw() < 0.5,
                      .copies = *copies,
                      .scope = scope};
  app::narrow_restore(request, present.volumes);
  if (!is_deployed) {
    request.first.version = backup.version;
    for (const auto& [name, service] : app::read_services(version)) request.first.scales[name] = 0;
  }
  return request;
}

void Life::restore(const AppBackup& backup, const std::string& app, const RestoreScope& scope) {
  const std::string command = app == backup.app ? "restore" : "restore -into";
  const Result<DataRequest> request = restore_request(backup, app, scope);
  if (!request.ok()) return (void)note(command, request.error().message);
  say("from the backup " + backup.id);
  for (const RestoredCopy& copy : request->copies.value())
    say(fmt::format("  copy {} of {} is{} new", copy.number, copy.name, copy.is_new ? "" : " not"));
  const auto volumes_of = [&](const std::string& each) {
    return app::volumes_of(app::users_in(swarm_.docker.services, each));
  };
  if (run_job(command, *request) && app != backup.app && node::overlap(volumes_of(app), volumes_of(backup.app)))
    violated(app + " shares a volume with its source");
}

void Life::delete_copy(const std::string& instance, const std::string& volume) {
  std::string app = "shop";
  for (const VolumeReport& each : node::volume_reports(leader_.view())) {
    if (each.name != volume || each.instance != instance) continue;
    if (each.is_used && !each.is_lost) return;
    if (!each.app.empty()) app = each.app;
  }
  judge_.excuse(volume);
  run_job("delete", {.kind = DataJobKind::kErase, .app = app, .volume = volume, .instances = {instance}});
  judge_.excuse(volume);
}

// As `terrace roll` does: moves what can move, and terminates the node if the ledger has nothing left on it.
void Life::replace_worker() {
  const std::string instance = disks_ ? any_worker() : one_of(*this, swarm_.docker.nodes).id;
  for (bool has_moved = true; has_moved && !over_;) {
    const std::vector<VolumeReport> volumes = node::volume_reports(leader_.view());
    const auto next = std::ranges::find_if(
        volumes, [&](const VolumeReport& each) { return each.instance == instance && each.is_movable; });
    has_moved =
        next != volumes.end() && run_job("move", {.kind = DataJobKind::kMove, .app = next->app, .instance = instance});
  }
  tick();
  if (!swarm_.disks.contains(instance) || leader_.ledger.guarded().contains(instance)) return;
  if (disks_) return terminate(instance);
  const Files deleted = swarm_.disks.at(instance);
  swarm_.replace_worker(instance);
  note("roll", "");
  for (const auto& each : deleted) {
    const auto has_it = [&](auto& disk) {
      return disk.second.contains(each.first) && disk.second.at(each.first) == each.second;
    };
    if (judge_.is_latest(each.first, each.second) && judge_.lines_of(each.first).contains(each.second.line) &&
        std::ranges::none_of(swarm_.disks, has_it))
      violated("a roll deletes " + each.first + ", which it neither lists nor moves");
  }
}

// `terrace down all` keeps only the backups.
void Life::recreate_cluster() {
  say("down and up");
  ++faults_;
  std::set<std::string> saved;
  for (const auto& [app, backups] : leader_.backups) {
    for (const AppBackup& backup : backups) saved.merge(backup.volumes());
  }
  for (const VolumeCopy& copy : leader_.ledger.copies) {
    if (!saved.contains(copy.name)) judge_.excuse(copy.name);
  }
  for (const docker::SwarmNode& node : std::vector(swarm_.docker.nodes)) swarm_.replace_worker(node.id);
  swarm_.rebuild();
  requests_judge_.forget();
  leader_.desired.clear();
  leader_.requests.clear();
  leader_.records.clear();
  leader_.ledger = {};
  leader_.book = {};
  deploy(project_);
}

bool Life::follow(const std::string& advice) {
  std::vector<std::string> commands = split(advice, '"');
  std::erase_if(commands, [](const std::string& each) { return !each.starts_with("terrace apps "); });
  if (commands.empty() || over_) return false;
  const std::vector<std::string> words = split(one_of(*this, commands), ' ');
  const auto node = [&] { return words.at(4).substr(words.at(4).find('=') + 1); };
  if (words[2] == "restore") {
    const std::vector<AppBackup> backups = leader_.backups.at(words[3]);
    const RestoreScope scope{.is_for_lost = words.back() == "-lost"};
    const auto named = std::ranges::find_first_of(backups, words, {}, &AppBackup::id);
    const auto wanted = scope.is_for_lost ? leader_.view().lost_volumes(words[3]) : std::set<std::string>();
    restore(named != backups.end() ? *named : *app::default_backup(backups, wanted, scope.is_for_lost), words[3],
            scope);
  } else if (words[3] == "create") {
    const std::set<std::string> volumes(words.begin() + 5, words.end());
    if (!leader_.records.contains(words[4])) return false;
    const AppRecord& record = leader_.records.at(words[4]);
    const bool was_refused = std::ranges::includes(record.missing_volumes, volumes) && requested_.contains(words[4]);
    roll_out("create", words[4], AppTarget(was_refused ? requested_.at(words[4]) : record.target), volumes);
  } else if (words[3] == "move") {
    run_job("volumes move", {.kind = DataJobKind::kMove,
                             .app = words[5].starts_with("staging") ? "staging" : "shop",
                             .instance = node(),
                             .volume = words[5],
                             .target = words[6]});
  } else {
    delete_copy(node(), words[5]);
  }
  return true;
}

void Life::take_command() {
  if (disks_ && draw() < 0.4) return take_disk_command();
  const std::string app = draw() < 0.15 && leader_.records.contains("staging") ? "staging" : "shop";
  const std::vector<const docker::Service*> services = leader_.view().services_of(app);
  const std::vector<VolumeReport> volumes = node::volume_reports(leader_.view());
  const int kind = draw_below(24);
  if (kind < 5 && !leader_.backups[app].empty()) {
    const AppBackup backup = one_of(*this, leader_.backups[app]);
    RestoreScope scope;
    if (kind == 0 && backup.has_data()) scope.only = {*one_of(*this, backup.parts).volumes.begin()};
    return restore(backup, kind < 3 ? app : "staging", scope);
  }
  if (kind == 5 && !volumes.empty()) {
    const VolumeReport copy = one_of(*this, volumes);
    return delete_copy(copy.instance, copy.name);
  }
  if (kind >= 6 && kind < 9) return replace_worker();
  if (services.empty() || kind >= 19) return deploy(edited_project(*this, project_));
  const docker::Service& service = *one_of(*this, services);
  AppTarget target = leader_.records.at(app).target;
  if (kind < 11) {
    run_job("backup", {DataJobKind::kBackup, app});
  } else if (kind < 14) {
    if (node::active_job(leader_.book, app) != nullptr) return settle();  // a run waits for it
    note("run", leader_.run(service) ? "" : "it does not start");
    leader_.pass();
  } else if (kind < 17) {
    target.scales[service.name] = draw_below(4);
    roll_out("scale", app, target);
  } else if (kind == 17) {
    roll_out("rollback", "shop", {one_of(*this, leader_.versions).first, {}});
  } else if (disks_ || draw() < 0.6) {
    note("remove", "");
    remove(app);
    settle();
  } else {
    recreate_cluster();
  }
}

// Without faults, the commands that terrace prints bring all tasks back.
void Life::check_recovery(const std::string& app) {
  for (int i = 0; i < kMaxAdvice && !over_; ++i) {
    if (disks_) tend_disks();
    settle();
    swarm_.schedule();
    if (swarm_.has_all_tasks(app)) return;
    if (follow(leader_.warnings(app))) follow(error_);
  }
  const std::string warnings = leader_.warnings(app);
  // It may have constraints or replicas that these workers can't meet.
  if (!over_ && warnings.find("no node fits") == std::string::npos)
    violated("the tasks of " + app + " do not return. " + warnings);
}

std::vector<std::string> Life::run() {
  report_volumes();
  leader_.pass();
  deploy(new_project(*this));
  for (int i = 0; i < kCommands && !over_; ++i) {
    if (draw() < 0.7) follow(leader_.warnings("shop"));
    take_command();
  }
  calm_ = true;
  leader_.failure_rate = 0;
  for (docker::SwarmNode& node : swarm_.docker.nodes) node.state = docker::SwarmNode::State::kReady;
  if (disks_) {
    disks_->chaos = {};
    disks_->ec2.end_outages();
    tick();
  }
  for (const char* app : kApps) check_recovery(app);
  if (disks_ && !over_) check_leftovers();
  if (disks_ && over_ && traces()) say(to_text(DiskBook{disks_->leader.book().disks, disks_->leader.book().orders}));
  if (over_ && traces()) say(to_text(VolumeLedger{leader_.ledger.copies}));
  return violations_;
}

}  // namespace terrace::simulation
