#include "app/versions/mix.h"

#include <algorithm>

#include "app/compat/compose.h"
#include "app/public_hosts.h"
#include "base/json_fields.h"
#include "base/try.h"
#include "compose/interpolation.h"
#include "compose/stack/stack.h"
#include "docker/fields.h"

namespace terrace::inline app {

namespace {

using Json = nlohmann::json;

// A list in a service, and the part of the document that defines its entries.
struct Reference {
  const char* list;
  std::string_view part;
};
constexpr Reference kReferences[] = {
    {"volumes", "volumes"}, {"configs", "configs"}, {"secrets", "secrets"}, {compose::kSecretVariablesKey, "secrets"}};

// Versions from before 0.4.0 may have "KEY", or "KEY:TARGET" for a volume.
std::string referenced_key(const Json& entry) {
  if (!entry.is_string()) return text_at(entry, "source");
  const std::string text = entry.get<std::string>();
  return text.substr(0, text.find(':'));
}

const Json& service_in(const ReadVersion& version, const std::string& name) {
  return object_at(object_at(version.composition.document, "services"), name.c_str());
}

// Returns what a key stands for, or null if the version does not define it.
Json meaning_of(const ReadVersion& version, const std::string& part, const std::string& key) {
  const Composition& composition = version.composition;
  const Json& all = object_at(composition.document, part.c_str());
  if (!all.contains(key)) return nullptr;
  Json meaning = Json::array({all.at(key)});
  if (part == "configs" && composition.configs.contains(key))
    meaning.push_back(short_hash(composition.configs.at(key)));
  return meaning;
}

std::set<std::string> parameters_of(const ReadVersion& version, const std::string& name) {
  std::set<std::string> parameters;
  for (const Reference& reference : kReferences) {
    for (const Json& entry : list_at(service_in(version, name), reference.list)) {
      const auto secret = version.composition.secrets.find(referenced_key(entry));
      if (reference.part == "secrets" && secret != version.composition.secrets.end())
        parameters.insert(secret->second.parameter);
    }
  }
  return parameters;
}

// Makes `to` say of `name` what `from` says of `source`.
void copy_entry(const std::set<std::string>& from, const std::string& source, std::set<std::string>& to,
                const std::string& name) {
  to.erase(name);
  if (from.contains(source)) to.insert(name);
}

template <typename T>
void copy_entry(const std::map<std::string, T>& from, const std::string& source, std::map<std::string, T>& to,
                const std::string& name) {
  to.erase(name);
  if (from.contains(source)) to[name] = from.at(source);
}

template <typename T>
void copy_entry(const std::optional<T>& from, const std::string& source, std::optional<T>& to,
                const std::string& name) {
  if (from && !to) to.emplace();
  if (to) copy_entry(from.value_or(T()), source, *to, name);
}

// Has each member of a version that is by service.
void copy_choices(const AppVersion& from, const std::string& source, AppVersion& to, const std::string& name) {
  copy_entry(from.images, source, to.images, name);
  copy_entry(from.architectures, source, to.architectures, name);
  copy_entry(from.registry_errors, source, to.registry_errors, name);
  copy_entry(from.defaults, source, to.defaults, name);
  copy_entry(from.ending, source, to.ending, name);
  copy_entry(from.without_syn_cookies, source, to.without_syn_cookies, name);
  copy_entry(from.first_starts, source, to.first_starts, name);
  copy_entry(from.start_checks, source, to.start_checks, name);
  copy_entry(from.looked_up, source, to.looked_up, name);
  copy_entry(from.sharing, source, to.sharing, name);
}

// Returns a service with its image, and with all that it refers to.
Json whole_definition(const ReadVersion& version, const std::string& name) {
  SecretVersions secrets;
  for (const std::string& each : parameters_of(version, name)) copy_entry(version.version.secrets, each, secrets, each);
  Json all = Json::array({service_in(version, name), secrets, version.version.images.value_or(PinnedImages())[name]});
  for (const Reference& reference : kReferences) {
    for (const Json& entry : list_at(service_in(version, name), reference.list))
      all.push_back(meaning_of(version, std::string(reference.part), referenced_key(entry)));
  }
  return all;
}

Json networks_by_key(const Json& service) {
  Json networks = object_at(service, "networks");
  for (const std::string& key : strings_at(service, "networks")) networks[key] = nullptr;
  if (networks.empty()) networks["default"] = nullptr;
  return networks;
}

bool share_an_address(const AppService& a, const AppService& b) {
  for (const AppPort& port : a.ports) {
    const auto clashes = [&](const AppPort& other) {
      return other.protocol == port.protocol && (other.publishes(port.published) || port.publishes(other.published));
    };
    if (std::ranges::any_of(b.ports, clashes)) return true;
  }
  const std::set<std::string> hosts = host_names_in(a.labels);
  return std::ranges::any_of(host_names_in(b.labels), [&](const std::string& host) { return hosts.contains(host); });
}

void copy_member(const Json& from, Json& to, const std::string& key) {
  if (to.is_object()) to.erase(key);
  if (from.contains(key)) to[key] = from.at(key);
}

class Mixer {
 public:
  Mixer(const std::string& app, const ReadVersion& good, const std::map<std::string, NewDefinition>& definitions)
      : app_(app), good_(good), mix_(good), others_(read_services(good.composition)) {
    std::erase_if(others_, [&](const auto& each) { return definitions.contains(each.first); });
    for (const auto& [name, service] : others_) {
      shared_parameters_.merge(parameters_of(good, name));
      for (const Reference& reference : kReferences) {
        for (const Json& entry : list_at(service_in(good, name), reference.list))
          used_.emplace(reference.part, referenced_key(entry));
      }
    }
    for (const auto& [name, definition] : definitions) take(name, *definition.version, definition.service);
  }

  // In the form of app/versions/package.h.
  AppVersion stored() const {
    AppVersion version = mix_.version;
    version.files.clear();
    Json document = mix_.composition.document;
    compose::escape_dollars(document);
    for (const auto& [key, text] : mix_.composition.configs) {
      const std::string path = "configs/" + short_hash(text);
      document["configs"][key]["file"] = path;
      version.files[path] = text;
    }
    if (!mix_.composition.order.empty()) document[compose::kOrderKey] = mix_.composition.order;
    if (!mix_.composition.exposed.empty()) document[compose::kExposeKey] = mix_.composition.exposed;
    version.files["compose.yaml"] = json_text(document) + "\n";
    return version;
  }

 private:
  // It keeps its old depends_on, which names only services that the mix has.
  void take(const std::string& name, const ReadVersion& from, const std::string& source) {
    Json service = service_in(from, source);
    for (const Reference& reference : kReferences) {
      if (list_at(service, reference.list).empty()) continue;
      for (Json& entry : service[reference.list]) take_definition(from, std::string(reference.part), entry);
    }
    for (const std::string& parameter : parameters_of(from, source)) {
      if (shared_parameters_.contains(parameter)) continue;
      copy_entry(from.version.secrets, parameter, mix_.version.secrets, parameter);
      copy_entry(from.version.sent_secrets, parameter, mix_.version.sent_secrets, parameter);
    }
    join_networks(from, service_in(good_, name), service);
    const AppService typed = read_services(from.composition).at(source);
    if (std::ranges::any_of(others_, [&](const auto& other) { return share_an_address(typed, other.second); }))
      take_old_addresses(service_in(good_, name), service);
    mix_.composition.document["services"][name] = std::move(service);
    Json& exposed = mix_.composition.exposed;
    if (exposed.is_object()) exposed.erase(name);
    if (from.composition.exposed.contains(source)) exposed[name] = from.composition.exposed.at(source);
    copy_choices(from.version, source, mix_.version, name);
    mix_.version.passwords.insert(from.version.passwords.begin(), from.version.passwords.end());
  }

  // The entry gets another key if a service of the mix means something else by its own.
  void take_definition(const ReadVersion& from, const std::string& part, Json& entry) {
    const std::string key = referenced_key(entry);
    const Json meaning = meaning_of(from, part, key);
    if (meaning.is_null()) return;  // a folder of the node
    Json definition = meaning.at(0);
    std::string own = key;
    if (used_.contains({part, key}) && meaning_of(mix_, part, key) != meaning) {
      own += "-" + short_hash(json_text(meaning));
      if (part == "volumes" || is_external(definition)) definition["name"] = docker_name(app_, key, definition);
      if (part == "secrets" && !is_external(definition)) definition.update({{"external", true}, {"name", key}});
      if (part == "volumes" && entry.is_string()) entry = own + entry.get<std::string>().substr(key.size());
      if (part != "volumes" && entry.is_string()) entry = Json::object();
      if (entry.is_object()) entry["source"] = own;
      if (part != "volumes" && !entry.contains("variable"))
        entry.emplace("target", part == "configs" ? "/" + key : key);
    }
    used_.emplace(part, own);
    mix_.composition.document[part][own] = std::move(definition);
    if (part == "configs") copy_entry(from.composition.configs, key, mix_.composition.configs, own);
  }

  // A network that both versions have keeps its old definition, so that all services meet in it.
  void join_networks(const ReadVersion& from, const Json& old, Json& service) {
    Json networks = networks_by_key(service);
    const Json before = old.empty() ? Json::object() : networks_by_key(old);
    for (const auto& [key, settings] : networks.items()) {
      const Json meaning = meaning_of(from, "networks", key);
      if (!meaning.is_null() && !before.contains(key) && key != "default")
        mix_.composition.document["networks"].emplace(key, meaning.at(0));
    }
    const Json& document = mix_.composition.document;
    if (compose::is_in_host_network(document, service) || (!old.empty() && compose::is_in_host_network(document, old)))
      return;
    for (const auto& [key, settings] : before.items()) {
      networks.emplace(key, settings);
      for (const std::string& alias : strings_at(settings, "aliases")) {
        if (std::ranges::count(strings_at(networks[key], "aliases"), alias) == 0)
          networks[key]["aliases"].push_back(alias);
      }
    }
    if (networks != networks_by_key(service)) service["networks"] = std::move(networks);
  }

  static void take_old_addresses(const Json& old, Json& service) {
    copy_member(old, service, "ports");
    for (const char* label : {compose::kHttpsLabel, compose::kWildcardsLabel, compose::kRedirectLabel,
                              compose::kAllowLabel, compose::kPasswordLabel})
      copy_member(object_at(object_at(old, "deploy"), "labels"), service["deploy"]["labels"], label);
  }

  const std::string& app_;
  const ReadVersion& good_;
  ReadVersion mix_;
  AppServices others_;                                  // that roll back
  std::set<std::string> shared_parameters_;             // their secrets
  std::set<std::pair<std::string, std::string>> used_;  // the parts and keys that services of the mix name
};

}  // namespace

Result<MixedVersion, AppProblem> mixed_version(const std::string& app, const ReadVersion& good,
                                               std::map<std::string, NewDefinition> definitions) {
  const auto is_as_before = [&](const std::string& name, const ReadVersion& version, const std::string& source) {
    return whole_definition(good, name) == whole_definition(version, source);
  };
  std::erase_if(definitions,
                [&](const auto& each) { return is_as_before(each.first, *each.second.version, each.second.service); });
  if (definitions.empty()) return MixedVersion{good.version, {}};
  ReadVersion mix{Mixer(app, good, definitions).stored(), {}};
  mix.composition = TRY(read_composition(app, mix.version.files, {}));
  if (std::erase_if(definitions, [&](const auto& each) { return is_as_before(each.first, mix, each.first); }) > 0)
    return mixed_version(app, good, std::move(definitions));
  MixedVersion mixed{std::move(mix.version), {}};
  for (const auto& [name, definition] : definitions) mixed.kept.insert(name);
  return mixed;
}

}  // namespace terrace::inline app
