#include "node/apps/documents.h"

#include <array>

#include "base/encoding.h"
#include "base/json_fields.h"

namespace terrace::node {

namespace {

using Json = nlohmann::json;

constexpr std::array kPhases = {"deploying", "going back", "running", "rolled back", "failed", "removing"};

// Converts the exceptions of `read`, for a missing member or a wrong type, to an error.
template <typename Document, typename Read>
Result<Document, std::string> parse_as(const std::string& text, const char* subject, Read read) {
  try {
    return read(need_object(text));
  } catch (const std::exception& error) {
    return Failure{std::string(subject) + " can't be read: " + error.what()};
  }
}

Json to_json(const AppTarget& target) {
  return Json{{"version", target.version}, {"scales", target.scales}};
}

AppTarget target_in(const Json& document) {
  return {text_at(document, "version"), object_at(document, "scales").get<Scales>()};
}

AppPhase phase_of(const std::string& word) {
  for (size_t i = 0; i < kPhases.size(); ++i) {
    if (word == kPhases[i]) return static_cast<AppPhase>(i);
  }
  throw std::invalid_argument("its phase is \"" + word + "\"");
}

}  // namespace

std::string to_string(AppPhase phase) {
  return kPhases.at(static_cast<size_t>(phase));
}

std::string to_text(const AppVersion& version) {
  Json files = Json::object();
  for (const auto& [path, text] : version.files) files[path] = base64_encode(text);
  Json document{{"who", version.who}, {"time", version.time}, {"files", std::move(files)}};
  if (!version.sources.empty()) document["sources"] = version.sources;
  if (!version.secrets.empty()) document["secrets"] = version.secrets;
  if (version.images) document["images"] = *version.images;
  if (version.architectures) document["architectures"] = *version.architectures;
  if (!version.registry_errors.empty()) document["registry_errors"] = version.registry_errors;
  if (version.has_run) document["has_run"] = *version.has_run;
  return json_text(document, 2) + "\n";
}

Result<AppVersion, std::string> parse_app_version(const std::string& text) {
  return parse_as<AppVersion>(text, "a version", [](const Json& document) {
    AppVersion version{{}, text_at(document, "who"), text_at(document, "time")};
    for (const auto& [path, content] : document.at("files").items()) {
      const std::optional<std::string> bytes = base64_decode(content.get<std::string>());
      if (!bytes) throw std::invalid_argument(path + " is not in base64");
      version.files[path] = *bytes;
    }
    for (const Json& each : list_at(document, "sources")) version.sources.push_back(each.get<std::string>());
    version.secrets = object_at(document, "secrets").get<SecretVersions>();
    if (document.contains("images")) version.images = object_at(document, "images").get<PinnedImages>();
    if (document.contains("architectures"))
      version.architectures = object_at(document, "architectures").get<ImageArchitectures>();
    version.registry_errors = object_at(document, "registry_errors").get<std::map<std::string, std::string>>();
    if (document.contains("has_run")) version.has_run = flag_at(document, "has_run");
    return version;
  });
}

std::string to_text(const DesiredApp& desired) {
  Json document{{"request", desired.request},
                {"version", desired.version},
                {"scales", desired.scales},
                {"who", desired.who},
                {"time", desired.time}};
  if (desired.is_removed) document["removed"] = true;
  if (!desired.repository.empty()) document["repository"] = desired.repository;
  if (desired.looks_up) document["look_up"] = true;
  if (desired.migrates) document["migrate"] = true;
  return json_text(document, 2) + "\n";
}

Result<DesiredApp, std::string> parse_desired_app(const std::string& text) {
  return parse_as<DesiredApp>(text, "the desired state", [](const Json& document) {
    return DesiredApp{
        need_text(document, "request"),  need_text(document, "version"), object_at(document, "scales").get<Scales>(),
        flag_at(document, "removed"),    text_at(document, "who"),       text_at(document, "time"),
        text_at(document, "repository"), flag_at(document, "look_up"),   flag_at(document, "migrate")};
  });
}

SecretVersions AppRecord::secrets_in_use() const {
  SecretVersions used = kept_secrets;
  used.insert(secrets.begin(), secrets.end());
  return used;
}

std::string to_text(const AppRecord& record) {
  Json document{{"request", record.request}, {"phase", to_string(record.phase)}, {"target", to_json(record.target)},
                {"deploy", record.deploy},   {"services", record.services},      {"secrets", record.secrets},
                {"since", record.since},     {"good", to_json(record.good)}};
  if (!record.failed.empty()) document["failed"] = Json{{"version", record.failed}, {"why", record.why}};
  if (!record.failed.empty() && !record.failed_task.empty()) document["failed"]["task"] = record.failed_task;
  if (!record.listing.empty()) document["listing"] = record.listing;
  if (!record.credentials_id.empty()) document["credentials_id"] = record.credentials_id;
  if (!record.good_secrets.empty()) document["good"]["secrets"] = record.good_secrets;
  if (!record.kept_secrets.empty()) document["kept_secrets"] = record.kept_secrets;
  if (!record.fingerprints.empty()) document["fingerprints"] = record.fingerprints;
  if (!record.excused.empty()) document["excused"] = record.excused;
  if (record.stage != AppStage::kWhole) {
    document["preparing"] = {{"deploy", record.deploy},
                             {"migrations", record.migrations},
                             {"migrating", record.stage == AppStage::kMigrations}};
    document["deploy"] = "";  // an older agent must not take a part for the whole version
  }
  return json_text(document);
}

Result<AppRecord, std::string> parse_app_record(const std::string& text) {
  return parse_as<AppRecord>(text, "the record of an application", [](const Json& document) {
    AppRecord record;
    record.request = need_text(document, "request");
    record.phase = phase_of(need_text(document, "phase"));
    record.target = target_in(object_at(document, "target"));
    record.deploy = text_at(document, "deploy");
    record.services = list_at(document, "services").get<std::vector<std::string>>();
    record.secrets = object_at(document, "secrets").get<SecretVersions>();
    record.since = static_cast<int64_t>(number_at(document, "since"));
    record.good = target_in(object_at(document, "good"));
    record.failed = text_at(object_at(document, "failed"), "version");
    record.why = text_at(object_at(document, "failed"), "why");
    record.failed_task = text_at(object_at(document, "failed"), "task");
    record.listing = text_at(document, "listing");
    record.credentials_id = text_at(document, "credentials_id");
    record.good_secrets = object_at(object_at(document, "good"), "secrets").get<SecretVersions>();
    record.kept_secrets = object_at(document, "kept_secrets").get<SecretVersions>();
    record.fingerprints = object_at(document, "fingerprints").get<std::map<std::string, std::string>>();
    record.excused = list_at(document, "excused").get<std::set<std::string>>();
    if (const Json& preparing = object_at(document, "preparing"); !preparing.empty()) {
      record.stage = flag_at(preparing, "migrating") ? AppStage::kMigrations : AppStage::kDependencies;
      record.deploy = text_at(preparing, "deploy");
      record.migrations = list_at(preparing, "migrations").get<std::vector<std::string>>();
    }
    return record;
  });
}

}  // namespace terrace::node
