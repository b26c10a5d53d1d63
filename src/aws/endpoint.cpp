#include "aws/endpoint.h"

#include <algorithm>

#include <fmt/format.h>
#include <re2/re2.h>
#include <nlohmann/json.hpp>

#include "aws/endpoint_rules.h"
#include "aws/models.h"

namespace terrace::aws {

using OrderedJson = nlohmann::ordered_json;

namespace {

// The first of a rule's schemes that terrace can sign by; what stands in for them where the rule has none.
Result<OrderedJson, std::string> signing_scheme(const OrderedJson& found) {
  OrderedJson::json_pointer place("/properties/authSchemes");
  if (!found.contains(place)) return OrderedJson::object();
  std::string names;
  for (const OrderedJson& scheme : found.at(place)) {
    std::string name = scheme.at("name").get<std::string>();
    if (name == "sigv4") return scheme;
    names += (names.empty() ? "" : " or ") + name;
  }
  return Failure(fmt::format("{} requires {} signatures, which terrace does not support",
                             found.at("url").get<std::string>(), names));
}

// Takes `url` apart into scheme, host and path. False where it is not an http or https URL.
bool split_url(std::string_view url, Endpoint& endpoint) {
  if (!url.starts_with("http://") && !url.starts_with("https://")) return false;
  std::size_t scheme = url.find("://");
  endpoint.scheme = url.substr(0, scheme);
  url.remove_prefix(scheme + 3);
  url = url.substr(0, url.find_first_of("?#"));
  std::size_t slash = url.find('/');
  endpoint.host = url.substr(0, slash);
  if (slash != std::string_view::npos) endpoint.base_path = url.substr(slash);
  while (endpoint.base_path.ends_with('/')) endpoint.base_path.pop_back();
  return !endpoint.host.empty();
}

}  // namespace

Partitions::Partitions() {
  nlohmann::json json = nlohmann::json::parse(built_in_model("partitions"));
  for (const nlohmann::json& entry : json.at("partitions")) {
    const nlohmann::json& outputs = entry.at("outputs");
    Partition& partition = partitions_.emplace_back();
    partition.id = entry.at("id").get<std::string>();
    partition.region_regex = entry.at("regionRegex").get<std::string>();
    partition.dns_suffix = outputs.at("dnsSuffix").get<std::string>();
    partition.dual_stack_dns_suffix = outputs.at("dualStackDnsSuffix").get<std::string>();
    partition.global_region = outputs.at("implicitGlobalRegion").get<std::string>();
    partition.supports_fips = outputs.at("supportsFIPS").get<bool>();
    partition.supports_dual_stack = outputs.at("supportsDualStack").get<bool>();
    for (const auto& [name, description] : entry.at("regions").items()) {
      partition.regions.emplace(name, description.get<std::string>());
    }
  }
}

const Partition& Partitions::of_region(std::string_view region) const {
  for (const Partition& partition : partitions_) {
    if (partition.regions.contains(region)) return partition;
  }
  for (const Partition& partition : partitions_) {
    if (RE2::FullMatch(region, partition.region_regex)) return partition;
  }
  return partitions_.front();
}

bool Partitions::known_region(std::string_view region) const {
  return std::any_of(partitions_.begin(), partitions_.end(),
                     [region](const Partition& partition) { return partition.regions.contains(region); });
}

OrderedJson endpoint_context(const Operation& operation, const nlohmann::json& params) {
  OrderedJson context = OrderedJson::object();
  for (const std::string& name : operation.endpoint_flags) context[name] = true;
  if (operation.input.shape == nullptr) return context;
  for (const Member& member : operation.input.shape->members) {
    if (member.endpoint_parameter.empty()) continue;
    auto given = params.find(member.name);
    if (given != params.end() && given->is_string()) context[member.endpoint_parameter] = *given;
  }
  return context;
}

Result<Endpoint, std::string> resolve_endpoint(const ServiceModel& service, const Partitions& partitions,
                                               const EndpointOptions& options, const OrderedJson& context) {
  if (options.region.empty()) {
    return Failure(std::string("there is no region: set \"region\" in the provider block or AWS_REGION"));
  }
  bool well_formed = std::all_of(options.region.begin(), options.region.end(), [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-';
  });
  if (!well_formed) return Failure(fmt::format("\"{}\" is not a valid region", options.region));
  Endpoint endpoint;
  bool is_custom = !options.custom_url.empty();
  if (is_custom && !split_url(options.custom_url, endpoint)) {
    return Failure(
        fmt::format("the endpoint \"{}\" of {} is not an http or https URL", options.custom_url, service.service_id));
  }
  OrderedJson parameters = context;
  parameters["Region"] = options.region;
  parameters["UseFIPS"] = options.use_fips && !is_custom;
  parameters["UseDualStack"] = options.use_dual_stack && !is_custom;
  // Few servers of one's own have a name for every bucket.
  parameters["ForcePathStyle"] = options.s3_use_path_style || is_custom;
  if (service.is_s3) parameters["UseGlobalEndpoint"] = options.s3_use_global_endpoint;
  // Directory buckets take signatures with the caller's own keys as well as those of a session.
  parameters["DisableS3ExpressSessionAuth"] = true;
  // How to sign is the same wherever a service stands, and rules for custom addresses leave it out.
  auto own = evaluate_endpoint_rules(*service.endpoint_rules, parameters, partitions);
  if (!own.ok()) return Failure(own.error());
  auto scheme = signing_scheme(*own);
  if (!scheme.ok()) return Failure(scheme.error());
  endpoint.signing_name = scheme->value("signingName", service.signing_name);
  endpoint.signing_region = scheme->value("signingRegion", options.region);
  if (is_custom) {
    parameters["Endpoint"] = options.custom_url;
    own = evaluate_endpoint_rules(*service.endpoint_rules, parameters, partitions);
    if (!own.ok()) return Failure(own.error());
  }
  endpoint.base_path.clear();
  split_url(own->at("url").get<std::string>(), endpoint);
  const OrderedJson headers = own->value("headers", OrderedJson::object());
  for (const auto& [name, values] : headers.items()) {
    for (const OrderedJson& value : values) endpoint.headers.emplace_back(name, value.get<std::string>());
  }
  return endpoint;
}

}  // namespace terrace::aws
