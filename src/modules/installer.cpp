#include "modules/installer.h"

#include <fnmatch.h>

#include <algorithm>
#include <array>

#include <fmt/format.h>
#include <re2/re2.h>

#include "base/encoding.h"
#include "base/text.h"
#include "modules/archive.h"
#include "modules/download.h"
#include "modules/git.h"
#include "modules/netrc.h"
#include "modules/query.h"

namespace terrace::modules {

namespace {

using config::ModuleSource;

constexpr int kDeepest = 50;  // calls within calls; more is a module that calls itself
constexpr int kMostAddresses = 5;
constexpr uint64_t kLargestPage = uint64_t{1} << 20;
constexpr uint64_t kLargestArchive = uint64_t{512} << 20;
constexpr const char* kChecksumOfDirectory =
    "a checksum can only be given for an archive. Remove the checksum parameter";

std::string without(std::string text, const std::string& secret) {
  if (!secret.empty()) RE2::GlobalReplace(&text, RE2(RE2::QuoteMeta(secret), RE2::Latin1), "...");
  return text;
}

// "tar.gz" of an address that ends so, or says so; empty for one that is no archive.
std::string archive_kind(std::string& url) {
  constexpr std::array kKinds = {"zip", "tar.gz", "tgz", "tar.bz2", "tar.tbz2", "tbz2", "tar.xz", "txz", "tar"};
  const std::string said = take_parameter(url, "archive");
  const std::string path = url.substr(0, url.find('?'));
  for (const char* kind : kKinds) {
    if (said == kind || (said.empty() && path.ends_with(std::string(".") + kind))) return kind;
  }
  return {};
}

// <meta name="terraform-get" content="ADDRESS"> of a page.
std::string named_by_page(const std::string& page) {
  static const RE2 kTag(R"((?i)(<meta\s[^>]*>))"), kName(R"((?i)\sname\s*=\s*["']?terraform-get\b)");
  static const RE2 kContent(R"re((?i)\scontent\s*=\s*(?:"([^"]*)"|'([^']*)'))re");
  re2::StringPiece rest(page);
  for (std::string tag, first, second; RE2::FindAndConsume(&rest, kTag, &tag);) {
    if (!RE2::PartialMatch(tag, kName) || !RE2::PartialMatch(tag, kContent, &first, &second)) continue;
    first += second;
    RE2::GlobalReplace(&first, "&amp;", "&");
    return first;
  }
  return {};
}

// Returns the one directory in `package` that the pattern matches. "*" is for archives whose root has a folder.
Result<std::string, std::string> find_subdirectory(FileSystem& files, const std::string& package,
                                                   const std::string& pattern, const ModuleSource& source) {
  std::vector<std::string> found = {clean_path(package)};
  for (const std::string& part : split(clean_path(pattern), '/')) {
    if (part == ".") continue;
    for (const std::string& folder : std::exchange(found, {})) {
      for (const DirectoryEntry& each : files.list(folder).value_or({})) {
        if (::fnmatch(part.c_str(), each.name.c_str(), 0) == 0) found.push_back(join_path(folder, each.name));
      }
    }
  }
  if (found.size() == 1) {
    const Result<FileInfo, FileError> info = files.info(found.front());
    if (info && info->is_directory) return found.front();
  }
  return Failure{fmt::format("there is {} {} in {}", found.size() > 1 ? "more than one match of" : "no directory",
                             pattern, source.shown_package())};
}

// Where no registry or page may send anybody.
bool is_on_this_machine(const ModuleSource& source) {
  return source.kind == ModuleSource::Kind::kLocal || source.kind == ModuleSource::Kind::kFile;
}

void list_calls(const config::Module& module, const std::string& prefix, const config::InstalledModules& installed,
                config::InstalledModules& all) {
  for (const auto& [name, call] : module.calls) {
    if (call.module == nullptr) continue;
    const std::string key = prefix + name;
    const auto known = installed.find(key);
    if (known != installed.end())
      all[key] = known->second;
    else
      all[key] = config::InstalledModule{call.source, "", call.module->directory};
    list_calls(*call.module, key + ".", installed, all);
  }
}

}  // namespace

Installer::Installer(const Effects& effects, std::string data_directory, std::function<void(const std::string&)> say)
    : effects_(effects),
      data_directory_(std::move(data_directory)),
      say_(std::move(say)),
      registry_(effects.network, effects.files, effects.processes, effects.environment) {}

Task<Result<Checksum, std::string>> Installer::expected_checksum(std::string parameter, std::string archive_url,
                                                                 std::string scratch) {
  constexpr std::string_view kList = "file:";
  if (!parameter.starts_with(kList)) co_return parse_checksum(parameter);
  const std::string address = parameter.substr(kList.size());
  const Result<ModuleSource, std::string> list = config::parse_module_source(address);
  const ModuleSource::Kind kind = list ? list->kind : ModuleSource::Kind::kLocal;
  std::string path = scratch;
  Status<std::string> done;
  if (kind == ModuleSource::Kind::kArchive) {
    const Result<Headers, std::string> got =
        co_await download(effects_.network, effects_.files, list->package, scratch, kMaxDocumentBytes);
    if (!got) done = Failure{got.error()};
  } else if (kind == ModuleSource::Kind::kBucket) {
    const BucketDownload wanted{*config::parse_bucket_source(list->package), true, scratch, kMaxDocumentBytes};
    done = co_await effects_.download_from_bucket(wanted);
  } else {
    path = address.starts_with("file://") ? address.substr(std::string_view("file://").size()) : address;
    const Result<FileInfo, FileError> info = effects_.files.info(path);
    if (info && (info->size == 0 || info->size > kMaxDocumentBytes))  // a device has no size
      done = Failure{fmt::format("{} is empty or over the limit of {} MiB", path, kMaxDocumentBytes >> 20)};
  }
  if (!done.ok()) co_return Failure{"the list of checksums can't be read: " + done.error()};
  const Result<std::string, FileError> text = effects_.files.read(path);
  (void)effects_.files.remove(scratch);
  if (!text) co_return Failure{"the list of checksums can't be read: " + text.error().message};
  co_return find_checksum(*text, address, archive_url);
}

Task<Status<std::string>> Installer::unpack_file(ModuleSource source, std::string checksum, std::string path,
                                                 std::string into) {
  if (!checksum.empty()) {
    const std::string scratch = into + ".checksums";
    const Result<Checksum, std::string> expected = co_await expected_checksum(checksum, source.package, scratch);
    if (!expected) co_return Failure{expected.error()};
    if (Status<std::string> verified = verify_checksum(*expected, path); !verified.ok()) co_return verified;
  }
  const Status<FileError> made = effects_.files.make_directories(into);
  if (!made.ok()) co_return Failure{made.error().message};
  const Status<std::string> done = unpack_archive(path, into);
  if (!done.ok()) co_return Failure{source.shown_package() + ": " + done.error()};
  co_return done;
}

Task<Status<std::string>> Installer::copy_from_bucket(ModuleSource source, std::string checksum, std::string into) {
  const std::string kind = archive_kind(source.package);
  const BucketDownload wanted{*config::parse_bucket_source(source.package), !kind.empty(),
                              kind.empty() ? into : into + "." + kind, kLargestArchive};
  Status<std::string> done = co_await effects_.download_from_bucket(wanted);
  if (!wanted.is_archive) co_return done;
  if (done.ok()) done = co_await unpack_file(source, checksum, wanted.path, into);
  (void)effects_.files.remove(wanted.path);
  co_return done;
}

Task<Status<std::string>> Installer::take_local(ModuleSource source, std::string checksum, std::string into) {
  const bool is_archive = !archive_kind(source.package).empty();
  const std::string address = source.package.substr(0, source.package.find('?'));
  const std::string path = percent_decode(address.substr(std::string_view("file://").size()));
  const Result<FileInfo, FileError> info = effects_.files.info(path);
  if (!info) co_return Failure{info.error().message};
  if (is_archive && !info->is_directory) co_return co_await unpack_file(source, checksum, path, into);
  if (!info->is_directory) co_return Failure{path + " is not a directory or an archive"};
  if (!checksum.empty()) co_return Failure{std::string(kChecksumOfDirectory)};
  std::vector<std::string> link = {"ln", "-s", "--", path, into};
  co_return co_await run_program(effects_.processes, std::move(link));
}

Task<Status<std::string>> Installer::unpack(ModuleSource source, std::string checksum, std::string into,
                                            int addresses) {
  const std::string kind = archive_kind(source.package);
  const std::string archive = into + "." + (kind.empty() ? "page" : kind);
  const uint64_t limit = kind.empty() ? kLargestPage : kLargestArchive;
  std::string url = source.package;
  if (kind.empty()) url += url.find('?') == std::string::npos ? "?terraform-get=1" : "&terraform-get=1";
  const Headers login = netrc_authorization(effects_.files, effects_.environment, url);
  const Result<Headers, std::string> headers =
      co_await download(effects_.network, effects_.files, url, archive, limit, nullptr, login);
  if (!headers) co_return Failure{headers.error()};
  if (kind.empty()) {
    // An address that is no archive says where the module is.
    const Result<std::string, FileError> page = effects_.files.read(archive);
    (void)effects_.files.remove(archive);
    const std::string* header = find_header(*headers, "x-terraform-get");
    const std::string named = header != nullptr ? *header : page ? named_by_page(*page) : "";
    const Result<ModuleSource, std::string> next = config::parse_module_source(named);
    if (named.empty() || !next || is_on_this_machine(*next))
      co_return Failure{source.shown_package() + " is not an archive, and names no location to download one from"};
    if (addresses == kMostAddresses)
      co_return Failure{fmt::format("too many redirects: {} is address number {} that points to another one",
                                    source.shown_package(), kMostAddresses + 1)};
    co_return co_await fetch_named(*next, into, addresses + 1);
  }
  const Status<std::string> done = co_await unpack_file(source, checksum, archive, into);
  (void)effects_.files.remove(archive);
  co_return done;
}

Task<Status<std::string>> Installer::fetch_named(ModuleSource source, std::string into, int addresses) {
  if (source.subdirectory.empty()) co_return co_await fetch_package(source, into, addresses);
  const std::string whole = into + ".whole";
  const std::vector<std::string> clear = {"rm", "-r", "-f", "--", whole};
  Status<std::string> done = co_await run_program(effects_.processes, clear);
  if (done.ok()) done = co_await fetch_package(source, whole, addresses);
  if (!done.ok()) co_return done;
  const Result<std::string, std::string> part = find_subdirectory(effects_.files, whole, source.subdirectory, source);
  if (!part) co_return Failure{part.error()};
  if (const Status<FileError> moved = effects_.files.rename(*part, into); !moved.ok())
    co_return Failure{moved.error().message};
  co_return co_await run_program(effects_.processes, clear);
}

Task<Status<std::string>> Installer::fetch_package(ModuleSource source, std::string into, int addresses) {
  const std::string checksum = take_parameter(source.package, "checksum");
  std::string url = source.package;
  if (!checksum.empty() && (source.kind == ModuleSource::Kind::kGit || archive_kind(url).empty()))
    co_return Failure{std::string(kChecksumOfDirectory)};
  if (source.kind == ModuleSource::Kind::kGit)
    co_return co_await clone_repository(effects_.processes, effects_.environment, source.package, into);
  if (source.kind == ModuleSource::Kind::kBucket) co_return co_await copy_from_bucket(source, checksum, into);
  if (source.kind == ModuleSource::Kind::kFile) co_return co_await take_local(source, checksum, into);
  co_return co_await unpack(source, checksum, into, addresses);
}

// What lies there stays until the new package is whole. One that was fetched for another call in this run is copied.
Task<Status<std::string>> Installer::replace(ModuleSource source, std::string directory) {
  const std::string package = source.package, part = directory + ".part";
  const Status<FileError> made = effects_.files.make_directories(directory_of(directory));
  if (!made.ok()) co_return Failure{made.error().message};
  std::vector<std::string> clear = {"rm", "-r", "-f", "--", part};
  Status<std::string> done = co_await run_program(effects_.processes, std::move(clear));
  if (!done.ok()) co_return done;
  if (const auto known = fetched_.find(package); known != fetched_.end()) {
    std::vector<std::string> copy = {"cp", "-R", "--", known->second, part};
    done = co_await run_program(effects_.processes, std::move(copy));
  } else {
    done = co_await fetch_package(source, part);
  }
  if (!done.ok()) co_return Failure{without(done.error(), config::password_of(package))};
  clear = {"rm", "-r", "-f", "--", directory};
  done = co_await run_program(effects_.processes, std::move(clear));
  std::vector<std::string> move = {"mv", "--", part, directory};
  if (done.ok()) done = co_await run_program(effects_.processes, std::move(move));
  if (done.ok()) fetched_[package] = directory;
  co_return done;
}

Task<Result<config::InstalledModule, std::string>> Installer::fetch(config::AbsentModule module) {
  ModuleSource source = *config::parse_module_source(module.source);
  config::InstalledModule made{source.text(), "", join_path(data_directory_, "modules/" + module.key)};
  std::string subdirectory = source.subdirectory;
  if (source.kind == ModuleSource::Kind::kRegistry) {
    const std::string package = source.package;
    const Result<std::string, std::string> version = co_await registry_.newest(package, module.version);
    if (!version) co_return Failure{version.error()};
    made.version = *version;
    say_(fmt::format("Downloading {} {} for {}...", package, *version, module.key));
    const Result<std::string, std::string> location = co_await registry_.location(package, *version);
    if (!location) co_return Failure{location.error()};
    const Result<ModuleSource, std::string> there = config::parse_module_source(*location);
    if (!there) co_return Failure{there.error()};
    if (is_on_this_machine(*there))
      co_return Failure{"the registry names a local path as the module's location: " + *location};
    source = *there;
    subdirectory = join_path(source.subdirectory, subdirectory);
  } else {
    say_(fmt::format("Downloading {} for {}...", source.shown_package(), module.key));
  }
  const std::string into = made.directory;
  const Status<std::string> done = co_await replace(source, into);
  if (!done.ok()) co_return Failure{done.error()};
  const Result<std::string, std::string> found = find_subdirectory(effects_.files, into, subdirectory, source);
  if (!found) co_return Failure{found.error()};
  if (!subdirectory.empty()) made.directory = *found;
  say_(fmt::format("- {} in {}", module.key, made.directory));
  co_return made;
}

std::string Installer::list_all(const config::Configuration& configuration) {
  config::InstalledModules all;
  all[""] = config::InstalledModule{"", "", "."};
  if (configuration.root != nullptr) list_calls(*configuration.root, "", installed_, all);
  return to_text(all);
}

Task<Diagnostics> Installer::install(bool again, const config::VariableSources& variables) {
  Diagnostics diagnostics;
  const std::string path = config::installed_modules_path(data_directory_);
  Result<config::InstalledModules, std::string> known = config::read_installed_modules(effects_.files, path);
  config::InstalledModules before;
  if (known) before = *std::move(known);
  std::erase_if(before, [](const auto& module) {
    const Result<ModuleSource, std::string> source = config::parse_module_source(module.second.source);
    return !source || source->kind == ModuleSource::Kind::kLocal;
  });
  if (!again) installed_ = before;
  bool is_recorded = effects_.files.exists(path);  // where every module is local nothing has to be
  if (is_recorded) diagnostics = record(to_text(installed_));
  // Each round finds what the modules of the one before call.
  for (int depth = 0; !diagnostics.has_errors(); ++depth) {
    configuration_ = config::load_configuration(effects_.files, ".", data_directory_, &variables).value;
    const std::vector<config::AbsentModule>& absent = configuration_->absent;
    if (absent.empty()) {
      if (is_recorded) diagnostics.append(record(list_all(*configuration_)));
      break;
    }
    if (depth == kDeepest) {
      diagnostics.error("Module cycle", "The module " + absent[0].key + " calls itself, directly or through others.");
      break;
    }
    for (const config::AbsentModule& module : absent) {
      const Result<config::InstalledModule, std::string> made = co_await fetch(module);
      if (made)
        installed_[module.key] = *made;
      else
        diagnostics.error("Failed to download module",
                          fmt::format("Could not download module \"{}\" ({}): {}{}", module.key,
                                      config::parse_module_source(module.source)->shown_package(), made.error(),
                                      made.error().ends_with('.') ? "" : "."),
                          module.range);
    }
    // What could not be fetched again is as it was.
    if (diagnostics.has_errors()) installed_.insert(before.begin(), before.end());
    diagnostics.append(record(to_text(installed_)));
    is_recorded = true;
  }
  co_return diagnostics;
}

Diagnostics Installer::record(const std::string& text) {
  const std::string path = config::installed_modules_path(data_directory_);
  Diagnostics diagnostics;
  Status<FileError> written = effects_.files.make_directories(directory_of(path));
  if (written.ok()) written = effects_.files.write_atomic(path, text);
  if (!written.ok()) diagnostics.error("Failed to record the installed modules", written.error().message + ".");
  return diagnostics;
}

}  // namespace terrace::modules
