#include "cluster/wait.h"

#include <algorithm>
#include "base/try.h"

namespace terrace::cluster {

namespace {

constexpr Duration kInterruptDelay = std::chrono::seconds(1);

Task<void> sleep_for(Loop& loop, Duration length) {
  co_await loop.sleep(length);
}

}  // namespace

Status<> wait_until(Loop& loop, Reporter& reporter, const WaitOptions& options,
                    const std::function<Result<Poll>()>& probe) {
  Duration progress = loop.clock().monotonic();
  Duration interval = options.interval;
  while (true) {
    TRY(reporter.check_interrupt());
    const Poll poll = TRY(probe());
    if (poll == Poll::kDone) return {};
    if (poll == Poll::kProgress) {
      progress = loop.clock().monotonic();
      interval = options.interval;
    } else if (loop.clock().monotonic() - progress >= options.timeout) {
      return fail_with(Error::kTimeout, "The wait has timed out");
    }
    for (Duration left = interval; left > Duration{0} && reporter.check_interrupt().ok(); left -= kInterruptDelay)
      loop.run(sleep_for(loop, std::min(left, kInterruptDelay)));
    interval = std::min(interval + interval / 2, options.max_interval);
  }
}

}  // namespace terrace::cluster
