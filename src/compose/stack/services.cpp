// Translates the settings of services, but for their ports, mounts and networks.
#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <re2/re2.h>

#include "base/duration.h"
#include "base/json_fields.h"
#include "base/text.h"
#include "compose/cron.h"
#include "compose/https_label.h"
#include "compose/image_settings.h"
#include "compose/merge.h"
#include "compose/passwords.h"
#include "compose/security_option.h"
#include "compose/stack/stack.h"
#include "compose/syntax.h"

namespace terrace::compose {

namespace {

using Json = nlohmann::json;

constexpr int64_t kMinMemoryBytes = 4 << 20;  // in swarm mode
constexpr int64_t kSmallestWorkerBytes = 1 << 30;
constexpr Duration kLongInterval = std::chrono::minutes(2);
constexpr int kMigrationRetries = 10;  // for a plain on-failure, because later deploys wait for a migration

// Swarm mode evaluates {{...}} in the environment, which Compose leaves alone. This keeps each as text, unless it is
// written for swarm mode, as {{.Task.Slot}} is, or belongs to a block or variable of such an action.
std::string without_templates(const std::string& text) {
  static const RE2 kAction(R"(((?s:.*?))(\{\{-?\s*(?:["`]\{\{["`]|(?:[^{}]|\{[^{}])*)\s*-?\}\}))");
  static const RE2 kForSwarm(R"(\.(Service|Node|Task)\.|["`]\{\{)");
  static const RE2 kBlockStart(R"(^\{\{-?\s*(if|range|with)\b)"), kBlockEnd(R"(^\{\{-?\s*end\b)");
  std::string result, before, action;
  re2::StringPiece rest(text);
  int blocks = 0;
  bool has_variables = false;
  while (RE2::Consume(&rest, kAction, &before, &action)) {
    const bool is_kept =
        blocks > 0 || RE2::PartialMatch(action, kForSwarm) || (has_variables && action.find('$') != std::string::npos);
    result += is_kept ? escape_templates(before) + action : escape_templates(before + action);
    if (!is_kept) continue;
    has_variables = has_variables || action.find(":=") != std::string::npos;
    blocks += int{RE2::PartialMatch(action, kBlockStart)} - int{RE2::PartialMatch(action, kBlockEnd)};
  }
  return result + escape_templates(std::string(rest));
}

class ServiceTranslator {
 public:
  ServiceTranslator(Project& project, const std::string& name, Json& service, Budget& budget)
      : project_(project), name_(name), service_(service), budget_(budget) {}

  // `is_awaited` means that another service waits for this one to complete.
  void translate(bool is_awaited) {
    Problems& problems = project_.problems;
    problems.attempt([&] { check_name_in_docker(project_, "service", name_); });
    problems.attempt([&] { check_image(); });
    problems.attempt([&] { translate_pull_policy(name_, service_); });
    problems.attempt([&] { translate_commands(); });
    problems.attempt([&] { translate_environment(); });
    problems.attempt([&] { translate_health_check(); });
    translate_security_options();
    translate_dns_options();
    problems.attempt([&] { translate_restart(is_awaited); });
    problems.attempt([&] { translate_limits(); });
    problems.attempt([&] { check_mode(); });
    for (const Json& each : list_at(object_at(deploy(), "placement"), "constraints"))
      problems.attempt([&] { check_constraint(each.get<std::string>()); });
    for (const Json& each : list_at(service_, "cap_add")) {
      if (ascii_upper(each.get<std::string>()) == "ALL")
        warn({Weight::kExposes, "{who} {has|have} all capabilities, which makes {it|each} root on its node."});
    }
    for (const auto& [limit, values] : object_at(service_, "ulimits").items()) {
      if (values.size() != 2) refuse("has an incomplete ulimit " + limit, "Set both \"soft\" and \"hard\".");
    }
    for (const char* key : {"dns", "dns_search"}) {
      if (service_.contains(key)) std::erase(service_[key].get_ref<Json::array_t&>(), Json(""));
    }
    take_exposed_ports();
  }

 private:
  void warn(Cause cause, std::vector<std::string> what = {}, std::string where = {}) {
    project_.warnings.add(cause, {name_, std::move(what), std::move(where)});
  }
  [[noreturn]] void refuse(const std::string& predicate, std::string fix) const {
    throw AppProblem{fmt::format("{} {}", name_, predicate), std::move(fix)};
  }
  const Json& deploy() const { return object_at(service_, "deploy"); }
  bool is_job() const { return text_at(deploy(), "mode").ends_with("-job"); }

  // Services reach all ports of each other. A deploy only watches for these.
  void take_exposed_ports() {
    static const RE2 kTcpPort(R"((\d{1,5})(?:-\d+)?(?i:/tcp)?)");
    for (const Json& each : take_member(service_, "expose")) {
      if (std::string port; RE2::FullMatch(each.get<std::string>(), kTcpPort, &port))
        project_.document[kExposeKey][name_].push_back(port);
    }
  }

  void check_image() {
    static const RE2 kReference(
        R"((?:(?:[a-zA-Z0-9.-]+|\[[0-9a-fA-F:]+\])(?::\d+)?/)?)"
        R"([a-z0-9]+(?:(?:[._/]|__|-+)[a-z0-9]+)*(?::\w[\w.-]{0,127})?(?:@\w+:[0-9a-f]{32,})?)");
    const std::string image = text_at(service_, "image");
    if (image.empty() && project_.is_incomplete) return;
    if (image.empty()) refuse("has no image", "Set \"build\" or \"image\", for example image: nginx:1.27.");
    if (!RE2::FullMatch(image, kReference))
      refuse(fmt::format("has the invalid image \"{}\"", image),
             "Write [REGISTRY/]NAME[:TAG], with the name in lower case.");
  }

  void translate_commands() {
    for (const char* key : {"command", "entrypoint"}) {
      if (!service_.contains(key) || !service_[key].is_string()) continue;
      const std::optional<CommandLine> line = parse_command_line(text_at(service_, key));
      if (!line) refuse(fmt::format("has an invalid {}", key), "Close its quotes, and put parentheses in quotes.");
      if (line->is_cut)
        warn({Weight::kBreaks,
              "{who} {runs its|run their} {what} only up to the first shell operator (; & | < >), as in Compose. For a "
              "shell, write sh -c '...'."},
             {key});
      budget_.spend(Budget::kValueBytes * line->words.size());
      service_[key] = line->words;
    }
    // To swarm mode an empty list means the image's setting.
    const auto take_if_empty = [&](const char* key) {
      const bool is_empty = service_.contains(key) && (service_[key].empty() || service_[key] == Json::array({""}));
      if (is_empty) service_.erase(key);
      return is_empty;
    };
    const bool clears_command = service_.contains("command") && service_["command"].empty() && take_if_empty("command");
    const bool clears_entrypoint = take_if_empty("entrypoint");
    if (clears_entrypoint && service_.contains("command")) {
      Json command = take_member(service_, "command");
      service_["entrypoint"] = std::move(command);
    } else if (clears_entrypoint) {
      warn(
          {Weight::kBreaks, "{who} {keeps|keep} the image's entrypoint: swarm mode can't clear it without a command."});
    } else if (clears_command && !service_.contains("entrypoint")) {
      warn({Weight::kBreaks,
            "{who} {keeps|keep} the image's command: swarm mode can't clear it without an entrypoint."});
    }
  }

  void translate_environment() {
    if (!service_.contains("environment")) return;
    std::vector<std::string> passwords;
    for (auto& [variable, value] : service_["environment"].items()) {
      if (variable.empty()) refuse("has a variable without a name", "Remove it from \"environment\".");
      if (is_password(variable, value.get<std::string>())) passwords.push_back(variable);
      value = without_templates(value.get<std::string>());
    }
    if (!passwords.empty())
      warn({Weight::kAdvice, "{who} {stores|store} {what} unencrypted. Write secret://KEY as the value."}, passwords);
  }

  void translate_health_check() {
    if (!service_.contains("healthcheck")) return;
    Json& check = service_["healthcheck"];
    const Json& test = list_at(check, "test");
    if (!test.empty() && test[0] != "CMD" && test[0] != "CMD-SHELL" && test[0] != "NONE")
      refuse("has an invalid healthcheck.test", "A list must begin with CMD, CMD-SHELL or NONE.");
    if (flag_at(check, "disable")) check.erase("test");  // Docker rejects the two together
    const Duration interval = parse_duration(text_at(check, "interval")).value_or(Duration{0});
    const bool is_checked = !list_at(check, "test").empty() && check["test"][0] != "NONE";
    if (is_checked && interval >= kLongInterval && !check.contains("start_period") && !is_scheduled(service_) &&
        text_at(deploy_labels(service_), kHttpsLabel).empty())
      warn({Weight::kDiffers,
            "{who} {counts|count} as started only after {its|their} first health check, so each deploy of {it|them} "
            "waits for {what}{where}. Give the check a start_period, such as 1m."},
           {text_at(check, "interval")}, project_.places.of(name_, "healthcheck", "interval"));
  }

  void translate_security_options() {
    std::vector<std::string> dropped;
    for (const Json& each : take_member(service_, "security_opt")) {
      if (privileges_of(each)) {
        service_["security_opt"].push_back(each);
      } else {
        dropped.push_back(each.get<std::string>());
      }
    }
    if (!dropped.empty()) warn(kUnsupported, {"the security_opt " + joined(dropped)});
  }

  void translate_dns_options() {
    std::string options;
    for (const Json& each : take_member(service_, "dns_opt"))
      options += (options.empty() ? "" : " ") + each.get<std::string>();
    if (!options.empty()) service_["deploy"]["labels"][kDnsOptionsLabel] = options;
  }

  void translate_restart(bool is_awaited) {
    static const RE2 kRestart(R"((no|false|none|always|unless-stopped|any|on-failure)(?::(\d{1,9}))?)");
    const std::string restart = text_at(service_, "restart");
    service_.erase("restart");
    std::string condition, attempts;
    if (!restart.empty() && !RE2::FullMatch(restart, kRestart, &condition, &attempts))
      refuse(fmt::format("has the invalid restart \"{}\"", restart),
             "Write \"no\", always, unless-stopped, on-failure or on-failure:COUNT.");
    Json policy = object_at(deploy(), "restart_policy");
    if (policy.contains("condition")) {
      condition = text_at(policy, "condition");
    } else if (!attempts.empty()) {
      policy.emplace("max_attempts", *parse_integer(attempts));
    }
    const bool is_migration = object_at(deploy(), "labels").contains(kMigrationLabel);
    if (is_migration && condition == "on-failure" && policy.emplace("max_attempts", kMigrationRetries).second)
      warn({Weight::kNote,
            "{who} {is|are} tried again {what} times, not for ever. For more, write restart: on-failure:COUNT."},
           {std::to_string(kMigrationRetries)});
    if (condition.empty() && is_awaited && !is_job()) condition = "on-failure";
    if (condition.empty() && policy.empty()) return;
    condition = condition == "no" || condition == "false" || condition == "none" ? "none"
                : condition == "on-failure"                                      ? condition
                                                                                 : "any";
    policy["condition"] = condition;
    service_["deploy"]["restart_policy"] = std::move(policy);
    if (is_job() || is_scheduled(service_)) return;
    if (condition != "any" && !text_at(object_at(deploy(), "labels"), kHttpsLabel).empty())
      warn({Weight::kNote, "{who} {is|are} public, so {it|each} restarts whenever it exits."});
    if (condition == "none" && text_at(deploy(), "mode") == "global")
      warn({Weight::kDiffers,
            "{who} {is|are} global, and {is|are} not restarted after {its|their} node reboots{where}. To restart "
            "{it|them}, set restart: always."},
           {}, project_.places.of(name_, "restart"));
    if (condition == "any" && is_awaited)
      warn({Weight::kBreaks,
            "{who} {restarts whenever it exits|restart whenever they exit}, although other services wait for {it|them} "
            "to complete. Set restart: on-failure."});
  }

  // Moves a value to the path below `deploy` where swarm mode reads it.
  void move_to_deploy(const char* key, const std::string& path) {
    Json value = take_member(service_, key);
    if (value.is_null()) return;
    Json* target = &service_["deploy"];
    for (const std::string& part : split(path, '.')) target = &(*target)[part];
    const auto amount = [&](const Json& each) {
      if (!each.is_string()) return each.get<double>();
      const std::string text = each.get<std::string>();
      return path.ends_with("cpus") ? std::strtod(text.c_str(), nullptr) : static_cast<double>(*parse_bytes(text));
    };
    if (!target->is_null() && amount(*target) != amount(value))
      refuse(fmt::format("has different values in {} and deploy.{}", key, path), "Remove one of them.");
    *target = std::move(value);
  }

  void translate_limits() {
    move_to_deploy("scale", "replicas");
    move_to_deploy("cpus", "resources.limits.cpus");
    move_to_deploy("mem_limit", "resources.limits.memory");
    move_to_deploy("pids_limit", "resources.limits.pids");
    move_to_deploy("mem_reservation", "resources.reservations.memory");
    for (const auto& [kind, amounts] : object_at(deploy(), "resources").items()) {
      const int64_t bytes = parse_bytes(text_at(amounts, "memory")).value_or(0);
      if (bytes > 0 && bytes < kMinMemoryBytes)
        refuse(fmt::format("has {} bytes of memory in its {}", bytes, kind), "Docker needs at least 4M. Add a unit.");
      const double cpus = std::strtod(text_at(amounts, "cpus").c_str(), nullptr);
      if (cpus > 0 && cpus < 0.001) refuse("has too small a value for cpus in its " + kind, "The minimum is 0.001.");
    }
    if (std::abs(service_.value("oom_score_adj", 0.0)) > 1000)
      refuse("has an invalid oom_score_adj", "It must be from -1000 to 1000.");
  }

  void check_mode() const {
    const std::string mode = text_at(deploy(), "mode");
    if (mode.starts_with("global") && deploy().contains("replicas"))
      refuse(fmt::format("has both mode: {} and replicas", mode), "It runs one task on each node. Remove replicas.");
    if (is_job() && deploy().contains("update_config"))
      refuse(fmt::format("has both mode: {} and update_config", mode), "Docker rejects that. Remove update_config.");
  }

  void check_constraint(const std::string& constraint) {
    static const RE2 kConstraint(R"(\s*([\w.-]+)\s*(==|!=)\s*([^=\s][^=]*?)\s*)");
    static const RE2 kAttribute(R"(node\.(id|hostname|ip|role|platform\.(os|arch)|labels\..+)|engine\.labels\..+)");
    std::string key, sign, value;
    if (!RE2::FullMatch(ascii_lower(constraint), kConstraint, &key, &sign, &value) || !RE2::FullMatch(key, kAttribute))
      refuse(fmt::format("has the invalid constraint \"{}\"", constraint),
             "Write ATTRIBUTE == VALUE or ATTRIBUTE != VALUE, such as node.labels.role == worker.");
    const bool is_equal = sign == "==";
    const std::string never = fmt::format("cannot run on any node, because of \"{}\"", constraint);
    if ((key == "node.role" && (value == "worker") != is_equal) ||
        (key == "node.labels.role" && is_equal && (value == "etcd" || value == "manager")))
      refuse(never,
             "The swarm's managers are the etcd nodes, which run no tasks. Remove the constraint. A program that "
             "needs a manager's Docker socket does not work here.");
    if (key == "node.platform.os" && (value == "linux") != is_equal) refuse(never, "All nodes run Linux.");
    const bool is_our_label = key == "node.labels.role" || key == "node.labels.zone" || key == "node.labels.instance";
    if (is_equal && key.find(".labels.") != std::string::npos && !is_our_label)
      warn({Weight::kBreaks,
            "[{who} {waits|wait} for a node with {what}]. New nodes have only the labels role, zone and instance."},
           {fmt::format("\"{}\"", constraint)});
  }

  Project& project_;
  const std::string& name_;
  Json& service_;
  Budget& budget_;
};

// As for MongoDB's replica set, a Redis cluster or CockroachDB.
bool sets_up_a_server(const Json& service) {
  static const RE2 kSetUp(R"(rs\.initiate|--cluster\W+create|\binit\W+--(?:insecure|host|certs-dir))");
  return RE2::PartialMatch(
      json_text(Json::array({service.value("entrypoint", Json()), service.value("command", Json())})), kSetUp);
}

void check_dependency(Project& project, const std::string& name, const std::string& other, const Json& dependency) {
  const auto warn = [&](Cause cause) {
    project.warnings.add(cause, {name, {other}, project.places.of(name, "depends_on", other), {project.name}});
  };
  const Json& services = project.document["services"];
  const std::string condition = text_at(dependency, "condition");
  if (flag_at(dependency, "restart"))
    warn({Weight::kDiffers,
          "{who} {is|are} not restarted when only {what} {what:changes|change}{where}. If {it|one} does not connect "
          "again by itself, run \"terrace apps restart {also} SERVICE\" after such a deploy. Otherwise remove restart: "
          "true from its depends_on."});
  if (dependency.value("required", Json(true)) == false && condition != "service_started")
    warn({Weight::kDiffers,
          "[{who} {does|do} not start if {what} fails], despite required: false{where}. A failure of {what} fails the "
          "deploy. Make it succeed, or give it a profile."});
  if (condition == "service_started" && object_at(services, other.c_str()).contains("healthcheck") &&
      sets_up_a_server(object_at(services, name.c_str())))
    warn({Weight::kBreaks,
          "[{who} {seems|seem} to set up {what}], but a swarm resolves {what:that|such a} name only once {what} "
          "{what:is|are} healthy{where}. Give {what} a healthcheck that passes before its set-up."});
}

// The swarm leader orders a rollout by them.
void take_dependencies(Project& project) {
  Json order;
  for (auto& [name, service] : project.document["services"].items()) {
    const Json dependencies = take_member(service, "depends_on");
    for (const auto& [other, dependency] : dependencies.items()) {
      order[name][other] = text_at(dependency, "condition");
      check_dependency(project, name, other, dependency);
    }
    for (const Json& link : list_at(service, "links"))
      order[name].emplace(split(link.get<std::string>() + ":", ':')[0], "service_started");
  }
  if (!order.is_null()) project.document[kOrderKey] = std::move(order);
}

void note_reserved_memory(Project& project) {
  for (const auto& [name, service] : project.document["services"].items()) {
    const Json& reserved = object_at(object_at(object_at(service, "deploy"), "resources"), "reservations");
    const int64_t bytes = parse_bytes(text_at(reserved, "memory")).value_or(0);
    if (bytes >= kSmallestWorkerBytes)
      project.warnings.add({Weight::kNote,
                            "[{who} {reserves|reserve} {what} MiB], so {it needs|they need} larger workers than a "
                            "t3.micro with 1 GiB. A t3.small has 2 GiB."},
                           {name, {std::to_string(bytes >> 20)}});
  }
}

}  // namespace

std::string escape_templates(std::string text) {
  static const RE2 kOpening(R"(\{\{)");
  RE2::GlobalReplace(&text, kOpening, R"({{"{{"}})");
  return text;
}

void translate_services(Project& project, Budget& budget) {
  Json& services = project.document["services"];
  std::set<std::string> awaited;
  for (const Json& service : services) {
    for (const auto& [other, dependency] : object_at(service, "depends_on").items()) {
      if (text_at(dependency, "condition") == "service_completed_successfully") awaited.insert(other);
    }
  }
  project.problems.attempt([&] { mark_runs(project, awaited, budget); });
  take_dependencies(project);
  for_each_service(project, [&](const std::string& name, Json& service) {
    ServiceTranslator(project, name, service, budget).translate(awaited.contains(name));
  });
  note_reserved_memory(project);
}

}  // namespace terrace::compose
