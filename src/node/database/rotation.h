// The databases of listed applications. Each has two logins that take turns. A pure function decides when a login gets
// a new password and when it loses its old one; node/database/database_keeper.h acts.
//
// The stored password always works, also if a frozen leader wakes up:
// - Each password has a serial, which is recorded by compare-and-swap. PostgreSQL refuses the work of an older serial.
// - SSM has no compare-and-swap. So a password is sent there once, and that is recorded first. If it does not appear,
//   its login gets no other password until AWS would refuse the request's signature.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "records/apps/databases.h"
#include "records/apps_report.h"

namespace terrace::node {

inline constexpr int64_t kPasswordLifetimeSeconds = int64_t{30} * 86400;
// A keeper sends a password within this time after DatabaseRecord::sent, or not at all.
inline constexpr int64_t kSendWithinSeconds = 60;

// Returns "shop_a" and "shop_b". No application has an underscore in its name.
std::vector<std::string> logins_of(const std::string& app);

// The secret as SSM has it, without its password.
struct StoredUrl {
  std::string version;
  std::string login;  // empty if it names neither of the two
  std::string fingerprint;
  bool is_verified = false;  // it makes clients verify the server's certificate

  // Returns whether somebody other than a keeper has written it.
  bool is_set_by_hand(const DatabaseRecord& record) const;
};

struct DatabaseView {
  std::string app;
  int64_t now = 0;
  int64_t read = 0;  // `url` is at least as new as this time
  std::optional<StoredUrl> url = {};
  std::optional<RotationRequest> request = {};
  std::set<std::string> used = {};  // the record's versions that a service, task, run or deploy may have
};

// Only the simulation turns a rule off, to show that it is needed.
struct DatabasePolicy {
  bool wait_for_users = true;
  bool wait_for_late_write = true;
  bool raise_serial = true;
  bool keep_hand_set = true;
};

struct DatabaseStep {
  enum class Kind : uint8_t {
    kNothing,
    kWriteRecord,
    kSetPassword,     // write the record, give its `next` login a password, and store the URL
    kRemovePassword,  // of the old login; then write the record
  };
  Kind kind = Kind::kNothing;
  DatabaseRecord record = {};
};
DatabaseStep next_database_step(const DatabasePolicy& policy, const DatabaseView& view, const DatabaseRecord& record);

// Returns whether a URL that was sent may still appear after `time`.
bool may_arrive_after(const DatabaseRecord& record, int64_t time);
// Returns the pause after a number of failures in a row.
int64_t back_off_seconds(int64_t failures);

// Its message is empty if there is none.
SwarmProblem database_problem(const DatabaseView& view, const DatabaseRecord& record);

}  // namespace terrace::node
