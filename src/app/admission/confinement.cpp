#include "app/admission/confinement.h"

#include <algorithm>

#include <fmt/format.h>
#include <re2/re2.h>

#include "app/admission/allow_list.h"
#include "app/node_services.h"
#include "app/versions/start_checks.h"
#include "base/json_fields.h"
#include "base/text.h"
#include "base/try.h"
#include "compose/https_label.h"
#include "compose/stack/stack.h"

namespace terrace::inline app {

namespace {

using Json = nlohmann::json;

// A rendering has these of terrace's labels. The leader alone sets the others, on services that it treats specially.
constexpr const char* kServiceLabels =
    "alarm backup colocate deploy disposable.paths dns_opt done done-in done-server expose fingerprint finishes held "
    "https https.allow https.compress https.password https.redirect https.timeout https.wildcards "
    "idle lock login migration needs off rebalance "
    "registry-error retries schedule selinux supervised timeout version watch";
constexpr const char* kLocalLogDrivers = "json-file local journald none";
constexpr const char* kOfAnother = " of another application";
constexpr const char* kContainer = "TaskTemplate.ContainerSpec";

std::string shown(const Json& value) {
  constexpr size_t kMaxShown = 100;
  return (value.is_string() ? value.get<std::string>() : json_text(value)).substr(0, kMaxShown);
}

bool matches(const Json& value, const RE2& pattern) {
  return value.is_string() && RE2::FullMatch(value.get_ref<const std::string&>(), pattern);
}

// Each check returns what a confined application may not use, or an empty string.

AllowList::Check only(std::string what, std::string words) {
  return [what = std::move(what), words = std::move(words)](const Json& value) {
    return value == "" || has_word(words, shown(value)) ? "" : what + " " + shown(value);
  };
}

AllowList::Check only_labels(std::string own) {
  return [own = std::move(own)](const Json& labels) -> std::string {
    constexpr std::string_view kPrefix = "terrace.";
    for (const auto& [key, value] : labels.items()) {
      const std::string name = labels.is_array() ? split(shown(value) + "=", '=').front() : key;
      if (name.starts_with(kPrefix) && !has_word(own, name.substr(kPrefix.size()))) return "the label " + name;
    }
    return {};
  };
}

// Docker resolves a task's hostname on its networks. The proxies ask for tasks.APP_SERVICE.APP_https on the networks of
// all applications, so no hostname may have both a dot and an underscore.
std::string forbidden_hostname(const Json& hostname) {
  static const RE2 kWithoutDots(R"((?:[\w-]|\{\{ ?\.(?:Service\.(?:ID|Name)|Node\.ID|Task\.(?:ID|Slot)) ?\}\})*)");
  static const RE2 kWithoutUnderscores(
      R"((?:[a-zA-Z0-9.-]|\{\{ ?\.(?:Service\.ID|Node\.(?:ID|Hostname)|Task\.(?:ID|Slot)) ?\}\})*)");
  const bool is_allowed = matches(hostname, kWithoutDots) || matches(hostname, kWithoutUnderscores);
  return is_allowed ? "" : "the hostname " + shown(hostname);
}

// A bare ID would name any image that the node has.
std::string forbidden_image(const ListedApp& listed, const Json& value) {
  static const RE2 kId("(?:sha256:.*|[0-9a-f]{64})");
  if (!value.is_string() || matches(value, kId)) return "the image " + shown(value);
  const auto& image = value.get_ref<const std::string&>();
  if (listed.is_in_cluster_registry(image) && image.substr(0, image.find_first_of(":@")) != listed.repository)
    return "the image " + image + kOfAnother;
  return {};
}

// Docker's own process sends the lines, with the node's network and role.
std::string forbidden_logging(const Listing& listing, const std::string& driver, const Json& options) {
  const bool is_own = driver == "awslogs" && options == awslogs_options(listing);
  return driver.empty() || is_own || has_word(kLocalLogDrivers, driver) ? "" : "the logging driver " + driver;
}

std::string forbidden_mount(const Json& mount, const char* type_key, const char* source_key) {
  static const RE2 kShortVolume(R"([[:alnum:]][\w.-]+:/.*|/[^:]*)");
  if (!mount.is_object()) return matches(mount, kShortVolume) ? "" : "the bind mount " + shown(mount);
  const std::string type = text_at(mount, type_key);
  if (has_word("volume tmpfs", type)) return {};
  return fmt::format("the {} mount {}", type.empty() ? "bind" : type, text_at(mount, source_key));
}

std::string forbidden_port(const Json& port) {
  static const RE2 kPlain(R"((?:\d{1,5}(?:-\d{1,5})?:)?[\d-]+(?i:/tcp|/udp|/sctp)?)");
  const Json published = port.is_object() ? port.value("published", Json(0)) : port;
  if (port.is_string() ? !matches(port, kPlain) : !published.is_number_integer()) return "the port " + json_text(port);
  constexpr int kMaxPort = 65535;
  if (published.is_number() && (published < 0 || published > kMaxPort)) return "the port " + json_text(port);
  const AppPort read = read_port(port).value_or(AppPort());
  if (!has_word("tcp udp", read.protocol)) return {};
  for (int each = read.published; each <= read.last_published; ++each) {
    // The proxies get theirs whenever HTTPS is turned on.
    const bool is_proxy_port = each == kProxyPort || each == kProxyHealthPort;
    if (is_proxy_port || compose::is_node_port(each, read.protocol))
      return fmt::format("the nodes' port {}/{}", each, read.protocol);
  }
  return {};
}

// Docker drops these fields of a service. The versions from before 0.4.0 may have them.
Json without_extensions(const Json& service) {
  Json kept = service;
  for (const auto& [name, value] : service.items()) {
    if (name.starts_with("x-")) kept.erase(name);
  }
  return kept;
}

// Docker compares the names of networks without their case.
bool is_proxy_network(const std::string& name) {
  return equal_ignoring_case(name, compose::kHttpsNetwork);
}

// An alias there could be the name under which the proxies look for another application.
std::string forbidden_attachments(const Json& networks) {
  if (!networks.is_object()) return {};
  for (const auto& [name, settings] : networks.items()) {
    if (is_proxy_network(name) && !settings.empty())
      return fmt::format("{} on the network {}, which the proxies join",
                         settings.is_object() ? settings.begin().key() : "settings", name);
  }
  return {};
}

class Confinement {
 public:
  Confinement(const std::string& app, const Listing& listing) : app_(app), listing_(listing) {}

  Status<AppProblem> check_stack(const Json& document) const {
    TRY(allowed(app_, AllowList(AllowList::Zeros::kAreValues)
                          .allow("", "version services networks volumes configs secrets")
                          .forbidden_in(document)));
    const AllowList services = service_list();
    for (const auto& [name, service] : object_at(document, "services").items()) {
      TRY(check_name("service", name));
      TRY(allowed(name, services.forbidden_in(without_extensions(service))));
      // With raw sockets, a task could read the credentials of its neighbors on the node's bridge.
      if (std::ranges::count(list_at(service, "cap_drop"), "NET_RAW") == 0) return allowed(name, "NET_RAW");
    }
    for (const auto& [name, network] : object_at(document, "networks").items()) TRY(check_network(name, network));
    for (const auto& [name, volume] : object_at(document, "volumes").items()) TRY(check_volume(name, volume));
    for (const auto& [name, config] : object_at(document, "configs").items()) TRY(check_config(name, config));
    for (const auto& [name, secret] : object_at(document, "secrets").items()) {
      TRY(allowed("The secret " + name, AllowList(AllowList::Zeros::kAreValues)
                                            .allow("", "external")
                                            .allow("", "name", own("the name"))
                                            .forbidden_in(secret)));
    }
    return {};
  }

  // `networks` is Docker's list.
  Status<AppProblem> check_spec(const std::string& service, const Json& spec, const Json& networks) const {
    return allowed(service, spec_list(networks).forbidden_in(spec));
  }

 private:
  Status<AppProblem> allowed(const std::string& subject, const std::string& forbidden) const {
    if (forbidden.empty()) return {};
    if (forbidden.starts_with("the image ") && forbidden.ends_with(kOfAnother))
      return Failure{
          AppProblem{fmt::format("{} can't use {}", subject, forbidden),
                     fmt::format("Tag the image for {}'s own repository, {}, and push it there. It keeps its digest.",
                                 app_, listing_.app.repository)}};
    return Failure{
        AppProblem{fmt::format("{} can't use {}", subject, forbidden),
                   fmt::format("The application {} is confined. Remove that setting, or set host_access = "
                               "true for it under applications in cluster.tfvars. Whoever can deploy it is then "
                               "root on the workers.",
                               app_)}};
  }

  // No application's name has an underscore, so no other has this prefix.
  AllowList::Check own(const char* what) const {
    return [prefix = app_ + "_", what](const Json& name) {
      return name == "" || shown(name).starts_with(prefix) ? "" : fmt::format("{} {}", what, shown(name));
    };
  }

  // A service's name is an alias on each of its networks.
  Status<AppProblem> check_name(const std::string& kind, const std::string& name) const {
    static const RE2 kInSwarm(R"([\w-]+)"), kOfVolume(R"([\w.-]+)");
    const bool is_valid = RE2::FullMatch(name, kind == "volume" ? kOfVolume : kInSwarm);
    return allowed(app_, is_valid ? "" : fmt::format("the {} name \"{}\"", kind, shown(name)));
  }

  AllowList service_list() const {
    AllowList list(AllowList::Zeros::kAreValues);
    list.allow("",
               "cap_drop command dns dns_search entrypoint environment extra_hosts init oom_score_adj read_only "
               "stdin_open stop_grace_period stop_signal sysctls tmpfs tty ulimits user working_dir configs secrets")
        .allow("", "cap_add", [](const Json& added) { return added.empty() ? "" : "cap_add"; })
        .allow("", "hostname", forbidden_hostname)
        .allow("", "image", [this](const Json& image) { return forbidden_image(listing_.app, image); })
        .allow("", "isolation", only("the isolation", "default"))
        .allow("", "labels", only_labels("credentials restart"))
        .allow("configs", "source target uid gid mode")
        .allow("secrets", "source target uid gid mode")
        .allow("deploy", "endpoint_mode mode replicas")
        .allow("deploy", "labels", only_labels(kServiceLabels))
        .allow("deploy.placement", "constraints max_replicas_per_node")
        .allow("deploy.placement.preferences", "spread")
        .allow("deploy.resources.limits", "cpus memory pids")
        .allow("deploy.resources.reservations", "cpus memory")
        .allow("deploy.resources.reservations.generic_resources.discrete_resource_spec", "kind value")
        .allow("deploy.restart_policy", "condition delay max_attempts window")
        .allow("deploy.rollback_config", "delay failure_action max_failure_ratio monitor order parallelism")
        .allow("deploy.update_config", "delay failure_action max_failure_ratio monitor order parallelism")
        .allow("healthcheck", "disable interval retries start_interval start_period test timeout")
        .allow("", "logging",
               [this](const Json& logging) {
                 return forbidden_logging(listing_, text_at(logging, "driver"), object_at(logging, "options"));
               })
        .allow("logging", "driver options")
        .allow("", "networks", forbidden_attachments)
        .allow("networks.*", "aliases")
        .allow("", "ports", forbidden_port)
        .allow("ports", "mode protocol published target")
        .allow("", "volumes",
               [](const Json& mount) { return mount == probe_mount() ? "" : forbidden_mount(mount, "type", "source"); })
        .allow("volumes", "consistency read_only source target type")
        .allow("volumes.tmpfs", "size")
        .allow("volumes.volume", "nocopy subpath");
    return list;
  }

  static AllowList definition_list(const char* driver, const char* labels) {
    AllowList list(AllowList::Zeros::kAreValues);
    list.allow("", "external", [](const Json& external) { return external == false ? "" : "external"; })
        .allow("", "driver", only("the driver", driver))
        .allow("", "labels", only_labels(labels));
    return list;
  }

  Status<AppProblem> check_network(const std::string& name, const Json& network) const {
    if (compose::is_host_network(name, network)) return allowed(app_, "the host network");
    AllowList list = definition_list("overlay", "").allow("", "attachable");
    // A subnet of the application's choice would change the proxies' routes.
    if (!is_proxy_network(name))
      list.allow("", "internal").allow("ipam", "driver", only("the driver", "default")).allow("ipam.config", "subnet");
    TRY(allowed("The network " + name, list.forbidden_in(network)));
    return check_name("network", name);
  }

  Status<AppProblem> check_volume(const std::string& name, const Json& volume) const {
    AllowList list = definition_list("local", "disposable shared");
    if (compose::is_shared_volume(volume)) {
      list.allow("", "name", own("the name")).allow("", "driver_opts", [&](const Json& options) {
        return options == shared_volume_options(app_, name, listing_.storage) ? "" : "driver_opts";
      });
    }
    TRY(allowed("The volume " + name, list.forbidden_in(volume)));
    return check_name("volume", name);
  }

  // Docker reads the file on the leader.
  Status<AppProblem> check_config(const std::string& name, const Json& config) const {
    static const RE2 kRendered(R"(\./[0-9a-f]+)");
    AllowList list = definition_list("", "");
    list.allow("", "name", own("the name"))
        .allow("", "template_driver", only("the template_driver", "golang"))
        .allow("", "file", [](const Json& file) { return matches(file, kRendered) ? "" : "the file " + shown(file); });
    return allowed("The config " + name, list.forbidden_in(config));
  }

  std::string forbidden_volume_options(const Json& options) const {
    static const RE2 kFolder(R"(.*/([[:alnum:]][\w.-]*))"), kEfs(R"(addr=(fs-[0-9a-f]+\.efs\.[\w.-]+),.*)");
    std::string name;
    SharedStorage storage = listing_.storage;
    RE2::FullMatch(text_at(options, "device"), kFolder, &name);
    RE2::FullMatch(text_at(options, "o"), kEfs, &storage.file_system);
    return !name.empty() && options == shared_volume_options(app_, name, storage) ? "" : "a volume with driver_opts";
  }

  std::string forbidden_network(const Json& networks, const Json& target) const {
    const auto found = std::ranges::find_if(networks, [&](const Json& each) { return target == text_at(each, "Id"); });
    if (found == networks.end()) return "the network " + shown(target);
    const std::string name = text_at(*found, "Name");
    return text_at(*found, "Driver") == "overlay" ? own("the network")(name) : "the network " + name;
  }

  // A run has neither ports nor aliases, and is never updated.
  AllowList spec_list(const Json& networks) const {
    const std::string container = kContainer;
    AllowList list(AllowList::Zeros::kAreUnset);
    list.allow("", "Name", own("the name"))
        .allow("", "Labels", only_labels("registry-error run run-of"))
        .allow("EndpointSpec", "Mode")
        .allow("Mode.Replicated", "Replicas")
        .allow("TaskTemplate", "ForceUpdate")
        .allow("TaskTemplate", "Runtime", only("the runtime", "container"))
        .allow("TaskTemplate", "LogDriver",
               [this](const Json& logging) {
                 return forbidden_logging(listing_, text_at(logging, "Name"), object_at(logging, "Options"));
               })
        .allow("TaskTemplate.LogDriver", "Name Options")
        .allow("TaskTemplate.Networks", "Target", [&](const Json& id) { return forbidden_network(networks, id); })
        .allow("TaskTemplate.Placement", "Constraints MaxReplicas Platforms Preferences")
        .allow("TaskTemplate.Resources.Limits", "MemoryBytes NanoCPUs Pids")
        .allow("TaskTemplate.Resources.Reservations", "GenericResources MemoryBytes NanoCPUs")
        .allow("TaskTemplate.RestartPolicy", "Condition")
        .allow(container,
               "Args CapabilityDrop Command Dir Env Groups Hosts Init OomScoreAdj OpenStdin ReadOnly StopGracePeriod "
               "StopSignal Sysctls TTY Ulimits User")
        .allow(container, "Hostname", forbidden_hostname)
        .allow(container, "Image", [this](const Json& image) { return forbidden_image(listing_.app, image); })
        .allow(container, "Isolation", only("the isolation", "default"))
        .allow(container, "Labels", only_labels("credentials run"))
        .allow(container, "Privileges",
               [](Json privileges) {
                 if (privileges.is_object()) privileges.erase("NoNewPrivileges");
                 return is_unset(privileges) ? "" : "a security_opt other than no-new-privileges";
               })
        .allow(container + ".DNSConfig", "Nameservers Options Search")
        .allow(container + ".Healthcheck", "Test")
        .allow(container + ".Configs", "ConfigID File")
        .allow(container + ".Configs", "ConfigName", own("the config"))
        .allow(container + ".Secrets", "File SecretID")
        .allow(container + ".Secrets", "SecretName", own("the secret"))
        .allow(container, "Mounts", [](const Json& mount) { return forbidden_mount(mount, "Type", "Source"); })
        .allow(container + ".Mounts", "Consistency ReadOnly Target Type")
        .allow(container + ".Mounts", "Source", own("the volume"))
        .allow(container + ".Mounts.TmpfsOptions", "Mode Options SizeBytes")
        .allow(container + ".Mounts.VolumeOptions", "Labels NoCopy Subpath")
        .allow(container + ".Mounts.VolumeOptions.DriverConfig", "Name", only("the volume driver", "local"))
        .allow(container + ".Mounts.VolumeOptions.DriverConfig", "Options",
               [this](const Json& options) { return forbidden_volume_options(options); });
    return list;
  }

  const std::string& app_;
  const Listing& listing_;
};

}  // namespace

Status<AppProblem> check_confined_stack(const std::string& app, const Listing& listing, const Json& document,
                                        const std::map<std::string, Json>& api_settings) {
  const Confinement confinement(app, listing);
  TRY(confinement.check_stack(document));
  for (const auto& [service, settings] : api_settings) {
    if (settings.is_null()) continue;
    // The mounts are given by their targets, and have been checked with the stack.
    Json container = settings;
    container["Mounts"] = Json::array();
    for (Json mount : object_at(settings, "Mounts")) {
      mount["Type"] = "tmpfs";
      container["Mounts"].push_back(std::move(mount));
    }
    TRY(confinement.check_spec(service, {{"TaskTemplate", {{"ContainerSpec", std::move(container)}}}}, Json::array()));
  }
  return {};
}

Status<AppProblem> check_confined_run(const std::string& app, const std::string& service, const Listing& listing,
                                      const Json& spec, const Json& networks) {
  return Confinement(app, listing).check_spec(service, spec, networks);
}

}  // namespace terrace::inline app
