#include "cluster/account/https.h"

#include <algorithm>
#include <array>

#include <arpa/nameser.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <netdb.h>
#include <resolv.h>

#include "base/json_fields.h"
#include "base/text.h"
#include "cluster/emulation.h"

namespace terrace::cluster {

namespace {

using NameServers = Result<std::set<std::string>, std::string>;

std::string plain_name(std::string_view name) {
  return ascii_lower(name.ends_with('.') ? name.substr(0, name.size() - 1) : name);
}

}  // namespace

Task<Result<HttpsTargets, aws::ApiError>> read_https_targets(aws::Backend& backend, std::string cluster, Group group) {
  const std::string part = ":targetgroup/" + cluster + "-https/";
  const auto arn = std::ranges::find_if(group.target_groups,
                                        [&](const std::string& each) { return each.find(part) != std::string::npos; });
  if (arn == group.target_groups.end()) co_return HttpsTargets();
  nlohmann::json params = {{"TargetGroupArn", *arn}};
  const aws::ApiResult described = co_await backend.client().call("elbv2", "DescribeTargetHealth", std::move(params));
  if (!described && described.error().code == "TargetGroupNotFound") co_return HttpsTargets();
  if (!described) co_return Failure<aws::ApiError>{described.error()};
  std::map<std::string, TargetHealth> targets;
  for (const nlohmann::json& each : list_at(*described, "TargetHealthDescriptions")) {
    const nlohmann::json& health = object_at(each, "TargetHealth");
    targets[text_at(object_at(each, "Target"), "Id")] = {text_at(health, "State"), text_at(health, "Description")};
  }
  co_return HttpsTargets(std::move(targets));
}

NameServers name_servers_in(const std::string& response) {
  ns_msg message{};
  const Failure malformed{std::string("the response is malformed")};
  if (ns_initparse(reinterpret_cast<const unsigned char*>(response.data()), static_cast<int>(response.size()),
                   &message) != 0)
    return malformed;
  std::set<std::string> servers;
  for (int i = 0; i < ns_msg_count(message, ns_s_an); ++i) {
    ns_rr record{};
    std::array<char, NS_MAXDNAME> name{};
    if (ns_parserr(&message, ns_s_an, i, &record) != 0) return malformed;
    if (ns_rr_type(record) != ns_t_ns) continue;
    if (dn_expand(ns_msg_base(message), ns_msg_end(message), ns_rr_rdata(record), name.data(), name.size()) < 0)
      return malformed;
    servers.insert(plain_name(name.data()));
  }
  return servers;
}

NameServers look_up_name_servers(const std::string& domain) {
  struct __res_state resolver {};
  if (res_ninit(&resolver) != 0) return Failure{std::string("this machine has no resolver")};
  resolver.retry = 1;
  std::string response(NS_MAXMSG, '\0');
  const int size = res_nquery(&resolver, domain.c_str(), ns_c_in, ns_t_ns,
                              reinterpret_cast<unsigned char*>(response.data()), NS_MAXMSG);
  const int error = resolver.res_h_errno;
  res_nclose(&resolver);
  if (size < 0 && (error == HOST_NOT_FOUND || error == NO_DATA)) return std::set<std::string>();
  if (size < 0) return Failure{std::string("the lookup failed or timed out")};
  response.resize(static_cast<size_t>(size));
  return name_servers_in(response);
}

Finding delegation_finding(const std::string& domain, const std::set<std::string>& of_zone, const NameServers& found) {
  const std::string fix = fmt::format(
      "At the domain's registrar or in its parent zone, set the name servers {}. ACM issues no certificate before "
      "that.",
      fmt::join(of_zone, ", "));
  if (!found.ok())
    return {Finding::Level::kWarning, "domain",
            fmt::format("Cannot find the name servers of {}: {}", domain, found.error()), fix};
  if (!found->empty() && std::ranges::includes(of_zone, *found))
    return {Finding::Level::kOk, "domain", domain + " is delegated to the cluster's zone", ""};
  // Only a warning: this machine's resolver may have an old or a private view.
  return {Finding::Level::kWarning, "domain",
          found->empty()
              ? domain + " is not delegated to any name server"
              : fmt::format("{} is delegated to {}, not to the cluster's zone", domain, fmt::join(*found, ", ")),
          fix};
}

Task<Finding> examine_delegation(aws::Backend& backend, std::string cluster, std::string domain,
                                 decltype(&look_up_name_servers) look_up) {
  const auto unreadable = [](const aws::ApiError& error) {
    return Finding{Finding::Level::kWarning, "domain", "Cannot read the public zone: " + error.describe(),
                   "Run \"terrace doctor\" again."};
  };
  nlohmann::json params = nlohmann::json::object();
  const aws::ApiResult zones = co_await backend.client().call_all("route53", "ListHostedZones", params);
  if (!zones) co_return unreadable(zones.error());
  for (const nlohmann::json& zone : list_at(*zones, "HostedZones")) {
    const bool is_own = text_at(object_at(zone, "Config"), "Comment") == "Public names of cluster " + cluster;
    const std::string id = text_at(zone, "Id");  // "/hostedzone/ID"
    if (is_own && plain_name(text_at(zone, "Name")) == domain) params["Id"] = id.substr(id.rfind('/') + 1);
  }
  if (params.empty())
    co_return Finding{Finding::Level::kWarning, "domain", domain + " has no zone yet, so it is not delegated",
                      "Run \"terrace up route53\", and give the registrar its output name_servers. Then run \"terrace "
                      "up https\"."};
  const aws::ApiResult zone = co_await backend.client().call("route53", "GetHostedZone", params);
  if (!zone) co_return unreadable(zone.error());
  std::set<std::string> of_zone;
  for (const nlohmann::json& each : list_at(object_at(*zone, "DelegationSet"), "NameServers"))
    of_zone.insert(plain_name(each.get<std::string>()));
  if (is_emulated(backend))
    co_return Finding{Finding::Level::kOk, "domain", domain + " has a zone; an emulator needs no delegation", ""};
  co_return delegation_finding(domain, of_zone, look_up(domain));
}

}  // namespace terrace::cluster
