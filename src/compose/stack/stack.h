// Translates a Compose project into a stack that `docker stack deploy` accepts. What it lacks is translated, left
// to app/render/api_settings.h, dropped with a warning, or refused.
#pragma once

#include <set>
#include <string>

#include <nlohmann/json.hpp>

#include "base/result.h"
#include "compose/labels.h"
#include "compose/project.h"

namespace terrace::compose {

// Changes the project's document, and adds warnings. Throws AppProblem, with all that the project has.
void translate_to_stack(Project& project, const FileReader& read, const ProjectOptions& options, Budget& budget);

// Several steps find these.
inline constexpr Cause kUnsupported = {Weight::kDiffers,
                                       "[{who} {runs|run} without {what}], which terrace does not support."};
inline constexpr Cause kIdleLabel = {Weight::kDiffers,
                                     "[{who} {has|have} {what}, which {what:has|have} no effect without {also}]."};

// Its steps, each in a file of its own.
// Returns whether the service has a schedule. Profiles do not apply to it.
bool is_scheduled(const nlohmann::json& service);
// Checks schedules. Labels those of the `awaited` services that are migrations.
void mark_runs(Project& project, const std::set<std::string>& awaited, Budget& budget);

void translate_project_paths(Project& project, const FileReader& read, const ProjectOptions& options, Budget& budget);
void keep_restrictions(Project& project);
void translate_secret_variables(Project& project);
void check_labels(Project& project);
void check_addresses(Project& project);
void check_access(Project& project, const ProjectOptions& options, Budget& budget);
void translate_services(Project& project, Budget& budget);
void fix_host_names(Project& project, const ProjectOptions& options);
void translate_https(Project& project);
void translate_ports(Project& project, Budget& budget);
void translate_mounts(Project& project, Budget& budget);
void translate_networks(Project& project);

// Returns whether a network is the nodes' own. Its name in Docker decides, which need not be its key.
bool is_host_network(const std::string& key, const nlohmann::json& definition);
// Takes a document before or after its translation.
bool is_in_host_network(const nlohmann::json& document, const nlohmann::json& service);

const nlohmann::json& deploy_labels(const nlohmann::json& service);

// Calls `step` for each service, and adds what it throws to the project's problems.
void for_each_service(Project& project,
                      const std::function<void(const std::string& name, nlohmann::json& service)>& step);

// Returns a key that is readable, and that differs for each `identity`. It must never change: data is kept under it.
std::string key_from(const std::string& identity);

// The key of a service that lists its secret variables, each with "variable" and "source". Docker rejects it, so an
// older agent can't deploy the service without them.
inline constexpr const char* kSecretVariablesKey = "secret_environment";
// The top-level key with the conditions of depends_on, by service and dependency.
inline constexpr const char* kOrderKey = "x-terrace-order";
// The top-level key with the TCP ports of `expose`, by service.
inline constexpr const char* kExposeKey = "x-terrace-expose";

// Returns a text in which swarm mode finds no template.
std::string escape_templates(std::string text);

// Returns whether the nodes' own programs use a port.
bool is_node_port(int port, std::string_view protocol);

// The label that carries a service's dns_opt, separated by spaces. Agents before 0.4.0 failed at the key.
inline constexpr const char* kDnsOptionsLabel = "terrace.dns_opt";

// Returns whether an entry of `volumes` mounts the host's time zone. Nodes have no such file, and use UTC.
bool mounts_time_zone(const nlohmann::json& mount);

bool is_shared_volume(const nlohmann::json& volume);
Status<AppProblem> check_shared_volume(const std::string& name, const nlohmann::json& volume);

// Returns whether a volume has data that matters on the disk of the node that mounts it.
bool is_local_volume(const nlohmann::json& volume);

// Returns the definition of `entry` in `part`, such as "volumes". Throws AppProblem if `service` names an undefined
// one.
const nlohmann::json& definition_of(const Project& project, const std::string& part, const std::string& entry,
                                    const std::string& service);

// Throws AppProblem unless Docker accepts APPLICATION_NAME as the name of a service or network.
void check_name_in_docker(const Project& project, const std::string& kind, const std::string& name);

}  // namespace terrace::compose
