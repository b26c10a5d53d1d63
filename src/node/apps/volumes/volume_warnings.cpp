#include "node/apps/volumes/volume_warnings.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "app/volumes/copies.h"
#include "app/volumes/image_volumes.h"
#include "compose/image_settings.h"
#include "compose/labels.h"
#include "node/apps/volumes/first_starts.h"
#include "node/apps/volumes/rollout.h"

namespace terrace::node {

namespace {

void explain_image_volumes(ServiceView& service, const VolumeView& view, const std::string& app) {
  const auto own = std::ranges::find(view.docker.services, app + "_" + service.name, &Service::full_name);
  if (own == view.docker.services.end()) return;
  std::set<std::string> paths = image_volumes_of(view.reports, own->full_name);
  std::erase_if(paths, [&](const std::string& path) { return is_disposable_path(own->labels, path); });
  if (paths.empty()) return;
  const bool is_single = !own->is_global() && wanted_replicas(*own) <= 1;
  service.warnings[warning_code::kImageVolume] = fmt::format(
      "{} has files in {}, a VOLUME of its image. They are in no backup, and its next task starts without them. "
      "Copy them out with \"terrace apps exec\"{}. If the files don't matter, give the service the label {}: \"{}\" "
      "under deploy.",
      service.name, fmt::join(paths, ", "),
      is_single ? ". The next deploy stops for them, and says how to get them into a volume"
                : ", and then mount a volume at exactly that path",
      compose::kDisposablePathsLabel, fmt::join(paths, ","));
}

void explain_obstacle(ServiceView& service, const VolumeLedger& ledger, const std::string& app,
                      const Obstacle& obstacle) {
  const bool is_missing = obstacle.kind == Obstacle::kMissingData;
  const char* code = is_missing ? warning_code::kVolumeLost : warning_code::kUnplaced;
  std::string advice = obstacle.command.empty() ? "" : fmt::format(" Run \"{}\".", obstacle.command);
  if (is_missing && !advice.empty()) advice = fmt::format(R"( To restore the data, run "{}".)", obstacle.command);
  if (is_missing) advice += fmt::format(R"( To go on without it, run "{}".)", create_command(app, obstacle.volumes));
  for (const VolumeCopy& copy : ledger.copies) {
    if (is_missing && copy.is_found && obstacle.volumes.contains(copy.name))
      advice += fmt::format(" The tasks then get the copy of {} that is still on {}.", copy.name, copy.place.name);
  }
  service.warnings[code] =
      fmt::format("Tasks of {} wait, because {}.{}", fmt::join(obstacle.services, ", "), obstacle.why, advice);
  if (is_missing) service.commands[code] = create_command(app, obstacle.volumes);
  if (!obstacle.command.empty()) service.commands[code] = obstacle.command;
  const bool can_restore = is_missing && !obstacle.command.empty();
  if (service.running < service.desired) service.why = (can_restore ? "waiting for a restore: " : "") + obstacle.why;
}

void explain_split(ServiceView& service, const VolumeLedger& ledger, const std::string& app,
                   const std::string& volume) {
  std::vector<std::string> places, commands;
  for (const VolumeCopy* copy : copies_of(ledger, app, volume)) {
    if (copy->services.empty()) continue;
    places.push_back(fmt::format("{} on {}", fmt::join(services_of(*copy), " and "), copy->place.name));
    commands.push_back(fmt::format("\"terrace apps volumes delete -node={} {}\"", copy->place.name, volume));
  }
  service.warnings[warning_code::kVolumeSplit] = fmt::format(
      "These services have different copies of {}: {}. Take a backup, and delete the copy that you don't need, with "
      "{}. Its services then get the other one.",
      volume, fmt::join(places, ", "), fmt::join(commands, " or "));
  service.commands[warning_code::kVolumeSplit] = "terrace apps volumes";
}

void explain_copies(ServiceView& service, const VolumeUser& user, const VolumeView& view, const VolumeLedger& ledger) {
  const bool waits = service.phase == ServicePhase::kStarting && service.running < service.desired;
  if (const std::set<std::string> cut_off = cut_off_volumes(ledger, {user}); !cut_off.empty())
    service.warnings[warning_code::kCutOff] = cut_off_advice(user.app, view.records, cut_off);
  for (const std::string& volume : user.volumes) {
    if (!user.is_colocated && is_named_volume(volume)) service.separate_volumes.insert(volume);
    if (is_split(ledger, user.app, volume)) explain_split(service, ledger, user.app, volume);
    for (const VolumeCopy* copy : copies_of(ledger, user.app, volume)) {
      if (!copy->loss.empty() && service.volume_loss.find(copy->loss) == std::string::npos)
        service.volume_loss += (service.volume_loss.empty() ? "" : " ") + copy->loss;
      if (!waits || !copy->services.contains(user.name)) continue;
      if (copy->is_lost()) {
        service.why = fmt::format("waiting for {}, which was on {} and is lost", volume, copy->place.name);
      } else if (const KeptDisk* disk = view.disk_of(copy->place);
                 view.reach(copy->place).is_away() || (disk != nullptr && disk->is_away())) {
        service.why = fmt::format("waiting for the disk of {}, which has {} and goes to another node", copy->place.name,
                                  fmt::join(user.volumes, ", "));
      } else if (!view.reach(copy->place).is_ready()) {
        const bool is_safe = view.disks != nullptr && view.disks->at_risk(copy->place.name, user.volumes).empty();
        service.why =
            fmt::format("waiting for the node {0}, which has {1}. To {2}, run \"terrace autorepair replace {0}\"",
                        view.reach(copy->place).instance, fmt::join(user.volumes, ", "),
                        is_safe ? "bring its disk to a new node" : "give up that node and its data");
      }
    }
  }
}

}  // namespace

void explain_volumes(AppReport& app, const VolumeView& view, const VolumeLedger& ledger,
                     const std::vector<Obstacle>& obstacles) {
  const VolumeUsers users = users_in(view.docker.services, app.name);
  for (const Obstacle& each : obstacles) app.awaited_volumes.insert(each.volumes.begin(), each.volumes.end());
  for (const VolumeCopy& copy : ledger.copies) {
    if (copy.app == app.name && copy.is_lost() && volumes_of(users).contains(copy.name))
      app.awaited_volumes.insert(copy.name);
    if (copy.belongs_to(app.name) && copy.is_live() && copy.first_start == FirstStart::kCutOff)
      app.cut_off_volumes.insert(copy.name);
  }
  const std::map<std::string, std::string> filling = filling_services(ledger, view.docker, app.name);
  for (ServiceView& service : app.services) {
    explain_image_volumes(service, view, app.name);
    if (filling.contains(service.name) && service.why.empty())
      service.why =
          fmt::format("its first start on {} goes on until its health check passes", filling.at(service.name));
    if (const VolumeUser* user = find_user(users, service.name)) explain_copies(service, *user, view, ledger);
    for (const Obstacle& obstacle : obstacles) {
      if (obstacle.services.contains(service.name)) explain_obstacle(service, ledger, app.name, obstacle);
    }
  }
}

}  // namespace terrace::node
