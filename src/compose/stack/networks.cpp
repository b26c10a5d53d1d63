// Translates networks. In a swarm they are overlays over all nodes.
#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "base/json_fields.h"
#include "base/text.h"
#include "compose/https_label.h"
#include "compose/merge.h"
#include "compose/stack/stack.h"

namespace terrace::compose {

namespace {

using Json = nlohmann::json;

void translate_network_mode(Project& project, const std::string& name, Json& service) {
  const std::string mode = text_at(service, "network_mode");
  service.erase("network_mode");
  if (!mode.empty() && !object_at(service, "networks").empty())
    throw AppProblem{name + " has both network_mode and networks",
                     "Remove one of them. The label terrace.https counts as a network."};
  if (!mode.empty() && mode != "host")
    project.warnings.add({Weight::kBreaks,
                          "[{who} {runs|run} without network_mode: {what}], which Docker's swarm mode does not "
                          "support. {It joins|They join} the network default."},
                         {name, {mode}});
  if (mode == "host") service["networks"]["host"] = Json::object();
  if (!object_at(service, "networks").contains("host")) return;
  const Json& host = *project.document["networks"].emplace("host", Json{{"external", true}, {"name", "host"}}).first;
  if (mode == "host" && !is_host_network("host", host))
    throw AppProblem{name + " can't use network_mode: host",
                     "The application's network \"host\" hides the nodes' host network. Rename it."};
}

// Returns the other names under which services are reached: from container_name and links.
std::map<std::string, std::set<std::string>> take_aliases(Project& project) {
  std::map<std::string, std::set<std::string>> aliases;
  for (auto& [name, service] : project.document["services"].items()) {
    aliases[name].insert(text_at(service, "container_name"));
    service.erase("container_name");
    for (const Json& link : take_member(service, "links")) {
      const std::vector<std::string> parts = split(link.get<std::string>() + ":", ':');
      aliases[parts[0]].insert(parts[1]);
    }
  }
  for (auto& [name, own] : aliases)
    std::erase_if(
        own, [&](const std::string& alias) { return alias.empty() || project.document["services"].contains(alias); });
  return aliases;
}

// Only on the application's own networks: on a shared one, an alias could take requests from another application.
void add_aliases(const Project& project, const std::set<std::string>& aliases, Json& service) {
  if (aliases.empty()) return;
  if (object_at(service, "networks").empty()) service["networks"]["default"] = Json::object();
  for (auto& [name, settings] : service["networks"].items()) {
    const Json& network = object_at(project.document.at("networks"), name.c_str());
    if (name == kHttpsNetwork || flag_at(network, "external")) continue;
    for (const std::string& alias : aliases) {
      if (std::ranges::count(list_at(settings, "aliases"), Json(alias)) == 0) settings["aliases"].push_back(alias);
    }
  }
}

// Checks the networks of a service, and adds their names to `joined_networks`.
void translate_attachments(Project& project, const std::string& name, Json& service,
                           std::set<std::string>& joined_networks) {
  Json attachments = take_member(service, "networks");
  if (attachments.empty()) {
    joined_networks.insert("default");
    return;
  }
  Json names = Json::array();
  bool has_settings = false;
  for (const auto& [network, settings] : attachments.items()) {
    if (network != "default") definition_of(project, "networks", network, name);
    joined_networks.insert(network);
    names.push_back(network);
    has_settings = has_settings || !settings.empty();
  }
  service["networks"] = has_settings ? std::move(attachments) : std::move(names);
}

void translate_network(Project& project, const std::string& name, Json& network, bool is_joined) {
  const std::string title = network.value("name", name);
  if (flag_at(network, "external")) {
    if (is_joined && title != "host" && title != "bridge" && title != "none")
      project.warnings.add({Weight::kBreaks,
                            "The {network|networks} {who} {is|are} external: another application must define "
                            "{it|each}, with name: {what}."},
                           {name, {title}});
    return;
  }
  if (object_at(network, "driver_opts").contains("encrypted")) {
    if (!equal_ignoring_case(text_at(network["driver_opts"], "encrypted"), "false"))
      throw AppProblem{
          "Encrypted networks do not work here",
          fmt::format("The security groups don't allow ESP. Remove \"encrypted\" from the network {}.", name)};
    network["driver_opts"].erase("encrypted");
    project.warnings.add({Weight::kDiffers,
                          "The {network|networks} {who} {is|are} created without the option \"encrypted\", because "
                          "Docker enables encryption for any value of that option."},
                         {name});
  }
  const std::string driver = text_at(network, "driver");
  if (driver == "bridge" || driver == "default") network.erase("driver");
  if (driver == "bridge")
    project.warnings.add(
        {Weight::kNote,
         "The {network|networks} {who} {is an overlay|are overlays} over all nodes, not {a bridge|bridges}."},
        {name});
  if (driver == "host" || driver == "macvlan" || driver == "ipvlan" || driver == "none" || driver == "null")
    throw AppProblem{fmt::format("The network {} can't use the driver {}", name, driver),
                     "That driver works on one machine only. Remove it to get an overlay, or use network_mode: host."};
  if (is_joined && !network.contains("name")) check_name_in_docker(project, "network", name);
  if (!is_joined && network.contains("name"))
    project.warnings.add(
        {Weight::kDiffers,
         "The {network|networks} {who} {is|are} not created, because no service of this application joins {it|them}."},
        {name});
}

}  // namespace

bool is_host_network(const std::string& key, const Json& definition) {
  const Json& external = object_at(definition, "external");  // the old form, which stored versions may have
  if (!flag_at(definition, "external") && external.empty()) return false;
  const std::string name = text_at(external.empty() ? definition : external, "name");
  return (name.empty() ? key : name) == "host";
}

bool is_in_host_network(const Json& document, const Json& service) {
  if (text_at(service, "network_mode") == "host") return true;
  std::vector<std::string> keys;
  for (const Json& key : list_at(service, "networks")) keys.push_back(key.is_string() ? key.get<std::string>() : "");
  for (const auto& [key, settings] : object_at(service, "networks").items()) keys.push_back(key);
  if (keys.empty()) keys.emplace_back("default");
  const Json& networks = object_at(document, "networks");
  return std::ranges::any_of(keys, [&](const std::string& key) {
    return networks.contains(key) ? is_host_network(key, networks.at(key)) : key == "host";
  });
}

void translate_networks(Project& project) {
  std::set<std::string> joined_networks;
  const std::map<std::string, std::set<std::string>> aliases = take_aliases(project);
  for_each_service(project, [&](const std::string& name, Json& service) {
    translate_network_mode(project, name, service);
    add_aliases(project, aliases.at(name), service);
    translate_attachments(project, name, service, joined_networks);
  });
  for (const auto& each : project.document["networks"].items())
    project.problems.attempt(
        [&] { translate_network(project, each.key(), each.value(), joined_networks.contains(each.key())); });
}

}  // namespace terrace::compose
