#include "cluster/apps/app_listing.h"

#include <algorithm>
#include <tuple>

#include <fmt/format.h>
#include <re2/re2.h>

#include "app/admission/admission.h"
#include "app/public_hosts.h"
#include "base/json_fields.h"
#include "base/text.h"
#include "cluster/account/listed_applications.h"
#include "cluster/apps/secrets.h"
#include "cluster/directory/values_file.h"
#include "compose/https_label.h"
#include "compose/syntax.h"

namespace terrace::cluster {

namespace {

// An application that is not listed has no login for the cluster's repositories.
Status<> refuse_images_of_others(const Apps& apps, const app::StackSettings& settings, const DeployPlan& plan) {
  const std::string& app = plan.app.name;
  for (const auto& [name, service] : app::read_services(plan.app.package.composition)) {
    for (const auto& [owner, listed] : settings.applications) {
      if (compose::repository_of(service.image) == listed.repository && !TRY(has_login(apps, listed.repository, true)))
        return refuse(fmt::format("{} can't pull the image of the application {}", name, owner),
                      fmt::format("{} is not listed. If this is the project of {}, add -name={}.", app, owner, owner));
    }
  }
  return {};
}

// Returns the entry that the stack will make, as far as a deploy's checks read it.
ListedApp planned_entry(const Cluster& cluster, const std::string& app, bool has_database) {
  const std::string repository = fmt::format("{}.dkr.ecr.{}.{}/{}/{}", cluster.aws().account_id, cluster.values.region,
                                             cluster.aws().partition().dns_suffix, cluster.values.name, app);
  return {"role", repository, "logs", "", has_database};
}

std::string listing_advice(const MissingListing& missing, const std::string& entry) {
  return fmt::format(
      "Add this entry to applications in cluster.tfvars, next to any others, and run \"terrace up {}\":\n\n"
      "  applications = {{\n    {}\n  }}{}",
      joined(missing.stacks(), " "), entry, missing.needs_database ? "\n  rds_engines = [\"postgres\"]" : "");
}

// The running version counts, too: the swarm leader confines it at once, whether or not the new one follows.
Status<> check_confinement(const MissingListing& missing, const DeployPlan& plan) {
  const ListedApps applications = {{missing.app, missing.entry}};
  const app::AdmissionFacts facts{.applications = &applications};
  PinnedImages built;
  for (const std::string& service : plan.builds) built[service] = missing.entry.repository;
  Status<AppProblem> admitted = app::admit(missing.app, app::with_images(plan.app.package.composition, built), facts);
  std::string remedy = "Remove that setting, and deploy again.";
  if (admitted.ok() && plan.running) {
    admitted = app::admit(missing.app, plan.running->composition, facts);
    remedy = fmt::format(
        "That setting is in the running version, {}, which would fail. Nothing was changed. Run \"terrace apps remove "
        "{}\", which stops it and keeps its volumes, and deploy again.",
        plan.running_name, missing.app);
  }
  if (admitted.ok()) return {};
  const std::string entry = fmt::format("{} = {{ {}host_access = true }}", json_text(missing.app),
                                        missing.needs_database ? "database = true, " : "");
  return refuse(admitted.error().summary,
                fmt::format("{} A listed application is confined: it can't reach its node, or the data of others. {}"
                            "\n\nOr give it host_access, so that whoever can deploy it is root on the workers. {}",
                            missing.reason, remedy, listing_advice(missing, entry)));
}

// The name of a folder may not be the one that the operator has listed.
std::string other_name_advice(const app::StackSettings& settings, const AppsReport& report) {
  for (const auto& [name, listed] : settings.applications) {
    if (find_app(report, name) == nullptr) return fmt::format(" If this is the project of {0}, add -name={0}.", name);
  }
  return {};
}

struct WebPort {
  std::string service;
  int published = 0;
  int target = 0;

  // A project's own proxy goes first.
  auto rank() const { return std::tuple(published == 0, published != 80, target != 80, published); }
};

// The load balancer sends plain HTTP. A port of `expose` counts, too, and so does one for 127.0.0.1.
std::vector<WebPort> web_ports(const app::AppPackage& package) {
  constexpr int kSearchPort = 9200, kTlsPort = 8443;
  std::vector<WebPort> ports;
  for (const auto& [name, service] : app::read_services(package.composition)) {
    if (package.https_proxies.contains(name)) continue;
    for (const app::AppPort& port : service.ports) {
      if (port.protocol == "tcp") ports.push_back({name, port.published, port.target});
    }
    for (const int port : service.exposed) ports.push_back({name, 0, port});
  }
  std::erase_if(ports, [](const WebPort& each) {
    return each.target == 0 || each.target == kSearchPort || each.target == kTlsPort ||
           compose::is_port_of_other_protocol(each.target);
  });
  return ports;
}

}  // namespace

Result<bool> lacks_database(const Apps& apps, const LocalApp& app) {
  const auto is_url = [](const auto& each) { return each.second.parameter == app::kDatabaseSecret; };
  if (std::ranges::none_of(app.package.composition.secrets, is_url) || app.secrets.contains(app::kDatabaseSecret))
    return false;
  const auto stored = apps.read_parameter(apps.parameter_of(app.name, app::kDatabaseSecret));
  if (!stored.ok() && stored.error().code != Error::kDenied) return Failure{stored.error()};
  return stored.ok() && !stored->has_value();
}

Status<> check_listed_name(const std::string& name) {
  constexpr size_t kLongestListedName = 32;
  if (name.size() <= kLongestListedName && RE2::FullMatch(name, "[a-z0-9]+(-[a-z0-9]+)*"))
    return checked(app::check_app_name(name));
  return refuse(fmt::format("Invalid name \"{}\" for a listed application", name),
                "Use up to 32 lower-case letters and digits, with single hyphens between them.");
}

std::string listing_entry(const std::string& app, bool has_database) {
  // HCL reads other names as numbers, or as keywords.
  const bool is_plain = app.front() >= 'a' && !has_word("for null true false", app);
  return fmt::format("{} = {}", is_plain ? app : json_text(app), has_database ? "{ database = true }" : "{}");
}

std::map<std::string, std::string> site_values(const std::vector<std::string>& apps, bool has_database) {
  std::map<std::string, std::string> values = {{"rds_engines", has_database ? R"(["postgres"])" : "[]"}};
  std::vector<std::string> entries;
  entries.reserve(apps.size());
  for (const std::string& app : apps) entries.push_back(listing_entry(app, has_database));
  if (!entries.empty()) values["applications"] = "{ " + joined(entries) + " }";
  return values;
}

std::vector<std::string> MissingListing::stacks() const {
  if (needs_database) return {"rds", kApplicationsStack};
  return {kApplicationsStack};
}

Result<std::optional<MissingListing>> find_missing_listing(const Apps& apps, const DeployPlan& plan) {
  const std::string& app = plan.app.name;
  const std::optional<app::StackSettings>& settings = apps.settings();
  if (!settings && !plan.builds.empty())
    return refuse("These credentials can't build images",
                  "They may not read the cluster's settings. Use an operator's, or a deploy role.");
  if (!settings || apps.listed(app) != nullptr) return std::optional<MissingListing>();
  if (!plan.running) TRY(refuse_images_of_others(apps, *settings, plan));
  const bool needs_database = TRY(lacks_database(apps, plan.app));
  if (plan.builds.empty() && !needs_database) return std::optional<MissingListing>();
  TRY(check_listed_name(app));
  const std::string summary = plan.builds.empty() ? fmt::format("{} has no secret {}", app, app::kDatabaseSecret)
                                                  : app + " has no repository for its images";
  MissingListing missing{
      app, needs_database, planned_entry(apps.cluster, app, needs_database), {Error::kRefused, summary}, ""};
  missing.reason = fmt::format("{} must be listed, so that it gets {}{}{}.{}", app,
                               plan.builds.empty() ? "" : "a repository for its images",
                               !plan.builds.empty() && needs_database ? " and " : "",
                               needs_database ? "a database" : "", other_name_advice(*settings, plan.report));
  if (needs_database)
    missing.reason += fmt::format(" For a database elsewhere, first run \"terrace apps secret set {} {}\".", app,
                                  app::kDatabaseSecret);
  TRY(check_confinement(missing, plan));
  missing.error.detail = missing.reason + " " + listing_advice(missing, listing_entry(app, needs_database));
  return std::optional(std::move(missing));
}

std::optional<std::map<std::string, std::string>> listing_values(Directory& directory, const std::string& text,
                                                                 const MissingListing& missing) {
  std::map<std::string, std::string> values;
  const std::vector<ListedEntry> entries = listed_entries(directory.values());
  if (const auto entry = std::ranges::find(entries, missing.app, &ListedEntry::name); entry != entries.end())
    return entry->has_database || !missing.needs_database ? std::optional(values) : std::nullopt;
  const std::optional<std::string> written = written_value(text, "applications");
  const std::optional<std::string> longer =
      with_entry(written.value_or("{}"), listing_entry(missing.app, missing.needs_database));
  // The others come from the environment, and the file would hide them.
  if (!longer || (!written && !entries.empty())) return std::nullopt;
  values["applications"] = *longer;
  if (!missing.needs_database) return values;
  const bool is_chosen =
      written_value(text, "rds_engines") || directory.was_created("rds") || !directory.can_read("rds");
  std::vector<std::string> engines = is_chosen ? rds_engines(directory.values()) : std::vector<std::string>();
  if (std::ranges::count(engines, "postgres") > 0) return values;
  engines.insert(engines.begin(), "postgres");
  values["rds_engines"] = fmt::format(R"(["{}"])", joined(engines, R"(", ")"));
  return values;
}

std::string propose_public_label(const LocalApp& app, const std::string& domain) {
  if (domain.empty() || app::has_public_services(app.package.composition)) return {};
  const std::vector<WebPort> ports = web_ports(app.package);
  const WebPort best = ports.empty() ? WebPort{"SERVICE"} : std::ranges::min(ports, {}, &WebPort::rank);
  const std::set<std::string>& proxies = app.package.https_proxies;
  return fmt::format(
      "{} has no public address. {}To give it one, add this to its Compose file, and deploy again:\n"
      "  services:\n    {}:\n      deploy:\n        labels:\n          {}: \"{}.{}:{}\"",
      app.name,
      proxies.empty() ? ""
                      : *proxies.begin() +
                            " seems to do HTTPS itself. If it is only a proxy, the label belongs on the service "
                            "behind it. ",
      best.service, compose::kHttpsLabel, app.name, domain, ports.empty() ? "PORT" : std::to_string(best.target));
}

}  // namespace terrace::cluster
