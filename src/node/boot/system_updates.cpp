#include "node/boot/system_updates.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/text.h"
#include "base/try.h"
#include "records/cluster/bad_versions.h"

namespace terrace::node {

namespace {

constexpr const char* kRebootMarker = "run/reboot-required";
constexpr const char* kEngineCompleted = "run/update_engine_autoupdate_completed";
constexpr const char* kOutdatedMarker = "run/terrace/update-outdated";
constexpr Duration kUpdaterLook = std::chrono::minutes(1);
constexpr Duration kAskedFor = std::chrono::minutes(15);  // Zincati asks every five
// The updater fetches a discarded release again as long as there is no newer one, and that is some hundred megabytes.
constexpr Duration kDiscardInterval = std::chrono::hours(6);
constexpr int kQuickTries = 3;  // then a failure is a problem, and the next try comes after kDiscardInterval

}  // namespace

SystemUpdates::SystemUpdates(const Clock& clock, FileSystem& files, Processes& processes, Log& log, std::string root)
    : clock_(clock),
      files_(files),
      processes_(processes),
      log_(log),
      root_(std::move(root)),
      attempts_(clock, files, root_),
      is_outdated_(files.exists(path_of(kOutdatedMarker))) {}

void SystemUpdates::note_request() {
  asked_ = clock_.monotonic();
  has_new_request_ = true;
}

bool SystemUpdates::is_asked() const {
  return asked_ && clock_.monotonic() - *asked_ < kAskedFor;
}

bool SystemUpdates::has_zincati() const {
  return versions_.os == "fedora-coreos" || (versions_.os != "flatcar" && asked_);
}

void SystemUpdates::read_versions() {
  const std::string system = files_.read(path_of("etc/os-release")).value_or("");
  versions_.os = assigned_value(system, "ID");
  if (assigned_value(system, "VARIANT_ID") == "coreos") versions_.os += "-coreos";
  // Fedora's VERSION_ID is only its major release.
  versions_.release = assigned_value(system, "OSTREE_VERSION");
  if (versions_.release.empty()) versions_.release = assigned_value(system, "VERSION_ID");
  const Result<std::string, FileError> pin = files_.read(path_of("etc/terrace/pinned-release"));
  unreadable_ = pin.ok() || pin.error().not_found() ? "" : pin.error().message;
  if (unreadable_.empty()) versions_.pinned = pin.ok() ? trim(*pin) : "";
}

Task<Result<UpdaterStatus>> SystemUpdates::ask_updater() {
  if (has_zincati() && is_asked()) co_return co_await read_staged_deployment(processes_);
  if (versions_.os == "fedora-coreos") co_return co_await read_zincati(processes_);
  const bool may_have_engine = versions_.os == "flatcar" || has_marker_ || !versions_.update.empty();
  const Result<std::string, FileError> unit = files_.read(path_of("etc/systemd/system/update-engine.service"));
  const bool is_masked = unit.ok() && unit->empty();
  if (!has_zincati() && may_have_engine && !is_masked) {
    Result<UpdaterStatus> status = co_await read_update_engine(processes_);
    if (status.ok() || status.error().code != Error::kNotFound) co_return status;
  }
  UpdaterStatus status;
  if (files_.exists(path_of(kEngineCompleted))) status = {UpdaterStatus::kStaged, kUnknownRelease};
  co_return status;
}

Task<void> SystemUpdates::read_updater() {
  const Result<UpdaterStatus> status = co_await ask_updater();
  next_read_ = clock_.monotonic() + kUpdaterLook;
  const bool is_off =
      assigned_value(files_.read(path_of("etc/flatcar/update.conf")).value_or(""), "SERVER") == "disabled";
  watch_.observe(status, versions_.pinned.empty() && !is_off, clock_.monotonic());
  if (!status.ok()) {
    status_.reset();
    co_return;
  }
  if (!has_phase(status->phase) || status_->release != status->release) is_kept_out_ = false;
  status_ = *status;
  has_fetched_ = has_fetched_ || !status->release.empty();
  versions_.update = has_phase(UpdaterStatus::kStaged) ? status->release : "";
  if (versions_.update.empty()) is_marker_taken_ = false;
}

Task<void> SystemUpdates::refresh() {
  read_versions();
  attempts_.refresh(versions_.release);
  // Before the updater is asked: the engine creates the marker before it has the status of a staged release.
  const bool had_marker = std::exchange(has_marker_, files_.exists(path_of(kRebootMarker)));
  const bool has_request = std::exchange(has_new_request_, false);
  if (has_zincati() || !has_marker_) is_requested_ = has_marker_;
  // The updater may have stopped with the system. A new request shows that it has not.
  if (is_rebooting() && !has_request) co_return;
  const bool is_due = clock_.monotonic() >= next_read_;
  if (has_zincati()) {
    if (has_request || (is_due && !is_asked())) co_await read_updater();
    co_return;
  }
  if (is_due || (has_marker_ && (!had_marker || !has_phase(UpdaterStatus::kStaged)))) co_await read_updater();
  const bool is_staged = has_phase(UpdaterStatus::kStaged);
  if (has_marker_ && (has_phase(UpdaterStatus::kIdle) || (is_staged && is_marker_taken_))) is_requested_ = true;
  const bool may_have_installed = !is_requested_ || (has_fetched_ && has_phase(UpdaterStatus::kIdle));
  if (!is_rebooting() && (is_staged || (has_marker_ && may_have_installed))) co_await keep_out();
  if (is_staged && must_restore_ && !staged_partition_) co_await find_partition();
}

void SystemUpdates::note_outcome(Tries& tries, const char* action, const Status<>& done) {
  tries.failures = done.ok() ? 0 : tries.failures + 1;
  if (done.ok()) return;
  tries.why = fmt::format("It cannot {}: {}", action, done.error().message);
  log_.write(LogLevel::kWarn, tries.why);
  tries.next = clock_.monotonic() + (tries.failures < kQuickTries ? tries.pause : kDiscardInterval);
}

Task<void> SystemUpdates::keep_out() {
  if (is_kept_out_ || clock_.monotonic() < keeping_out_.next) co_return;
  const Status<> done = co_await boot_running_partition(processes_);
  note_outcome(keeping_out_, "keep the staged release out of its next boot", done);
  is_kept_out_ = done.ok();
  must_restore_ = must_restore_ || done.ok() || done.error().code != Error::kNotFound;
}

Task<void> SystemUpdates::find_partition() {
  if (clock_.monotonic() < finding_.next) co_return;
  const Result<Partition> found = co_await find_staged_partition(processes_);
  if (found.ok()) staged_partition_ = *found;
  note_outcome(finding_, "find the partition of the staged release", found.ok() ? Status<>() : Failure{found.error()});
}

// The file is for the next start of the agent.
void SystemUpdates::set_outdated(bool is_outdated) {
  if (std::exchange(is_outdated_, is_outdated) == is_outdated) return;
  const std::string path = path_of(kOutdatedMarker);
  if (!is_outdated) {
    (void)files_.remove(path);
  } else if (files_.make_directories(directory_of(path), 0755).ok()) {
    (void)files_.write_atomic(path, "", 0644);
  }
}

Task<void> SystemUpdates::discard() {
  if (clock_.monotonic() < discarding_.next) co_return;
  Task<Status<>> reset = has_zincati() ? reset_zincati(processes_) : reset_update_engine(processes_);
  const Status<> done = co_await reset;
  note_outcome(discarding_, "discard the staged release", done);
  // Even after a failure, the updater may have moved on.
  status_.reset();
  next_read_ = clock_.monotonic();
  is_marker_taken_ = false;
  if (!done.ok()) co_return;
  log_.write(LogLevel::kInfo,
             fmt::format("discarded the release {}; the updater fetches the newest", versions_.update));
  discarded_ = std::exchange(versions_.update, "");
  discarded_at_ = clock_.monotonic();
  asked_.reset();
  set_outdated(false);
}

Task<void> SystemUpdates::review(bool is_held, std::set<std::string> failed) {
  if (!versions_.update.empty()) failed_ = std::move(failed);
  if (is_held) set_outdated(true);
  if (std::exchange(was_held_, is_held) && !is_held) {
    next_read_ = clock_.monotonic();  // a download may have begun since the last look
    co_return;
  }
  if (!is_held && has_phase(UpdaterStatus::kIdle)) set_outdated(false);
  const bool has_waited = is_outdated_ && !is_held;
  if (is_rebooting() || !has_phase(UpdaterStatus::kStaged) || (!has_waited && !refuses())) co_return;
  if (!has_zincati()) {
    if (!is_kept_out_) co_return;
    if (!is_requested_ && !is_marker_taken_) {
      if (has_marker_ && !files_.remove(path_of(kRebootMarker)).ok()) co_return;
      has_marker_ = false;
      is_marker_taken_ = true;
    }
  }
  if (has_waited || versions_.update != discarded_ || clock_.monotonic() - discarded_at_ >= kDiscardInterval)
    co_await discard();
}

std::string SystemUpdates::refusal() const {
  const std::string& release = status_ ? status_->release : versions_.update;
  if (release.empty()) return {};
  const std::string fault = known_fault(versions_.os, release);
  if (fault.empty() && !failed_.contains(release)) return {};
  return fmt::format("It skips the release {}, and takes the next one. {}", release,
                     fault.empty() ? "A node has failed after the update to it." : fault);
}

bool SystemUpdates::refuses() const {
  const std::string& update = versions_.update;
  const bool leaves_pin = !versions_.pinned.empty() && update != versions_.pinned;
  return update == kUnknownRelease || leaves_pin || !refusal().empty() || !attempts_.problem(update).empty();
}

std::string SystemUpdates::target() const {
  const bool is_offered = !has_zincati() || (is_asked() && !has_marker_);
  const bool may_boot = has_phase(UpdaterStatus::kStaged) && !is_outdated_ && unreadable_.empty() && !refuses();
  const bool can_boot = !must_restore_ || staged_partition_;
  return is_offered && may_boot && can_boot ? versions_.update : "";
}

bool SystemUpdates::is_unclear() const {
  if (has_zincati()) return !status_ && !has_marker_ && is_asked();
  return !status_ || has_phase(UpdaterStatus::kBusy);
}

bool SystemUpdates::wants_reboot() const {
  if (is_unclear() || clock_.monotonic() < std::max(turns_.next, rebooting_.next)) return false;
  if (!target().empty()) return true;
  const bool boots_same = has_zincati() || !has_fetched_ || is_kept_out_;
  return is_requested_ && boots_same && attempts_.problem("").empty();
}

void SystemUpdates::note_missed_turn() {
  note_outcome(turns_, "get ready for its reboot", Failure{"a run, Docker or another node has kept it waiting"});
}

Task<Status<>> SystemUpdates::reboot() {
  const std::string release = target();
  const bool is_first = !is_rebooting();
  if (!has_zincati() && is_first) {
    co_await read_updater();
    if (!status_) note_outcome(turns_, "get ready for its reboot", Failure{"its updater gives no clear answer"});
    if (!wants_reboot() || target() != release) co_return Failure{"the updater's status has changed"};
  }
  Status<> started = co_await start_reboot(release);
  // A repetition can fail because the system is shutting down.
  if (is_first) note_outcome(rebooting_, "reboot", started);
  co_return started;
}

Task<Status<>> SystemUpdates::start_reboot(std::string release) {
  CO_TRY(attempts_.note(release));
  if (waits_for_zincati()) co_return Status<>();
  if (!release.empty() && must_restore_ && staged_partition_) {
    is_kept_out_ = false;
    CO_TRY(co_await boot_partition(processes_, *staged_partition_));
    must_restore_ = false;
  }
  log_.write(LogLevel::kInfo, "rebooting");
  std::vector<std::string> command = {"systemctl", "reboot"};
  CO_TRY(co_await ask_program(processes_, std::move(command)));
  co_return Status<>();
}

std::string SystemUpdates::problem() const {
  // Between a discard and the next download, the last update still counts.
  const bool is_between = versions_.update.empty() && versions_.pinned.empty();
  const std::string& update = is_between ? attempts_.last_update() : versions_.update;
  std::string problem = update.empty() ? "" : attempts_.problem(update);
  if (problem.empty() && is_requested_) problem = attempts_.problem("");
  if (!problem.empty()) return problem;
  const bool has_reason = is_requested_ || !versions_.update.empty();
  if (has_reason && rebooting_.failures > 0) return rebooting_.why;
  for (const Tries* each : {&keeping_out_, &finding_, &discarding_, &turns_}) {
    if (has_reason && each->failures >= kQuickTries) return each->why;
  }
  if (has_reason && !unreadable_.empty()) return "It cannot tell whether it is pinned: " + unreadable_;
  if (versions_.update == kUnknownRelease && discarded_ == kUnknownRelease)
    return "Its updater does not name the release that it has staged";
  return watch_.problem();
}

}  // namespace terrace::node
