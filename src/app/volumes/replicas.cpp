#include "app/volumes/replicas.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "compose/labels.h"
#include "compose/official_images.h"

namespace terrace::inline app {

namespace {

// A copy whose services are all gone counts, too: the service may have been renamed.
bool has_several_copies(const VolumeUser& user, const AppServices& services, const VolumeLedger& ledger) {
  const auto is_another = [&](const auto& each) { return services.contains(each.first); };
  return std::ranges::any_of(user.volumes, [&](const std::string& volume) {
    return 1 < std::ranges::count_if(ledger.copies, [&](const VolumeCopy& copy) {
             if (copy.name != volume || !copy.belongs_to(user.app) || copy.is_empty || copy.services.empty())
               return false;
             return copy.services.contains(user.name) || std::ranges::none_of(copy.services, is_another);
           });
  });
}

}  // namespace

std::set<std::string> choose_sharing(const std::string& app, const Composition& composition,
                                     const VolumeLedger& ledger) {
  const AppServices services = read_services(composition);
  std::set<std::string> sharing;
  const VolumeUsers users = users_in(composition, app, {});
  for (const auto& [name, service] : services) {
    if (service.mode != ServiceMode::kReplicated || service.is_idle()) continue;
    if (service.labels.contains(compose::kColocateLabel)) continue;
    const VolumeUser* user = find_user(users, name);
    if (user == nullptr || !has_several_copies(*user, services, ledger)) sharing.insert(name);
  }
  return sharing;
}

Status<AppProblem> check_sharing(const std::string& app, const Composition& composition, const Scales& scales,
                                 const std::set<std::string>& built) {
  if (composition.sharing.empty()) return {};
  const AppServices services = read_services(composition);
  for (const VolumeUser& user : users_in(composition, app, scales)) {
    const AppService& service = services.at(user.name);
    if (user.replicas < 2 || !user.is_colocated || !composition.sharing.contains(user.name)) continue;
    if (built.contains(user.name) || !compose::is_official_image(service.image)) continue;
    std::set<std::string> written;
    for (const Mount& mount : mounts_in(app, composition, service).mounts) {
      if (mount.holds_data && !mount.is_read_only) written.insert(mount.source);
    }
    if (written.empty()) continue;
    return Failure{AppProblem{
        fmt::format("{} replicas of {} would write to the same files in {}", user.replicas, user.name,
                    fmt::join(written, ", ")),
        fmt::format(
            "{0} is an official image, and two databases corrupt a folder that they share. Keep one replica, or "
            "deploy {1} with one of these under deploy.labels:\n\n"
            "  {2}: \"true\"     # the replicas share the files, on one node\n"
            "  {2}: \"false\"    # each node has its own copy, which starts empty",
            service.image, user.name, compose::kColocateLabel)}};
  }
  return {};
}

std::map<std::string, std::string> separate_copies_warnings(const std::string& app, const Composition& composition,
                                                            const Scales& scales) {
  const AppServices services = read_services(composition);
  std::map<std::string, std::string> warnings;
  for (const VolumeUser& user : users_in(composition, app, scales)) {
    if (user.wanted_nodes() == 1 || services.at(user.name).labels.contains(compose::kColocateLabel)) continue;
    const std::string remedy =
        user.per_node < user.replicas
            ? "A port in host mode or max_replicas_per_node keeps them apart. For one copy on one node, remove that"
            : fmt::format("For one copy on one node, deploy it with the label {}: \"true\"", compose::kColocateLabel);
    warnings[user.name] = fmt::format(
        "The replicas of {} get a separate copy of {} on each node, and a new copy is empty. {}. If separate copies "
        "are meant, give it {}: \"false\" under deploy.labels.",
        user.name, fmt::join(user.volumes, ", "), remedy, compose::kColocateLabel);
  }
  return warnings;
}

}  // namespace terrace::inline app
