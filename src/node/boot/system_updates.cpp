#include "node/boot/system_updates.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include "base/json_fields.h"
#include "base/text.h"
#include "node/runtime/settings.h"
#include "node/runtime/supervisor.h"

namespace terrace::node {

namespace {

constexpr const char* kUpdateAttempts = "var/lib/terrace/update-attempts.json";
constexpr size_t kMaxRebootsForUpdate = 2;
constexpr Duration kUpdateStatusAge = std::chrono::minutes(5);
constexpr Duration kUpdateStatusTimeout = std::chrono::seconds(30);

// Reads NAME=VALUE, with or without quotes.
std::string assigned_value(const std::string& text, const std::string& name) {
  std::string value;
  RE2::PartialMatch(text, "(?m)^" + name + R"(=["']?([\w.+~-]{1,64}))", &value);
  return value;
}

}  // namespace

std::string update_in_engine_status(const std::string& text) {
  if (assigned_value(text, "CURRENT_OP") != "UPDATE_STATUS_UPDATED_NEED_REBOOT") return {};
  const std::string release = assigned_value(text, "NEW_VERSION");
  // The engine forgets the number when it restarts.
  return release.empty() || release.starts_with("0.0.0") ? kUnknownRelease : release;
}

std::string update_in_ostree_status(const std::string& text) {
  const nlohmann::json status = checked_json(text);
  for (const nlohmann::json& each : list_at(status, "deployments")) {
    if (flag_at(each, "staged")) return text_at(each, "version").empty() ? kUnknownRelease : text_at(each, "version");
  }
  return {};
}

Task<std::string> SystemUpdates::read_update(bool is_asked) {
  std::vector<std::string> command = {"update_engine_client", "-status"};
  if (is_asked) command = {"rpm-ostree", "status", "--json"};
  const Result<std::string> status = co_await output_of_program(loop_, std::move(command), kUpdateStatusTimeout);
  // An update engine that does not run has staged nothing: the request is an operator's.
  if (!status.ok()) co_return is_asked ? kUnknownRelease : "";
  const std::string update = is_asked ? update_in_ostree_status(*status) : update_in_engine_status(*status);
  co_return update.empty() && is_asked ? kUnknownRelease : update;  // Zincati reboots for nothing else
}

Task<void> SystemUpdates::refresh(bool is_asked) {
  const std::string system = text_of("etc/os-release");
  versions_.os = assigned_value(system, "ID");
  if (assigned_value(system, "VARIANT_ID") == "coreos") versions_.os += "-coreos";
  // Fedora's VERSION_ID is only its major release.
  versions_.release = assigned_value(system, "OSTREE_VERSION");
  if (versions_.release.empty()) versions_.release = assigned_value(system, "VERSION_ID");
  versions_.pinned = trim(text_of("etc/terrace/pinned-release"));
  is_required_ = files_.exists(join_path(root_, "run/reboot-required"));
  const Duration now = loop_.clock().monotonic();
  if (!is_required_ && !is_asked) {
    versions_.update.clear();
    update_read_.reset();
  } else if (!update_read_ || now - *update_read_ >= kUpdateStatusAge) {
    versions_.update = co_await read_update(is_asked);
    update_read_ = now;
  }
}

// Returns the boots that have ended in a reboot from this release to the waiting update.
std::set<std::string> SystemUpdates::boots_before_update() const {
  std::set<std::string> boots;
  if (versions_.update.empty() || versions_.release.empty()) return boots;
  const nlohmann::json attempts = checked_json(text_of(kUpdateAttempts));
  if (text_at(attempts, "release") != versions_.release || text_at(attempts, "update") != versions_.update)
    return boots;
  for (const nlohmann::json& each : list_at(attempts, "boots")) {
    if (each.is_string()) boots.insert(each.get<std::string>());
  }
  return boots;
}

std::string SystemUpdates::problem() const {
  std::set<std::string> boots = boots_before_update();
  if (!boots.empty()) boots.erase(boot_identity(files_));
  if (boots.size() < kMaxRebootsForUpdate) return {};
  return fmt::format(
      "It still runs {} after {} reboots for the update to {}, and has stopped trying. To let it try again, delete /{}",
      versions_.release, boots.size(), versions_.update, kUpdateAttempts);
}

bool SystemUpdates::refuses_update() const {
  const bool leaves_pin = !versions_.pinned.empty() && versions_.update != versions_.pinned;
  return !versions_.update.empty() && (leaves_pin || !problem().empty());
}

Status<> SystemUpdates::note_reboot() {
  std::set<std::string> boots = boots_before_update();
  if (versions_.update.empty() || !boots.insert(boot_identity(files_)).second) return {};
  const nlohmann::json attempts{{"release", versions_.release}, {"update", versions_.update}, {"boots", boots}};
  const std::string path = join_path(root_, kUpdateAttempts);
  Status<FileError> written = files_.make_directories(directory_of(path), 0700);
  if (written.ok()) written = files_.write_atomic(path, json_text(attempts), 0600);
  if (!written.ok()) return Failure{written.error().message};
  return {};
}

}  // namespace terrace::node
