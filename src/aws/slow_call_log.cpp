#include "aws/slow_call_log.h"

#include <utility>

#include <fmt/format.h>

namespace terrace::aws {

struct SlowCallLog::Call {
  Log& log;
  std::string service;
  int attempt = 1;
  std::string reason;
  bool is_long = false;
  bool is_over = false;

  void log_wait() const {
    log.waiting(
        fmt::format("waiting for AWS ({}), attempt {}{}", service, attempt, reason.empty() ? "" : ": " + reason));
  }

  static Task<void> watch(Loop& loop, std::shared_ptr<Call> call) {
    constexpr Duration kShort = std::chrono::seconds(2);
    Loop::Sleep pause = loop.sleep(kShort);
    co_await pause;
    if (call->is_over) co_return;
    call->is_long = true;
    call->log_wait();
  }
};

SlowCallLog::SlowCallLog(Loop& loop, Log& log, std::string service) {
  if (!log.enabled(LogLevel::kWarn)) return;
  call_ = std::make_shared<Call>(Call{log, std::move(service), 1, {}});
  loop.spawn(Call::watch(loop, call_));
}

SlowCallLog::~SlowCallLog() {
  if (!call_) return;
  call_->is_over = true;
  if (call_->is_long) call_->log.done_waiting(fmt::format("done waiting for AWS ({})", call_->service));
}

void SlowCallLog::try_again(int attempt, std::string reason) {
  if (!call_) return;
  call_->attempt = attempt;
  call_->reason = std::move(reason);
  if (call_->is_long) call_->log_wait();
}

}  // namespace terrace::aws
