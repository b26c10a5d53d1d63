#include "compose/project.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>
#include <re2/re2.h>

#include "base/file_system.h"
#include "base/json_fields.h"
#include "base/text.h"
#include "compose/builds.h"
#include "compose/loader.h"
#include "compose/merge.h"
#include "compose/normalize.h"
#include "compose/secret_references.h"
#include "compose/stack/stack.h"
#include "compose/syntax.h"

namespace terrace::compose {

namespace {

using Json = nlohmann::json;
using FileNames = std::array<const char*, 4>;

// In the order in which Compose looks for them.
constexpr FileNames kOverrideFiles = {"compose.override.yml", "compose.override.yaml", "docker-compose.override.yml",
                                      "docker-compose.override.yaml"};
constexpr std::array kResourceParts = {"networks", "volumes", "configs", "secrets"};
constexpr size_t kUnsetNamesShown = 8;  // of one service
constexpr const char* kNameVariable = "COMPOSE_PROJECT_NAME";

// Adds the names of the top-level entries in `part` that a service refers to.
void add_references(const Json& service, const std::string& part, std::set<std::string>& names) {
  for (const auto& [name, attachment] : object_at(service, part.c_str()).items()) names.insert(name);
  for (const Json* user : {&service, &object_at(service, "build")}) {
    for (const Json& each : list_at(*user, part.c_str())) names.insert(text_at(each, "source"));
  }
  if (part != "secrets") return;
  for (const Json& value : object_at(service, "environment")) names.insert(secret_of_variable(value));
}

// People also write a secret's value where the name of its variable belongs.
bool looks_like_variable(const std::string& name) {
  static const RE2 kUsual("[A-Z_][A-Z0-9_]*");
  return RE2::FullMatch(name, kUsual);
}

class ProjectReader {
 public:
  ProjectReader(const std::string& name, const FileReader& read, const Variables& variables,
                const ProjectOptions& options, Budget& budget)
      : options_(options),
        budget_(budget),
        folder_(read, budget),
        loader_(name, folder_, budget, project_.problems),
        platform_{nullptr, variables} {
    project_.name = name;
  }

  Project read() {
    if (!project_.problems.attempt([this] { read_all(); })) project_.problems.throw_if_any();
    return std::move(project_);
  }

  // Returns nullopt if it states none. The name may have gaps.
  std::optional<std::string> read_name() {
    const std::vector<std::string> files = read_settings();
    if (const std::string* own = scope_.find(kNameVariable); own != nullptr && !own->empty()) return *own;
    std::optional<std::string> name;
    for (const std::string& file : files) {
      const auto documents = read_yaml_documents(folder_.read(file, ""), budget_);
      if (!documents.ok()) return {};
      for (const YamlDocument& each : *documents) {
        if (!each.value.contains("name")) continue;
        const Json& value = each.value["name"];
        name = value.is_string() || value.is_null() ? text_at(each.value, "name") : json_text(value);
      }
    }
    if (!name) return {};
    const Result<std::string, std::string> text = interpolate(*name, loader_.lookup_in(scope_), budget_);
    return text.ok() ? std::optional(*text) : std::nullopt;
  }

  ProjectInput read_input(const Variables& shell) {
    ProjectInput input{{}, project_.name, {kNameVariable}};
    platform_.asked = &input.asked;
    try {
      read_document();
      take_build_secrets_from(shell);
      input.meaning = std::move(project_.document);
    } catch (const AppProblem& problem) {
      input.meaning = Json::array({problem.summary, problem.detail});
    }
    platform_.asked = nullptr;
    return input;
  }

  // Reads the variables, and returns the Compose files.
  std::vector<std::string> read_settings() {
    const std::vector<std::string>& named = options_.files;
    std::vector<std::string> env_files = options_.env_files;
    if (env_files.empty()) env_files = split(setting("COMPOSE_ENV_FILES"), ',');
    std::erase(env_files, "");
    const bool has_dot_env =
        env_files.empty() && !has_word("1 t true", ascii_lower(setting("COMPOSE_DISABLE_ENV_FILE")));
    for (const std::string& path : env_files)
      folder_.read_variables(clean_path(path), "-env-file", loader_.lookup_in(platform_), dot_env_.own);
    if (has_dot_env)
      read_dot_env(clean_path(join_path(named.empty() ? "." : directory_of(named[0]), ".env")), platform_, dot_env_);
    std::vector<std::string> files = compose_files();
    project_.directory = directory_of(files[0]);
    if (has_dot_env && named.empty() && project_.directory != ".")
      read_dot_env(join_path(project_.directory, ".env"), dot_env_, scope_);
    return files;
  }

 private:
  void read_document() {
    platform_.own[kNameVariable] = project_.name;
    const std::vector<std::string> files = read_settings();
    Json& document = project_.document =
        loader_.load(files, options_.files.empty() ? "COMPOSE_FILE" : "The command", project_.directory, scope_);
    if (object_at(document, "services").empty())
      throw AppProblem{fmt::format("{} has no services", files[0]),
                       "Add each container under \"services\", with its image."};
    for (const char* part : kResourceParts) document.emplace(part, Json::object());
    warn_of_settings();
    const Json skipped = select_profiles();
    Problems& problems = project_.problems;
    for (const auto& service : document["services"].items()) {
      problems.attempt([&] { read_environment(service.key(), service.value()); });
      problems.attempt([&] { read_labels(service.key(), service.value()); });
    }
    drop_entries_of(skipped);
  }

  void take_build_secrets_from(const Variables& shell) {
    std::set<std::string> of_tasks;
    for (Json service : project_.document["services"]) {
      service.erase("build");
      add_references(service, "secrets", of_tasks);
    }
    for (auto& [key, secret] : project_.document["secrets"].items()) {
      const auto value = shell.find(text_at(secret, "environment"));
      if (!of_tasks.contains(key) && value != shell.end()) secret.emplace("value", value->second);
    }
  }

  void read_all() {
    read_document();
    Json& document = project_.document;
    Problems& problems = project_.problems;
    take_builds(project_, options_.local);
    drop_gaps(project_.name, "", document, problems);
    project_.is_incomplete = !problems.empty();
    for (const auto& config : document["configs"].items())
      problems.attempt([&] { take_config(config.key(), config.value()); });
    for (const auto& secret : document["secrets"].items())
      problems.attempt([&] { take_secret(secret.key(), secret.value()); });
    project_.sources = folder_.used();
    project_.passwords = loader_.used_passwords();
    project_.places = loader_.places();
  }

  void warn(Cause cause, Occurrence occurrence) { project_.warnings.add(cause, std::move(occurrence)); }
  void note(std::string sentence) { project_.warnings.add_whole(Weight::kNote, std::move(sentence)); }

  void read_dot_env(const std::string& path, const Scope& outer, Scope& scope) {
    if (folder_.has(path)) folder_.read_variables(path, project_.name, loader_.lookup_in(outer), scope.own);
  }

  std::string setting(const std::string& name) const {
    const std::string* value = scope_.find(name);
    if (value != nullptr) require_variables(project_.name, name, *value);
    return value == nullptr ? "" : *value;
  }

  std::vector<std::string> listed_files() const {
    const std::string listed = setting("COMPOSE_FILE"), separator = setting("COMPOSE_PATH_SEPARATOR");
    std::vector<std::string> files;
    if (listed.empty()) return files;
    for (const std::string& each : split(listed, separator.empty() ? ':' : separator[0])) {
      budget_.spend(Budget::kValueBytes);
      if (!each.empty()) files.push_back(clean_path(each));
    }
    return files;
  }

  std::vector<std::string> compose_files() {
    const std::string named = joined(options_.files);
    std::vector<std::string> files = named.empty() ? listed_files() : options_.files;
    const bool is_chosen = !files.empty();
    if (!named.empty() && !setting("COMPOSE_FILE").empty())
      note(fmt::format("COMPOSE_FILE is not used, because the command names {}.", named));
    for (const FileNames* names : {&kMainFiles, &kOverrideFiles}) {
      std::string first;
      for (const std::string name : *names) {
        if (!folder_.has(name)) continue;
        if (is_chosen) {
          if (names == &kOverrideFiles && std::find(files.begin(), files.end(), name) == files.end())
            note(fmt::format("{} is not used, because {}.", name,
                             named.empty() ? "COMPOSE_FILE does not name it" : "the command names " + named));
        } else if (first.empty()) {
          files.push_back(first = name);
        } else {
          warn({Weight::kDiffers, "[{who} {is|are} not used, because the folder also has {what}]."}, {name, {first}});
        }
      }
      if (files.empty())
        throw AppProblem{"No Compose file found",
                         fmt::format("The folder of {} has no compose.yaml or docker-compose.yml. Add one, or name "
                                     "another folder, as in \"terrace apps deploy apps/example\".",
                                     project_.name)};
    }
    return files;
  }

  void warn_of_settings() {
    const auto warn_of_name = [&](const std::string& title, const std::string& where) {
      if (!title.empty() && app_name_of(title) != project_.name && !first_gap(title))
        note(fmt::format("The application is called {}: {} is not used.", project_.name, where));
    };
    const std::string title = text_at(project_.document, "name");
    if (!dot_env_.own.contains(kNameVariable)) warn_of_name(title, fmt::format("name: {} in the file", title));
    project_.document.erase("name");
    project_.document.erase("version");
    for (const auto& [name, value] : dot_env_.own) {
      if (name == kNameVariable) {
        warn_of_name(value, "COMPOSE_PROJECT_NAME in .env");
      } else if (platform_.own.contains(name) ? name.starts_with("TERRACE_")  // the user has overridden any other
                                              : name == "COMPOSE_ENV_FILES" || name == "COMPOSE_DISABLE_ENV_FILE") {
        warn({Weight::kDiffers, "{who} in .env {is|are} not used."}, {name});
      }
    }
  }

  // Removes the services whose profiles are not selected, and returns them.
  Json select_profiles() {
    std::set<std::string> selected;
    for (const std::string& each : split(setting("COMPOSE_PROFILES"), ',')) selected.emplace(trim(each));
    Json kept = Json::object(), skipped = Json::object();
    for (auto& [name, service] : project_.document["services"].items()) {
      const Json profiles = list_at(service, "profiles");
      require_variables(project_.name, fmt::format("services.{}.profiles", name), profiles);
      const bool is_selected = profiles.empty() || is_scheduled(service) || selected.contains("*") ||
                               std::any_of(profiles.begin(), profiles.end(), [&](const Json& profile) {
                                 return selected.contains(profile.get<std::string>());
                               });
      if (!is_selected)
        warn({Weight::kNote,
              "{who} {is|are} skipped, because COMPOSE_PROFILES in .env selects none of {its|their} profiles."},
             {name});
      service.erase("profiles");
      (is_selected ? kept : skipped)[name] = std::move(service);
    }
    if (kept.empty())
      throw AppProblem{fmt::format("{} has no service to run", project_.name),
                       "Every service has profiles. Select one with COMPOSE_PROFILES=NAME in .env."};
    for (const auto& service : kept.items()) {
      if (!project_.problems.attempt([&] { check_dependencies(service.key(), service.value(), kept, skipped); }))
        service.value().erase("depends_on");
    }
    project_.document["services"] = std::move(kept);
    return skipped;
  }

  // Removes what only the skipped services use. The env files must have been read, because they can name secrets.
  void drop_entries_of(const Json& skipped) {
    for (const char* part : kResourceParts) {
      std::set<std::string> needed, spare;
      for (const Json& service : project_.document["services"]) add_references(service, part, needed);
      for (const Json& service : skipped) add_references(service, part, spare);
      for (const std::string& name : spare) {
        if (!needed.contains(name) && name != "default") project_.document[part].erase(name);
      }
    }
  }

  void check_dependencies(const std::string& name, Json& service, const Json& kept, const Json& skipped) const {
    Json dependencies = object_at(service, "depends_on");
    for (const Json& link : list_at(service, "links"))
      dependencies.emplace(split(link.get<std::string>() + ":", ':')[0], Json::object());
    require_variables(project_.name, fmt::format("services.{}.depends_on", name), dependencies);
    for (const auto& [other, dependency] : dependencies.items()) {
      if (kept.contains(other)) continue;
      if (!skipped.contains(other))
        throw AppProblem{fmt::format("{} depends on {}, which is not defined", name, other),
                         "Add it under \"services\", or remove it from depends_on and links."};
      if (dependency.value("required", true))
        throw AppProblem{fmt::format("{} depends on {}, which is skipped", name, other),
                         "Select one of its profiles with COMPOSE_PROFILES in .env, or set required: false."};
      service["depends_on"].erase(other);
    }
  }

  // `environment` overrides the env files. A variable that it names without a value is unset.
  void read_environment(const std::string& name, Json& service) {
    const Json own = object_at(service, "environment");
    const Lookup project = loader_.lookup_in(scope_);
    const Lookup outer = [&](const std::string& variable) {
      const std::string* value = project(variable);
      const auto found = own.find(variable);
      return value != nullptr || found == own.end() ? value : found->get_ptr<const std::string*>();
    };
    Variables variables;
    const Json env_files = take_member(service, "env_file");
    require_variables(project_.name, fmt::format("services.{}.env_file", name), env_files);
    for (const Json& each : env_files) {
      const std::string path = text_at(each, "path");
      if (!each.value("required", true) && !folder_.has(path)) {
        if (path.find_first_of("/~") == 0 || path.starts_with("../"))
          warn({Weight::kBreaks,
                "{who} {runs|run} without {what}, which {what:is|are} not in the application's folder."},
               {name, {path}});
        continue;
      }
      const EnvFormat format = text_at(each, "format") == "raw" ? EnvFormat::kRaw : EnvFormat::kCompose;
      project_.problems.attempt([&] { folder_.read_variables(path, name, outer, variables, format); });
    }
    std::vector<std::string> unset;
    for (const auto& [variable, value] : own.items()) {
      variables.erase(variable);
      if (value.is_string()) variables[variable] = value.get<std::string>();
      if (value.is_null()) require_variables(project_.name, fmt::format("services.{}.environment", name), variable);
      if (value.is_null()) unset.push_back(variable.substr(0, variable.find_first_of(" \t:")));  // a value may follow
    }
    const size_t more = unset.size() - std::min(unset.size(), kUnsetNamesShown);
    unset.resize(unset.size() - more);
    if (!unset.empty())
      warn({Weight::kNote, "[{who} {runs|run} without {what}], which .env does not set."},
           {name, {joined(unset) + (more == 0 ? "" : fmt::format(" and {} more", more))}});
    service.erase("environment");
    deployed_.insert(variables.begin(), variables.end());
    if (!variables.empty()) service["environment"] = variables;
  }

  void read_labels(const std::string& name, Json& service) {
    require_variables(project_.name, fmt::format("services.{}.label_file", name), list_at(service, "label_file"));
    Variables labels;
    const Lookup earlier = [&](const std::string& label) {
      const auto found = labels.find(label);
      return found == labels.end() ? nullptr : &found->second;
    };
    for (const Json& path : list_at(service, "label_file")) {
      Variables more;
      folder_.read_variables(path.get<std::string>(), name, earlier, more);
      for (auto& [label, value] : more) labels[label] = std::move(value);
    }
    service.erase("label_file");
    for (auto& [label, value] : labels) service["labels"].emplace(label, std::move(value));
  }

  static void require_one_source(const std::string& subject, const Json& entry) {
    std::vector<std::string> sources;
    for (const char* key : {"file", "content", "environment"}) {
      if (entry.contains(key)) sources.emplace_back(key);
    }
    if (flag_at(entry, "external")) sources.emplace_back("external");
    if (sources.size() > 1)
      throw AppProblem{fmt::format("{} has both {} and {}", subject, sources[0], sources[1]), "Remove one of them."};
  }

  // `file` is empty for a config with its own content.
  void judge_config(const std::string& key, const std::string& file, const std::string& text) {
    const std::string subject = "The config " + key;
    if (is_reference(text)) throw AppProblem{subject + " is an invalid secret:// reference", kReferenceAdvice};
    if (has_reference(text)) warn(kUnfilledReference, {subject});
    Privacy privacy = privacy_of(file, text);
    try {
      if (privacy == Privacy::kNone && !file.empty() && options_.local != nullptr &&
          options_.local->look_at(file).files.empty())
        privacy = Privacy::kIgnored;
    } catch (const AppProblem& unknown) {
      warn({Weight::kExposes, "The {config|configs} {who} may be private: {what}."}, {key, {unknown.summary}});
    }
    const std::string faults =
        judge_files(WayOut::kConfig, {{file.empty() ? "its content" : shown_path(file), privacy}}, subject + " ships",
                    "Configs are not encrypted. If it is private, make it a secret.");
    if (!faults.empty())
      warn({Weight::kExposes,
            "The {config|configs} [{who} {ships|ship} {what}]. Configs are not encrypted. If {it|one} is private, make "
            "it a secret."},
           {key, {faults}});
  }

  void take_config(const std::string& key, Json& config) {
    const std::string subject = "The config " + key;
    require_one_source(subject, config);
    const bool has_source = config.contains("file") || config.contains("content") || config.contains("environment");
    if (flag_at(config, "external") || (!has_source && project_.is_incomplete)) return;
    if (config.contains("file") && options_.local != nullptr &&
        options_.local->kind_of(text_at(config, "file")) == LocalPath::Kind::kFolder)
      throw AppProblem{fmt::format("{} names the folder {}", subject, text_at(config, "file")),
                       "A config is one file. Mount the folder under the service's \"volumes\"."};
    if (config.contains("environment") && !config.contains("text"))
      throw AppProblem{fmt::format("{} needs ${{{}}}", subject, text_at(config, "environment")),
                       "Variables get their values from the file .env next to the Compose file."};
    std::string text = config.contains("file") ? folder_.read(text_at(config, "file"), subject)
                                               : text_at(config, config.contains("text") ? "text" : "content");
    if (text.empty())
      throw AppProblem{subject + " is empty",
                       "Docker rejects an empty config. Give it a file, content or environment that is not empty."};
    if (text.size() > kMaxConfigBytes)
      throw AppProblem{subject + " is too large",
                       fmt::format("It has {} bytes, and Docker's limit is {}. Put the file into the image.",
                                   text.size(), kMaxConfigBytes)};
    budget_.spend(text.size());
    judge_config(key, text_at(config, "file"), text);
    project_.configs[key] = std::move(text);
    for (const char* source : {"file", "content", "environment", "text"}) config.erase(source);
  }

  bool is_deployed_in_clear(const std::string& variable, const std::string& value) const {
    return loader_.used_variables().contains(variable) || deployed_.contains({variable, value});
  }

  void take_secret(const std::string& key, Json& secret) {
    const std::string subject = "The secret " + key;
    require_one_source(subject, secret);
    const std::string file = text_at(secret, "file"), variable = text_at(secret, "environment");
    if (folder_.was_used(file))
      throw AppProblem{fmt::format("{} would be stored unencrypted", subject),
                       fmt::format("The application also reads {} for its variables, configs or services, which are "
                                   "not encrypted. Give the secret a file of its own.",
                                   file)};
    if (!file.empty()) budget_.spend(kMaxSecretBytes);
    if (!file.empty()) project_.secrets[key].file = file;
    if (secret.contains("value")) {
      const std::string value = text_at(secret, "value");
      if (!value.empty() && is_deployed_in_clear(variable, value))
        throw AppProblem{fmt::format("{} would be stored unencrypted", subject),
                         fmt::format("The application also uses {} as a variable, which is not encrypted. Use it for "
                                     "the secret alone, and don't name .env under env_file.",
                                     variable)};
      project_.secrets[key].value = value;
    } else if (!variable.empty()) {
      warn({Weight::kDiffers,
            "The {secret|secrets} {who} {uses the value|use the values} from \"terrace apps secret set\", because .env "
            "does not set {what}."},
           {key, {looks_like_variable(variable) ? variable : "the variable that it names"}});
    }
    for (const char* source : {"file", "environment", "value"}) secret.erase(source);
  }

  const ProjectOptions& options_;
  Project project_;
  Budget& budget_;
  Folder folder_;
  Loader loader_;
  Scope platform_;
  Scope dot_env_{&platform_, {}};  // of the application's folder
  Scope scope_{&dot_env_, {}};     // of the first Compose file's folder, if that is another one
  std::set<std::pair<std::string, std::string>> deployed_;  // the environments of all services
};

}  // namespace

Project read_project(const std::string& name, const FileReader& read, const Variables& variables,
                     const ProjectOptions& options, Budget& budget) {
  return ProjectReader(name, read, variables, options, budget).read();
}

Result<std::string, AppProblem> stated_name(const FileReader& read, const Variables& variables,
                                            const ProjectOptions& options) {
  Budget budget;
  std::optional<std::string> name;
  try {
    name = ProjectReader("", read, variables, options, budget).read_name();
  } catch (const AppProblem&) {
    return std::string();  // read_project() reports it
  }
  if (!name) return std::string();
  if (const std::optional<std::string> gap = first_gap(*name))
    return Failure{AppProblem{"The project's name needs " + *gap,
                              "Without it, the name could be another application's. Set it in .env, give it a default, "
                              "or name the application with -name."}};
  if (app_name_of(*name).empty())
    return Failure{AppProblem{"The project's name is empty",
                              "It has no ASCII letter or digit. Correct it, or remove it to get the folder's name."}};
  return app_name_of(*name);
}

std::vector<std::string> default_files(const FileReader& read) {
  Budget budget;
  try {
    return ProjectReader("", read, {}, {}, budget).read_settings();
  } catch (const AppProblem&) {
    return {};
  }
}

ProjectInput read_input(const std::string& name, const FileReader& read, const Variables& variables,
                        const ProjectOptions& options, const Variables& shell) {
  Budget budget;
  return ProjectReader(name, read, variables, options, budget).read_input(shell);
}

std::string app_name_of(const std::string& project) {
  static const RE2 kOthers("[^a-z0-9-]", RE2::Latin1);
  std::string name = ascii_lower(project);
  RE2::GlobalReplace(&name, kOthers, "-");
  return name.erase(0, name.find_first_not_of('-'));
}

}  // namespace terrace::compose
