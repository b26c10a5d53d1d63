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
};

enum class Poll : uint8_t {
  kWaiting,
  kProgress,  // restarts the timeout and the backoff
  kDone,
};

// Polls at once. Fails with the error of `probe`, with kInterrupted, or with kTimeout, which the caller explains.
// `probe` may change `options`.
Status<> wait_until(Loop& loop, Reporter& reporter, const WaitOptions& options,
                    const std::function<Result<Poll>()>& probe);

}  // namespace terrace::cluster
