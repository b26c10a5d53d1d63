#include "node/apps/deploy/rollback.h"

#include <algorithm>

#include <fmt/format.h>

#include "app/volumes/users.h"
#include "compose/official_images.h"
#include "node/apps/tasks/volumes.h"

namespace terrace::node {

namespace {

// A service that is still starting, and has not crashed, may be converting its files right now. The error of one whose
// container has begun may be its node's, such as a reboot.
bool may_be_kept(const AppRecord& record, const ServiceView& service) {
  const bool is_blameless = service.why.empty() || (service.tried && !service.has_crashed && !service.crash_loop);
  const bool starts_well = service.phase == ServicePhase::kStarting && is_blameless;
  return compose::is_official_image(service.image) && service.name != record.failed_service && service.desired > 0 &&
         (service.phase == ServicePhase::kRunning || starts_well);
}

std::set<std::string> written_volumes(const std::string& app, const ReadVersion& version, const AppService& service) {
  return written_volumes_of(mounts_in(app, version.composition, service));
}

// Returns the service of the good version that would take the place of `name`, or an empty string. One with other
// volumes finds its files as it has left them.
std::string predecessor_of(const std::string& app, const ReadVersion& good, const ReadVersion& next,
                           const std::string& name) {
  const AppServices before = read_services(good.composition), after = read_services(next.composition);
  const std::set<std::string> volumes = written_volumes(app, next, after.at(name));
  for (const auto& [other, service] : before) {
    const std::set<std::string> old = written_volumes(app, good, service);
    const bool is_renamed = !before.contains(name) && !after.contains(other) && !service.is_idle();
    if (other == name && old.empty() && !volumes.empty()) return other;
    if ((other == name || is_renamed) && overlap(old, volumes)) return other;
  }
  return {};
}

// It may be loading its init scripts, which it never repeats. One that replaces another must not run next to that.
bool is_added_database(const std::string& app, const AppServices& before, const ReadVersion& next,
                       const AppServices& after, const std::string& name) {
  return !before.contains(name) && !written_volumes(app, next, after.at(name)).empty() &&
         std::ranges::all_of(before, [&](const auto& each) { return after.contains(each.first); });
}

}  // namespace

std::vector<ServiceView> services_ahead(const AppRecord& record, std::vector<ServiceView> services) {
  std::erase_if(services, [&](const ServiceView& each) {
    return !each.has_volumes || each.version == record.good.version || each.phase == ServicePhase::kStopped;
  });
  return services;
}

bool has_undecided_service(const AppRecord& record, const std::vector<ServiceView>& ahead, Duration now) {
  return std::ranges::any_of(ahead, [&](const ServiceView& each) {
    return may_be_kept(record, each) && !record.excused.contains(each.name) &&
           (each.phase == ServicePhase::kStarting || now < each.watched_until);
  });
}

RollbackChoice choose_rollback(const std::string& app, const AppRecord& record, const std::vector<ServiceView>& ahead,
                               const std::map<std::string, ReadVersion>& versions) {
  const ReadVersion& good = versions.at(record.good.version);
  const AppServices before = read_services(good.composition);
  RollbackChoice choice;
  for (const ServiceView& each : ahead) {
    if (!versions.contains(each.version)) continue;
    const ReadVersion& next = versions.at(each.version);
    const AppServices after = read_services(next.composition);
    if (!after.contains(each.name)) continue;
    if (may_be_kept(record, each) && is_added_database(app, before, next, after, each.name))
      choice.kept[each.name] = {&next, each.name};
    const std::string name = predecessor_of(app, good, next, each.name);
    if (name.empty()) continue;
    if (may_be_kept(record, each)) {
      choice.kept[name] = {&next, each.name};
    } else if (good.version.pinned_image(name).value_or(before.at(name).image) !=
               next.version.pinned_image(each.name).value_or(after.at(each.name).image)) {
      choice.reverted.insert(name);
    }
  }
  return choice;
}

std::string old_image_advice(const AppRecord& record, const std::string& service) {
  return fmt::format(
      "{0} does not start on its old image. The image of version {1} may have converted the files in its volume. To go "
      "forward, keep the new image of {0} in your files, correct the first failure, and deploy again.",
      service, record.failed);
}

}  // namespace terrace::node
