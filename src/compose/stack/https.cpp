// Translates the label terrace.https: a public service joins the proxies' network, starts new tasks first, and
// lets old ones finish their requests.
#include <algorithm>
#include <map>

#include <fmt/format.h>

#include "base/json_fields.h"
#include "base/text.h"
#include "compose/cron.h"
#include "compose/https_label.h"
#include "compose/image_settings.h"
#include "compose/stack/stack.h"

namespace terrace::compose {

namespace {

using Json = nlohmann::json;

constexpr size_t kMaxLabelShown = 100;

// Returns the hosts of a service, and writes its label in its plain form. An empty label, as from a variable, is
// removed.
std::vector<PublicHost> take_hosts(const std::string& name, Json& service) {
  if (!deploy_labels(service).contains(kHttpsLabel)) return {};
  Json& labels = service["deploy"]["labels"];
  const std::string text = text_at(labels, kHttpsLabel);
  Result<std::vector<PublicHost>, std::string> hosts = parse_https_label(text);
  if (!hosts.ok())
    throw AppProblem{fmt::format("{} has the invalid {} \"{}\"", name, kHttpsLabel, text.substr(0, kMaxLabelShown)),
                     hosts.error() + ". Write HOST:PORT or HOST/PATH:PORT, such as shop.example.com:8080."};
  std::vector<std::string> exact, wildcards;
  for (const PublicHost& each : *hosts)
    (is_wildcard(each.name) ? wildcards : exact).push_back(fmt::format("{}:{}", each.name, each.port));
  labels[kHttpsLabel] = joined(exact, ",");
  if (!wildcards.empty()) labels[kWildcardsLabel] = joined(wildcards, ",");
  if (hosts->empty()) labels.erase(kHttpsLabel);
  return std::move(*hosts);
}

// Like take_hosts(), for the hosts that redirect.
std::vector<std::string> take_redirects(const std::string& name, Json& service) {
  if (!deploy_labels(service).contains(kRedirectLabel)) return {};
  Json& labels = service["deploy"]["labels"];
  const std::string text = text_at(labels, kRedirectLabel);
  Result<std::vector<std::string>, std::string> hosts = parse_redirect_label(text);
  if (!hosts.ok())
    throw AppProblem{fmt::format("{} has the invalid {} \"{}\"", name, kRedirectLabel, text.substr(0, kMaxLabelShown)),
                     hosts.error() + ". Write hosts without ports, such as www.example.com."};
  labels[kRedirectLabel] = joined(*hosts, ",");
  if (hosts->empty()) labels.erase(kRedirectLabel);
  return std::move(*hosts);
}

void check_redirects(const std::string& name, const std::vector<PublicHost>& hosts,
                     const std::vector<std::string>& redirects) {
  if (redirects.empty()) return;
  const std::string target = host_part(hosts.front().name);
  if (is_wildcard(target))
    throw AppProblem{fmt::format("{} can't redirect to {}", name, target),
                     fmt::format("A redirect leads to the first host in {}. Put an exact host first.", kHttpsLabel)};
  if (std::ranges::count(redirects, target) > 0)
    throw AppProblem{fmt::format("{} redirects {} to itself", name, target),
                     fmt::format("Remove the host from {}.", kRedirectLabel)};
}

// Writes the labels of a private service in their plain form.
void mark_if_private(const std::string& name, Json& labels) {
  const std::string text = text_at(labels, kAllowLabel);
  labels.erase(kAllowLabel);
  if (!trim(text).empty()) {
    const Result<std::vector<std::string>, std::string> blocks = parse_allow_label(text);
    if (!blocks.ok())
      throw AppProblem{fmt::format("{} has the invalid {} \"{}\"", name, kAllowLabel, text.substr(0, kMaxLabelShown)),
                       blocks.error() + ". Write addresses or CIDR blocks, such as 203.0.113.7,198.51.100.0/24."};
    labels[kAllowLabel] = joined(*blocks, ",");
  }
  if (labels.contains(kAllowLabel) || labels.contains(kPasswordLabel))
    labels[kHttpsLabel] = std::string(kPrivateMark) + text_at(labels, kHttpsLabel);
}

void check_public_service(const Project& project, const std::string& name, const Json& service) {
  const Json& deploy = object_at(service, "deploy");
  const Json& labels = object_at(deploy, "labels");
  if (labels.contains(kScheduleLabel) || labels.contains(kMigrationLabel) || text_at(deploy, "mode").ends_with("-job"))
    throw AppProblem{name + " can't be public",
                     fmt::format("It runs to completion. Remove its label {}.", kHttpsLabel)};
  if (is_in_host_network(project.document, service))
    throw AppProblem{name + " can't be public on the host network",
                     "The proxies reach it through an overlay network. Take it out of the host network."};
}

bool mounts_local_volume(const Project& project, const Json& service) {
  const Json& volumes = object_at(project.document, "volumes");
  return std::ranges::any_of(list_at(service, "volumes"), [&](const Json& mount) {
    return text_at(mount, "type") == "volume" && is_local_volume(object_at(volumes, text_at(mount, "source").c_str()));
  });
}

// Returns why two tasks of the service must not run on one node, or an empty string.
std::string reason_for_stop_first(const Project& project, const Json& service) {
  for (const Json& port : list_at(service, "ports")) {
    if (text_at(port, "mode") == "host" && port.contains("published")) return "a port in host mode";
  }
  if (mounts_local_volume(project, service)) return "a local volume";
  for (const Json& mount : list_at(service, "volumes")) {
    if (text_at(mount, "type") == "bind" && !flag_at(mount, "read_only")) return "a writable bind mount";
  }
  return object_at(object_at(service, "deploy"), "placement").contains("max_replicas_per_node")
             ? "max_replicas_per_node"
             : "";
}

// Its notes ask for no action: under Compose, a service is down in each of these cases, too.
void keep_available(Project& project, const std::string& name, Json& service) {
  Json& deploy = service["deploy"];
  if (!object_at(deploy, "update_config").contains("order")) {
    const std::string reason = reason_for_stop_first(project, service);
    if (reason.empty()) deploy["update_config"]["order"] = "start-first";
    if (!reason.empty())
      project.warnings.add({Weight::kNote,
                            "[{who} {is|are} public and {has|have} {what}], so a deploy stops each task before it "
                            "starts the next. Requests wait meanwhile, for up to 30 seconds."},
                           {name, {reason}});
  }
  // With stop-first, a program that ignores SIGTERM would be down for that long.
  if (text_at(object_at(deploy, "update_config"), "order") == "start-first")
    service.emplace("stop_grace_period", kTimeForOpenRequests);
  const Json& check = object_at(service, "healthcheck");
  if (flag_at(check, "disable") || list_at(check, "test") == Json::array({"NONE"}))
    project.warnings.add({Weight::kNote,
                          "{who} {is public and has its|are public and have their} healthcheck turned off, so a new "
                          "task gets requests before it listens."},
                         {name});
  if (mounts_local_volume(project, service)) return;  // its tasks wait for that disk, however many they are
  if (text_at(deploy, "mode") != "global" && (!deploy.contains("replicas") || number_at(deploy, "replicas") == 1))
    project.warnings.add(
        {Weight::kNote, "{who} {has|have} one replica: a failed node stops {it|them} for up to two minutes."}, {name});
}

}  // namespace

void translate_https(Project& project) {
  std::map<std::string, std::string> owners;  // services by host
  for_each_service(project, [&](const std::string& name, Json& service) {
    const std::vector<PublicHost> hosts = take_hosts(name, service);
    std::vector<std::string> names = take_redirects(name, service);
    for (const char* label : {kRedirectLabel, kHttpsTimeoutLabel, kCompressLabel}) {
      if (hosts.empty() && deploy_labels(service).contains(label))
        project.warnings.add(kIdleLabel, {name, {label}, "", {kHttpsLabel}});
    }
    if (hosts.empty()) return;
    check_redirects(name, hosts, names);
    for (const PublicHost& host : hosts) names.push_back(host.name);
    for (const std::string& host : names) {
      if (const auto [owner, is_new] = owners.emplace(host, name); !is_new)
        throw AppProblem{fmt::format("Both {} and {} have the host {}", owner->second, name, host),
                         "A host or a path can route to only one service. Change one of them."};
    }
    check_public_service(project, name, service);
    mark_if_private(name, service["deploy"]["labels"]);
    keep_available(project, name, service);
    if (object_at(service, "networks").empty()) service["networks"]["default"] = Json::object();
    service["networks"][kHttpsNetwork] = Json::object();
  });
  if (owners.empty()) return;
  if (project.document["networks"].contains(kHttpsNetwork))
    throw AppProblem{fmt::format("{} can't have a network named {}", project.name, kHttpsNetwork),
                     "terrace creates that network for the public services. Rename yours."};
  project.document["networks"][kHttpsNetwork] = {{"attachable", true}};
}

}  // namespace terrace::compose
