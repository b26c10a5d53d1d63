// Which changes of etcd's version are safe, by etcd's upgrade guide. `terrace etcd upgrade` follows these rules. Plans,
// `terrace upgrade` and rollbacks use them to leave etcd's minor version alone.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cluster/cluster.h"
#include "diag/diagnostic.h"
#include "node/etcd/versions.h"
#include "records/cluster/etcd.h"

namespace terrace::cluster {

inline constexpr const char* kEtcdImageFile = "nodes/etcd/files/etc/terrace/etcd.env";
inline constexpr const char* kEtcdConfiguration = "etcd/ignition.json";  // in the cloudinit bucket

// Returns the version that new clusters run.
node::EtcdVersion platform_etcd_version();

// Returns etcd's image in an Ignition configuration, or an empty string.
std::string etcd_image_in(const std::string& configuration);
// Returns whether two Ignition configurations are the same but for etcd.env.
bool differ_only_in_etcd_image(const std::string& one, const std::string& other);
// Returns whether both images have a version, and their minor versions differ.
bool changes_minor_version(const std::string& image, const std::string& other_image);
// Returns the image with another version in its tag. Returns nullopt if it has no version, or a digest.
std::optional<std::string> image_with_version(const std::string& image, const node::EtcdVersion& version);

// Returns the versions of the members that answered, lowest first.
std::vector<node::EtcdVersion> running_versions(const ClusterReport& report);

// Returns the version that an upgrade without -to goes to. `running` is not empty.
node::EtcdVersion default_upgrade_target(const std::vector<node::EtcdVersion>& running,
                                         const std::optional<node::EtcdVersion>& of_file,
                                         const node::EtcdVersion& of_platform);
// Returns an error unless members with these versions may be upgraded to `target`. `running` is not empty.
Diagnostics check_upgrade(const std::vector<node::EtcdVersion>& running, const node::EtcdVersion& target,
                          const node::EtcdVersion& of_platform);

// What the cloudinit bucket says about etcd's version. Missing objects leave their members empty. So does a
// damaged report, without which the checks are only stricter.
struct StoredEtcdVersion {
  std::string image;                       // of the configuration
  std::vector<node::EtcdVersion> running;  // by the last report, whatever its age
  UpgradeRequest upgrade;
};
Task<Result<StoredEtcdVersion>> read_etcd_version(DurableStore& bucket);

// Returns an error unless an ordinary apply may put `image` into the configuration.
Diagnostics check_image_edit(const StoredEtcdVersion& stored, const std::string& image);

}  // namespace terrace::cluster
