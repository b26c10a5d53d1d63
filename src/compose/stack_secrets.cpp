// Translates the variables whose value is secret://KEY. The swarm leader fills them in.
#include <algorithm>

#include <fmt/format.h>
#include <re2/re2.h>

#include "base/json_fields.h"
#include "compose/stack.h"

namespace terrace::compose {

namespace {

using Json = nlohmann::json;

// A reference in any other place would become a password that everybody knows. The errors show no value.
void refuse_references(const std::string& service, const std::string& place, const Json& value, Problems& problems) {
  static const RE2 kReference(R"((?i)(?:^|[^a-z0-9+.-])secret://)");
  if (value.is_string() && RE2::PartialMatch(value.get_ref<const std::string&>(), kReference))
    problems.add({fmt::format("{} has an invalid secret:// in {}", service, place),
                  "Only the whole value of a variable can be secret://KEY, with a key of letters, digits, dots, "
                  "hyphens and underscores. For a URL with a password, store the whole URL as the secret."});
  if (!value.is_structured()) return;
  for (const auto& [key, each] : value.items())
    refuse_references(service,
                      value.is_array() ? place
                      : place.empty()  ? key
                                       : fmt::format("{}.{}", place, key),
                      each, problems);
}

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

std::string secret_of_variable(const Json& value) {
  static const RE2 kReference(R"(secret://([\w.-]{1,64}))");
  std::string key;
  return value.is_string() && RE2::FullMatch(value.get_ref<const std::string&>(), kReference, &key) ? key : "";
}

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
}

}  // namespace terrace::compose
