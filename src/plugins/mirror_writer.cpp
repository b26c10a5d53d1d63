// `providers mirror`: copies packages from their registries into a folder, which then serves as a filesystem mirror, or
// as a network mirror behind a web server.
#include <fmt/format.h>
#include <re2/re2.h>
#include <nlohmann/json.hpp>

#include <filesystem>

#include "base/json_fields.h"
#include "plugins/installer.h"
#include "plugins/package.h"

namespace terrace::plugins {

namespace {

using Json = nlohmann::json;

// Sets `list`.`name` in a JSON file, and keeps the entries of earlier runs.
Status<std::string> add_entry(FileSystem& files, const std::string& path, const char* list, const std::string& name,
                              Json entry) {
  const Result<std::string, FileError> text = files.read(path);
  if (!text && !text.error().not_found()) return Failure{text.error().message};
  Json document = text ? checked_json(*text) : Json{{list, Json::object()}};
  if (!document.is_object() || !document[list].is_object())
    return Failure{fmt::format("{} is not the index of a mirror. Remove it and try again", path)};
  document[list][name] = std::move(entry);
  const Status<FileError> written = files.write_atomic(path, json_text(document, 2) + "\n");
  if (!written.ok()) return Failure{written.error().message};
  return {};
}

Diagnostics check(const MirrorOptions& options) {
  Diagnostics diagnostics;
  if (options.folder.empty())
    diagnostics.error("One directory is required", "Name the directory of the mirror: terrace providers mirror DIR");
  for (const std::string& system : options.platforms) {
    if (!RE2::FullMatch(system, "[a-z0-9]+_[a-z0-9]+"))
      diagnostics.error(
          "Invalid platform",
          fmt::format("\"{}\" is not of the form OS_ARCH. Use a value such as -platform=linux_amd64.", system));
  }
  return diagnostics;
}

}  // namespace

// The archive gets its final name only when it is complete and verified.
Task<Status<std::string>> ProviderInstaller::mirror_package(std::string source, std::string version, std::string system,
                                                            std::string folder) {
  print_(fmt::format("  - Downloading package for {}...", system));
  const std::unique_ptr<Origin> origin = make_registry_origin(origin_effects(), system);
  Result<Package, std::string> package = co_await read_safely(origin->package(source, version));
  if (!package) co_return Failure{package.error()};
  const std::string name =
      fmt::format("terraform-provider-{}_{}_{}.zip", source.substr(source.rfind('/') + 1), version, system);
  const std::string unpacked = join_path(folder, "." + name + ".unpacked");
  const std::string part = join_path(folder, "." + name + ".part");
  std::error_code error;
  std::filesystem::remove_all(unpacked, error);
  const Status<FileError> made = effects_.files.make_directories(unpacked);
  if (!made.ok()) co_return Failure{made.error().message};
  const std::string address = std::exchange(package->archive, part);
  Status<std::string> done = co_await download(address, name, part);
  if (done.ok()) {
    const Result<std::string, std::string> checked = co_await unpack(*package, name, unpacked);
    if (!checked) done = Failure{checked.error()};
  }
  const Result<std::string, std::string> hash = package_hash(unpacked, "");
  if (done.ok() && !hash) done = Failure{hash.error()};
  if (done.ok()) {
    std::filesystem::rename(part, join_path(folder, name), error);
    if (error) done = Failure{name + ": " + error.message()};
  }
  std::filesystem::remove_all(unpacked, error);
  std::filesystem::remove(part, error);
  if (!done.ok()) co_return done;
  print_("  - Package authenticated: " + package->signer);
  Json archive = {{"url", name}, {"hashes", Json::array({*hash})}};
  done = add_entry(effects_.files, join_path(folder, version + ".json"), "archives", system, std::move(archive));
  if (done.ok()) done = add_entry(effects_.files, join_path(folder, "index.json"), "versions", version, Json::object());
  co_return done;
}

Task<Status<std::string>> ProviderInstaller::mirror_one(ProviderNeed need, MirrorOptions options) {
  print_(fmt::format("- Mirroring {}...", shown_source(need.source)));
  const Result<LockedProvider, std::string> locked = locked_for(need);
  if (!locked) co_return Failure{locked.error()};
  const Result<Found, std::string> found = co_await choose(need, locked->version);
  if (!found) co_return Failure{found.error()};
  print_(fmt::format("  - Selected v{}{}", found->version, locked->version.empty() ? "" : " to match the lock file"));
  for (const std::string& system : options.platforms) {
    const Status<std::string> done =
        co_await mirror_package(need.source, found->version, system, join_path(options.folder, need.source));
    if (!done.ok())
      co_return Failure{fmt::format("Could not copy {} v{} for {}: {}", shown_source(need.source), found->version,
                                    system, done.error())};
  }
  co_return Status<std::string>();
}

Task<Diagnostics> ProviderInstaller::mirror(std::vector<ProviderNeed> needs, MirrorOptions options) {
  if (Diagnostics wrong = check(options); wrong.has_errors()) co_return wrong;
  Checked<LockFile> locked =
      options.follows_lock_file ? read_lock_file(effects_.files, kLockFile) : Checked<LockFile>();
  Diagnostics diagnostics = std::move(locked.diagnostics);
  if (diagnostics.has_errors()) co_return diagnostics;
  locked_ = std::move(locked.value);
  if (options.platforms.empty()) options.platforms.push_back(platform());
  // Use only registries: the CLI configuration may name the mirror that is being written.
  origins_.emplace_back().origin = make_registry_origin(origin_effects(), options.platforms[0]);
  for (const ProviderNeed& need : needs) {
    const Status<std::string> done = co_await mirror_one(need, options);
    if (!done.ok()) diagnostics.error("Failed to copy provider", done.error() + ".", need.range);
  }
  co_return diagnostics;
}

}  // namespace terrace::plugins
