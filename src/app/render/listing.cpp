#include "app/render/listing.h"

#include <array>

#include <fmt/format.h>
#include <algorithm>

#include "app/node_services.h"
#include "app/versions/pairs.h"
#include "base/json_fields.h"
#include "compose/files.h"
#include "compose/labels.h"
#include "compose/stack/stack.h"
#include "docker/labels.h"

namespace terrace::inline app {

namespace {

using Json = nlohmann::json;

constexpr size_t kOptionsHashLength = 8;
constexpr const char* kRoleTokenFile = "/etc/terrace/role-token";

std::string shared_folder(const std::string& app, const std::string& volume) {
  return fmt::format("/apps/{}/{}", app, volume);
}

// Gives a service a file of the leader's.
void add_file(Composition& composition, Json& service, const std::string& key, const std::string& path,
              const std::string& text) {
  composition.configs[key] = text;
  composition.document["configs"][key] = Json::object();
  if (Json& configs = service["configs"]; configs.is_null() || configs.is_array())
    configs.push_back({{"source", key}, {"target", path}});
}

bool has_database_url(const Composition& composition, const Json& service) {
  return std::ranges::any_of(list_at(service, "secrets"), [&](const Json& entry) {
    const auto secret =
        composition.secrets.find(entry.is_string() ? entry.get<std::string>() : text_at(entry, "source"));
    return secret != composition.secrets.end() && secret->second.parameter == kDatabaseSecret;
  });
}

void add_role(const Listing& listing, Composition& composition, Json& service) {
  Json& environment = service["environment"];
  constexpr std::array kNames = {"AWS_DEFAULT_REGION", "AWS_REGION"};  // boto3 reads only the first
  std::string region = listing.region;
  for (const char* name : kNames) region = environment.contains(name) ? text_at(environment, name) : region;
  for (const char* name : kNames) {
    if (!environment.contains(name)) set_pair(environment, name, region);
  }
  set_pair(environment, "AWS_CONTAINER_CREDENTIALS_FULL_URI",
           fmt::format("http://{}:{}/v2/credentials/{}", listing.role_address, kRolePort, listing.credentials_id));
  // Several libraries take an address that is not loopback only with a token file, as on EKS. The URI has the secret.
  set_pair(environment, "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", kRoleTokenFile);
  add_file(composition, service, "terrace-token", kRoleTokenFile, "terrace");
  set_pair(service["labels"], kCredentialsLabel, listing.credentials_id);
  // With raw sockets, a task could read the credentials of its neighbors on the node's bridge.
  if (listing.app.host_access) return;
  if (Json& dropped = service["cap_drop"]; dropped.is_null() || dropped.is_array()) dropped.push_back("NET_RAW");
}

void add_logging(const Listing& listing, Json& service) {
  if (!service.contains("logging")) service["logging"] = {{"driver", "awslogs"}, {"options", awslogs_options(listing)}};
}

void share_volume(const std::string& app, const std::string& name, const SharedStorage& storage, Json& volume) {
  const Json options = volume["driver_opts"] = shared_volume_options(app, name, storage);
  if (!storage.folder.empty()) volume["labels"][compose::kDisposableLabel] = "true";  // no node has to be kept for it
  // A node silently keeps its volume of the same name, whatever its options are.
  volume["name"] = fmt::format("{}_{}_{}", app, name, short_hash(json_text(options)).substr(0, kOptionsHashLength));
}

}  // namespace

std::vector<std::string> shared_folders(const std::string& app, const Composition& composition) {
  std::vector<std::string> folders;
  for (const auto& [name, volume] : read_volumes(app, composition)) {
    if (volume.is_shared) folders.push_back(shared_folder(app, name));
  }
  return folders;
}

// In blocking mode, a task would not start while CloudWatch is unreachable.
Json awslogs_options(const Listing& listing) {
  Json options{{"awslogs-group", listing.app.log_group},
               {"awslogs-region", listing.region},
               {"mode", "non-blocking"},
               {"tag", "{{.Name}}"}};
  if (!listing.logs_endpoint.empty()) options["awslogs-endpoint"] = listing.logs_endpoint;
  return options;
}

Json shared_volume_options(const std::string& app, const std::string& name, const SharedStorage& storage) {
  const std::string folder = shared_folder(app, name);
  if (!storage.folder.empty()) return {{"type", "none"}, {"device", storage.folder + folder}, {"o", "bind"}};
  return {
      {"type", "nfs"}, {"device", ":" + folder}, {"o", fmt::format("addr={},{}", storage.file_system, kNfsOptions)}};
}

void apply_listing(const std::string& app, const Listing& listing, Composition& composition) {
  Json& document = composition.document;
  for (Json& service : document["services"]) {
    add_role(listing, composition, service);
    if (!listing.database_roots.empty() && has_database_url(composition, service))
      add_file(composition, service, "terrace-rds", kDatabaseRootsFile, listing.database_roots);
    add_logging(listing, service);
  }
  for (auto& [name, volume] : document["volumes"].items()) {
    if (compose::is_shared_volume(volume)) share_volume(app, name, listing.storage, volume);
  }
}

}  // namespace terrace::inline app
