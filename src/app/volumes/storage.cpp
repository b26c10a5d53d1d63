#include "app/volumes/storage.h"

#include <algorithm>
#include <optional>
#include <set>

#include <fmt/format.h>
#include <re2/re2.h>

#include "app/volumes/users.h"
#include "base/file_system.h"
#include "base/json_fields.h"
#include "base/text.h"

namespace terrace::inline app {

namespace {

using Json = nlohmann::json;

std::string host_name(const std::string& written) {
  return ascii_lower(written.substr(0, written.find_last_not_of('.') + 1));
}

// Returns nullopt unless the options name an export of NFS or CIFS, or a disk.
std::optional<Storage> device_storage(const Json& options) {
  static const RE2 kShare("//([^/]+)(/.*)"), kExport("(.*?):(/.*)"), kAddress("(?:^|,) *addr=([^, ]+)");
  const std::string device = text_at(options, "device");
  std::string host, path;
  if (RE2::FullMatch(device, kShare, &host, &path))
    return Storage{Storage::kExport, clean_path(ascii_lower(path)), host_name(host)};
  if (device.starts_with('/')) return folder_storage(device);
  if (!RE2::FullMatch(device, kExport, &host, &path)) return std::nullopt;
  RE2::PartialMatch(text_at(options, "o"), kAddress, &host);
  return Storage{Storage::kExport, clean_path(path), host_name(host)};
}

// Returns the names of the services that only this application can reach. On a network that others can join, a name
// stands for their services, too.
std::set<std::string> private_hosts(const Composition& composition) {
  std::set<std::string> hosts = {"localhost", "[::1]", "0.0.0.0"};
  const auto is_open = [&](const std::string& key) {
    const Json& network = object_at(object_at(composition.document, "networks"), key.c_str());
    return is_external(network) || network.contains("name");
  };
  for (const auto& [name, service] : read_services(composition)) {
    if (std::ranges::any_of(service.networks, is_open)) continue;
    const Json& written = object_at(object_at(composition.document, "services"), name.c_str());
    hosts.insert({host_name(name), host_name("tasks." + name), host_name(text_at(written, "hostname"))});
    for (const Json& attachment : object_at(written, "networks")) {
      for (const Json& alias : list_at(attachment, "aliases"))
        hosts.insert(host_name(alias.is_string() ? alias.get<std::string>() : ""));
    }
  }
  return hosts;
}

std::vector<Storage> databases_in(const std::string& text) {
  static const RE2 kUrl(R"((?i)\b(?:postgres|postgis|ecto|mysql|mariadb|mongodb|redis|mssql|sqlserver)[\w+]*://)"
                        R"((?:[^\s/]*@)?([\w.-]+|\[[\w:.]+\])(?::\d+)?(?:,[^/?\s]*)?(?:/([\w.%-]*))?)");
  std::vector<Storage> found;
  std::string host, name;
  for (re2::StringPiece rest(text); RE2::FindAndConsume(&rest, kUrl, &host, &name);) {
    if (!host.starts_with("127.")) found.push_back({Storage::kDatabase, name, host_name(host)});
  }
  return found;
}

void add_mount_uses(StorageUse use, const Mount& mount, const AppService& service, StorageUses& uses) {
  static const RE2 kReadOnly("(^|,) *ro *(,|$)");
  if (mount.type == Mount::kOther || mount.source.empty() || is_time_zone(mount)) return;
  use.storage = storage_of(mount);
  use.target = clean_path(mount.target);
  use.is_written = mount.type == Mount::kBind ? mount.holds_data : !mount.is_read_only;
  if (mount.type == Mount::kVolume) {
    const Json& driver = object_at(mount.volume_options, "DriverConfig");
    const std::string plugin = text_at(driver, "Name");
    if (RE2::PartialMatch(text_at(object_at(driver, "Options"), "o"), kReadOnly)) use.is_written = false;
    use.volume = mount.source;
    use.is_restored = mount.holds_data && !service.is_global();
    use.has_driver = (!plugin.empty() && plugin != "local") || !object_at(driver, "Options").empty();
  }
  uses.push_back(use);
  if (const Storage named{Storage::kVolume, use.volume}; !use.volume.empty() && use.storage != named) {
    use.storage = named;
    uses.push_back(std::move(use));
  }
}

void add_database_uses(const StorageUse& user, const Composition& composition,
                       const std::map<std::string, std::string>& secrets, StorageUses& uses) {
  const auto add = [&](const std::string& value, const std::string& place, const std::string& secret) {
    for (Storage& database : databases_in(value)) {
      StorageUse& use = uses.emplace_back(user);
      use.storage = std::move(database);
      use.target = place;
      use.secret = secret;
      use.is_written = true;
      use.is_restored = !secret.empty();
    }
  };
  const Json& service = object_at(object_at(composition.document, "services"), user.service.c_str());
  for (const auto& [variable, value] : object_at(service, "environment").items())
    add(value.is_string() ? value.get<std::string>() : "", "the variable " + variable, "");
  for (const Json& entry : list_at(service, "environment")) {  // from before 0.4.0
    const std::string pair = entry.is_string() ? entry.get<std::string>() : "";
    add(pair.substr(pair.find('=') + 1), "the variable " + pair.substr(0, pair.find('=')), "");
  }
  for (const char* key : {"command", "entrypoint"}) {
    if (service.contains(key)) add(json_text(service[key]), fmt::format("the {} of {}", key, user.service), "");
  }
  for (const Json& entry : list_at(service, "secrets")) {
    const auto secret =
        composition.secrets.find(entry.is_string() ? entry.get<std::string>() : text_at(entry, "source"));
    if (secret != composition.secrets.end() && secrets.contains(secret->second.parameter))
      add(secrets.at(secret->second.parameter), "", secret->second.parameter);
  }
}

}  // namespace

bool Storage::contains(const Storage& other) const {
  if (kind != other.kind || host != other.host) return false;
  const bool has_subfolders = kind == kFolder || kind == kExport;
  return path == other.path || (has_subfolders && (path == "/" || other.path.starts_with(path + "/")));
}

Storage folder_storage(const std::string& path) {
  static const RE2 kInVolume("/var/lib/docker/volumes/([^/]+)(?:/.*)?");
  const std::string folder = clean_path(path);
  if (std::string volume; RE2::FullMatch(folder, kInVolume, &volume)) return {Storage::kVolume, volume};
  // On Fedora CoreOS, /opt is a link.
  return {Storage::kFolder, (folder + "/").starts_with("/var/opt/data/") ? folder.substr(4) : folder};
}

Storage storage_of(const Mount& mount) {
  if (!mount.folder.empty()) return folder_storage(mount.folder);
  const Json& options = object_at(object_at(mount.volume_options, "DriverConfig"), "Options");
  return (options.empty() ? std::nullopt : device_storage(options)).value_or(Storage{Storage::kVolume, mount.source});
}

bool is_time_zone(const Mount& mount) {
  return has_word("/etc/localtime /etc/timezone", mount.folder);
}

std::string StorageUse::text() const {
  const std::string name = volume.empty() ? "" : " (" + volume + ")";
  switch (storage.kind) {
    case Storage::kFolder:
      return "the folder " + storage.path + name;
    case Storage::kExport:
      return fmt::format("the export {}:{}{}", storage.host, storage.path, name);
    case Storage::kDatabase:
      return secret.empty() ? "the database in " + target : "the database in the secret " + secret;
    default:
      return storage.path;
  }
}

StorageUses storage_uses(const std::string& app, const Composition& composition,
                         const std::map<std::string, std::string>& secrets) {
  std::set<std::string> external;
  for (const auto& [key, volume] : read_volumes(app, composition)) {
    if (volume.is_external) external.insert(volume.name);
  }
  StorageUses uses;
  for (const auto& [name, service] : read_services(composition)) {
    const StorageUse user{{}, app, name, service.image};
    for (const Mount& mount : mounts_in(app, composition, service).mounts) add_mount_uses(user, mount, service, uses);
    add_database_uses(user, composition, secrets, uses);
  }
  const std::set<std::string> own = private_hosts(composition);
  std::erase_if(uses, [&](const StorageUse& use) {
    return use.storage.kind == Storage::kDatabase && own.contains(use.storage.host);
  });
  for (StorageUse& use : uses) use.is_external = external.contains(use.volume);
  return uses;
}

bool reaches(const Storage& changed, const Storage& used, bool is_written) {
  return changed.contains(used) || (is_written && used.contains(changed));
}

}  // namespace terrace::inline app
