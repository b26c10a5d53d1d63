// The wait of operations: polls with a backoff, until a deadline or an interrupt.
#pragma once

#include <functional>
#include "base/loop.h"
#include "cluster/reporter.h"

namespace terrace::cluster {

struct WaitOptions {
  Duration interval = std::chrono::seconds(1);
  Duration max_interval = interval;  // the interval grows by half with each poll
  Duration timeout{0};               // since the start, or since the last progress
  Error timed_out = {Error::kTimeout, "The wait has timed out"};
  std::optional<Error> interrupted = {};  // in place of the reporter's error
};

enum class Poll : uint8_t {
  kWaiting,
  kProgress,  // restarts the timeout and the backoff
  kDone,
};

// Sleeps, unless the operator interrupts.
void pause(Loop& loop, Reporter& reporter, Duration length);

// Polls at once. Fails with the error of `probe`, or with one of `options`. `probe` may change `options`.
Status<> wait_until(Loop& loop, Reporter& reporter, const WaitOptions& options,
                    const std::function<Result<Poll>()>& probe);

}  // namespace terrace::cluster
