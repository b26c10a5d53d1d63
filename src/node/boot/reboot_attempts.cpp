#include "node/boot/reboot_attempts.h"

#include <algorithm>
#include <cstdlib>

#include <fmt/format.h>

#include "base/age.h"
#include "node/runtime/settings.h"
#include "records/storage/fields.h"

namespace terrace::node {

namespace {

constexpr const char* kUpdateAttempts = "var/lib/terrace/update-attempts.json";
constexpr size_t kMaxRebootsForUpdate = 2;
// Zincati asks every five minutes. While somebody is logged in, it asks each minute, and reboots after ten.
constexpr int64_t kMaxGrants = 3;
constexpr int64_t kGrantSeconds = 300;
constexpr int64_t kRebootingSeconds = 120;

}  // namespace

void describe(Fields& fields, AttemptsFile& file) {
  fields.optional("release", file.release);
  fields.optional("update", file.update);
  fields.optional("boots", file.boots);
  fields.optional("boot", file.boot);
  fields.optional("target", file.target);
  fields.optional("grants", file.grants);
  fields.optional("counted", file.counted_s);
  fields.optional("granted", file.granted_s);
}

RebootAttempts::RebootAttempts(const Clock& clock, FileSystem& files, const std::string& root)
    : clock_(clock), files_(files), path_(join_path(root, kUpdateAttempts)), boot_(boot_identity(files)) {}

void RebootAttempts::refresh(const std::string& release) {
  const Result<std::string, FileError> text = files_.read(path_);
  if (!text.ok() && !text.error().not_found()) return;
  file_ = text.ok() ? from_text<AttemptsFile>(*text).value_or(AttemptsFile()) : AttemptsFile();
  if (file_.release != release) file_ = AttemptsFile();
  file_.release = release;
  if (file_.boot == boot_) granted_s_ = std::max(granted_s_, file_.granted_s);
}

int64_t RebootAttempts::seconds_since(int64_t time_s) const {
  return std::abs(whole_seconds(clock_.wall()) - time_s);
}

Status<> RebootAttempts::note(const std::string& target) {
  const int64_t now_s = whole_seconds(clock_.wall());
  if (!target.empty()) {
    if (file_.update != target) file_.boots.clear();
    file_.update = target;
    file_.boots.insert(boot_);
  }
  if (file_.boot != boot_ || file_.target != target) file_.grants = 0;
  if (file_.grants == 0 || seconds_since(file_.counted_s) >= kGrantSeconds) {
    ++file_.grants;
    file_.counted_s = now_s;
  }
  file_.boot = boot_;
  file_.target = target;
  file_.granted_s = now_s;
  Status<FileError> written = files_.make_directories(directory_of(path_), 0700);
  if (written.ok()) written = files_.write_atomic(path_, records::to_text(file_), 0600);
  // A full disk must not keep an operator's reboot away.
  if (!written.ok() && !target.empty()) return Failure{written.error().message};
  granted_s_ = now_s;
  return {};
}

bool RebootAttempts::is_rebooting() const {
  return seconds_since(granted_s_) < kRebootingSeconds;
}

std::string RebootAttempts::problem(const std::string& target) const {
  const size_t reboots = file_.boots.size() - file_.boots.count(boot_);
  std::string what;
  if (!target.empty() && file_.update == target && !file_.release.empty() && reboots >= kMaxRebootsForUpdate) {
    what = fmt::format("It still runs {} after {} reboots for the update to {}", file_.release, reboots, target);
  } else if (file_.boot == boot_ && file_.target == target && file_.grants >= kMaxGrants &&
             seconds_since(file_.counted_s) >= kGrantSeconds) {
    what = fmt::format("It has not rebooted{} in {} attempts", target.empty() ? "" : " into " + target, kMaxGrants);
  }
  if (what.empty()) return {};
  return fmt::format("{}, and has stopped trying. To let it try again, delete /{}", what, kUpdateAttempts);
}

}  // namespace terrace::node
