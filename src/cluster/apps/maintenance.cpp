#include "cluster/apps/maintenance.h"

#include <fmt/format.h>

#include "base/age.h"
#include "base/encoding.h"
#include "cluster/apps/project/folder.h"
#include "cluster/wait.h"
#include "node/health/health_nodes.h"

namespace terrace::cluster {

Result<std::string> read_maintenance_page(FileSystem& files, const std::string& path) {
  const char* unreadable = "Cannot read the maintenance page";
  const Failure<Error> too_large = refuse("The maintenance page is too large",
                                          fmt::format("{} has more than {} KiB. Serve its pictures from another host.",
                                                      path, kMaxMaintenancePageBytes >> 10U));
  TRY(check_upload(path));
  if (TRY(on_disk(unreadable, files.info(path))).size > kMaxMaintenancePageBytes) return too_large;
  std::string page = TRY(on_disk(unreadable, files.read(path)));
  if (page.size() > kMaxMaintenancePageBytes) return too_large;
  if (page.empty())
    return refuse("The maintenance page is empty", path + " has no text. For a plain page, omit -page.");
  if (to_utf8(page) != page || page.find('\0') != std::string::npos)
    return refuse("The maintenance page is not UTF-8 text", "Save " + path + " as HTML in UTF-8.");
  return page;
}

Result<std::string> set_maintenance(Apps& apps, const std::string& app, bool is_on, const std::string& page) {
  const AppsReport all = TRY(apps.report());
  const AppReport report = TRY(apps.report_of(all, app));
  if (is_on && report.hosts().empty())
    return refuse(app + " has no public address",
                  "Only a service with the label terrace.https gets a maintenance page.");
  const Change change = apps.new_change("maintenance", is_on ? "on" : "off");
  TRY(apps.edit_changes(app, [&](AppChanges& changes, const AppsReport&) -> Status<> {
    DesiredApp& desired = changes.accepted;
    if (desired.request.empty() || desired.is_removed)
      return refuse(app + " has no operation that could keep the maintenance", "Deploy it again.");
    desired.maintenance = Maintenance{is_on, page, change};
    return {};
  }));
  return change.id;
}

Status<> await_maintenance(Apps& apps, const std::string& app, const std::string& id, Duration timeout) {
  const std::string continues = "The change continues in the cluster. To see why it waits, run \"terrace status\".";
  WaitOptions wait{.timeout = timeout};
  return await_leader(apps.cluster, apps.reporter, wait, continues, [&]() -> Result<Poll> {
    const AppsReport all = TRY(apps.report());
    const AppReport* report = find_app(all, app);
    if (report == nullptr) return refuse(app + " was removed", "Removing an application ends its maintenance.");
    const bool is_seen = report->maintenance_id == id;
    if (is_seen && all.lagging_proxies.empty()) return Poll::kDone;
    const std::optional<Maintenance> latest = as_reported(TRY(apps.read_changes(app)), report).accepted.maintenance;
    if (!latest || latest->change.id != id)
      return fail_with(Error::kConflict, "Somebody else has changed the maintenance of " + app,
                       fmt::format("To see who, run \"terrace apps history {}\".", app));
    const std::string awaited =
        is_seen ? "the proxy of " + node::some_of({all.lagging_proxies.begin(), all.lagging_proxies.end()})
                : "the swarm leader";
    wait.timed_out = {Error::kTimeout, "The change has not reached " + awaited};
    apps.reporter.progress("Waiting for " + awaited);
    return Poll::kWaiting;
  });
}

}  // namespace terrace::cluster
