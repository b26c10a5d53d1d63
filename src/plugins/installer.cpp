#include "plugins/installer.h"

#include <filesystem>

#include <fmt/format.h>

#include "config/version_constraints.h"
#include "modules/archive.h"
#include "modules/download.h"
#include "plugins/package.h"

namespace terrace::plugins {

namespace {

constexpr uint64_t kMaxArchiveBytes = uint64_t{2} << 30;
constexpr modules::UnpackLimits kUnpackLimits = {uint64_t{4} << 30, 10'000};

// Returns the folders to search if the CLI configuration has no installation method.
std::vector<std::string> usual_mirrors(const Environment& environment) {
  std::vector<std::string> folders = {"terraform.d/plugins", join_path(environment("HOME"), ".terraform.d/plugins")};
  std::string data = environment("XDG_DATA_HOME");
  if (data.empty()) data = join_path(environment("HOME"), ".local/share");
  folders.push_back(join_path(data, "terraform/plugins"));
  std::string shared = environment("XDG_DATA_DIRS");
  if (shared.empty()) shared = "/usr/local/share:/usr/share";
  for (std::size_t at = 0; at <= shared.size();) {
    const std::size_t end = std::min(shared.find(':', at), shared.size());
    if (end > at) folders.push_back(join_path(shared.substr(at, end - at), "terraform/plugins"));
    at = end + 1;
  }
  return folders;
}

// Returns a package's folder under .terraform/providers or under the cache folder.
std::string package_folder(const std::string& root, const std::string& source, const std::string& version) {
  return join_path(root, fmt::format("{}/{}/{}", source, version, platform()));
}

}  // namespace

bool is_allowed(const std::string& constraints, const std::string& version) {
  const auto wanted = config::parse_version_constraints(constraints);
  const auto given = config::parse_version_constraints(version);
  return constraints.empty() || !wanted || !given || config::allow(*wanted, given->front());
}

std::string installed_folder(const std::string& data_directory, const std::string& source, const std::string& version) {
  return package_folder(join_path(data_directory, "providers"), source, version);
}

ProviderInstaller::ProviderInstaller(const Effects& effects, std::string data_directory,
                                     std::function<void(const std::string&)> print,
                                     std::function<void(const std::string&)> progress)
    : effects_(effects),
      data_directory_(std::move(data_directory)),
      print_(std::move(print)),
      progress_(std::move(progress)),
      registry_(effects.network, effects.files, effects.processes, effects.environment) {}

OriginEffects ProviderInstaller::origin_effects() {
  return {effects_.files, effects_.network, effects_.processes, registry_,
          join_path(data_directory_, "providers/.check")};
}

void ProviderInstaller::choose_origins(const InstallOptions& options) {
  std::vector<InstallMethod> methods;
  using Kind = InstallMethod::Kind;
  if (!options.plugin_directory.empty()) {
    methods.push_back({Kind::kFilesystemMirror, options.plugin_directory, {}, {}});
  } else if (config_.methods) {
    methods = *config_.methods;
  } else {
    for (const std::string& folder : usual_mirrors(effects_.environment)) {
      if (effects_.files.exists(folder)) methods.push_back({Kind::kFilesystemMirror, folder, {}, {}});
    }
    methods.emplace_back();
  }
  for (InstallMethod& method : methods) {
    std::unique_ptr<Origin> origin;
    switch (method.kind) {
      case Kind::kFilesystemMirror:
        origin = make_filesystem_mirror(effects_.files, method.location);
        break;
      case Kind::kNetworkMirror:
        origin = make_network_mirror(origin_effects(), method.location);
        break;
      case Kind::kDirect:
        origin = make_registry_origin(origin_effects(), platform());
        break;
    }
    origins_.push_back({std::move(method), std::move(origin)});
  }
}

Task<Result<ProviderInstaller::Found, std::string>> ProviderInstaller::choose(ProviderNeed need, std::string locked) {
  std::vector<config::VersionConstraint> requested;
  if (!need.constraints.empty()) {
    Result<std::vector<config::VersionConstraint>, std::string> read =
        config::parse_version_constraints(need.constraints);
    if (!read) co_return Failure{need.constraints + ": " + read.error()};
    requested = *std::move(read);
  }
  Found best;
  std::optional<config::VersionConstraint> newest;
  std::string last_error;
  bool is_anywhere = false;
  const bool is_explicit = config_.methods.has_value();
  for (const MethodOrigin& candidate : origins_) {
    if (!candidate.method.serves(need.source)) continue;
    // By default, the registry is only queried for providers that no local mirror has.
    if (!is_explicit && is_anywhere && candidate.method.kind == InstallMethod::Kind::kDirect) break;
    std::string source = need.source;
    const Result<std::vector<std::string>, std::string> versions =
        co_await read_safely(candidate.origin->versions(std::move(source)));
    if (!versions) {
      last_error = versions.error();
      continue;
    }
    is_anywhere = is_anywhere || !versions->empty();
    for (const std::string& text : *versions) {
      const auto version = config::parse_version_constraints(text);
      // The version becomes a part of paths.
      if (!version || version->size() != 1 || text.find('/') != std::string::npos) continue;
      if (locked.empty() ? !config::allow(requested, version->front()) : text != locked) continue;
      if (newest && newest->version >= version->front().version) continue;
      newest = version->front();
      best = {text, candidate.origin.get()};
    }
  }
  if (best.origin != nullptr) co_return best;
  const std::string name = shown_source(need.source);
  if (!last_error.empty())
    co_return Failure{
        fmt::format("Could not retrieve the list of available versions for provider {}: {}", name, last_error)};
  if (!locked.empty())
    co_return Failure{
        fmt::format("Version {} of {}, which the lock file names, is not available. To choose another "
                    "one, run \"terrace init -upgrade\"",
                    locked, name)};
  if (is_anywhere)
    co_return Failure{
        fmt::format("No available release of {} matches the version constraints {}", name, need.constraints)};
  co_return Failure{fmt::format("The provider {} was not found", name)};
}

Task<Status<std::string>> ProviderInstaller::download(std::string address, std::string name, std::string archive) {
  const std::function<void(uint64_t)> report = [&](uint64_t size) {
    progress_(fmt::format("{}: {} MiB", name, size >> 20));
  };
  const Result<Headers, std::string> file =
      co_await modules::download(effects_.network, effects_.files, address, archive, kMaxArchiveBytes, report);
  if (!file) co_return Failure{file.error()};
  co_return Status<std::string>();
}

Task<Result<std::string, std::string>> ProviderInstaller::unpack(Package package, std::string name,
                                                                 std::string folder) {
  std::string archive = package.archive;
  const bool is_address = archive.find("://") != std::string::npos;
  if (is_address) {
    archive = folder + ".zip";
    const Status<std::string> arrived = co_await download(package.archive, name, archive);
    if (!arrived.ok()) co_return Failure{arrived.error()};
  }
  const Result<std::string, std::string> hash = archive_hash(archive);
  if (!hash) co_return hash;
  bool matches = package.hashes.empty();
  bool has_zip_hash = false;
  for (const std::string& each : package.hashes) {
    has_zip_hash = has_zip_hash || each.starts_with("zh:");
    matches = matches || each == *hash;
  }
  Status<std::string> done;
  if (has_zip_hash && !matches)
    done = Failure{std::string("the archive doesn't match the checksum that was given for it")};
  else
    done = modules::unpack_archive(archive, folder, kUnpackLimits);
  if (is_address) (void)effects_.files.remove(archive);
  if (!done.ok()) co_return Failure{done.error()};
  if (!has_zip_hash && !package.hashes.empty()) {  // a network mirror may know only the unpacked package's hash
    const Result<std::string, std::string> unpacked = package_hash(folder, config_.checksum_cache);
    if (!unpacked) co_return unpacked;
    if (std::find(package.hashes.begin(), package.hashes.end(), *unpacked) == package.hashes.end())
      co_return Failure{std::string("the package doesn't match the checksum that was given for it")};
  }
  co_return hash;
}

bool ProviderInstaller::has_locked_package(const std::string& folder, const std::string& source,
                                           const LockedProvider& locked) const {
  if (locked.hashes.empty() || program_in(effects_.files, folder, source).empty()) return false;
  const Result<std::string, std::string> hash = package_hash(folder, config_.checksum_cache);
  return hash && locked.has(*hash);
}

Status<std::string> ProviderInstaller::admit(const std::string& folder, const std::string& source,
                                             const std::string& zip_hash, LockedProvider& locked) const {
  const Result<std::string, std::string> hash = package_hash(folder, config_.checksum_cache);
  if (!hash) return Failure{hash.error()};
  if (!locked.hashes.empty() && !locked.has(*hash) && (zip_hash.empty() || !locked.has(zip_hash)))
    return Failure{
        fmt::format("the package doesn't match any of the checksums in the lock file. Either it has changed since it "
                    "was locked, or the lock file is for other platforms only. If you trust the package, remove the "
                    "provider's block from {} and run \"terrace init\" again",
                    kLockFile)};
  if (program_in(effects_.files, folder, source).empty())
    return Failure{"the package has no program terraform-provider-" + source.substr(source.rfind('/') + 1)};
  locked.add(*hash);
  if (!zip_hash.empty()) locked.add(zip_hash);
  return {};
}

// The package is checked under a temporary name. What is in `folder` stays until it has passed.
Task<Result<std::string, std::string>> ProviderInstaller::fetch(std::string source, Found found, std::string folder,
                                                                LockedProvider* locked) {
  const std::string name = fmt::format("{} v{}", shown_source(source), found.version);
  std::string requested = source, version = found.version;
  const Result<Package, std::string> package =
      co_await read_safely(found.origin->package(std::move(requested), std::move(version)));
  if (!package) co_return Failure{package.error()};
  const std::string part = folder + ".part";
  const bool is_linked = !package->folder.empty();
  std::error_code error;
  std::filesystem::remove_all(part, error);
  const Status<FileError> made = effects_.files.make_directories(is_linked ? directory_of(part) : part);
  if (!made.ok()) co_return Failure{made.error().message};
  Result<std::string, std::string> zip_hash = std::string();
  if (is_linked) {
    std::filesystem::create_directory_symlink(std::filesystem::absolute(package->folder), part, error);
    if (error) zip_hash = Failure{part + ": " + error.message()};
  } else {
    zip_hash = co_await unpack(*package, name, part);
  }
  Status<std::string> done = zip_hash ? admit(part, source, *zip_hash, *locked) : Failure{zip_hash.error()};
  // The mirror may be the cache folder itself.
  if (done.ok() && !std::filesystem::equivalent(part, folder, error)) {
    std::filesystem::remove_all(folder, error);
    std::filesystem::rename(part, folder, error);
    if (error) done = Failure{folder + ": " + error.message()};
  }
  std::filesystem::remove_all(part, error);
  if (!done.ok()) co_return Failure{done.error()};
  for (const std::string& each : package->others) locked->add(each);
  co_return package->signer.empty() ? std::string("unauthenticated") : package->signer;
}

Result<LockedProvider, std::string> ProviderInstaller::locked_for(const ProviderNeed& need) const {
  const auto known = locked_.find(need.source);
  if (known == locked_.end()) return LockedProvider();
  if (is_allowed(need.constraints, known->second.version)) return known->second;
  return Failure{
      fmt::format("The lock file has {} {}, which does not match the version constraints {}. To choose another "
                  "version, run \"terrace init -upgrade\"",
                  shown_source(need.source), known->second.version, need.constraints)};
}

Task<Status<std::string>> ProviderInstaller::install_one(ProviderNeed need, InstallOptions options) {
  const std::string name = shown_source(need.source);
  if (config_.overrides.contains(need.source)) {
    print_(fmt::format("- Using {} from dev_overrides in the CLI configuration", name));
    co_return Status<std::string>();
  }
  const Result<LockedProvider, std::string> chosen = options.upgrade ? LockedProvider() : locked_for(need);
  if (!chosen) co_return Failure{chosen.error()};
  LockedProvider locked = *chosen;
  const std::string before = locked.version;
  // An installed package needs no request.
  if (has_locked_package(installed_folder(data_directory_, need.source, before), need.source, locked)) {
    print_(fmt::format("- Using previously-installed {} v{}", name, before));
    co_return Status<std::string>();
  }
  print_(before.empty() ? fmt::format("- Finding {}{}...", name,
                                      need.constraints.empty() ? " latest version"
                                                               : " versions matching \"" + need.constraints + "\"")
                        : fmt::format("- Reusing previous version of {} from the lock file", name));
  const Result<Found, std::string> found = co_await choose(need, before);
  if (!found) co_return Failure{found.error()};
  // The lock file's checksums count for as long as the version stays, also in an upgrade.
  const auto known = locked_.find(need.source);
  locked = known != locked_.end() && known->second.version == found->version ? known->second : LockedProvider();
  locked.version = found->version;
  locked.constraints = need.constraints;
  const std::string folder = installed_folder(data_directory_, need.source, found->version);
  const std::string cached = config_.cache_directory.empty()
                                 ? std::string()
                                 : package_folder(config_.cache_directory, need.source, found->version);
  std::string outcome;
  const bool is_installed = options.upgrade && has_locked_package(folder, need.source, locked);
  if (is_installed) {
    outcome = fmt::format("- Using previously-installed {} v{}", name, found->version);
  } else if (!cached.empty() && has_locked_package(cached, need.source, locked)) {
    outcome = fmt::format("- Using {} v{} from the shared cache directory", name, found->version);
  } else {
    print_(fmt::format("- Installing {} v{}...", name, found->version));
    const std::string destination = cached.empty() ? folder : cached;
    const Result<std::string, std::string> signer = co_await fetch(need.source, *found, destination, &locked);
    if (!signer) co_return Failure{fmt::format("Could not install {} v{}: {}", name, found->version, signer.error())};
    outcome = fmt::format("- Installed {} v{} ({})", name, found->version, *signer);
  }
  if (!cached.empty() && !is_installed) {
    std::error_code error;
    std::filesystem::remove_all(folder, error);
    const Status<FileError> made = effects_.files.make_directories(directory_of(folder));
    if (!made.ok()) co_return Failure{made.error().message};
    std::filesystem::create_directory_symlink(std::filesystem::absolute(cached), folder, error);
    if (error) co_return Failure{folder + ": " + error.message()};
  }
  print_(outcome);
  locked_[need.source] = std::move(locked);
  co_return Status<std::string>();
}

Task<Diagnostics> ProviderInstaller::install(std::vector<ProviderNeed> needs, CliConfig config,
                                             InstallOptions options) {
  config_ = std::move(config);
  Checked<LockFile> locked = read_lock_file(effects_.files, kLockFile);
  Diagnostics diagnostics = std::move(locked.diagnostics);
  if (diagnostics.has_errors()) co_return diagnostics;
  locked_ = std::move(locked.value);
  const std::string before = to_text(locked_);
  choose_origins(options);
  for (const ProviderNeed& need : needs) {
    const Status<std::string> done = co_await install_one(need, options);
    if (!done.ok()) diagnostics.error("Failed to install provider", done.error() + ".", need.range);
  }
  if (to_text(locked_) != before) diagnostics.append(write_lock_file(effects_.files, locked_, options.lock_readonly));
  co_return diagnostics;
}

Result<PluginProgram, std::string> installed_program(FileSystem& files, const std::string& data_directory,
                                                     const CliConfig& config, const LockFile& locked,
                                                     const std::string& source) {
  PluginProgram program{source, "", ""};
  const std::string name = shown_source(source);
  if (const auto override = config.overrides.find(source); override != config.overrides.end()) {
    program.path = program_in(files, override->second, source);
    if (program.path.empty())
      return Failure{fmt::format("dev_overrides names {} for {}, which has no such program", override->second, name)};
    return program;
  }
  const auto chosen = locked.find(source);
  if (chosen == locked.end()) return program;
  program.version = chosen->second.version;
  const std::string folder = installed_folder(data_directory, source, program.version);
  program.path = program_in(files, folder, source);
  if (program.path.empty()) return program;
  const Result<std::string, std::string> hash = package_hash(folder, config.checksum_cache);
  if (!hash) return Failure{hash.error()};
  if (!chosen->second.has(*hash))
    return Failure{
        fmt::format("{} v{} in {} doesn't match the checksums in {}. Run \"terrace init\" to install it "
                    "again",
                    name, program.version, folder, kLockFile)};
  program.checksum = *hash;
  return program;
}

}  // namespace terrace::plugins
