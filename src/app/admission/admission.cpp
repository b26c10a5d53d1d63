#include "app/admission/admission.h"

#include <algorithm>

#include <fmt/format.h>

#include "app/admission/confinement.h"
#include "app/admission/image_fit.h"
#include "app/node_services.h"
#include "app/public_hosts.h"
#include "app/versions/changes.h"
#include "app/volumes/replicas.h"
#include "base/json_fields.h"
#include "base/try.h"
#include "compose/stack/stack.h"

namespace terrace::inline app {

namespace {

// Whether a secret is set is no property of a version.
Result<Rendering, AppProblem> trial_rendering(const std::string& app, Composition composition) {
  SecretVersions secrets;
  for (const auto& [key, secret] : composition.secrets) secrets[secret.parameter] = "1";
  return render(app, "trial", std::move(composition), {}, secrets);
}

class Admission {
 public:
  Admission(const std::string& app, const Composition& composition, const AdmissionFacts& facts)
      : app_(app), composition_(composition), services_(read_services(composition)), facts_(facts) {}

  Status<AppProblem> run() const {
    if (facts_.scales != nullptr) TRY(check_scales(*facts_.scales));
    if (facts_.scales != nullptr) TRY(check_sharing(app_, composition_, *facts_.scales, facts_.built));
    if (facts_.applications != nullptr) TRY(check_listing(*facts_.applications));
    if (facts_.report != nullptr) TRY(check_ports_are_free(*facts_.report));
    TRY(check_hosts_are_free());
    const std::vector<AppProblem> conflicts = address_conflicts(app_, composition_, facts_.running, facts_.taken);
    if (!conflicts.empty()) return Failure{conflicts.front()};
    if (facts_.https != nullptr) TRY(check_certificate(*facts_.https));
    const auto twice = std::ranges::find_if(facts_.shared, &SharedUse::is_same_service);
    if (twice != facts_.shared.end()) return Failure{twice->problem()};
    for (const Composition& running : facts_.running) TRY(check_change(app_, running, composition_));
    return check_images_fit(composition_, facts_.architectures, facts_.nodes);
  }

 private:
  Status<AppProblem> check_scales(const Scales& scales) const {
    for (const auto& [name, count] : scales) {
      if (!services_.contains(name) || !services_.at(name).is_global()) continue;
      return Failure{AppProblem{
          fmt::format("{} of {} can't be scaled", name, app_),
          fmt::format("It is global, and runs one task on each node. First run \"terrace apps scale {} {}=file\".",
                      app_, name)}};
    }
    return {};
  }

  Status<AppProblem> check_listing(const ListedApps& applications) const {
    const ListedApp* listed = applications.contains(app_) ? &applications.at(app_) : nullptr;
    for (const auto& [name, volume] : object_at(composition_.document, "volumes").items()) {
      if (!compose::is_shared_volume(volume)) continue;
      if (listed == nullptr)
        return Failure{AppProblem{
            fmt::format("The volume {} is shared, and {} is not a listed application", name, app_),
            fmt::format("Add {} to applications in cluster.tfvars, and run \"terrace up efs applications\".", app_)}};
      TRY(compose::check_shared_volume(name, volume));
    }
    if (!is_confined(listed)) return {};
    const Listing listing{*listed, "region", "address", "id", "", {"file-system", ""}};
    Composition trial = composition_;
    apply_listing(app_, listing, trial);
    return admit_rendering(app_, listing, TRY(trial_rendering(app_, std::move(trial))));
  }

  // Only one application can publish a port on all nodes.
  Status<AppProblem> check_ports_are_free(const AppsReport& report) const {
    std::map<std::pair<std::string, int>, std::string> owners;  // by protocol and port
    for (const AppReport& other : report.applications) {
      if (other.name == app_ || other.state == AppState::kRemoving) continue;
      for (const ServiceView& service : other.services) {
        for (const auto& [protocol, numbers] : service.published) {
          for (const uint64_t number : numbers) owners[{protocol, static_cast<int>(number)}] = other.name;
        }
      }
    }
    for (const auto& [name, service] : services_) {
      for (const AppPort& port : service.ports) {
        const auto next = owners.lower_bound({port.protocol, port.published});
        if (port.is_host_mode || next == owners.end()) continue;
        if (const auto& [protocol, number] = next->first; protocol == port.protocol && port.publishes(number))
          return Failure{AppProblem{fmt::format("{} can't publish port {}/{}", name, number, protocol),
                                    fmt::format("The application {} has it. Publish another port.", next->second)}};
      }
    }
    return {};
  }

  Status<AppProblem> check_hosts_are_free() const {
    for (const auto& [name, service] : services_) {
      for (const std::string& host : host_names_in(service.labels)) {
        const auto owner = facts_.host_owners.find(host);
        if (owner != facts_.host_owners.end() && owner->second != app_)
          return Failure{AppProblem{fmt::format("{} can't have the host {}", name, host),
                                    fmt::format("The application {} has it. Use another host.", owner->second)}};
      }
    }
    return {};
  }

  Status<AppProblem> check_certificate(const HttpsSettings& https) const {
    const uint64_t idle_timeout = https.idle_timeout.value_or(60);
    for (const auto& [name, service] : services_) {
      const uint64_t timeout = route_timeout_in(service.labels);
      for (const std::string& host : host_names_in(service.labels)) {
        if (https.domain.empty())
          return Failure{
              AppProblem{fmt::format("{} is public, and the cluster has no HTTPS", name),
                         "Set domain and public_https = true in cluster.tfvars, and run \"terrace up https\"."}};
        if (!https.covers(host))
          return Failure{AppProblem{fmt::format("{} can't have the host {}", name, host),
                                    fmt::format("The certificate is for {}. Use one of these, or add a domain to "
                                                "more_domains in cluster.tfvars.",
                                                https.names_text())}};
        if (timeout > idle_timeout)
          return Failure{AppProblem{
              fmt::format("{} can't have a timeout of {} seconds", name, timeout),
              fmt::format("The load balancer closes a quiet connection after {} seconds. Raise https_idle_timeout in "
                          "cluster.tfvars, to {} at most, and run \"terrace up https\".",
                          idle_timeout, kMaxRouteTimeout)}};
      }
      for (const int taken : {kProxyPort, kProxyHealthPort}) {
        const auto has_it = [&](const AppPort& port) { return port.protocol == "tcp" && port.publishes(taken); };
        if (!https.domain.empty() && std::ranges::any_of(service.ports, has_it))
          return Failure{AppProblem{fmt::format("{} can't publish port {}/tcp", name, taken),
                                    "The workers use it for HTTPS. Publish another port; the container's can stay."}};
      }
    }
    return {};
  }

  const std::string& app_;
  const Composition& composition_;
  const AppServices services_;
  const AdmissionFacts& facts_;
};

}  // namespace

Status<AppProblem> admit(const std::string& app, const Composition& composition, const AdmissionFacts& facts) {
  return Admission(app, composition, facts).run();
}

Status<AppProblem> admit_rendering(const std::string& app, const Listing& listing, const Rendering& rendering) {
  if (!is_confined(&listing.app)) return {};
  return check_confined_stack(app, listing, checked_json(rendering.compose), rendering.api_settings);
}

}  // namespace terrace::inline app
