#include "node/apps/versions/confinement.h"

#include <algorithm>

#include <fmt/format.h>
#include <re2/re2.h>

#include "base/json_fields.h"
#include "compose/security_option.h"
#include "compose/stack.h"

namespace terrace::node {

namespace {

using Json = nlohmann::json;
using AllowedWords = std::initializer_list<std::string_view>;

bool is_allowed(std::string_view word, AllowedWords allowed) {
  return std::ranges::find(allowed, word) != allowed.end();
}

// Each function returns what a confined application may not use, or an empty string.

std::string forbidden_in_definition(const Json& definition, AllowedWords keys, std::string_view driver) {
  if (definition.is_null()) return {};
  if (!definition.is_object()) return "a definition that is not a mapping";
  for (const auto& [key, value] : definition.items()) {
    if (key == "external" && value == false) continue;
    if (key == "driver" && (value == "" || value == driver)) continue;
    if (key == "driver") return "the driver " + (value.is_string() ? value.get<std::string>() : json_text(value));
    if (!is_allowed(key, keys)) return key;
  }
  return {};
}

std::string forbidden_mount(const Json& mount) {
  static const RE2 kShortVolume(R"([[:alnum:]][\w.-]+:/.*|/[^:]*)");
  if (mount.is_string()) {
    const auto& text = mount.get_ref<const std::string&>();
    return RE2::FullMatch(text, kShortVolume) ? "" : "the bind mount " + text;
  }
  const std::string type = text_at(mount, "type");
  return is_allowed(type, {"volume", "tmpfs"}) ? "" : fmt::format("the {} mount {}", type, text_at(mount, "source"));
}

std::string forbidden_port(const Json& service) {
  static const RE2 kPlain(R"((?:\d{1,5}(?:-\d{1,5})?:)?[\d-]+(?i:/tcp|/udp|/sctp)?)");
  for (const Json& port : list_at(service, "ports")) {
    const Json published = port.is_object() ? port.value("published", Json(0)) : port;
    if (port.is_string() ? !RE2::FullMatch(port.get<std::string>(), kPlain) : !published.is_number_integer())
      return "the port " + json_text(port);
  }
  for (const char* protocol : {"tcp", "udp"}) {
    for (const int port : published_ports(service, protocol)) {
      if (compose::is_node_port(port, protocol)) return fmt::format("the nodes' port {}/{}", port, protocol);
    }
  }
  return {};
}

std::string forbidden_in_service(const Json& service, const ListedApp& listed) {
  if (!list_at(service, "cap_add").empty()) return "cap_add";
  if (object_at(object_at(service, "deploy"), "labels").contains(compose::kSelinuxLabel)) return "security_opt";
  for (const Json& option : list_at(service, "security_opt")) {
    if (!compose::privileges_of(option).value_or(Json()).contains("NoNewPrivileges"))
      return "security_opt " + json_text(option);
  }
  if (service.contains("credential_spec")) return "credential_spec";
  // Docker's own process would send the lines, with the node's network and role.
  if (const std::string driver = text_at(object_at(service, "logging"), "driver");
      !is_allowed(driver, {"", "json-file", "local", "journald", "none"}))
    return "the logging driver " + driver;
  for (const Json& network : object_at(service, "networks")) {
    if (network.contains("driver_opts")) return "driver_opts";
  }
  for (const Json& mount : list_at(service, "volumes")) {
    if (std::string found = forbidden_mount(mount); !found.empty()) return found;
  }
  const std::string image = text_at(service, "image");
  if (listed.is_in_cluster_registry(image) && image.substr(0, image.find_first_of(":@")) != listed.repository)
    return "the image " + image + " of another application";
  return forbidden_port(service);
}

Status<AppProblem> check_confinement(const std::string& app, const Json& document, const ListedApp& listed) {
  const auto refusal = [&](const std::string& subject, const std::string& forbidden) {
    return Failure{AppProblem{fmt::format("{} can't use {}", subject, forbidden),
                              fmt::format("The application {} is confined. Remove that setting, or set host_access = "
                                          "true for it under applications in cluster.tfvars.",
                                          app)}};
  };
  for (const auto& [name, service] : object_at(document, "services").items()) {
    if (const std::string found = forbidden_in_service(service, listed); !found.empty()) return refusal(name, found);
  }
  for (const auto& [name, network] : object_at(document, "networks").items()) {
    const std::string found = forbidden_in_definition(network, {"attachable", "internal", "ipam", "labels"}, "overlay");
    if (!found.empty())
      return name == "host" ? refusal(app, "the host network") : refusal("The network " + name, found);
  }
  for (const auto& [name, volume] : object_at(document, "volumes").items()) {
    const std::string found = forbidden_in_definition(volume, {"labels"}, "local");
    if (!found.empty()) return refusal("The volume " + name, found);
  }
  for (const auto& [name, config] : object_at(document, "configs").items()) {
    const std::string found = forbidden_in_definition(config, {"labels", "template_driver"}, "");
    if (!found.empty()) return refusal("The config " + name, found);
  }
  return {};
}

}  // namespace

Status<AppProblem> check_listed(const std::string& app, const Composition& composition, const ListedApp* listed) {
  for (const auto& [name, volume] : object_at(composition.document, "volumes").items()) {
    if (!compose::is_shared_volume(volume)) continue;
    if (listed == nullptr)
      return Failure{AppProblem{
          fmt::format("The volume {} is shared, and {} is not a listed application", name, app),
          fmt::format("Add {} to applications in cluster.tfvars, and run \"terrace up efs applications\".", app)}};
    if (Status<AppProblem> checked = compose::check_shared_volume(name, volume); !checked.ok()) return checked;
  }
  if (listed == nullptr || listed->host_access) return {};
  return check_confinement(app, composition.document, *listed);
}

}  // namespace terrace::node
