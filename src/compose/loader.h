// Loads the files of a Compose project into one normalized document, following `include` and `extends`.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "compose/env_file.h"
#include "compose/places.h"
#include "compose/problems.h"
#include "compose/source.h"
#include "compose/yaml.h"

namespace terrace::compose {

// Returns the error for a file that a FileReader does not find. `user` is its subject: "The config page".
AppProblem missing_file(const std::string& user, const std::string& path);

// Reads the files of an application's folder, and records which it has used.
class Folder {
 public:
  Folder(const FileReader& read, Budget& budget) : read_(read), budget_(budget) {}

  bool has(const std::string& path);
  // Throws AppProblem if the file is missing. `user` is the subject of that error: "The config page".
  std::string read(const std::string& path, const std::string& user);
  // Adds the variables of an env file to `into`, as read_env_file() does. Throws AppProblem.
  void read_variables(const std::string& path, const std::string& user, const Lookup& outer, Variables& into,
                      EnvFormat format = EnvFormat::kCompose);
  const std::vector<std::string>& used() const { return used_; }
  bool was_used(const std::string& path) const { return seen_.contains(path); }

 private:
  const FileReader& read_;
  Budget& budget_;
  std::vector<std::string> used_;  // in the order of their first use
  std::set<std::string> seen_;
};

// The variables of a project. Those of the project that includes it have precedence.
struct Scope {
  const Scope* outer = nullptr;
  Variables own;
  std::set<std::string>* asked = nullptr;  // gets each name that is looked up

  const std::string* find(const std::string& name) const;
};

class Loader {
 public:
  Loader(std::string app, Folder& folder, Budget& budget, Problems& problems)
      : app_(std::move(app)), folder_(folder), budget_(budget), problems_(problems) {}

  // Merges `files`, whose relative paths start at `directory`. `user` names them. A secret that comes from a variable
  // gets the member "value", and such a config "text". Throws AppProblem.
  nlohmann::json load(const std::vector<std::string>& files, const std::string& user, const std::string& directory,
                      const Scope& scope);

  // Returns a lookup in `scope` that records the names in used_variables().
  Lookup lookup_in(const Scope& scope);
  const std::set<std::string>& used_variables() const { return used_variables_; }
  const std::set<std::string>& used_passwords() const { return used_passwords_; }
  const Places& places() const { return places_; }

 private:
  // The files whose services others extend, by path. Each is loaded once for a scope.
  using Bases = std::map<std::string, YamlDocument>;

  std::vector<YamlDocument> parse(const std::string& file, const std::string& user, const std::string& directory,
                                  const Scope& scope);
  void add_includes(const std::string& file, YamlDocument& document, const Scope& scope);
  YamlDocument& base_file(const std::string& path, const std::string& user, const Scope& scope, Bases& bases);
  void extend(const std::string& file, YamlDocument& document, const std::string& name, const Scope& scope,
              Bases& bases);
  void fill_from_variables(nlohmann::json& document, const Scope& scope);

  std::string app_;
  Folder& folder_;
  Budget& budget_;
  Problems& problems_;
  std::set<std::string> used_variables_;
  std::set<std::string> used_passwords_;
  Places places_;
  std::vector<std::string> including_;  // the chain of files that is being loaded
  std::vector<std::string> extending_;  // the chain of services that is being extended
};

}  // namespace terrace::compose
