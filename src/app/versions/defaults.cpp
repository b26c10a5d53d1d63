#include "app/versions/defaults.h"

#include <algorithm>
#include <filesystem>
#include <set>

#include <re2/re2.h>

#include "app/versions/pairs.h"
#include "app/versions/start_checks.h"
#include "base/duration.h"
#include "base/json_fields.h"
#include "base/text.h"
#include "compose/files.h"
#include "compose/https_label.h"
#include "compose/stack/stack.h"
#include "docker/fields.h"

namespace terrace::inline app {

namespace {

using Json = nlohmann::json;

// IPVS forgets a connection after 900 idle seconds, and Linux sends its first keepalive after 7,200.
constexpr const char* kKeepaliveSetting = "net.ipv4.tcp_keepalive_time";
constexpr const char* kKeepaliveSeconds = "300";
// A new task may get all held requests at once. Beyond the program's backlog, Linux answers with SYN cookies, and then
// resets a connection whose request needs a second packet. Without them it drops the SYN, and the proxy tries again.
constexpr const char* kSynCookiesSetting = "net.ipv4.tcp_syncookies";
constexpr int kFirstStartMinutes = 30;

// Returns all that Docker would replace a service's tasks for.
Json task_of(const AppVersion& version, const Composition& composition, const std::string& name) {
  Json task = object_at(object_at(composition.document, "services"), name.c_str());
  Json deploy = object_at(task, "deploy");
  for (const char* key : {"labels", "replicas", "update_config", "rollback_config"}) deploy.erase(key);
  task["deploy"] = std::move(deploy);
  if (version.images && version.images->contains(name)) task["image"] = version.images->at(name);
  Json contents = Json::array();
  const auto key_of = [](const Json& entry) {
    return entry.is_string() ? entry.get<std::string>() : text_at(entry, "source");
  };
  for (const Json& entry : list_at(task, "configs")) {
    const auto config = composition.configs.find(key_of(entry));
    if (config != composition.configs.end()) contents.push_back(short_hash(config->second));
  }
  return Json::array({std::move(task), std::move(contents)});
}

bool has_health_check(const Json& service) {
  const Json& check = object_at(service, "healthcheck");
  return !check.empty() && !flag_at(check, "disable") && list_at(check, "test") != Json::array({"NONE"});
}

std::set<std::string> words_in(const std::string& text) {
  static const RE2 kWord(R"((?:\\[ntr])*([\w][\w.-]*))", RE2::Latin1);  // also after an escape of JSON
  std::set<std::string> words;
  re2::StringPiece rest(text);
  for (std::string word; RE2::FindAndConsume(&rest, kWord, &word);) words.insert(ascii_lower(word));
  return words;
}

// Returns the words of a service's health check, and of the variables that it names. A single task may also wait for
// its own name before it passes the check. But replicas may use that name to find each other.
std::set<std::string> words_of_start(const Composition& composition, const AppService& typed, const Json& service) {
  const bool is_single = typed.replicas <= 1 && !typed.is_global();
  std::string text = json_text(object_at(service, "healthcheck"));
  const std::set<std::string> of_check = words_in(text);
  for (const auto& [variable, value] : object_at(service, "environment").items()) {
    if (is_single || of_check.contains(ascii_lower(variable))) text += " " + json_text(value);
  }
  for (const Json& entry : list_at(service, "configs")) {
    const auto config = composition.configs.find(text_at(entry, "source"));
    const std::string file = std::filesystem::path(text_at(entry, "target")).filename().string();
    if (config != composition.configs.end() && (is_single || of_check.contains(ascii_lower(file))))
      text += " " + config->second;
  }
  if (is_single) text += json_text(list_at(service, "entrypoint")) + json_text(list_at(service, "command"));
  return words_in(text);
}

// A swarm resolves a service's names only once it is healthy.
void add_own_names(const std::string& app, const std::string& name, const AppService& typed, Composition& composition) {
  Json& service = composition.document["services"][name];
  if (!has_health_check(service) || typed.is_idle()) return;
  std::set<std::string> names = {name, app + "_" + name};
  if (json_text(service["healthcheck"]).find("tasks.") != std::string::npos) names.insert("tasks." + name);
  for (const Json& network : object_at(service, "networks")) {
    for (const std::string& alias : strings_at(network, "aliases")) names.insert(alias);
  }
  const std::set<std::string> words = words_of_start(composition, typed, service);
  std::erase_if(names, [&](const std::string& each) { return !words.contains(ascii_lower(each)); });
  names.erase(text_at(service, "hostname"));  // Docker writes it into /etc/hosts
  for (const std::string& entry : strings_at(service, "extra_hosts"))
    names.erase(entry.substr(0, entry.find_first_of(":=")));
  for (const std::string& each : names) {
    Json& hosts = service["extra_hosts"];
    if (hosts.is_object()) hosts.emplace(each, kOwnAddress);
    if (hosts.is_array() || hosts.is_null()) hosts.push_back(each + ":" + kOwnAddress);
  }
}

void add_sysctl(Json& service, const char* name, const char* value) {
  if (!has_pair(service.value("sysctls", Json()), name)) set_pair(service["sysctls"], name, value);
}

void drop_time_zone_mounts(Json& service) {
  if (list_at(service, "volumes").empty()) return;
  std::erase_if(service["volumes"].get_ref<Json::array_t&>(), compose::mounts_time_zone);
}

// Docker restarts a server's task whatever its exit code. The leader could only replace all replicas.
void set_restart(const AppService& typed, bool may_end, Json& service) {
  if (typed.is_idle() || typed.is_job()) return;
  const bool has_checked_replicas = has_health_check(service) && (typed.replicas > 1 || typed.is_global());
  if (typed.is_public() ||
      (has_checked_replicas && typed.restart != RestartCondition::kNone && typed.max_attempts == 0)) {
    Json& policy = service["deploy"]["restart_policy"];
    policy["condition"] = "any";
    policy.erase("max_attempts");
  } else if (may_end) {
    service["deploy"]["restart_policy"]["condition"] = typed.is_global() ? "any" : "on-failure";
  }
}

// Without a test, Docker adds the setting to the image's own HEALTHCHECK, if it has one.
void add_time_for_first_start(Json& service) {
  const Json& check = object_at(service, "healthcheck");
  if (!check.empty() && !has_health_check(service)) return;
  const Result<Duration, std::string> stated = parse_duration(text_at(check, "start_period"));
  if (!stated.ok() || (*stated != Duration{0} && *stated < std::chrono::minutes(kFirstStartMinutes)))
    service["healthcheck"]["start_period"] = std::to_string(kFirstStartMinutes) + "m";
}

}  // namespace

bool has_same_task(const ReadVersion& before, const AppVersion& next, const Composition& composition,
                   const std::string& name) {
  return task_of(before.version, before.composition, name) == task_of(next, composition, name);
}

void choose_defaults(AppVersion& next, const Composition& composition,
                     const std::map<std::string, const ReadVersion*>& running) {
  next.defaults.clear();
  next.ending.clear();
  next.without_syn_cookies.clear();
  next.start_checks.clear();
  std::map<const ReadVersion*, AppServices> services_of;
  for (const auto& [name, version] : running) {
    if (!services_of.contains(version)) services_of[version] = read_services(version->composition);
  }
  for (const auto& [name, service] : read_services(composition)) {
    const ReadVersion* before = running.contains(name) ? running.at(name) : nullptr;
    const bool is_new =
        before == nullptr || !services_of.at(before).contains(name) || services_of.at(before).at(name).is_idle();
    const bool is_same = !is_new && has_same_task(*before, next, composition, name);
    if (is_same && !before->version.defaults.contains(name)) continue;
    next.defaults.insert(name);
    if (is_same && before->version.start_checks.contains(name) && needs_start_check(composition, name, service))
      next.start_checks[name] = before->version.start_checks.at(name);
    if (!service.restart &&
        (is_new || before->version.ending.contains(name) || services_of.at(before).at(name).restart))
      next.ending.insert(name);
    // A published port needs the cookies against floods.
    if (is_same ? before->version.without_syn_cookies.contains(name) : service.is_public() && service.ports.empty())
      next.without_syn_cookies.insert(name);
  }
}

void apply_defaults(const std::string& app, const AppVersion& version, Composition& composition) {
  for (const auto& [name, typed] : read_services(composition)) {
    if (!version.defaults.contains(name)) continue;
    Json& service = composition.document["services"][name];
    if (version.start_checks.contains(name) && needs_start_check(composition, name, typed))
      add_start_check(typed, version.start_checks.at(name), service);
    // The host's network has no names of services, and runc refuses its settings.
    if (!compose::is_in_host_network(composition.document, service)) {
      add_own_names(app, name, typed, composition);
      add_sysctl(service, kKeepaliveSetting, kKeepaliveSeconds);
      if (version.without_syn_cookies.contains(name)) add_sysctl(service, kSynCookiesSetting, "0");
    }
    drop_time_zone_mounts(service);
    set_restart(typed, version.ending.contains(name), service);
    if (version.first_starts.contains(name)) add_time_for_first_start(service);
  }
}

Composition with_shown_defaults(const std::string& app, Composition composition) {
  for (const auto& [name, typed] : read_services(composition)) {
    add_own_names(app, name, typed, composition);
    Json& service = composition.document["services"][name];
    if (object_at(service, "healthcheck").contains("test") && needs_start_check(composition, name, typed))
      add_start_check(typed, {}, service);
  }
  return composition;
}

}  // namespace terrace::inline app
