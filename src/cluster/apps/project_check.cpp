#include "cluster/apps/project_check.h"

#include <algorithm>

#include <fmt/format.h>

#include "app/admission/admission.h"
#include "app/stop_order.h"
#include "app/volumes/replicas.h"
#include "cluster/account/listed_applications.h"
#include "cluster/apps/apps.h"

namespace terrace::cluster {

namespace {

constexpr const char* kDefaultVpc = "10.10.0.0/16";

struct ListingNeed {
  std::string reason = {};  // empty if the application needs no listing
  bool is_certain = false;
};

// A build whose image has a name may not be needed: a registry may have that image.
ListingNeed listing_need(const LocalApp& app) {
  ListingNeed need;
  for (const auto& [key, volume] : app::read_volumes(app.name, app.package.composition)) {
    if (volume.is_shared) return {"has a shared volume", true};
  }
  for (const auto& [service, build] : app.package.builds.services) {
    if (build.image.empty()) need = {"is built", need.is_certain || build.official_image.empty()};
  }
  return need;
}

// A deploy may refuse the project for it, so it comes before the other warnings.
void warn_of_refusal(LocalApp& app, const AppProblem& problem) {
  app.package.warnings.insert(app.package.warnings.begin(), problem.summary + ". " + problem.detail);
}

// Only cluster.tfvars tells whether the application has host_access.
Status<AppProblem> check_as_listed(LocalApp& app, const Values* values) {
  ListingNeed need = listing_need(app);
  for (const ListedEntry& entry : values == nullptr ? std::vector<ListedEntry>() : listed_entries(*values)) {
    if (entry.name == app.name && entry.has_host_access) return {};
    if (entry.name == app.name) need = {"is in cluster.tfvars", true};
  }
  if (need.reason.empty()) return {};
  const ListedApps listed = {{app.name, {"role", "registry.invalid/cluster/" + app.name, "logs", ""}}};
  const Status<AppProblem> admitted = app::admit(app.name, app.package.composition, {.applications = &listed});
  if (admitted.ok()) return {};
  const AppProblem problem{admitted.error().summary,
                           fmt::format("{} {}, so it is listed. {}", app.name, need.reason, admitted.error().detail)};
  if (values != nullptr && need.is_certain) return Failure{problem};
  warn_of_refusal(app, problem);
  return {};
}

}  // namespace

Result<LocalApp, AppProblem> check_project(const AppFolder& folder, const Variables& variables, const Values* values) {
  TRY(folder.check_input(variables));
  LocalApp app = TRY(
      folder.read(folder.new_name(variables), variables, values == nullptr ? "" : values->text("container_network")));
  const Scales none;
  app::AdmissionFacts facts{.scales = &none};
  for (const auto& [name, build] : app.package.builds.services) facts.built.insert(name);
  app.package.composition.sharing = app::choose_sharing(app.name, app.package.composition, {});
  TRY(app::admit(app.name, app.package.composition, facts));
  for (const auto& [name, warning] : app::separate_copies_warnings(app.name, app.package.composition, none))
    app.package.warnings.push_back(warning);
  std::ranges::move(app::behind_proxy_warnings(app.package.composition), std::back_inserter(app.package.warnings));
  std::ranges::move(app::cut_grace_warnings(app.package.composition, values != nullptr && values->has_spot_workers()),
                    std::back_inserter(app.package.warnings));
  TRY(check_as_listed(app, values));
  // A deploy leaves a network or a port alone that the application has already.
  app::TakenAddresses taken = taken_addresses(values == nullptr ? Values() : *values);
  if (values == nullptr) {
    taken.blocks[kDefaultVpc] = "the default vpc_cidr";
    taken.has_dns_port = true;
  }
  for (const AppProblem& each : app::address_conflicts(app.name, app.package.composition, {}, taken))
    warn_of_refusal(app, each);
  return app;
}

}  // namespace terrace::cluster
