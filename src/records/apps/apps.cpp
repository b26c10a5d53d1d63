#include "records/apps/apps.h"

#include <array>
#include "records/storage/fields.h"

namespace terrace::inline records {

namespace {

constexpr std::array kAppPhases = {"deploying", "going back", "running", "rolled back", "failed", "removing"};

void describe_target(Fields& fields, AppTarget& target) {
  fields.always("version", target.version);
  fields.always("scales", target.scales);
  fields.optional("restarts", target.restarts);
}

// The id of a part is not stored as "deploy". Agents before 0.4.0 have kept "wave" when they went on, so it may be
// outdated.
void describe_part(Fields& fields, AppRecord& record) {
  std::string none, of_wave, of_stage;
  (record.is_wave ? of_wave : of_stage) = record.deploy;
  int64_t since = record.since;
  const bool has_wave = fields.group("wave", record.is_wave, [&](Fields& wave) {
    wave.always("deploy", of_wave);
    wave.always("since", since);
  });
  const bool is_preparing = fields.group("preparing", record.stage != AppStage::kWhole, [&](Fields& preparing) {
    bool is_migrating = record.stage == AppStage::kMigrations;
    preparing.always("deploy", of_stage);
    preparing.always("migrations", record.migrations);
    preparing.always("migrating", is_migrating);
    record.stage = is_migrating ? AppStage::kMigrations : AppStage::kDependencies;
  });
  fields.always("deploy", is_preparing ? none : of_stage);
  record.is_wave = has_wave && of_stage.empty() && since == record.since;
  record.deploy = record.is_wave ? of_wave : of_stage;
}

// They have kept this member, too.
void describe_waits(Fields& fields, AppRecord& record) {
  int64_t since = record.since;
  fields.group("order", record.waits.has_value(), [&](Fields& order) {
    order.always("waits", record.waits);
    order.always("since", since);
  });
  if (since != record.since) record.waits.reset();
}

}  // namespace

std::string to_string(AppPhase phase) {
  return kAppPhases.at(static_cast<size_t>(phase));
}

SecretVersions AppRecord::secrets_in_use() const {
  SecretVersions used = kept_secrets;
  used.insert(secrets.begin(), secrets.end());
  return used;
}

SecretVersions StagedSecrets::in_effect(SecretVersions current) const {
  for (const auto& [key, version] : earlier) {
    if (current.erase(key) > 0 && !version.empty()) current[key] = version;
  }
  return current;
}

void StagedSecrets::release(const std::string& id, const SecretVersions& values) {
  for (const auto& [key, version] : values) {
    if (earlier.erase(key) > 0 && id != change) earlier[key] = version;
  }
}

void describe(Fields& fields, StoppedServices& stopped) {
  fields.optional("all", stopped.is_all);
  fields.optional(stopped.is_all ? "except" : "services", stopped.names);
}

void describe(Fields& fields, ImageCheck& check) {
  fields.required("exists", check.exists);
  fields.optional("interval_ms", check.interval_ms);
  fields.optional("start_period", check.has_start_period);
  fields.optional("start_interval", check.has_start_interval);
}

void describe(Fields& fields, AppVersion& version) {
  fields.layout = Layout::kIndented;
  fields.required("files", AsBase64{version.files});
  fields.always("who", version.who);
  fields.always("time", version.time);
  fields.optional("sources", version.sources);
  fields.optional("secrets", version.secrets);
  fields.optional("images", version.images);
  fields.optional("architectures", version.architectures);
  fields.optional("registry_errors", version.registry_errors);
  fields.optional("has_run", version.has_run);
  fields.optional("defaults", version.defaults);
  fields.optional("ending", version.ending);
  fields.optional("without_syn_cookies", version.without_syn_cookies);
  fields.optional("image_volumes", version.image_volumes);
  fields.optional("looked_up", version.looked_up);
  fields.optional("sharing", version.sharing);
  fields.optional("first_starts", version.first_starts);
  fields.optional("start_checks", version.start_checks);
  fields.optional("sent_secrets", version.sent_secrets);
  fields.optional("passwords", version.passwords);
}

void describe(Fields& fields, Maintenance& maintenance) {
  fields.required("on", maintenance.is_on);
  fields.optional("page", maintenance.page);
  describe(fields, maintenance.change);
}

void describe(Fields& fields, EmptyVolumes& volumes) {
  fields.required("request", volumes.request);
  fields.required("names", volumes.names);
}

void describe(Fields& fields, NamedFiles& files) {
  fields.always("compose", files.compose);
  fields.always("env", files.env);
}

void describe(Fields& fields, ProjectOrigin& origin) {
  fields.optional("name", origin.name);
  fields.always("path", origin.path);
  fields.optional("repository", origin.repository);
  fields.optional("folders", origin.folders);
  fields.optional("files", origin.files);
  fields.optional("worktrees", origin.worktrees);
}

void describe(Fields& fields, JoinedDeploy& joined) {
  fields.required("request", joined.request);
  fields.required("earlier", joined.earlier);
}

void describe(Fields& fields, DesiredApp& desired) {
  fields.layout = Layout::kIndented;
  fields.required("request", desired.request);
  fields.required("version", desired.version);
  fields.always("scales", desired.scales);
  fields.always("who", desired.who);
  fields.always("time", desired.time);
  fields.optional("removed", desired.is_removed);
  fields.optional("repository", desired.repository);
  fields.optional("look_up", desired.looks_up);
  fields.optional("migrate", desired.migrates);
  fields.optional("unlist", desired.unlists);
  fields.optional("job", desired.job);
  fields.optional("restarts", desired.restarts);
  fields.optional("change", desired.change);
  fields.optional("maintenance", desired.maintenance);
  fields.optional("empty_volumes", desired.empty_volumes);
  fields.optional("project", desired.project);
  fields.optional("sent", desired.sent);
  fields.optional("joined", desired.joined);
  fields.optional("remarks", desired.remarks);
  fields.optional("secrets", desired.secrets);
  fields.optional("pull", desired.pull);
  fields.optional("removed_version", desired.removed_version);
  if (fields.is_reading() || !desired.stopped.is_none()) fields.always("stopped", desired.stopped);
  fields.group("staged", !desired.staged.change.empty(), [&](Fields& staged) {
    staged.required("change", desired.staged.change);
    staged.always("earlier", desired.staged.earlier);
  });
}

void describe(Fields& fields, DoneService& service) {
  fields.required("name", service.name);
  fields.required("fingerprint", service.fingerprint);
  fields.optional("server", service.looks_like_server);
}

void describe(Fields& fields, Awaited& awaited) {
  fields.optional("started", awaited.started);
  fields.optional("running", awaited.running);
  fields.optional("healthy", awaited.healthy);
  fields.optional("completed", awaited.completed);
}

void describe(Fields& fields, AppRecord& record) {
  fields.layout = Layout::kBare;
  fields.required("request", record.request);
  fields.required("phase", AsWord<AppPhase>{record.phase, kAppPhases});
  fields.group("target", true, [&](Fields& target) { describe_target(target, record.target); });
  fields.always("services", record.services);
  fields.always("secrets", record.secrets);
  fields.always("since", record.since);
  fields.group("good", true, [&](Fields& good) {
    describe_target(good, record.good);
    good.optional("secrets", record.good_secrets);
  });
  fields.group("failed", !record.failed.empty(), [&](Fields& failed) {
    failed.always("version", record.failed);
    failed.always("why", record.why);
    failed.optional("task", record.failed_task);
    failed.optional("run", record.failed_run);
    failed.optional("missing_volumes", record.missing_volumes);
    failed.optional("service", record.failed_service);
    failed.optional("kept", record.kept);
    failed.optional("reverted", record.reverted);
  });
  fields.optional("listing", record.listing);
  fields.optional("credentials_id", record.credentials_id);
  fields.optional("retries", record.retries);
  fields.optional("requested", record.is_requested);
  fields.optional("kept_secrets", record.kept_secrets);
  fields.optional("fingerprints", record.fingerprints);
  fields.optional("excused", record.excused);
  fields.optional("changed", record.changed);
  fields.optional("done", record.done);
  fields.optional("hosts", record.hosts);
  if (fields.is_reading() || !record.stopped.is_none()) fields.always("stopped", record.stopped);
  describe_part(fields, record);
  describe_waits(fields, record);
}

void describe(Fields& fields, AppRecords& records) {
  fields.required("records", records);
}

void describe(Fields& fields, Notification& notification) {
  fields.layout = Layout::kBare;
  fields.required("id", notification.id);
}

}  // namespace terrace::inline records
