#include "cluster/apps/new_digests.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "app/volumes/digests.h"
#include "cluster/apps/leader_answer.h"

namespace terrace::cluster {

namespace {

std::string short_digest(const std::string& pinned) {
  return pinned.substr(pinned.find('@') + 1, std::string_view("sha256:0123456789ab").size());
}

// Returns what the swarm leader will choose, if the registries serve `newest`.
PinnedImages predicted_images(const Apps& apps, const DeployPlan& plan, const PinnedImages& newest) {
  const app::ReadVersion last{plan.last()->stored.version, plan.last()->composition};
  AppVersion next{plan.app.package.files, "", ""};
  next.images = newest;
  app::keep_digests(plan.app.name, next, plan.app.package.composition, app::for_all_services(last), plan.pull,
                    whole_seconds(apps.cluster.aws_time()));
  return *next.images;
}

// The agent of 0.4.0 looks up every tag.
Status<> check_old_leader(Apps& apps, DeployPlan& plan) {
  const char* upgrade = "To upgrade the agents, follow \"terrace status\".";
  if (!plan.pull.empty() && plan.pull != "always")
    return refuse(fmt::format("The swarm leader's agent is too old for -pull={}", plan.pull), upgrade);
  for (const auto& [name, image] : plan.last() == nullptr ? PinnedImages() : predicted_images(apps, plan, {}))
    plan.warn(apps.reporter,
              fmt::format("The swarm leader's agent is too old to keep the digest of {}. If {} has moved, "
                          "this deploy upgrades it. {}",
                          name, app::tagged_name(image), upgrade));
  return {};
}

}  // namespace

std::string new_digest_text(const std::string& pinned) {
  return fmt::format("{} has the new digest {}", app::tagged_name(pinned), short_digest(pinned));
}

Status<> find_new_digests(Apps& apps, DeployPlan& plan, bool is_dry_run) {
  if (plan.has_old_leader()) return check_old_leader(apps, plan);
  if (plan.last() == nullptr) return {};
  std::map<std::string, std::string> tags;  // by service
  DigestRequest request;
  for (const auto& [name, service] : app::read_services(plan.app.package.composition)) {
    if (service.image.find('@') != std::string::npos || plan.builds.contains(name)) continue;
    tags[name] = service.image;
    request.images.insert(service.image);
  }
  if (tags.empty()) return {};
  Result<DigestResponse> response = Failure{Error("The swarm is not responding")};
  Asking asking{"the digests", std::chrono::seconds(is_dry_run ? 30 : 10)};
  if (apps.is_recent(plan.report))
    response = ask_leader(apps, asking, kDigestRequest.of(plan.app.name), request, kDigestResponse.of(plan.app.name));
  TRY(apps.reporter.check_interrupt());
  PinnedImages newest;
  for (const auto& [name, image] : tags) {
    if (response.ok() && response->digests.contains(image))
      newest[name] = app::tagged_name(image) + "@" + response->digests.at(image);
  }
  PinnedImages before = plan.last()->stored.version.images.value_or(PinnedImages());
  const PinnedImages next = predicted_images(apps, plan, newest);
  for (const auto& [name, image] : tags) {
    if (!next.contains(name)) {
      if (before.contains(name) || !response.ok()) plan.unknown_digests.insert(name);
      continue;
    }
    if (next.at(name) != before[name]) plan.new_digests[name] = next.at(name);
    if (!newest.contains(name) || newest.at(name) == next.at(name)) continue;
    plan.held_digests[name] = newest.at(name);
    apps.reporter.note(fmt::format("{} keeps its digest {}, although {}. To upgrade it, deploy with -pull=always.",
                                   name, short_digest(next.at(name)), new_digest_text(newest.at(name))));
  }
  if (!plan.unknown_digests.empty())
    apps.reporter.note(fmt::format("It is unknown whether the tags of {} have moved. {}.",
                                   fmt::join(plan.unknown_digests, ", "),
                                   response.ok() ? "Their registry has not served them" : response.error().message));
  return {};
}

}  // namespace terrace::cluster
