#include "app/volumes/image_volumes.h"

#include <algorithm>

#include "app/versions/pairs.h"
#include "app/versions/stored_document.h"
#include "base/file_system.h"
#include "base/json_fields.h"
#include "base/try.h"
#include "compose/image_settings.h"
#include "compose/interpolation.h"
#include "compose/stack/stack.h"
#include "docker/labels.h"

namespace terrace::inline app {

namespace {

using Json = nlohmann::json;

// A list in JSON. It lacks the prefix "terrace.", with which 0.4.0 refuses the unknown labels of a listed application.
constexpr const char* kKeptPathsLabel = "terrace-image-volumes";

std::set<std::string> kept_paths_of(const std::string& name, const AppService& service) {
  std::set<std::string> paths;
  const Json list = checked_json(label_text(service.labels, kKeptPathsLabel));
  for (const Json& each : list.is_array() ? list : Json::array()) {
    if (each.is_string() && std::ranges::count(service.mounts, kept_volume_key(name, each), &AppMount::source) > 0)
      paths.insert(each.get<std::string>());
  }
  return paths;
}

bool mounts_at(const AppService& service, const std::string& path) {
  return service.config_targets.contains(path) ||
         std::ranges::any_of(service.mounts, [&](const AppMount& each) { return clean_path(each.target) == path; });
}

// The reader of a version substitutes variables.
Json as_stored(Json value) {
  compose::escape_dollars(value);
  return value;
}

void rewrite_mounts(Json& document, const std::string& name, const std::set<std::string>& before,
                    const std::set<std::string>& after) {
  Json& service = document["services"][name];
  Json mounts = list_at(service, "volumes");
  for (const std::string& path : before) {
    const std::string key = kept_volume_key(name, path);
    std::erase_if(mounts.get_ref<Json::array_t&>(), [&](const Json& each) { return text_at(each, "source") == key; });
    document["volumes"].erase(key);
  }
  for (const std::string& path : after) {
    const std::string key = kept_volume_key(name, path);
    mounts.push_back({{"type", "volume"}, {"source", key}, {"target", as_stored(compose::escape_templates(path))}});
    document["volumes"][key] = Json::object();
  }
  service["volumes"] = std::move(mounts);
  Json& labels = service["deploy"]["labels"];
  erase_pair(labels, kKeptPathsLabel);
  if (after.empty()) return;
  set_pair(labels, kKeptPathsLabel, as_stored(json_text(Json(after))));
  compose::stop_before_start(service);
}

}  // namespace

KeptPaths kept_paths(const Composition& composition) {
  KeptPaths all;
  for (const auto& [name, service] : read_services(composition)) {
    if (std::set<std::string> paths = kept_paths_of(name, service); !paths.empty()) all[name] = std::move(paths);
  }
  return all;
}

std::string kept_volume_key(const std::string& service, const std::string& path) {
  return compose::key_from(service + path);
}

bool is_disposable_path(const Labels& labels, const std::string& path) {
  const auto stated = compose::parse_disposable_paths(label_text(labels, compose::kDisposablePathsLabel));
  return compose::is_scratch_path(path) || (stated && stated->contains(path));
}

bool is_left_to_keep(const AppService& service, const std::string& path) {
  return !mounts_at(service, path) && !is_disposable_path(service.labels, path);
}

KeptPaths inherited_paths(const Composition& next, const std::map<std::string, const ReadVersion*>& running,
                          bool is_deploy) {
  KeptPaths all;
  std::map<const ReadVersion*, KeptPaths> known;
  for (const auto& [name, service] : read_services(next)) {
    std::set<std::string> paths = kept_paths_of(name, service);
    if (const auto before = running.find(name); before != running.end() && !service.is_global()) {
      if (!known.contains(before->second)) known[before->second] = kept_paths(before->second->composition);
      for (const std::string& path : known[before->second][name]) {
        if (!mounts_at(service, path)) paths.insert(path);
      }
    }
    std::erase_if(paths,
                  [&](const std::string& path) { return is_deploy && is_disposable_path(service.labels, path); });
    if (!paths.empty()) all[name] = std::move(paths);
  }
  return all;
}

Status<AppProblem> set_kept_paths(const std::string& app, const Variables& variables, const KeptPaths& paths,
                                  AppFiles& files, Composition& composition) {
  KeptPaths before = kept_paths(composition), after = paths;
  StoredDocument stored = read_stored_document(files);
  bool is_changed = false;
  for (const auto& [name, service] : read_services(composition)) {
    if (before[name] == after[name]) continue;
    rewrite_mounts(stored.document, name, before[name], after[name]);
    is_changed = true;
  }
  if (!is_changed) return {};
  files[stored.path] = json_text(stored.document) + "\n";
  composition.document = TRY(read_composition(app, files, variables)).document;
  return {};
}

}  // namespace terrace::inline app
