#include "compose/loader.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/file_system.h"
#include "base/json_fields.h"
#include "base/text.h"
#include "compose/merge.h"
#include "compose/normalize.h"
#include "compose/passwords.h"

namespace terrace::compose {

namespace {

using Json = nlohmann::json;

constexpr size_t kMaxChainLength = 50;
constexpr size_t kReadingBytes = 1024;  // what reading a file costs besides its text

// Adds `link` to a chain of `include` or `extends`.
void add_link(std::vector<std::string>& chain, const std::string& link, const char* key) {
  const bool is_cycle = std::find(chain.begin(), chain.end(), link) != chain.end();
  chain.push_back(link);
  if (is_cycle) throw AppProblem{fmt::format("\"{}\" has a cycle", key), joined(chain, " -> ") + "."};
  if (chain.size() > kMaxChainLength)
    throw AppProblem{fmt::format("\"{}\" is nested too deeply", key),
                     fmt::format("The limit is {} levels, counted from {}.", kMaxChainLength, chain.front())};
}

}  // namespace

AppProblem missing_file(const std::string& user, const std::string& path) {
  if (path.starts_with('/') || (clean_path(path) + "/").starts_with("../"))
    return {fmt::format("{} names {}, which is not in its folder", user, path),
            "The file is missing, or outside the project. All files of an application must be in its folder, or in its "
            "git repository."};
  return {fmt::format("{} names {}, but there is no such file", user, path),
          "A new clone lacks the files that git ignores. Create the file, or correct the path."};
}

bool Folder::has(const std::string& path) {
  budget_.spend(kReadingBytes);
  return read_(path).has_value();
}

std::string Folder::read(const std::string& path, const std::string& user) {
  budget_.spend(kReadingBytes);
  std::optional<std::string> text = read_(path);
  if (!text) throw missing_file(user, path);
  if (seen_.insert(path).second) used_.push_back(path);
  return std::move(*text);
}

void Folder::read_variables(const std::string& path, const std::string& user, const Lookup& outer, Variables& into,
                            EnvFormat format) {
  const Status<std::string> parsed = read_env_file(read(path, user), format, outer, into, budget_);
  if (!parsed.ok()) throw AppProblem{fmt::format("{} can't be read", path), parsed.error() + "."};
}

const std::string* Scope::find(const std::string& name) const {
  if (asked != nullptr) asked->insert(name);
  if (const std::string* value = outer == nullptr ? nullptr : outer->find(name)) return value;
  const auto found = own.find(name);
  return found == own.end() ? nullptr : &found->second;
}

Lookup Loader::lookup_in(const Scope& scope) {
  return [this, &scope](const std::string& name) {
    const std::string* value = scope.find(name);
    if (used_variables_.insert(name).second && value != nullptr && may_be_password(name, *value))
      used_passwords_.insert(*value);
    return value;
  };
}

std::vector<YamlDocument> Loader::parse(const std::string& file, const std::string& user, const std::string& directory,
                                        const Scope& scope) {
  Result<std::vector<YamlDocument>, std::string> documents = read_yaml_documents(folder_.read(file, user), budget_);
  if (!documents.ok()) throw AppProblem{fmt::format("{} can't be read", file), documents.error() + "."};
  const Lookup lookup = lookup_in(scope);
  for (YamlDocument& each : *documents) {
    each.value = normalize(each.value, {app_, file, directory, lookup, budget_, problems_});
    places_.add(file, each.lines);
  }
  return std::move(*documents);
}

// An included project is loaded by itself. The including file then overrides it.
void Loader::add_includes(const std::string& file, YamlDocument& document, const Scope& scope) {
  const Json includes = take_member(document.value, "include");
  require_variables(app_, "include in " + file, includes);
  const std::string user = "The include of " + file;
  for (const Json& include : includes) {
    const auto paths = list_at(include, "path").get<std::vector<std::string>>();
    if (paths.empty()) throw AppProblem{user + " has no path", "Name the Compose file to include."};
    const std::string directory = include.value("project_directory", directory_of(paths[0]));
    auto env_files = list_at(include, "env_file").get<std::vector<std::string>>();
    const std::string dot_env = clean_path(join_path(directory, ".env"));
    if (env_files.empty() && folder_.has(dot_env)) env_files.push_back(dot_env);
    Scope inner{&scope, {}};
    for (const std::string& each : env_files) {
      if (each != "/dev/null") folder_.read_variables(each, user, lookup_in(scope), inner.own);
    }
    Json included = load(paths, user, directory, inner);
    included.erase("name");
    for (auto& [part, entries] : included.items()) {
      const Key& key = *compose_keys().child(part);
      if (key.form != Form::kNamed) {
        document.value[part] = std::move(entries);
        continue;
      }
      for (auto& [name, entry] : entries.items()) {
        Json& own = document.value[part][name];
        if (!own.is_null()) {
          budget_.spend_on(own);
          apply_reset(entry, object_at(object_at(document.reset, part.c_str()), name.c_str()));
          if (flag_at(object_at(document.reset, part.c_str()), name.c_str())) continue;
          merge_mapping(key, entry, std::move(own));
        }
        own = std::move(entry);
      }
    }
  }
}

YamlDocument& Loader::base_file(const std::string& path, const std::string& user, const Scope& scope, Bases& bases) {
  const auto [base, is_new] = bases.try_emplace(path);
  if (!is_new) return base->second;
  for (YamlDocument& each : parse(path, user, directory_of(path), scope)) {
    apply_reset(base->second.value, each.reset);
    merge_mapping(compose_keys(), base->second.value, std::move(each.value));
    base->second.reset = std::move(each.reset);
  }
  return base->second;
}

void Loader::extend(const std::string& file, YamlDocument& document, const std::string& name, const Scope& scope,
                    Bases& bases) {
  Json& service = document.value["services"][name];
  if (!service.contains("extends")) return;
  add_link(extending_, fmt::format("{} in {}", name, file), "extends");
  const Json extends = service["extends"];
  require_variables(app_, fmt::format("services.{}.extends", name), extends);
  const std::string base_name = text_at(extends, "service");
  if (base_name.empty())
    throw AppProblem{name + " has \"extends\" without a service", "Set \"service\" under \"extends\"."};
  const std::string base_path = extends.value("file", file);
  YamlDocument& source = extends.contains("file") ? base_file(base_path, name, scope, bases) : document;
  if (!object_at(source.value, "services").contains(base_name))
    throw AppProblem{fmt::format("{} extends {}, which {} does not have", name, base_name, base_path),
                     "Name a service of that file, or set \"file\" under \"extends\"."};
  extend(base_path, source, base_name, scope, bases);
  budget_.spend_on(source.value["services"][base_name]);
  Json merged = source.value["services"][base_name];
  apply_reset(merged, object_at(object_at(document.reset, "services"), name.c_str()));
  service.erase("extends");
  merge_mapping(*compose_keys().child("services"), merged, std::move(service));
  service = std::move(merged);
  extending_.pop_back();
}

void Loader::fill_from_variables(Json& document, const Scope& scope) {
  const auto fill = [&](Json& target, const std::string* value) {
    budget_.spend(value->size());
    target = *value;
  };
  const Lookup lookup = lookup_in(scope);
  const auto fill_unset = [&](Json& pairs) {
    for (auto& [name, own] : pairs.items()) {
      if (const std::string* value = own.is_null() ? lookup(name) : nullptr) fill(own, value);
    }
  };
  for (auto& [part, entries] : document.items()) {
    if (part != "services" && part != "configs" && part != "secrets") continue;
    for (Json& entry : entries) {
      if (object_at(entry, "build").contains("args")) fill_unset(entry["build"]["args"]);
      if (!entry.contains("environment")) continue;
      if (part != "services") {
        const std::string name = text_at(entry, "environment");
        if (const std::string* value = part == "secrets" ? scope.find(name) : lookup(name))
          fill(entry[part == "secrets" ? "value" : "text"], value);
        continue;
      }
      fill_unset(entry["environment"]);
    }
  }
}

Json Loader::load(const std::vector<std::string>& files, const std::string& user, const std::string& directory,
                  const Scope& scope) {
  Json merged = Json::object();
  Bases bases;
  for (const std::string& file : files) {
    add_link(including_, file, "include");
    for (YamlDocument& document : parse(file, user, directory, scope)) {
      add_includes(file, document, scope);
      for (const auto& [name, service] : object_at(document.value, "services").items())
        extend(file, document, name, scope, bases);
      apply_reset(merged, document.reset);
      merge_mapping(compose_keys(), merged, std::move(document.value));
    }
    including_.pop_back();
  }
  remove_overridden(compose_keys(), merged);
  fill_from_variables(merged, scope);
  if (!merged.contains("services")) return merged;
  for (Json& service : merged["services"]) {
    if (service.contains("build")) service["build"].emplace("context", directory);
  }
  return merged;
}

}  // namespace terrace::compose
