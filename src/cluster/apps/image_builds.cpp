#include "cluster/apps/image_builds.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "app/admission/image_fit.h"
#include "app/registry/built_tags.h"
#include "app/registry/ecr_login.h"
#include "base/json_fields.h"
#include "cluster/apps/app_listing.h"
#include "cluster/apps/secrets.h"
#include "compose/syntax.h"

namespace terrace::cluster {

namespace {

using Json = nlohmann::json;

// Returns the images that terrace has built for the running version.
PinnedImages built_images(const Apps& apps, const DeployPlan& plan) {
  PinnedImages images;
  const ListedApp* listed = apps.listed(plan.app.name);
  if (listed == nullptr || !plan.running) return images;
  for (const auto& [name, service] : app::read_services(plan.running->composition)) {
    if (service.image.starts_with(listed->repository + "@")) images[name] = service.image;
  }
  return images;
}

// Returns whether the cluster has pulled an image of that repository for the running version.
bool has_pulled_from(const DeployPlan& plan, const std::string& image) {
  return plan.running &&
         std::ranges::any_of(plan.running->stored.version.images.value_or(PinnedImages()), [&](const auto& each) {
           return compose::repository_of(each.second) == compose::repository_of(image);
         });
}

// Returns whether it has pulled this very tag.
bool has_pulled(const DeployPlan& plan, const std::string& image) {
  return plan.running && has_pulled_from(plan, image) &&
         std::ranges::any_of(app::read_services(plan.running->composition),
                             [&](const auto& each) { return each.second.image == image; });
}

Result<RegistryLogin> log_in(const Apps& apps, const std::string& repository) {
  app::Login login = TRY(apps.run("Logging in to the registry", app::read_ecr_login(apps.cluster.aws().client())));
  return RegistryLogin{app::registry_of(repository), std::move(login.credentials)};
}

Result<bool> can_pull(Apps& apps, const Buildx& buildx, const DeployPlan& plan, const std::string& service) {
  const std::string& image = plan.app.package.builds.services.at(service).image;
  const ListedApp* listed = apps.listed(plan.app.name);
  if (listed != nullptr && listed->is_in_cluster_registry(image)) {
    const Result<RegistryLogin> login = log_in(apps, image);
    if (!login.ok() && login.error().code == Error::kDenied) return true;  // and so is a push
    if (!login.ok()) return Failure{login.error()};
    return TRY(buildx.look_up(image, *login)) != Buildx::Presence::kMissing;
  }
  if (has_pulled(plan, image)) return true;
  const Buildx::Presence presence = TRY(buildx.look_up(image, std::nullopt));
  // A registry that denies the operator may let the cluster in.
  if (presence != Buildx::Presence::kMissing && has_pulled_from(plan, image)) return true;
  if (presence == Buildx::Presence::kDenied) return has_login(apps, image, listed == nullptr);
  if (presence != Buildx::Presence::kUnknown) return presence == Buildx::Presence::kPresent;
  if (built_images(apps, plan).contains(service)) return false;
  apps.reporter.caution(fmt::format("docker buildx can't tell whether {} can be pulled.", image));
  return true;
}

// An application that is not listed runs the official images that it names, as with version 0.2. Once it is listed, or
// must be, it builds them. So these are all of its builds, or none.
Result<bool> runs_official_images(const Apps& apps, const Buildx& buildx, const DeployPlan& plan) {
  if (apps.listed(plan.app.name) != nullptr || TRY(lacks_database(apps, plan.app))) return false;
  std::set<std::string> images;
  for (const std::string& service : plan.builds)
    images.insert(plan.app.package.builds.services.at(service).official_image);
  if (images.contains("")) return false;
  for (const std::string& image : images) {
    if (has_pulled(plan, image)) continue;
    const Buildx::Presence presence = TRY(buildx.look_up(image, std::nullopt));
    if (presence == Buildx::Presence::kMissing || presence == Buildx::Presence::kDenied) return false;
    if (presence == Buildx::Presence::kUnknown)
      apps.reporter.caution(fmt::format("docker buildx can't tell whether {} can be pulled.", image));
  }
  return true;
}

// Without a recent report, the workers' instance types tell the architectures.
Result<std::set<std::string>> worker_platforms(const Apps& apps, const AppsReport& report) {
  std::set<std::string> names = apps.is_recent(report) ? report.architectures : std::set<std::string>();
  if (names.empty()) {
    Json params{{"AutoScalingGroupNames", Json::array({apps.cluster.values.name + "-worker"})}};
    const Json found =
        TRY(apps.run("Reading the workers' architecture",
                     apps.cluster.aws().client().call("autoscaling", "DescribeAutoScalingGroups", std::move(params))));
    for (const Json& group : list_at(found, "AutoScalingGroups")) {
      for (const Json& instance : list_at(group, "Instances")) {
        const std::string type = text_at(instance, "InstanceType");
        if (!type.empty()) names.insert(app::registry_name(architecture_of_type(type)));
      }
    }
  }
  if (names.empty())
    return refuse("The cluster has no worker to build for", "Run \"terrace up worker\", or add -platform=linux/amd64.");
  std::set<std::string> platforms;
  for (const std::string& name : names) platforms.insert("linux/" + name);
  return platforms;
}

Status<> use_images(LocalApp& app, const PinnedImages& images) {
  TRY(checked(app::set_images(app.name, app.package, images)));
  app.version = version_of(app.package.files);
  return {};
}

}  // namespace

Status<> choose_builds(Apps& apps, const Buildx& buildx, const BuildOptions& options, DeployPlan& plan) {
  compose::Warnings warnings;
  std::map<std::string, bool> is_pulled;  // by image
  for (const auto& [service, build] : plan.app.package.builds.services) {
    if (!options.builds_all && !build.image.empty() && !is_pulled.contains(build.image))
      is_pulled[build.image] = TRY(can_pull(apps, buildx, plan, service));
    if (is_pulled[build.image]) {
      warnings.add(
          {compose::Weight::kNote, "[{who} {runs|run} {what} as it was pushed]. To build {what:it|them}, add -build."},
          {service, {build.image}});
      continue;
    }
    if (build.problem) return refused(*build.problem);
    plan.builds.insert(service);
  }
  const bool is_unbuilt = !options.builds_all && !plan.builds.empty() && TRY(runs_official_images(apps, buildx, plan));
  for (const std::string& service : plan.builds) {
    const compose::Build& build = plan.app.package.builds.services.at(service);
    if (is_unbuilt)
      warnings.add({compose::Weight::kBreaks,
                    "{who} {is|are} not built, and {runs|run} {what} from Docker Hub, because {also} is not listed. To "
                    "build {it|them}, add -build."},
                   {service, {build.official_image}, "", {plan.app.name}});
    if (!is_unbuilt && !build.image.empty()) warnings.merge(build.warnings);
  }
  for (const auto& [weight, text] : warnings.list())
    weight == compose::Weight::kNote ? apps.reporter.note(text) : plan.warn(apps.reporter, text);
  if (is_unbuilt) plan.builds.clear();
  return {};
}

Status<> use_running_images(const Apps& apps, DeployPlan& plan) {
  if (plan.builds.empty()) return {};
  const PinnedImages built = built_images(apps, plan);
  PinnedImages images;
  for (const std::string& service : plan.builds)
    images[service] = built.contains(service) ? built.at(service) : apps.listed(plan.app.name)->repository;
  return use_images(plan.app, images);
}

Status<> build_images(Apps& apps, const Buildx& buildx, const BuildOptions& options, DeployPlan& plan) {
  const std::string& repository = apps.listed(plan.app.name)->repository;
  Bake bake{plan.app.name, plan.folder, plan.app.package.builds, {}, options.platforms, TRY(log_in(apps, repository))};
  if (bake.platforms.empty()) bake.platforms = TRY(worker_platforms(apps, plan.report));
  PinnedImages before = built_images(apps, plan);
  std::map<Json, std::string> builders;  // the first service with each definition
  for (const std::string& service : plan.builds) {
    if (builders.emplace(bake.builds.services.at(service).definition, service).second)
      bake.targets[service] = {repository + ":" + app::built_tag(apps.cluster.aws_time(), service), before[service]};
  }
  apps.reporter.note(fmt::format("Building {} for {}", fmt::join(plan.builds, ", "), fmt::join(bake.platforms, ", ")));
  const std::map<std::string, std::string> digests = TRY(buildx.bake(bake));
  PinnedImages images;
  for (const std::string& service : plan.builds)
    images[service] = repository + "@" + digests.at(builders.at(bake.builds.services.at(service).definition));
  return use_images(plan.app, images);
}

}  // namespace terrace::cluster
