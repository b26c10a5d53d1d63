#include "node/apps/data/data_runs.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <re2/re2.h>

#include "app/backups/restored_copies.h"
#include "app/volumes/folders.h"
#include "app/volumes/storage.h"
#include "base/embedded.h"
#include "base/text.h"
#include "base/try.h"
#include "docker/labels.h"
#include "docker/volume.h"
#include "node/apps/data/backup_schedule.h"
#include "node/apps/data/data_plans.h"
#include "node/apps/data/step_rules.h"
#include "node/apps/runs/run_services.h"
#include "node/apps/tasks/preparation.h"
#include "node/apps/volumes/holds.h"
#include "node/runtime/image_sources.h"
#include "records/cluster/node_condition.h"

namespace terrace::node {

std::span<const EmbeddedFile> data_scripts();

namespace {

using Json = nlohmann::json;

constexpr uint64_t kCheckedParts = 10;

// A volume that a run creates gets the driver and the labels that its services would give it.
Json volume_mount(const DataView& view, const std::string& app, const std::string& volume) {
  Json options{{"Labels", {{kStackLabel, app}}}};
  for (const Service* service : view.users_of(app, {volume})) {
    for (const Mount& mount : service->task.mounts) {
      if (mount.source == volume) options.update(mount.volume_options);
    }
  }
  options.erase("Subpath");
  options["NoCopy"] = true;
  return {{"Type", "volume"}, {"Source", volume}, {"Target", "/volumes/" + volume}, {"VolumeOptions", options}};
}

// A restore replaces a folder with all that lies in it.
std::set<std::string> volumes_of_run(const DataStep& step) {
  return rules_of(step).needs == StepRules::kPause ? step.volumes : outermost(step.volumes);
}

// Returns a line for each folder of the run.
std::string folders_of_run(const DataStep& step) {
  std::vector<std::string> paths;
  for (const std::string& volume : volumes_of_run(step)) {
    if (is_saved_folder(volume)) paths.push_back(folder_storage(volume).path);
  }
  return joined(paths, "\n");
}

// Returns a line for each folder of the place that a service writes to, or has written to.
std::string written_folders(const DataView& view, const Place& place) {
  std::set<std::string> paths;
  const auto add = [&](const std::string& name) {
    const Storage storage = folder_storage(name);
    if (name.starts_with('/') && storage.kind == Storage::kFolder) paths.insert(storage.path);
  };
  for (const VolumeCopy& copy : view.ledger.copies) {
    if (copy.place == place && copy.may_have_data()) add(copy.name);
  }
  for (const Service& service : view.docker.services) {
    for (const Mount& mount : service.task.mounts) {
      if (!mount.is_read_only && !service.labels.contains(kRunLabel)) add(mount.folder);
    }
  }
  return fmt::to_string(fmt::join(paths, "\n"));
}

bool follows_links(const DataStep& step) {
  return step.kind == DataStep::kFetch && std::ranges::any_of(step.volumes, is_saved_folder);
}

Json data_mounts_of(const DataView& view, const DataJob& job) {
  const DataStep& step = job.step();
  Json mounts = Json::array();
  // A folder may not exist yet, and Docker creates none for a service. A claim does. No folder is ever erased.
  const bool mounts_folders = step.kind != DataStep::kClaim && step.kind != DataStep::kErase;
  for (const std::string& volume : volumes_of_run(step)) {
    if (!is_saved_folder(volume)) {
      mounts.push_back(volume_mount(view, job.request.app, volume));
    } else if (mounts_folders) {
      mounts.push_back({{"Type", "bind"}, {"Source", volume}, {"Target", "/volumes/" + name_in_snapshot(volume)}});
    }
  }
  if (step.kind == DataStep::kClaim && std::ranges::any_of(step.volumes, is_saved_folder))
    mounts.push_back({{"Type", "bind"}, {"Source", "/opt/data"}, {"Target", "/opt/data"}});
  if (follows_links(step))
    mounts.push_back({{"Type", "bind"}, {"Source", "/"}, {"Target", "/node"}, {"ReadOnly", true}});
  // The names of applications' volumes have an underscore, unless they may use any name anyway.
  if (step.volumes.empty() && rules_of(step).needs != StepRules::kBucket)
    mounts.push_back({{"Type", "volume"}, {"Source", kDumpVolumePrefix + job.request.app}, {"Target", "/database"}});
  if (rules_of(step).needs == StepRules::kPause)
    mounts.push_back({{"Type", "volume"},
                      {"Source", kDumpVolumePrefix + job.request.app + kSnapshotVolumeSuffix},
                      {"Target", "/snapshot"}});
  return mounts;
}

std::map<std::string, std::string> check_variables(const DataView& view, const BackupState& state, const DataJob& job) {
  std::vector<std::string> all, tried;
  for (const AppBackup* backup : own_backups(view, job.request.app, state)) {
    for (const BackupPart& part : backup->parts) all.push_back(part.snapshot);
    if (backup->database) all.push_back(backup->database->snapshot);
  }
  // Only a check of everything can clear a failure.
  if (!job.is_automatic || state.check.failures > 0) return {{"SNAPSHOTS", joined(all, " ")}, {"SUBSET", "100%"}};
  const AppBackup source = job.request.source.value_or(AppBackup());
  std::ranges::transform(source.parts, std::back_inserter(tried), &BackupPart::snapshot);
  return {{"SNAPSHOTS", joined(all, " ")},
          {"SUBSET", fmt::format("{}/{}", (state.checks % kCheckedParts) + 1, kCheckedParts)},
          {"TRIED", joined(tried, " ")}};
}

std::map<std::string, std::string> script_variables(const DataView& view, const DataBook& book, const DataJob& job) {
  const DataStep& step = job.step();
  const std::string& app = job.request.app;
  const BackupState state = book.apps.contains(app) ? book.apps.at(app) : BackupState();
  std::vector<std::string> words;
  switch (step.kind) {
    case DataStep::kClaim:
      for (const std::string& volume : volumes_of_run(step)) {
        if (!is_saved_folder(volume)) words.push_back(volume);
      }
      return {{"UNKNOWN", joined(words, " ")}, {"FOLDERS", folders_of_run(step)}};
    case DataStep::kSave:
    case DataStep::kSaveDump:
      return {{"TAG", job.backup.id},
              {"MAX_PAUSE", std::to_string(view.stacks.backups.value().max_pause)},
              {"MOMENT", job.moment == 0 ? "" : std::to_string(job.moment)}};
    case DataStep::kCopyOut:
    case DataStep::kCopyIn:
      // After a failed attempt, nobody knows what the node has.
      return {{"SNAPSHOT", job.snapshot},
              {"PREVIOUS", job.attempt == 0 ? job.previous_snapshot : ""},
              {"SINCE", job.copied_since == 0 ? "" : std::to_string(job.copied_since)}};
    case DataStep::kFetchDump:
      return {{"SNAPSHOT", step.snapshot},
              {job.request.kind == DataJobKind::kCheck ? "TRIAL_BYTES" : "DUMP_BYTES",
               std::to_string(job.request.source.value().database.value().bytes)}};
    case DataStep::kFetch:
      for (const std::string& volume : volumes_of_run(step)) {
        const auto copy = std::ranges::find(step.copies, volume, &RestoredCopy::name);
        const std::string source =
            copy != step.copies.end() ? copy->source : renamed_volume(volume, app, job.request.source.value().app);
        words.push_back(name_in_snapshot(volume) + "=" + name_in_snapshot(source));
      }
      return {{"SNAPSHOT", step.snapshot},
              {"SOURCES", joined(words, " ")},
              {"FOLDERS", folders_of_run(step)},
              {"WRITTEN", follows_links(step) ? written_folders(view, step.place) : ""}};
    case DataStep::kCheck:
      if (opens_snapshot(step)) return {};
      return check_variables(view, state, job);
    case DataStep::kForget:
      // restic would take no tag for all snapshots.
      return {{"TAGS", fmt::format("{} {}", kDraftTag, fmt::join(state.doomed, " "))}};
    default:
      return {};
  }
}

std::map<std::string, std::string> import_variables(const ImportedData& data) {
  return {{"IMPORTS", "true"},
          {"OWNER", data.owner},
          {"KEEPS_OWNERS", data.keeps_owners ? "true" : ""},
          {"FILE_MODE", data.file_mode},
          {"FOLDER_MODE", data.folder_mode}};
}

Json script_container(const DataView& view, const DataBook& book, const DataJob& job, RunAccess access) {
  constexpr int kFirstToBeKilled = 1000;
  const DataStep& step = job.step();
  const bool is_postgres = rules_of(step).needs == StepRules::kDatabase;
  Json container{
      {"Image", access.image},
      {"Command", {"sh", "-c", data_script(is_postgres ? "postgres.sh" : "restic.sh"), "sh", to_string(step.kind)}},
      {"Mounts", data_mounts_of(view, job)},
      {"User", "0"},
      {"StopSignal", "SIGKILL"},
      // restic tells by it whether a lock is that of a dead process.
      {"Hostname", run_of(job).id}};
  if (opens_snapshot(step)) container["Command"] = {"restic", "cat", "--no-lock", "--", "tree", step.snapshot};
  access.environment.merge(script_variables(view, book, job));
  if (job.request.imported) access.environment.merge(import_variables(*job.request.imported));
  access.environment["NODE"] = step.place.name;
  if (book.apps.contains(job.request.app))
    access.environment["DEAD_RUNS"] = joined(book.apps.at(job.request.app).dead_runs, " ");
  for (const auto& [name, value] : access.environment) container["Env"].push_back(name + "=" + value);
  // If the node runs out of memory, the kernel then kills the backup, and not the application.
  if (job.request.kind == DataJobKind::kBackup || job.request.kind == DataJobKind::kCheck)
    container["OomScoreAdj"] = kFirstToBeKilled;
  // SELinux would hide the node's links.
  if (follows_links(step)) container["Privileges"]["SELinuxContext"]["Disable"] = true;
  if (is_postgres) container["CapabilityDrop"] = Json::array({"ALL"});
  if (step.kind == DataStep::kSave) container["Labels"][kPauseLabel] = access.environment["MAX_PAUSE"];
  if (!access.secret_id.empty())
    container["Secrets"].push_back({{"SecretID", access.secret_id},
                                    {"SecretName", access.secret_name},
                                    {"File", {{"Name", "password"}, {"UID", "0"}, {"GID", "0"}, {"Mode", 0400}}}});
  return container;
}

// restic and PostgreSQL print the cause first, and a summary or advice last.
std::string cause_in(const std::vector<LogLine>& lines, const std::string& otherwise) {
  static const RE2 kFullDisk("(?i)no space left on device"), kError(R"((?i)(?:^|: )(?:fatal|error)\b[:\s]*(.*))");
  static const RE2 kOfServer("(ERROR|FATAL|PANIC):  ");
  std::vector<std::string> causes;
  for (const LogLine& line : lines) {
    std::string cause;
    if (RE2::PartialMatch(line.text, kFullDisk))
      return RE2::PartialMatch(line.text, kOfServer) ? "the database server's disk is full. Raise rds_storage_gib"
                                                     : "the node's disk is full";
    if (RE2::PartialMatch(line.text, kError, &cause) || line.text.find("invalid data") != std::string::npos ||
        line.text.starts_with("ignoring error") || line.text.starts_with("pack "))
      causes.push_back(one_line(cause.empty() ? line.text : cause));
  }
  if (causes.empty()) return lines.empty() ? otherwise : otherwise + ": " + one_line(lines.back().text);
  return causes.size() == 1 ? causes.back() : fmt::format("{} ({})", causes.back(), causes.front());
}

Result<StepResult> read_postgres_output(const std::vector<LogLine>& lines) {
  static const RE2 kDatabaseResult(R"(result identity=(\S*))"), kWarning("Warning: (.*)");
  StepResult result;
  if (lines.empty() || !RE2::FullMatch(lines.back().text, kDatabaseResult, &result.identity))
    return Failure{std::string("its result can't be read from the node")};
  for (const LogLine& line : lines) {
    if (std::string text; RE2::FullMatch(line.text, kWarning, &text)) result.warnings.push_back(one_line(text));
  }
  return result;
}

}  // namespace

std::string data_script(std::string_view name) {
  return std::string(std::ranges::find(data_scripts(), name, &EmbeddedFile::path)->content);
}

std::string image_for_node(const std::string& image, const std::string& instance, const std::vector<Run>& runs) {
  const std::string second = second_source(image);
  bool takes_second = false;
  for (const Run& run : runs) {
    if (run.instance == instance && is_failed_pull(run.preparation) && run.image == (takes_second ? second : image))
      takes_second = !takes_second;
  }
  return takes_second && !second.empty() ? second : image;
}

Result<Json> data_run_spec(const DataView& view, const DataBook& book, const DataJob& job, RunAccess access) {
  const DataStep& step = job.step();
  const Run run = run_of(job);
  Json task{{"RestartPolicy", {{"Condition", "none"}}},
            {"Placement", {{"Constraints", Json::array({constraint_for(step.place)})}}}};
  Json& container = task["ContainerSpec"];
  if (step.kind == DataStep::kPull) {
    const std::vector<const Service*> services = view.services_of(run.app);
    const auto found = std::ranges::find(services, step.service, &Service::name);
    if (found == services.end() && !pulls_dump_image(step))
      return fail_with(Error::kRefused, step.service + " no longer exists");
    container = pull_container(pulls_dump_image(step) ? access.image : (*found)->task.image);
  } else {
    container = script_container(view, book, job, std::move(access));
  }
  container["Labels"][kRunLabel] = run.id;
  container["Labels"][kDataRunLabel] = job.id;
  // Only there does restic get the node's role. psql runs what a dump says, and so must not.
  if (rules_of(step).needs_repository()) task["Networks"].push_back({{"Target", "host"}});
  return Json{{"Name", run.name()},
              {"Labels", {{kRunLabel, run.id}, {kDataRunLabel, job.id}}},
              {"TaskTemplate", std::move(task)},
              {"Mode", {{"Replicated", {{"Replicas", 1}}}}},
              {"EndpointSpec", {{"Mode", "dnsrr"}}}};
}

bool has_pulled(const Run& run) {
  return run.preparation == Preparation::kDone;
}

Result<StepResult> read_run_output(const DataStep& step, const Run& run, const std::vector<LogLine>& lines) {
  if (run.state != RunState::kSucceeded) return Failure{cause_in(lines, run.why)};
  if (rules_of(step).prints == StepRules::kIdentity) return read_postgres_output(lines);
  static const RE2 kResult(R"(result snapshot=([0-9a-f]{8,64}) kib=(\d+) since=(\d+) pause=(\d+))");
  StepResult result;
  const bool saves = rules_of(step).prints == StepRules::kSnapshot;
  if (saves && (lines.empty() || !RE2::FullMatch(lines.back().text, kResult, &result.snapshot, &result.bytes,
                                                 &result.since, &result.pause)))
    return Failure{std::string("its result can't be read from the node")};
  result.bytes <<= 10U;
  result.has_snapshots = std::ranges::count(lines, "disk snapshots=1", &LogLine::text) > 0;
  result.lacks_snapshot = std::ranges::count(lines, "no snapshot", &LogLine::text) > 0;
  result.is_in_time = std::ranges::count(lines, "in time=1", &LogLine::text) > 0;
  for (const LogLine& line : lines) {
    if (!line.text.starts_with("files=")) continue;
    for (const std::string& name : split(line.text.substr(6), ' ')) result.files.insert(name);
  }
  return result;
}

}  // namespace terrace::node
