// Logs slow AWS calls, for a front end to show. A call that has waited for two seconds logs a warning such as "waiting
// for AWS (STS), attempt 5: InternalError". So does each further attempt, and the end of the wait.
#pragma once

#include <memory>
#include <string>

#include "base/log.h"
#include "base/loop.h"

namespace terrace::aws {

// Tracks one call from its first attempt to its end.
class SlowCallLog {
 public:
  // `service` is AWS's name for the service.
  SlowCallLog(Loop& loop, Log& log, std::string service);
  ~SlowCallLog();
  SlowCallLog(const SlowCallLog&) = delete;
  SlowCallLog& operator=(const SlowCallLog&) = delete;
  // Records a retry. `reason` is the error of the last attempt.
  void try_again(int attempt, std::string reason);

 private:
  struct Call;
  std::shared_ptr<Call> call_;  // null if warnings are not logged
};

}  // namespace terrace::aws
