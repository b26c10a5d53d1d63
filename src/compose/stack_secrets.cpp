// Translates the variables whose value is secret://KEY. The swarm leader fills them in.
#include <algorithm>

#include <fmt/format.h>

#include "base/json_fields.h"
#include "compose/secret_references.h"
#include "compose/stack.h"

namespace terrace::compose {

namespace {

using Json = nlohmann::json;

// The service also gets the secret as a file. So rotations and backups know that it has the secret.
void add_variable(Project& project, Json& service, const std::string& variable, const std::string& key) {
  const Json& secret = *project.document["secrets"].emplace(key, Json{{"external", true}}).first;
  if (secret.contains("template_driver"))
    throw AppProblem{fmt::format("The secret {} is a template, and can't be a variable", key),
                     "Remove its template_driver."};
  service[kSecretVariablesKey].push_back({{"variable", variable}, {"source", key}});
  const auto has_it = [&](const Json& each) { return text_at(each, "source") == key; };
  if (std::ranges::none_of(list_at(service, "secrets"), has_it)) service["secrets"].push_back({{"source", key}});
}

}  // namespace

void translate_secret_variables(Project& project) {
  for_each_service(project, [&](const std::string& name, Json& service) {
    const Json environment = object_at(service, "environment");
    for (const auto& [variable, value] : environment.items()) {
      const std::string key = secret_of_variable(value);
      if (key.empty() || variable.empty()) continue;
      add_variable(project, service, variable, key);
      service["environment"].erase(variable);
      if (service["environment"].empty()) service.erase("environment");
    }
    refuse_references(name, "", service, project.problems);
  });
  for (const char* part : {"networks", "volumes", "configs", "secrets"})
    refuse_references(project.name, part, project.document[part], project.problems);
}

}  // namespace terrace::compose
