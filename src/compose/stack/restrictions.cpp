// Keeps or refuses the settings that take something away from a service, where that depends on their value. One that
// only gives something is dropped with a warning.
#include <algorithm>

#include <fmt/format.h>
#include <re2/re2.h>

#include "base/json_fields.h"
#include "base/text.h"
#include "compose/files.h"
#include "compose/https_label.h"
#include "compose/security_option.h"
#include "compose/stack/stack.h"

namespace terrace::compose {

namespace {

using Json = nlohmann::json;

[[noreturn]] void refuse_setting(const Project& project, const std::string& name, const char* key,
                                 const std::string& value, const std::string& fix) {
  throw AppProblem{fmt::format("{} can't use {}: {}{}", name, key, value, project.places.of(name, key, value)), fix};
}

void check_sandbox(const Project& project, const std::string& name, Json& service) {
  static const RE2 kWidens(
      "(?:systempaths[:=]unconfined|writable-cgroups(?:[:=].*)?|label[:=]nested|credentialspec[:=].*|"
      "seccomp[:=]builtin|apparmor[:=]docker-default)?");
  if (has_word("0 -1", text_at(service, "cpu_quota"))) service.erase("cpu_quota");  // no limit
  const std::string runtime = text_at(service, "runtime");
  if (has_word("runc io.containerd.runc.v2", runtime)) service.erase("runtime");
  if (!text_at(service, "runtime").empty() && runtime != "nvidia")
    refuse_setting(
        project, name, "runtime", runtime,
        "Tasks run only with runc. If the image works with that, and needs no other sandbox, remove the setting.");
  if (text_at(service, "ipc") == "none")
    refuse_setting(project, name, "ipc", "none", "Each task has a /dev/shm of its own. Remove the setting.");
  if (const std::string users = text_at(service, "userns_mode"); users.starts_with("auto") || users == "nomap")
    refuse_setting(project, name, "userns_mode", users, "Tasks have the node's users. Replace it with \"user\".");
  for (const Json& each : list_at(service, "security_opt")) {
    if (!privileges_of(each) && !RE2::FullMatch(each.get<std::string>(), kWidens))
      refuse_setting(project, name, "security_opt", each.get<std::string>(),
                     "Tasks get only Docker's default profiles. If those are enough, remove the entry.");
  }
}

// Swarm mode has no network "none". An internal one without other members leads nowhere, either.
void translate_shared_stack(Project& project, const std::string& name, Json& service) {
  constexpr size_t kHashLength = 6;
  const std::string mode = text_at(service, "network_mode");
  if (mode.empty() || has_word("host bridge default", mode) || !object_at(service, "networks").empty()) return;
  if (mode.starts_with("service:") || mode.starts_with("container:"))
    refuse_setting(
        project, name, "network_mode", mode,
        fmt::format("Tasks can't share a network stack. If {0} must carry all traffic of {1}, as a VPN does, "
                    "run both programs in one container. Otherwise remove network_mode, give {1} the "
                    "networks of {0}, and let them call each other by name, not as localhost.",
                    mode.substr(mode.find(':') + 1), name));
  if (mode != "none")
    refuse_setting(project, name, "network_mode", mode, "Name that network under \"networks\" instead.");
  const std::string network = "none-" + short_hash(name).substr(0, kHashLength);
  project.document["networks"][network] = {{"internal", true}};
  service["networks"][network] = Json::object();
  service.erase("network_mode");
}

// A published port or the proxies' network would be a way in and out.
void keep_isolated(Project& project, const std::string& name, Json& service) {
  Json joined = object_at(service, "networks");
  if (joined.empty()) joined["default"] = Json::object();
  for (const auto& [key, settings] : joined.items()) {
    const Json& network = object_at(project.document["networks"], key.c_str());
    if (!flag_at(network, "internal") || flag_at(network, "external") || !text_at(service, "network_mode").empty())
      return;
  }
  if (!trim(text_at(deploy_labels(service), kHttpsLabel)).empty())
    throw AppProblem{name + " can't be public and cut off from the internet",
                     "It has network_mode: none, or only internal networks. The proxies' network would give it a way "
                     "out. If it may have one, also give it a network that is not internal."};
  if (!list_at(service, "ports").empty())
    project.warnings.add(
        {Weight::kNote,
         "{who} {has|have} no network that leads outside, so {its|their} ports are not published, as under Compose."},
        {name});
  service.erase("ports");
}

void check_bridge_options(const std::string& name, const Json& network) {
  static const RE2 kOff("(?i)false|f|0");
  if (flag_at(network, "external")) return;
  const Json& options = object_at(network, "driver_opts");
  const auto refuse_if = [&](const std::string& option, const auto& restricts, const char* edit) {
    const std::string key = "com.docker.network.bridge." + option;
    if (options.contains(key) && restricts(text_at(options, key.c_str())))
      throw AppProblem{fmt::format("The network {} can't use {}", name, key),
                       fmt::format("An overlay would ignore it. Remove it, and {}.", edit)};
  };
  const auto is_off = [](const std::string& value) { return RE2::FullMatch(value, kOff); };
  refuse_if("enable_icc", is_off, "give the services that must not meet separate networks");
  refuse_if("enable_ip_masquerade", is_off, "write internal: true");
  refuse_if(
      "host_binding_ipv4", [](const std::string& value) { return value != "0.0.0.0"; },
      "write that address before each port of the network's services");
}

}  // namespace

void keep_restrictions(Project& project) {
  for_each_service(project, std::bind_front(check_sandbox, std::cref(project)));
  for_each_service(project, std::bind_front(translate_shared_stack, std::ref(project)));
  for_each_service(project, std::bind_front(keep_isolated, std::ref(project)));
  for (const auto& each : project.document["networks"].items())
    project.problems.attempt([&] { check_bridge_options(each.key(), each.value()); });
}

}  // namespace terrace::compose
