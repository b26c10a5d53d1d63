#include "node/boot/bootstrap.h"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/encoding.h"
#include "base/json_fields.h"
#include "base/text.h"
#include "node/boot/file_units.h"
#include "node/boot/hooks.h"
#include "node/boot/vital_units.h"
#include "node/runtime/background_task.h"
#include "node/runtime/supervisor.h"
#include "records/catalog.h"
#include "records/storage/bucket_store.h"

namespace terrace::node {

namespace {

using Json = nlohmann::json;

constexpr Duration kCommandLimit = std::chrono::minutes(1);
constexpr Duration kMarkerPause = std::chrono::seconds(20);  // and up to as long again
constexpr Duration kSourceRecheck = std::chrono::minutes(5);
constexpr const char* kHooks = "/etc/terrace/hooks.d";
constexpr const char* kDockerSettings = "/etc/docker/daemon.json";
constexpr int kNoSuchUnit = 5;  // systemctl's exit code
constexpr uint32_t kPermissions = 07777;

std::string sha256_of(const std::string& bytes) {
  return hex_encode(sha256(bytes));
}

std::string applied_text(const Applied& applied) {
  const Json document = {{"version", applied.version},     {"boot", applied.boot},       {"files", applied.files},
                         {"unsettled", applied.unsettled}, {"removed", applied.removed}, {"waiting", applied.waiting}};
  return json_text(document, 2) + "\n";
}

Applied parse_applied(const std::string& text) {
  Applied applied;
  const Json document = checked_json(text);
  applied.version = text_at(document, "version");
  applied.boot = text_at(document, "boot");
  for (const auto& [path, hash] : object_at(document, "files").items())
    if (hash.is_string()) applied.files[path] = hash;
  for (const Json& path : list_at(document, "unsettled"))
    if (path.is_string()) applied.unsettled.push_back(path);
  for (const auto& [path, time] : object_at(document, "removed").items())
    if (time.is_number_integer()) applied.removed[path] = time;
  for (const auto& [path, unit] : object_at(document, "waiting").items())
    if (unit.is_string()) applied.waiting[path] = unit;
  return applied;
}

// An image that is derived from one of the two may have another ID. Its last good configuration then tells.
std::string system_of_node(FileSystem& files, const std::string& root, const std::string& last_good) {
  for (std::string line : split(files.read(root + "/etc/os-release").value_or(""), '\n')) {
    std::erase(line, '"');
    if (line == "ID=flatcar") return kFlatcar;
    if (line == "ID=fedora") return kFedoraCoreOs;
  }
  return system_of_configuration(files.read(last_good).value_or(""));
}

}  // namespace

std::string node_configuration_version(const std::string& text) {
  return sha256_of(text).substr(0, 32);
}

Bootstrap::Bootstrap(const BootstrapEffects& effects, std::string root, bool systemd)
    : effects_(effects),
      root_(root.ends_with('/') ? root.substr(0, root.size() - 1) : std::move(root)),
      systemd_(systemd),
      folder_(NodePaths(root_.empty() ? "/" : root_).state + "/configuration") {
  const Result<std::string, FileError> text = effects_.files.read(applied_path());
  if (text.ok()) applied_ = parse_applied(*text);
  note_waiting_files();  // an earlier agent kept no list
}

Task<Result<std::string>> Bootstrap::fetch(ObjectAddress object) {
  BucketStore store(effects_.client, object.bucket);
  const Result<std::optional<StoredObject>> found = co_await store.get(object.key, kNoLimit);
  if (!found.ok()) co_return Failure{found.error()};
  if (!*found) co_return Failure{fmt::format("s3://{}/{} does not exist", object.bucket, object.key)};
  co_return (*found)->body;
}

Task<Result<Bootstrap::Source>> Bootstrap::read_source() {
  const std::string path = "user-data";
  const Result<std::optional<std::string>> user_data = co_await effects_.metadata.get(path);
  if (!user_data.ok()) co_return Failure{user_data.error()};
  if (!*user_data) co_return Failure{"this instance has no user-data"};
  const Result<std::string> where = replacement_of(**user_data);
  if (!where.ok()) co_return Failure{"user-data: " + where.error().message};
  Source source;
  source.text = **user_data;
  if (!where->empty()) {
    source_ = parse_s3_url(*where);
    if (!source_) co_return Failure{"user-data: its configuration is not in S3: " + *where};
    ObjectAddress object = *source_;
    Result<std::string> text = co_await fetch(std::move(object));
    if (!text.ok()) co_return Failure{text.error()};
    source.text = std::move(*text);
  }
  Result<NodeConfiguration> parsed = parse_ignition(source.text);
  if (!parsed.ok()) co_return Failure{"the configuration cannot be used: " + parsed.error().message};
  if (parsed->architecture != kOwnArchitecture)
    co_return Failure{fmt::format("the configuration is for {} nodes. Replace this node with \"terrace roll\"",
                                  to_string(parsed->architecture))};
  const std::string made_for = system_of_configuration(source.text);
  const std::string own = system_of_node(effects_.files, root_, kept_path());
  if (!made_for.empty() && !own.empty() && made_for != own)
    co_return Failure{fmt::format(
        "the configuration is for {}, and this node runs {}. Replace this node with \"terrace roll\"", made_for, own)};
  source.configuration = std::move(*parsed);
  co_return source;
}

Task<Result<Bootstrap::Source>> Bootstrap::newest() {
  Result<Source> source = co_await read_source();
  problem_ = source.ok() ? "" : source.error().message;
  refused_.clear();
  source_failed_ = source.ok() ? std::nullopt : std::optional(effects_.clock.monotonic());
  if (source.ok()) co_return source;
  const Result<std::string, FileError> kept = effects_.files.read(kept_path());
  if (!kept.ok()) co_return source;
  Result<NodeConfiguration> parsed = parse_ignition(*kept);
  if (!parsed.ok()) co_return source;
  effects_.log.write(LogLevel::kWarn, problem_ + "; using the last good configuration");
  Source last;
  last.text = *kept;
  last.configuration = std::move(*parsed);
  co_return last;
}

Task<Result<std::string>> Bootstrap::content_of(ConfiguredFile file) {
  // What was fetched once and is still whole is not fetched again.
  if (!file.sha512.empty()) {
    Result<std::string, FileError> here = effects_.files.read(root_ + file.path);
    if (here.ok() && hex_encode(sha512(*here)) == file.sha512) co_return std::move(*here);
  }
  Result<std::string> content = std::string();
  if (const std::optional<ObjectAddress> object = parse_s3_url(file.source)) {
    ObjectAddress address = *object;
    content = co_await fetch(std::move(address));
  } else if (!file.source.empty()) {
    content = data_of(file.source);
  }
  if (!content.ok()) co_return Failure{file.path + ": " + content.error().message};
  if (!file.sha512.empty() && hex_encode(sha512(*content)) != file.sha512)
    co_return Failure{fmt::format("{}: the SHA-512 of {} does not match the configuration", file.path,
                                  file.source.starts_with("data:") ? "the configuration" : file.source)};
  co_return content;
}

// Docker would not start with settings that it rejects, and on a member neither would etcd.
Task<Status<>> Bootstrap::check_docker_settings(std::string content) {
  const Result<std::string, FileError> current = effects_.files.read(root_ + kDockerSettings);
  if (trim(content).empty() || (current.ok() && *current == content)) co_return Status<>();
  if (!checked_json(content).is_object()) co_return Failure{"it is not a JSON object"};
  if (!systemd_) co_return Status<>();
  // Engines before version 23 cannot validate their settings.
  std::vector<std::string> ask = {"dockerd", "--help"};
  const Result<std::string> help = co_await output_of_program(effects_.loop, std::move(ask), kCommandLimit);
  const std::string copy = folder_ + "/daemon.json";
  if (!help.ok() || help->find("--validate") == std::string::npos) co_return Status<>();
  if (!effects_.files.make_directories(folder_, 0700).ok() || !effects_.files.write_atomic(copy, content, 0600).ok())
    co_return Status<>();
  std::vector<std::string> validate = {"dockerd", "--validate", "--config-file=" + copy};
  const int code = co_await run_tool(std::move(validate), kCommandLimit);
  (void)effects_.files.remove(copy);
  if (code == 1) co_return Failure{"dockerd rejects it; see journalctl -t terraced"};
  co_return Status<>();
}

void Bootstrap::note_waiting_files() {
  const VitalUnits vital(effects_.files, root_);
  const auto add = [&](const std::string& path) {
    if (std::string unit = vital.reader_of(path); !unit.empty()) applied_.waiting[path] = std::move(unit);
  };
  for (const auto& [path, hash] : applied_.files) add(path);
  for (const auto& [path, time] : applied_.removed) add(path);
}

void Bootstrap::unsettle(const std::string& path) {
  applied_.version.clear();
  if (std::find(applied_.unsettled.begin(), applied_.unsettled.end(), path) == applied_.unsettled.end())
    applied_.unsettled.push_back(path);
  save();
}

Result<bool> Bootstrap::write(const std::string& path, const std::string& content, uint32_t mode) {
  const std::string whole = root_ + path;
  const std::string hash = sha256_of(content);
  wanted_.insert(path);
  const Result<FileInfo, FileError> info = effects_.files.info(whole);
  if (info.ok() && (info->mode & kPermissions) == mode) {
    const Result<std::string, FileError> here = effects_.files.read(whole);
    if (here.ok() && *here == content) {
      applied_.files[path] = hash;
      return false;
    }
  }
  unsettle(path);
  Status<FileError> done = effects_.files.make_directories(directory_of(whole), 0755);
  if (done.ok()) done = effects_.files.write_atomic(whole, content, mode);
  if (!done.ok()) return Failure{done.error().message};
  applied_.files[path] = hash;
  applied_.removed.erase(path);
  return true;
}

// One that could not be run, or took too long, counts as failed.
Task<int> Bootstrap::run_tool(std::vector<std::string> arguments, Duration limit) {
  const Result<int> code = co_await run_to_end(effects_.loop, std::move(arguments), limit);
  if (!code.ok()) effects_.log.write(LogLevel::kError, code.error().message);
  co_return code.ok() ? *code : 127;
}

Task<Status<>> Bootstrap::keep_user(ConfiguredUser user) {
  const std::string home = user.name == "root" ? "/root" : "/home/" + user.name;
  if (systemd_) {
    std::vector<std::string> ask = {"id", user.name};
    const int known = co_await run_tool(std::move(ask), kCommandLimit);
    std::vector<std::string> make = {"useradd", "--create-home", user.name};
    int made = 0;
    if (known != 0) made = co_await run_tool(std::move(make), kCommandLimit);
    if (made != 0) co_return Failure{"the user " + user.name + " cannot be created"};
  }
  // Flatcar puts authorized_keys together from this folder (update-ssh-keys). Fedora CoreOS's sshd reads the folder.
  const std::string path = home + "/.ssh/authorized_keys.d/ignition";
  const Result<bool> written = write(path, fmt::format("{}\n", fmt::join(user.ssh_keys, "\n")), 0600);
  if (!written.ok()) co_return Failure{written.error()};
  if (systemd_ && *written) {
    std::vector<std::string> own = {"chown", "-R", user.name, home + "/.ssh"};
    std::vector<std::string> update = {"update-ssh-keys", "-u", user.name};
    int code = co_await run_tool(std::move(own), kCommandLimit);
    if (code == 0 && system_of_node(effects_.files, root_, kept_path()) != kFedoraCoreOs)
      code = co_await run_tool(std::move(update), kCommandLimit);
    if (code != 0) co_return Failure{"the keys of " + user.name + " could not be installed"};
  }
  co_return Status<>();
}

// Returns the units that are enabled.
Task<std::set<std::string>> Bootstrap::enable_units() {
  std::set<std::string> enabled;
  for (const ConfiguredUnit& unit : configuration_.units) {
    if (!unit.enabled) continue;
    if (*unit.enabled) enabled.insert(unit.name);
    std::vector<std::string> enable = {"systemctl", *unit.enabled ? "enable" : "disable", unit.name};
    (void)co_await run_tool(std::move(enable), kCommandLimit);
  }
  co_return enabled;
}

// Units that changed, and those of whose files one did; this agent's own last, for it ends this process.
Task<void> Bootstrap::restart(std::vector<std::string> changed) {
  std::set<std::string> units;
  bool own = false;
  for (const std::string& path : changed) {
    const std::string reader = applied_.waiting.contains(path) ? applied_.waiting.at(path) : "";
    own = own || (is_agent_file(path) && reader != kAgentUnit);
    const std::string unit = unit_of_file(path);
    const bool went = is_unit_file(path) && !effects_.files.exists(root_ + path);
    const bool is_absent = unit == kEtcdImageUnit && !wanted_.contains(kUnitsFolder + unit);
    if (!reader.empty()) {
      effects_.log.write(LogLevel::kInfo, reader + " has changed, and takes effect at the next reboot: " + path);
    } else if (!unit.empty() && unit != kAgentUnit && !went && !is_absent) {
      units.insert(unit);
    }
  }
  const std::set<std::string> enabled = co_await enable_units();
  for (const std::string& unit : units) {
    effects_.log.write(LogLevel::kInfo, "restarting " + unit);
    // What others start when it is needed, a timer's service for one, is not started by a change.
    std::vector<std::string> again = {"systemctl", enabled.contains(unit) ? "restart" : "try-restart", unit};
    const int code = co_await run_tool(std::move(again), kCommandLimit);
    // The unit of etcd's image retries, and reports its own problem.
    if (code != 0 && code != kNoSuchUnit && unit != kEtcdImageUnit) note(unit + " could not be restarted");
  }
  if (!own) co_return;
  effects_.log.write(LogLevel::kInfo, "restarting the agent itself");
  std::vector<std::string> myself = {"systemctl", "restart", "--no-block", kAgentUnit};
  (void)co_await run_tool(std::move(myself), kCommandLimit);
}

WaitingFiles Bootstrap::waiting_files() const {
  WaitingFiles files;
  for (const auto& [path, unit] : applied_.waiting) {
    if (const auto removed = applied_.removed.find(path); removed != applied_.removed.end()) {
      files[path] = WaitingFile{unit, Duration(removed->second)};
    } else if (const Result<FileInfo, FileError> info = effects_.files.info(root_ + path); info.ok()) {
      files[path] = WaitingFile{unit, Duration(info->modified_ns)};
    }
  }
  return files;
}

void Bootstrap::note(std::string problem) {
  effects_.log.write(LogLevel::kError, problem);
  problem_ = std::move(problem);
  source_failed_.reset();
}

void Bootstrap::save() {
  const Status<FileError> written = effects_.files.write_atomic(applied_path(), applied_text(applied_), 0600);
  if (!written.ok()) effects_.log.write(LogLevel::kError, written.error().message);
}

// Gives why the node is not all as the configuration says; empty where it is.
std::string Bootstrap::write_all(const NodeConfiguration& configuration, const std::vector<std::string>& contents,
                                 std::vector<std::string>& changed) {
  std::string missing;
  wanted_.clear();
  const auto fail = [&](const std::string& why) {
    note(why);
    if (missing.empty()) missing = why;
  };
  const auto put = [&](const std::string& path, const std::string& content, uint32_t mode) {
    const Result<bool> written = write(path, content, mode);
    if (!written.ok()) {
      fail(written.error().message);
    } else if (*written) {
      changed.push_back(path);
    }
  };
  for (const std::string& directory : configuration.directories) {
    const Status<FileError> made = effects_.files.make_directories(root_ + directory, 0755);
    if (!made.ok()) fail(made.error().message);
  }
  for (size_t i = 0; i < configuration.files.size(); ++i)
    put(configuration.files[i].path, contents[i], configuration.files[i].mode);
  for (const ConfiguredUnit& unit : configuration.units) {
    if (unit.contents) put(kUnitsFolder + unit.name, *unit.contents, 0644);
    for (const ConfiguredUnit::DropIn& drop_in : unit.drop_ins)
      put(kUnitsFolder + unit.name + ".d/" + drop_in.name, drop_in.contents, 0644);
  }
  return missing;
}

// Removes what an earlier configuration wrote and this one does not have, unless somebody has changed it.
Task<void> Bootstrap::remove_unwanted(std::vector<std::string>& changed) {
  const std::map<std::string, std::string> known = applied_.files;
  for (const auto& [path, hash] : known) {
    if (wanted_.contains(path)) continue;
    const Result<std::string, FileError> here = effects_.files.read(root_ + path);
    if (here.ok() && sha256_of(*here) == hash) {
      unsettle(path);
      if (systemd_ && is_unit_file(path)) co_await end_unit(path);
      if (effects_.files.remove(root_ + path).ok()) changed.push_back(path);
      if (!unit_of_file(path).empty() || applied_.waiting.contains(path))
        applied_.removed[path] = effects_.clock.wall().count();
    }
    applied_.files.erase(path);
  }
}

Task<Status<>> Bootstrap::apply() {
  Result<Source> source = co_await newest();
  if (!source.ok()) co_return Failure{source.error()};
  const NodeConfiguration& configuration = source->configuration;

  // Everything is at hand before anything is written.
  std::vector<std::string> contents;
  for (const ConfiguredFile& file : configuration.files) {
    ConfiguredFile copy = file;
    Result<std::string> content = co_await content_of(std::move(copy));
    if (content.ok() && file.path == kDockerSettings) {
      const Status<> valid = co_await check_docker_settings(*content);
      if (!valid.ok()) content = Failure{file.path + ": " + valid.error().message};
    }
    if (!content.ok()) {
      problem_ = content.error().message;
      source_failed_ = effects_.clock.monotonic();
      refused_ = node_configuration_version(source->text);
      co_return Failure{content.error()};
    }
    contents.push_back(std::move(*content));
  }

  const Status<FileError> place = effects_.files.make_directories(folder_, 0700);
  if (!place.ok()) note(place.error().message);
  std::vector<std::string> changed;
  // systemd keeps the relations of the old units until it reloads, also after an interruption. So both sets count.
  if (!applied_.version.empty())
    std::erase_if(applied_.waiting, [&](const auto& each) { return !applied_.removed.contains(each.first); });
  note_waiting_files();
  const std::string missing = write_all(configuration, contents, changed);
  note_waiting_files();
  for (const ConfiguredUser& user : configuration.users) {
    ConfiguredUser copy = user;
    const Status<> kept = co_await keep_user(std::move(copy));
    if (!kept.ok()) note(kept.error().message);
  }
  co_await remove_unwanted(changed);
  if (!missing.empty()) {
    applied_.version.clear();
    save();
    co_return Failure{missing};
  }

  const std::string version = node_configuration_version(source->text);
  const Status<FileError> kept = effects_.files.write_atomic(kept_path(), source->text, 0600);
  if (!kept.ok()) note(kept.error().message);
  applied_.boot = boot_identity(effects_.files);
  applied_.version = version;
  configuration_ = std::move(source->configuration);
  save();
  effects_.log.write(LogLevel::kInfo, changed.empty()
                                          ? "the node now has configuration " + version
                                          : fmt::format("configuration {}: {}", version, fmt::join(changed, ", ")));
  if (systemd_ && !applied_.unsettled.empty()) {
    std::vector<std::string> reload = {"systemctl", "daemon-reload"};
    (void)co_await run_tool(std::move(reload), kCommandLimit);
  }
  co_return Status<>();
}

// Without its file systemd could not end it properly any more.
Task<void> Bootstrap::end_unit(std::string path) {
  const std::string unit = unit_of_file(path);
  std::vector<std::string> end = {"systemctl", "disable", "--now", unit};
  if (applied_.waiting.contains(path)) {
    std::erase(end, "--now");
    effects_.log.write(LogLevel::kInfo, unit + " was removed, and stops at the next reboot");
  }
  (void)co_await run_tool(std::move(end), kCommandLimit);
}

// Whether the configuration was applied in this boot, and all of it.
bool Bootstrap::is_current() const {
  return !applied_.version.empty() && applied_.unsettled.empty() && applied_.boot == boot_identity(effects_.files);
}

Task<Status<>> Bootstrap::apply_early() {
  // A running agent may restart the unit that runs this.
  if (is_current()) co_return Status<>();
  const Status<> done = co_await apply();
  // The agent applies it again, in case S3 did not respond, and so learns its problems.
  applied_.boot.clear();
  save();
  if (!done.ok() || !systemd_ || applied_.unsettled.empty()) co_return done;
  const std::set<std::string> enabled = co_await enable_units();
  const std::vector<std::string> changed = applied_.unsettled;
  for (const std::string& path : changed) {
    std::string name = unit_of_file(path);
    if (name.empty() && is_agent_file(path)) name = kAgentUnit;
    if (!name.empty()) {
      SystemdUnit unit(effects_.loop, name);
      const Result<UnitState> state = co_await unit.state();
      if (!state.ok() || state->active != "inactive") continue;
    }
    std::vector<std::string> start = {"systemctl", "start", "--no-block", name};
    if (enabled.contains(name)) (void)co_await run_tool(std::move(start), kCommandLimit);
    std::erase(applied_.unsettled, path);
  }
  save();
  co_return done;
}

// Ends the problem once the bucket has another, readable configuration. That one still waits for a boot, or for -now.
Task<void> Bootstrap::recheck_source(bool at_once) {
  if (!source_failed_ || (!at_once && effects_.clock.monotonic() - *source_failed_ < kSourceRecheck)) co_return;
  const Result<Source> source = co_await read_source();
  source_failed_ = effects_.clock.monotonic();
  if (!source.ok() || node_configuration_version(source->text) == refused_) co_return;
  problem_.clear();
  source_failed_.reset();
}

Task<void> Bootstrap::apply_after_boot() {
  if (is_current()) co_return;
  const Status<> done = co_await catch_exceptions(apply());
  if (!done.ok()) effects_.log.write(LogLevel::kWarn, "no configuration: " + done.error().message);
}

Task<void> Bootstrap::settle() {
  if (applied_.version.empty()) co_return;
  std::string folder = root_ + kHooks;
  std::string version = applied_.version;
  std::string record = folder_ + "/hooks";
  const std::string problems = co_await run_hooks_once(effects_.loop, effects_.files, effects_.log, std::move(folder),
                                                       std::move(version), std::move(record));
  if (!problems.empty()) note(problems);
  if (applied_.unsettled.empty()) co_return;
  std::vector<std::string> changed = std::move(applied_.unsettled);
  applied_.unsettled.clear();
  save();
  if (systemd_) co_await restart(std::move(changed));
}

// The version that the operator wants nodes to take up at once; empty for none.
Task<std::string> Bootstrap::asked_for() {
  if (!source_) (void)co_await read_source();  // learns where the configuration is
  if (!source_) co_return std::string();
  BucketStore store(effects_.client, source_->bucket);
  records::Record<ApplyRequest> record = kApplyRequest;
  record.key = source_->key.substr(0, source_->key.rfind('/') + 1) + "apply.json";  // next to any configuration
  const bool is_watched = watch_ != nullptr && watch_->bucket() == source_->bucket;
  Task<Result<Stored<ApplyRequest>>> read = is_watched ? record.read_cached(*watch_) : record.read(store);
  const Result<Stored<ApplyRequest>> request = co_await read;
  co_return request.ok() && request->value ? request->value->version : "";
}

Task<void> Bootstrap::follow() {
  const Status<> settled = co_await catch_exceptions(settle());
  if (!settled.ok()) note(settled.error().message);
  std::string complaint;  // the last one
  while (true) {
    Duration pause = kMarkerPause + std::chrono::duration_cast<Duration>(kMarkerPause * effects_.random.uniform());
    co_await effects_.loop.sleep(pause);
    const Status<> done = co_await catch_exceptions(look());
    const std::string say = done.ok() ? "" : done.error().message;
    if (say != complaint && !done.ok()) effects_.log.write(LogLevel::kWarn, "no configuration: " + say);
    complaint = say;
  }
}

Task<Status<>> Bootstrap::look() {
  const std::string wanted = co_await asked_for();
  const bool is_new = std::exchange(last_wanted_, wanted) != wanted;
  co_await recheck_source(is_new);
  const bool half = applied_.version.empty();
  if (!half && (wanted.empty() || wanted == applied_.version || wanted == gone_)) co_return Status<>();
  if (!half) effects_.log.write(LogLevel::kInfo, "the operator requested configuration " + wanted);
  const Status<> done = co_await apply();
  if (!done.ok()) co_return done;
  co_await settle();
  // The bucket holds another version than the marker names: somebody pushed again, and will ask again.
  if (applied_.version != wanted) gone_ = wanted;
  co_return Status<>();
}

}  // namespace terrace::node
