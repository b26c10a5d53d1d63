#include "cluster/apps/data/volumes.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "app/volumes/users.h"
#include "cluster/apps/cancel.h"
#include "cluster/apps/data/backups.h"
#include "cluster/apps/shared_data.h"
#include "cluster/data_requests.h"

namespace terrace::cluster {

namespace {

using CopyReports = std::vector<VolumeReport>;

// For a command that names no application. It must not guess one.
std::string name_among(const CopyReports& copies, const std::string& given) {
  if (std::ranges::count(copies, given, &VolumeReport::name) > 0) return given;
  const std::string app = given.substr(0, given.find(':'));
  std::set<std::string> names;
  for (const VolumeReport& each : copies) {
    if (each.app == app && app != given) names.insert(each.name);
  }
  return whole_volume_name(app, given, names);
}

Result<CopyReports> selected_copies(CopyReports copies, const std::string& volume, const std::string& node) {
  std::set<std::string> meant;
  for (const VolumeReport& each : copies) {
    if (each.name == each.app + "_" + volume) meant.insert(each.app + ":" + volume);
  }
  std::erase_if(copies, [&](const VolumeReport& each) {
    return each.name != volume || (!node.empty() && each.instance != node);
  });
  if (!copies.empty()) return copies;
  if (!meant.empty())
    return refuse("The volume " + volume + " needs the name of its application",
                  fmt::format("Write {}.", fmt::join(meant, " or ")));
  return refuse("There is no volume " + volume + (node.empty() ? "" : " on " + node),
                "To list them, run \"terrace apps volumes\".");
}

std::string copy_lines(const CopyReports& copies) {
  std::string text;
  for (const VolumeReport& each : copies) {
    text += fmt::format("  {} has {}{}{}{}, {}\n", each.instance, each.name, each.app.empty() ? "" : " of " + each.app,
                        each.bytes ? " (" + size_text(*each.bytes) + ")" : "",
                        each.services.empty() ? "" : fmt::format(" for {}", fmt::join(each.services, " and ")),
                        each.backed_up == 0 ? "without a backup" : "with a backup");
  }
  return text;
}

Failure<Error> needs_node(const CopyReports& copies) {
  return refuse(copies.front().name + " has several copies", copy_lines(copies) + "\nName one with -node=INSTANCE.");
}

Status<> check_deletable(const VolumeReport& copy, const std::string& app, bool is_selected) {
  if (copy.is_lost) return {};
  const bool is_listed = copy.is_supported || copy.is_found || copy.state == CopyState::kObsolete;
  if (!is_listed || app.empty() || !app::is_named_volume(copy.name))
    return refuse(
        copy.name + " can't be deleted by this command",
        fmt::format("It is a bind mount, or belongs to no application. Delete it on its node: \"terrace ssh {}\".",
                    copy.instance));
  if (copy.is_tied)
    return refuse(fmt::format("Another application, a global service or another mount uses the files of {} on {}",
                              copy.name, copy.instance),
                  "Remove that one first.");
  if (!copy.is_used || (copy.is_split && is_selected)) return {};
  return refuse(fmt::format("{} uses {}", copy.app, copy.name),
                fmt::format("Scale its services to 0, or run \"terrace apps remove {}\".", copy.app));
}

// Returns the sentence for a volume whose files are not Docker's own, or an empty string.
Result<std::string> staying_files(const Apps& apps, const DataRequest& request) {
  const std::optional<app::StorageUse> use = TRY(find_stored_volume(apps, request.app, request.volume));
  if (!use || !use->has_driver) return std::string();
  return fmt::format("terrace forgets only the name. The files stay {}.",
                     use->storage.kind == app::Storage::kVolume ? "with its driver" : "in " + use->storage.path);
}

// Returns the last move of the volume that waits or runs, if it is the wanted one. `node` may be empty.
Result<std::optional<JobName>> same_move(const Apps& apps, const AppsReport& report, const std::string& volume,
                                         const std::string& node, const std::string& target) {
  const CopyReports& copies = report.data.value().volumes;
  const auto copy = std::ranges::find(copies, volume, &VolumeReport::name);
  std::optional<JobName> same;
  if (copy == copies.end() || (node.empty() && std::ranges::count(copies, volume, &VolumeReport::name) > 1))
    return same;
  std::vector<PendingRequest> requests = report.requests;
  std::ranges::move(TRY(unreported_requests(apps, report, copy->app)), std::back_inserter(requests));
  for (const PendingRequest& each : requests) {
    if (each.kind != to_string(DataJobKind::kMove) || each.subject != volume) continue;
    same.reset();
    if (!each.is_stopping && each.target == target && (node.empty() || each.node == node))
      same = JobName{each.app, each.id};
  }
  return same;
}

// Sends a deploy that may go on with these volumes as they are. Returns its ID.
Result<std::string> deploy_with(Apps& apps, const AppReport& report, const std::set<std::string>& volumes,
                                bool was_refused, const std::string& how) {
  const std::string& app = report.name;
  warn_of_half_restored(apps.reporter, &report);
  const DesiredApp refused = TRY(apps.read_desired(app));
  return apps.send_change(app, apps.new_change("deploy", how), [&](const DesiredApp& expected) -> Result<AppChange> {
    if (expected.request != report.request || refused.request != report.request)
      return refuse(app + " has got another operation meanwhile", fmt::format("Run \"terrace apps status {}\".", app));
    const DesiredApp& target = was_refused ? refused : expected;
    const AppChange same = change_between(expected, target);
    return AppChange{.version = NewVersion{.name = target.version, .migrates = true, .empty_volumes = volumes},
                     .scales = same.scales,
                     .unscaled = same.unscaled};
  });
}

}  // namespace

std::string whole_volume_name(const std::string& app, const std::string& given, const std::set<std::string>& names) {
  if (names.contains(given)) return given;
  const std::string key = given.starts_with(app + ":") ? given.substr(app.size() + 1) : given;
  if (names.contains(app + "_" + key)) return app + "_" + key;
  return names.contains(key) ? key : given;
}

std::vector<VolumeReport> all_volumes(const AppsReport& report) {
  const DataReport data = report.data.value_or(DataReport());
  std::vector<VolumeReport> volumes = data.volumes;
  NodeVolumes known = data.obsolete;
  for (const VolumeReport& each : volumes) known[each.instance].insert(each.name);
  for (const auto& [instance, names] : report.volumes.value_or(NodeVolumes())) {
    for (const std::string& name : names) {
      if (!known[instance].contains(name)) volumes.push_back({name, "", instance});
    }
  }
  return volumes;
}

Result<JobName> request_deletion(Apps& apps, const std::string& name, const std::string& node, Consent consent) {
  const AppsReport report = TRY(data_report(apps, false));
  CopyReports all = all_volumes(report);
  std::ranges::copy_if(report.data.value().leftovers, std::back_inserter(all),
                       [&](const VolumeReport& each) { return each.state == CopyState::kObsolete && !node.empty(); });
  const std::string volume = name_among(all, name);
  CopyReports copies = TRY(selected_copies(all, volume, node));
  const bool is_lost = std::ranges::any_of(copies, &VolumeReport::is_lost);
  // Docker remembers tasks on nodes whose volumes are empty or gone.
  const auto is_known = [](const VolumeReport& each) { return each.is_found || !each.app.empty(); };
  const bool has_known = std::ranges::any_of(copies, is_known);
  std::erase_if(copies,
                [&](const VolumeReport& each) { return each.is_lost != is_lost || is_known(each) != has_known; });
  DataRequest request{.kind = node.empty() ? DataJobKind::kDelete : DataJobKind::kErase,
                      .app = std::ranges::max(copies, {}, &VolumeReport::app).app,
                      .volume = volume};
  for (const VolumeReport& each : all) {
    if (request.app.empty() && each.name == volume) request.app = each.app;
  }
  for (const VolumeReport& each : copies) request.instances.insert(each.instance);
  for (const VolumeReport& each : copies) {
    const bool is_foreign = !each.is_found && each.app != request.app;
    if (request.instances.size() > 1 && !is_lost && (each.is_used || is_foreign)) return needs_node(copies);
    TRY(check_deletable(each, request.app, !node.empty()));
  }
  const std::string staying = is_lost ? "" : TRY(staying_files(apps, request));
  const std::string what = is_lost ? "It is lost. The tasks that wait for a restore then start without its data."
                                   : (staying.empty() ? "This deletes its files:" : staying) + "\n" +
                                         copy_lines(copies) + "Its backups stay, but no later deploy waits for them." +
                                         (copies.front().is_used ? " Its services restart with the other copy." : "");
  TRY(consent.allow(apps.cluster.values, {.summary = fmt::format("Deleting {} needs -allow-data-loss", volume),
                                          .cause = what,
                                          .is_always_protected = true}));
  TRY(consent.ask(apps.reporter,
                  {"Deletion", fmt::format("Do you really want to delete {} of {}?", volume, request.app), what,
                   apps.cluster.values.name}));
  if (consent.auto_approve) apps.reporter.note(staying);
  std::string id = TRY(request_data_job(apps.cluster, apps.reporter, request));
  return JobName{request.app, std::move(id)};
}

Result<JobName> request_move(Apps& apps, const std::string& name, const std::string& node, const std::string& target) {
  const AppsReport report = TRY(data_report(apps, true));
  const std::string volume = name_among(report.data.value().volumes, name);
  if (std::optional<JobName> same = TRY(same_move(apps, report, volume, node, target))) {
    apps.reporter.say(fmt::format("{} is already being moved to {}.", volume, target));
    return std::move(*same);
  }
  const CopyReports copies = TRY(selected_copies(report.data.value().volumes, volume, node));
  if (copies.size() > 1 && node.empty()) return needs_node(copies);
  const VolumeReport& copy = copies.front();
  if (copy.instance == target)
    return refuse(fmt::format("{} is on {} already", volume, target), "Nothing was changed.");
  if (!copy.is_movable)
    return refuse(fmt::format("{} can't move from {}", volume, copy.instance),
                  copy.is_lost ? fmt::format("It is lost. Run \"terrace apps restore {} -lost\".", copy.app)
                  : !copy.is_supported || !app::is_named_volume(copy.name)
                      ? "Only the named volumes that terrace has placed can move."
                      : "Its node is not ready, or another application, a global service or another mount uses a "
                        "volume of its services. Run \"terrace apps volumes\".");
  const DataRequest request{
      .kind = DataJobKind::kMove, .app = copy.app, .instance = copy.instance, .volume = volume, .target = target};
  std::string id = TRY(request_data_job(apps.cluster, apps.reporter, request));
  return JobName{copy.app, std::move(id)};
}

Result<AppRequest> create_volumes(Apps& apps, const std::string& app, const std::set<std::string>& names) {
  const AppsReport all = TRY(data_report(apps, false));
  const AppReport report = TRY(apps.report_of(all, app));
  std::set<std::string> known = report.awaited_volumes, volumes;
  known.insert(report.missing_volumes.begin(), report.missing_volumes.end());
  for (const std::string& name : names) volumes.insert(whole_volume_name(app, name, known));
  const bool was_refused = std::ranges::includes(report.missing_volumes, volumes);
  for (const std::string& volume : volumes) {
    if (known.contains(volume)) continue;
    return refuse(fmt::format("{} does not wait for a volume {}", app, volume),
                  fmt::format("A deploy creates new volumes by itself. Run \"terrace apps status {}\".", app));
  }
  std::string how = fmt::format("with an empty {}", fmt::join(volumes, ", "));
  for (const VolumeReport& each : all.data.value().volumes) {
    if (each.is_lost || !volumes.contains(each.name) || !app::is_named_volume(each.name)) continue;
    how = fmt::format("without the lost data of {}", fmt::join(volumes, ", "));
    apps.reporter.caution(
        fmt::format("{} has another copy of {}, which can take the place of the lost one.", each.instance, each.name));
  }
  const std::string id = TRY(deploy_with(apps, report, volumes, was_refused, how));
  return AppRequest{app, id, fmt::format("Deploying {} {}. Other volumes and backups stay", app, how)};
}

Result<AppRequest> keep_volumes(Apps& apps, const std::string& app, const std::set<std::string>& names) {
  const AppReport report = TRY(apps.report_of(TRY(data_report(apps, false)), app));
  std::set<std::string> volumes;
  for (const std::string& name : names) {
    const std::string volume = whole_volume_name(app, name, report.cut_off_volumes);
    if (!report.cut_off_volumes.contains(volume))
      return refuse(fmt::format("{} has no volume {} whose first start was cut off", app, volume),
                    fmt::format("Nothing was changed. Run \"terrace apps status {}\".", app));
    volumes.insert(volume);
  }
  const std::string how = fmt::format("with the present files of {}", fmt::join(volumes, ", "));
  const std::string id = TRY(deploy_with(apps, report, volumes, !report.failed.empty(), how));
  return AppRequest{app, id, fmt::format("Deploying {} {}", app, how)};
}

}  // namespace terrace::cluster
