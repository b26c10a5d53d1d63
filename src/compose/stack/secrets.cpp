// Translates the variables whose value is secret://KEY, and a host's password. The swarm leader fills them in.
#include <algorithm>

#include <fmt/format.h>

#include "base/json_fields.h"
#include "base/text.h"
#include "compose/https_label.h"
#include "compose/merge.h"
#include "compose/secret_references.h"
#include "compose/stack/stack.h"

namespace terrace::compose {

namespace {

using Json = nlohmann::json;

// The service also gets the secret as a file. So rotations and backups know that it has the secret.
void add_secret(Project& project, Json& service, const std::string& key) {
  const Json& secret = *project.document["secrets"].emplace(key, Json{{"external", true}}).first;
  if (secret.contains("template_driver"))
    throw AppProblem{fmt::format("The secret {} is a template, and can't be a variable or a password", key),
                     "Remove its template_driver."};
  const auto has_it = [&](const Json& each) { return text_at(each, "source") == key; };
  if (std::ranges::none_of(list_at(service, "secrets"), has_it)) service["secrets"].push_back({{"source", key}});
}

// Returns the secret's key. An empty label, as from a variable, means no password.
std::string take_password(const std::string& name, Json& service) {
  if (!deploy_labels(service).contains(kPasswordLabel)) return {};
  const Json value = take_member(service["deploy"]["labels"], kPasswordLabel);
  const std::string key = secret_of_variable(value);
  if (key.empty() && !trim(value.get<std::string>()).empty())
    throw AppProblem{fmt::format("{} has a {} that is no secret", name, kPasswordLabel),
                     "Write secret://KEY, and store the password with \"terrace apps secret set\"."};
  return key;
}

}  // namespace

void translate_secret_variables(Project& project) {
  for_each_service(project, [&](const std::string& name, Json& service) {
    const Json environment = object_at(service, "environment");
    for (const auto& [variable, value] : environment.items()) {
      const std::string key = secret_of_variable(value);
      if (key.empty() || variable.empty()) continue;
      add_secret(project, service, key);
      service[kSecretVariablesKey].push_back({{"variable", variable}, {"source", key}});
      service["environment"].erase(variable);
      if (service["environment"].empty()) service.erase("environment");
    }
    const std::string password = take_password(name, service);
    refuse_references(name, "", service, project.problems);
    if (password.empty()) return;
    add_secret(project, service, password);
    service["deploy"]["labels"][kPasswordLabel] = "secret://" + password;
  });
  for (const char* part : {"networks", "volumes", "configs", "secrets"})
    refuse_references(project.name, part, project.document[part], project.problems);
}

}  // namespace terrace::compose
