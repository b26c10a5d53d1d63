// What a version can write to outside of its own tasks, by its real identity. Two names may stand for the same data.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "app/composition.h"

namespace terrace::inline app {

struct Storage {
  enum Kind : uint8_t { kVolume, kFolder, kExport, kDatabase };

  Kind kind = kVolume;
  std::string path = {};  // a volume's name in Docker, a folder or a device of the node, an export, or a database
  std::string host = {};  // of an export or a database
  bool operator==(const Storage&) const = default;

  // Returns whether it is the other one, or has it as a subfolder.
  bool contains(const Storage& other) const;
};

// Return where a path of the node, a volume or a bind mount keeps its files.
Storage folder_storage(const std::string& path);
Storage storage_of(const Mount& mount);

// Projects often mount the node's time zone without :ro.
bool is_time_zone(const Mount& mount);

struct StorageUse {
  Storage storage;
  std::string app = {};
  std::string service = {};
  std::string image = {};
  std::string volume = {};   // its name in Docker; empty for a bind mount and a database
  std::string target = {};   // the path in the container, or where the database's URL is
  std::string secret = {};   // the key of the secret that has the database's login
  bool is_written = false;   // by the service
  bool is_restored = false;  // a restore replaces its files, or sets the secret
  bool is_external = false;
  bool has_driver = false;  // the volume's files are not in Docker's own folder

  // Returns "the folder /srv (shop_data)". It has no part of a secret.
  std::string text() const;
};
using StorageUses = std::vector<StorageUse>;

// Lists the volumes, the node's folders, the exports and the databases of all services. A volume is listed by its name,
// and also by what it stands for. A database is known by its URL in a variable, a command, or one of `secrets`, which
// are by key.
StorageUses storage_uses(const std::string& app, const Composition& composition,
                         const std::map<std::string, std::string>& secrets = {});

// Returns whether a change of `changed` reaches a user of `used`. One that only reads a folder above it is left out,
// such as a monitor that mounts /.
bool reaches(const Storage& changed, const Storage& used, bool is_written);

}  // namespace terrace::inline app
