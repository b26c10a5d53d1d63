#include "cluster/node_config/docker_settings.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/json_fields.h"
#include "base/text.h"
#include "cluster/node_config/words.h"
#include "node/boot/ignition.h"

namespace terrace::cluster::node_config {

namespace {

using Json = nlohmann::json;

// Their keys end in a plural's s.
constexpr const char* kRepeatedFlags =
    "authorization-plugin cdi-spec-dir default-address-pool default-network-opt default-ulimit dns-opt exec-opt "
    "feature host host-gateway-ip label log-opt node-generic-resource registry-mirror storage-opt";
// LTS has Docker 26, so what came with 27 counts as 28's.
constexpr const char* kKeysOfDocker28 = "allow-direct-routing bip6 host-gateway-ips ip-forward-no-drop";
constexpr const char* kKeysOfDocker29 =
    "apparmor-profile default-stop-timeout firewall-backend bridge-accept-fwmark min-api-version nri-opts";

bool all_are(const Json& values, Json::value_t type) {
  return std::all_of(values.begin(), values.end(), [&](const Json& each) { return each.type() == type; });
}

struct KeyType {
  const char* description;
  bool (*accepts)(const Json&);
  const char* keys;
};

constexpr std::array kKeyTypes = {
    KeyType{"true or false, without quotes", [](const Json& value) { return value.is_boolean(); },
            "allow-direct-routing cri-containerd debug experimental icc init ip-forward ip-forward-no-drop ip-masq "
            "ip6tables iptables ipv6 live-restore no-new-privileges raw-logs rootless selinux-enabled tls tlsverify "
            "userland-proxy"},
    KeyType{"a string", [](const Json& value) { return value.is_string(); },
            "api-cors-header apparmor-profile bip bip6 bridge bridge-accept-fwmark "
            "cgroup-parent containerd containerd-namespace "
            "containerd-plugins-namespace data-root default-cgroupns-mode default-gateway default-gateway-v6 "
            "default-ipc-mode default-runtime exec-root firewall-backend fixed-cidr fixed-cidr-v6 group "
            "host-gateway-ip http-proxy https-proxy init-path ip log-driver log-format log-level metrics-addr "
            "min-api-version no-proxy pidfile seccomp-profile storage-driver swarm-default-advertise-addr tlscacert "
            "tlscert tlskey userland-proxy-path userns-remap"},
    KeyType{"a whole number that is not negative", [](const Json& value) { return value.is_number_unsigned(); },
            "max-concurrent-downloads max-concurrent-uploads max-download-attempts mtu network-control-plane-mtu "
            "network-diagnostic-port"},
    KeyType{"a whole number", [](const Json& value) { return value.is_number_integer(); },
            "cpu-rt-period cpu-rt-runtime default-stop-timeout shutdown-timeout"},
    KeyType{"a size such as \"64M\"", [](const Json& value) { return value.is_string(); }, "default-shm-size"},
    KeyType{"a list of strings",
            [](const Json& value) { return value.is_array() && all_are(value, Json::value_t::string); },
            "allow-nondistributable-artifacts authorization-plugins cdi-spec-dirs dns dns-opts dns-search exec-opts "
            "host-gateway-ips hosts insecure-registries labels node-generic-resources registry-mirrors storage-opts"},
    KeyType{"a list of objects",
            [](const Json& value) { return value.is_array() && all_are(value, Json::value_t::object); },
            "default-address-pools"},
    KeyType{"an object whose values are all in quotes",
            [](const Json& value) { return value.is_object() && all_are(value, Json::value_t::string); },
            "log-opts proxies"},
    KeyType{"an object whose values are true or false",
            [](const Json& value) { return value.is_object() && all_are(value, Json::value_t::boolean); }, "features"},
    KeyType{"an object of objects",
            [](const Json& value) { return value.is_object() && all_are(value, Json::value_t::object); },
            "builder default-network-opts default-ulimits runtimes"},
    KeyType{"an object", [](const Json& value) { return value.is_object(); }, "nri-opts"}};

// For a string, or each string of a list.
struct ValueRule {
  const char* keys;
  const char* pattern;  // IP stands for an IPv4 or IPv6 address
  const char* description;
};

constexpr std::array kValueRules = {
    ValueRule{"log-level", "(?i)|trace|debug|info|warn|warning|error|fatal|panic", "debug, info, warn, error or fatal"},
    ValueRule{"log-format", "|text|json", "text or json"},
    ValueRule{"default-cgroupns-mode", "|host|private", "host or private"},
    ValueRule{"default-ipc-mode", "|shareable|private", "shareable or private"},
    ValueRule{"firewall-backend", "|iptables|nftables", "iptables or nftables"},
    ValueRule{"dns host-gateway-ips", "IP", "an IP address"},
    ValueRule{"ip default-gateway default-gateway-v6 host-gateway-ip", "|IP", "an IP address"},
    ValueRule{"bip bip6 fixed-cidr fixed-cidr-v6", R"(|IP/\d{1,3})", "an address with a prefix, as in 172.30.0.1/16"},
    ValueRule{"dns-search", R"([.]|[\w.-]*[A-Za-z][\w.-]*)", "a domain"},
    ValueRule{"labels storage-opts", ".+=.*", "NAME=VALUE"},
    ValueRule{"node-generic-resources", "[^=]+=[^=]+", "NAME=VALUE"},
    ValueRule{"exec-opts", "(?i)native[.]cgroupdriver=(systemd|cgroupfs)", "native.cgroupdriver=systemd"},
    ValueRule{"registry-mirrors", R"(https?://[^\s@?#]+)", "a URL that begins with https://"},
    ValueRule{"insecure-registries", R"((https?://)?([\w.-]+|\[IP\])(:\d{1,5})?|IP/\d{1,3})", "HOST:PORT"},
    ValueRule{"hosts", R"((tcp|unix|fd)://.*|[\w.-]*(:\d+)?)", "an address that begins with unix:// or tcp://"},
    ValueRule{"metrics-addr", R"(|.*:\d+)", "an address with a port, as in 127.0.0.1:9323"},
    ValueRule{"default-shm-size", R"((?i)\d+([.]\d+)? ?[kmgtp]?i?b?)", "a size such as 64M"},
    ValueRule{"data-root exec-root userland-proxy-path", "|/.*", "an absolute path"}};

bool fits(const std::string& text, std::string pattern) {
  constexpr const char* kAddress = R"((((25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)[.]){3}(25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)|)"
                                   R"([[:xdigit:]]*:[[:xdigit:]]*:[[:xdigit:]:.]*))";
  for (size_t at = pattern.find("IP"); at != std::string::npos; at = pattern.find("IP"))
    pattern.replace(at, 2, kAddress);
  return matches(text, pattern);
}

const KeyType* type_of_key(const std::string& key) {
  const auto* type = std::ranges::find_if(kKeyTypes, [&](const KeyType& each) { return is_one_of(key, each.keys); });
  return type == kKeyTypes.end() ? nullptr : type;
}

size_t line_at(std::string_view text, size_t offset) {
  return 1 + static_cast<size_t>(std::ranges::count(text.substr(0, offset), '\n'));
}

class DaemonCheck {
 public:
  DaemonCheck(const DockerStart& start, int version, std::vector<Problem>& all)
      : start_(start),
        text_(start.settings.text),
        version_(version),
        settings_(trim(text_).empty() ? Json::object() : checked_json(text_)),
        problems_(all, "Docker would not work on the nodes", "Docker may not work on the nodes") {}

  // Returns whether all keys are known and have values of their types.
  bool check_keys() {
    if (!settings_.is_object()) {
      problems_.error({start_.settings.path, line_of_syntax_error()},
                      "The file is not a valid JSON object. Look for a comment, or a missing or trailing comma.");
      return false;
    }
    bool are_valid = true;
    for (const auto& item : settings_.items()) are_valid = check_key(item.key(), item.value()) && are_valid;
    return are_valid;
  }

  void check_flag(const DockerFlag& flag) {
    const std::string key = key_of_flag(flag.name);
    if (flag.name.empty() || (is_switch(key) && flag.has_next_word))
      return problems_.error(flag.place, "dockerd takes only flags. Write each as --NAME or --NAME=VALUE.");
    if (is_one_of(flag.name, "add-runtime config-file")) return;
    if (key.empty()) return problems_.error(flag.place, "dockerd has no flag " + flag.name + ". Remove it.");
    if (flag.name == "feature" && version_ < 28) return report_version(flag.place, flag.name, 28);
    // --host-gateway-ip is older than its key.
    if (flag.name != "host-gateway-ip") check_version(flag.place, key);
    for (const std::string& each : key == "dns" ? split(flag.value, ',') : std::vector{flag.value})
      check_value(flag.place, key, each);
    const bool is_of_system = flag.place.path.empty();
    for (const std::string& each : {key, flag.name}) {
      if (!settings_.contains(each) && !object_at(settings_, "proxies").contains(each)) continue;
      // The platform's own keys are merged into daemon.json, so the flag is what can go.
      const bool keeps_key = !is_of_system && is_one_of(key, "features log-opts");
      problems_.error(keeps_key ? flag.place : place_of(each),
                      fmt::format("daemon.json has \"{}\", and docker.service has the flag --{}. {}", each, flag.name,
                                  keeps_key ? "Move the flag's value into daemon.json." : "Remove the key."));
    }
  }

  void check_logging() {
    std::string driver =
        settings_.contains("log-driver") ? text_at(settings_, "log-driver") : start_.value_of("log-driver");
    if (driver.empty()) driver = "json-file";
    const bool writes_files = is_one_of(driver, "json-file local");
    if (!writes_files && !is_one_of(driver, "none journald syslog gelf fluentd awslogs splunk gcplogs"))
      return problems_.warning(place_of("log-driver"), "Docker has no log driver " + driver + ". Check the name.");
    for (const auto& [option, value] : object_at(settings_, "log-opts").items()) {
      const bool is_of_files = is_one_of(option, "max-size max-file compress");
      const bool is_general = option.starts_with("cache-") ||
                              is_one_of(option, "mode max-buffer-size tag labels labels-regex env env-regex");
      const bool is_own = writes_files ? is_of_files : !is_of_files && driver != "journald";
      if (!is_general && !is_own && driver != "none")
        error(option, fmt::format("The log driver {} has no option \"{}\". {}", driver, option,
                                  is_of_files && !settings_.contains("log-driver")
                                      ? "Set \"log-driver\" in daemon.json, not by a flag."
                                      : "Remove it."));
      if (option == "max-size" && !matches(value, R"((?i)-1|\d+([.]\d+)? ?[kmgtp]?i?b?)"))
        error(option, "\"max-size\" is not a size. Write it as in \"10m\".");
      if (option == "max-file" && !matches(value, R"([1-9]\d*)"))
        error(option, "\"max-file\" is not a positive number. Write it as in \"3\".");
    }
  }

  void check_combinations() {
    if (version_ >= 28 && !text_at(settings_, "api-cors-header").empty())
      error("api-cors-header", "Docker 28 has removed \"api-cors-header\". Remove the key.");
    if (!text_at(settings_, "bip").empty() && !text_at(settings_, "bridge").empty())
      error("bip", "\"bip\" and \"bridge\" exclude each other. Remove one of them.");
    if (object_at(settings_, "runtimes").contains("runc"))
      error("runtimes", "The name runc is reserved. Give the runtime another name.");
    const std::string runtime = text_at(settings_, "default-runtime");
    const auto adds_it = [&](const DockerFlag& flag) {
      return flag.name == "add-runtime" && flag.value.starts_with(runtime + "=");
    };
    if (!matches(runtime, "|runc|.+[.].+") && !object_at(settings_, "runtimes").contains(runtime) &&
        std::ranges::none_of(start_.flags, adds_it))
      error("default-runtime", "Docker has no runtime " + runtime + ". Add it to \"runtimes\".");
    if (settings_.contains("host-gateway-ip") && settings_.contains("host-gateway-ips"))
      error("host-gateway-ip", "\"host-gateway-ips\" replaces \"host-gateway-ip\". Remove one of them.");
    const bool has_tls = flag_at(settings_, "tls") || flag_at(settings_, "tlsverify");
    if (has_tls && start_.value_of("tlscert").empty() &&
        (!settings_.contains("tlscert") || !settings_.contains("tlskey")))
      error("tls", "TLS needs a certificate and its key. Add \"tlscert\" and \"tlskey\".");
  }

  void check_nested_values() {
    for (const Json& label : list_at(settings_, "labels")) {
      if (matches(label, "(?i)(com[.]docker|io[.]docker|org[.]dockerproject)[.=].*"))
        error("labels", "The label " + json_text(label) + " has a name that Docker reserves. Rename it.");
    }
    for (const Json& runtime : object_at(settings_, "runtimes")) {
      if (!runtime.value("path", Json("")).is_string() || !runtime.value("runtimeArgs", Json::array()).is_array())
        error("runtimes", "A runtime is invalid. Give it a string as \"path\", and a list as \"runtimeArgs\".");
    }
    for (const Json& options : object_at(settings_, "default-network-opts")) {
      if (!all_are(options, Json::value_t::string))
        error("default-network-opts", "A network's option is not a string. Put its value in quotes.");
    }
    for (const Json& pool : list_at(settings_, "default-address-pools")) {
      if (!fits(text_at(pool, "base"), R"(IP/([12]?\d|3[0-2])|[^.]+/\d{2,3})") ||
          !pool.value("size", Json()).is_number_unsigned())
        error("default-address-pools", R"(A pool is invalid. Write it as in {"base": "172.30.0.0/16", "size": 24}.)");
    }
    for (const Json& limit : object_at(settings_, "default-ulimits")) {
      if (!limit.value("Name", Json("")).is_string() || !limit.value("Soft", Json(0)).is_number_integer() ||
          !limit.value("Hard", Json(0)).is_number_integer())
        error("default-ulimits", "A limit is invalid. Write Name in quotes, and Soft and Hard without.");
    }
    for (const auto& item : object_at(settings_, "proxies").items()) {
      if (!is_one_of(item.key(), "http-proxy https-proxy no-proxy"))
        error(item.key(), "\"proxies\" has no key \"" + item.key() + "\". Write http-proxy, https-proxy or no-proxy.");
    }
  }

 private:
  size_t line_of_syntax_error() const {
    try {
      return Json::parse(text_).is_object() ? 0 : 1;
    } catch (const Json::parse_error& error) {
      return line_at(text_, std::min(error.byte, text_.size()) - 1);
    } catch (const Json::exception&) {
      return 0;
    }
  }

  Place place_of(const std::string& key) const { return place_of_key(start_.settings, key); }

  void error(const std::string& key, std::string text) { problems_.error(place_of(key), std::move(text)); }

  void report_version(const Place& place, const std::string& name, int needed) {
    problems_.error(place,
                    fmt::format("\"{}\" needs Docker {}, and the nodes' update_channel has Docker {}. Remove it.", name,
                                needed, version_));
  }

  void check_version(const Place& place, const std::string& key) {
    const int needed = is_one_of(key, kKeysOfDocker29) ? 29 : is_one_of(key, kKeysOfDocker28) ? 28 : 0;
    if (version_ < needed) report_version(place, key, needed);
  }

  void check_value(const Place& place, const std::string& key, const std::string& value) {
    for (const ValueRule& rule : kValueRules) {
      if (is_one_of(key, rule.keys) && !fits(value, rule.pattern))
        problems_.error(
            place, fmt::format("{} is not valid for \"{}\". Write {}.", json_text(Json(value)), key, rule.description));
    }
  }

  bool check_key(const std::string& key, const Json& value) {
    const KeyType* type = type_of_key(key);
    if (type == nullptr) {
      std::string known;
      for (const KeyType& each : kKeyTypes) known.append(each.keys).append(" ");
      // dockerd also lets the names of its flags pass.
      const bool is_ignored = (value.is_object() && value.empty()) || !key_of_flag(key).empty();
      problems_.add(
          !is_ignored, place_of(key),
          fmt::format("Docker has no setting \"{}\". {}", key, spelling_advice(key, words_of(known), "Remove it.")));
      return is_ignored;
    }
    check_version(place_of(key), key);
    if (value.is_null() && !is_one_of(key, "default-shm-size proxies")) return true;
    if (!type->accepts(value)) {
      error(key, fmt::format("\"{}\" has a value of the wrong type. Write {}.", key, type->description));
      return false;
    }
    // A string is a range of itself.
    for (const Json& each : value) {
      if (each.is_string()) check_value(place_of(key), key, each);
    }
    return true;
  }

  const DockerStart& start_;
  const std::string& text_;
  int version_;
  Json settings_;
  Problems problems_;
};

}  // namespace

int docker_version(const std::string& system, const std::string& channel) {
  if (system == node::kFedoraCoreOs || channel == "alpha") return 29;
  return channel == "lts" ? 26 : 28;
}

std::string key_of_flag(const std::string& flag) {
  if (flag == "insecure-registry") return "insecure-registries";
  if (is_one_of(flag, kRepeatedFlags)) return flag + "s";
  const bool is_only_a_key = is_one_of(flag, "builder insecure-registries proxies runtimes") ||
                             (flag.ends_with('s') && is_one_of(flag.substr(0, flag.size() - 1), kRepeatedFlags));
  return type_of_key(flag) == nullptr || is_only_a_key ? "" : flag;
}

bool is_switch(const std::string& key) {
  return type_of_key(key) == kKeyTypes.data();
}

Place place_of_key(const NodeFile& file, const std::string& key) {
  const std::string mark = '"' + key + '"';
  const size_t at = file.text.find(mark);
  return {file.path, at == std::string::npos ? 0 : line_at(file.text, at), mark};
}

void check_docker_settings(const DockerStart& start, int version, std::vector<Problem>& all) {
  DaemonCheck check(start, version, all);
  if (!check.check_keys()) return;
  for (const DockerFlag& flag : start.flags) check.check_flag(flag);
  check.check_logging();
  check.check_combinations();
  check.check_nested_values();
}

}  // namespace terrace::cluster::node_config
