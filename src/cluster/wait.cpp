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

void pause(Loop& loop, Reporter& reporter, Duration length) {
  for (Duration left = length; left > Duration{0} && reporter.check_interrupt().ok(); left -= kInterruptDelay)
    loop.run(sleep_for(loop, std::min(left, kInterruptDelay)));
}

Status<> wait_until(Loop& loop, Reporter& reporter, const WaitOptions& options,
                    const std::function<Result<Poll>()>& probe) {
  Duration progress = loop.clock().monotonic();
  Duration interval = options.interval;
  while (true) {
    if (const Status<> goes_on = reporter.check_interrupt(); !goes_on.ok())
      return Failure{options.interrupted.value_or(goes_on.error())};
    const Poll poll = TRY(probe());
    if (poll == Poll::kDone) return {};
    if (poll == Poll::kProgress) {
      progress = loop.clock().monotonic();
      interval = options.interval;
    } else if (loop.clock().monotonic() - progress >= options.timeout) {
      return Failure{options.timed_out};
    }
    pause(loop, reporter, std::min(interval, options.timeout - (loop.clock().monotonic() - progress)));
    interval = std::min(interval + interval / 2, options.max_interval);
  }
}

}  // namespace terrace::cluster
