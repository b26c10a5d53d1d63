// Adds to a listed application what the stack `applications` has made for it: its role, log group and shared volumes.
#pragma once

#include <string>
#include <vector>

#include "app/composition.h"
#include "app/stack_settings.h"

namespace terrace::inline app {

// Where the cluster keeps shared volumes. One of the two is set.
struct SharedStorage {
  std::string file_system;  // the DNS name of EFS
  std::string folder;       // that all nodes have, as in the lab
};
// AWS's recommended options for EFS, without the address.
inline constexpr const char* kNfsOptions =
    "nfsvers=4.1,rsize=1048576,wsize=1048576,hard,timeo=600,retrans=2,noresvport";

struct Listing {
  ListedApp app;
  std::string region;
  std::string role_address;    // of the nodes' role endpoint
  std::string credentials_id;  // with which the tasks ask there
  std::string logs_endpoint;   // empty for AWS's own
  SharedStorage storage;
  std::string database_roots = {};  // PEM; empty if no URL of a database names them
};

// Returns the folders of the application's shared volumes, from the root of the storage.
std::vector<std::string> shared_folders(const std::string& app, const Composition& composition);

// Return the options of Docker's drivers: for the application's log group, and for one of its shared volumes.
nlohmann::json awslogs_options(const Listing& listing);
nlohmann::json shared_volume_options(const std::string& app, const std::string& name, const SharedStorage& storage);

void apply_listing(const std::string& app, const Listing& listing, Composition& composition);

}  // namespace terrace::inline app
