#include "cluster/apps/input_delivery.h"

#include <fmt/format.h>
#include "base/text.h"
#include "cluster/apps/run.h"
#include "docker/task_spec.h"

namespace terrace::cluster {

namespace {

using InputStep = InputRequest::Step;
using InputOutcome = InputAnswer::Outcome;

// The task waits for ten minutes after the last request.
constexpr Duration kInputTimeout = std::chrono::minutes(5);  // for an agent that restarts, or a new leader
constexpr Duration kLongestInputSilence = std::chrono::seconds(30);
constexpr Duration kInputRetryInterval = std::chrono::seconds(2);
constexpr Duration kSignalDelay = std::chrono::milliseconds(50);
constexpr uint64_t kBytesInMegabyte = 1'000'000;

// Docker has no code for a missing mount or program.
Failure<Error> ended_before_input(const Run& run) {
  const bool lacks_probe =
      run.why.find(kProbeFolder) != std::string::npos || run.why.find(kProbeProgram) != std::string::npos;
  if (lacks_probe) return old_agent_for_input("The task's node, or the swarm leader,");
  return refuse("The task has ended before its input was sent", fmt::format("The reason: {}.", run.why));
}

}  // namespace

Status<> check_input_size(uint64_t bytes) {
  if (bytes <= kMaxInputBytes) return {};
  return refuse("The input is over the limit of 1 GB", "Compress it, and let the command unpack it.");
}

Status<> InputDelivery::deliver(const Run& run) {
  const Status<> sent = send_all(run);
  apps_.reporter.progress("");
  if (!sent.ok()) return give_up(run, sent.error());
  const Result<InputAnswer> started = ask(run, InputStep::kStart, "", kInputTimeout);
  if (started.ok() && started->outcome == InputOutcome::kDone) return {};
  if (started.ok() && !is_in_doubt_) return give_up(run, {Error::kRefused, "The command can't start", started->why});
  const std::string doubt = "It may have started, with all input. " + continuation_of(run);
  if (!started.ok()) return fail_with(started.error().code, started.error().message, doubt);
  return fail_with(Error::kTimeout, "The command was not seen to start", started->why + "\n\n" + doubt);
}

Status<> InputDelivery::conclude(const Run& run) {
  if (!run.exit_code) return {};  // Docker deletes it with the task
  const bool must_know = *run.exit_code == 0 && position_ > 0;
  const InputAnswer answer = ask(run, InputStep::kDelete, "", must_know ? kInputTimeout : Duration{0})
                                 .value_or({InputOutcome::kUnreachable, "The check was interrupted."});
  if (!must_know || answer.outcome == InputOutcome::kDone) return {};
  if (answer.outcome == InputOutcome::kUnread)
    return refuse("The command has not read its input",
                  "It has exited with 0 without reading any of it. Check that the command reads standard input.");
  return refuse("Cannot tell whether the command has read its input",
                answer.why + "\n\nIt got all input, and has exited with 0.");
}

Status<> InputDelivery::send_all(const Run& requested) {
  const Run run = TRY(await_task(apps_, requested));
  if (!run.is_active()) return ended_before_input(run);
  while (!has_ended_) {
    apps_.reporter.progress(fmt::format("Sending the input: {}{} MB", position_ / kBytesInMegabyte,
                                        total_ ? fmt::format(" of {}", *total_ / kBytesInMegabyte) : ""));
    const std::string page = TRY(read_page());
    TRY(check_input_size(position_ + page.size()));
    const InputAnswer answer = TRY(ask(run, InputStep::kAppend, page, kInputTimeout));
    if (answer.outcome != InputOutcome::kDone) return refuse("The input can't be sent", answer.why);
    position_ += page.size();
  }
  // Ctrl-C also ends the program that writes to the pipe, which looks like the end of the input.
  pause(apps_.cluster.loop, apps_.reporter, kSignalDelay);
  return apps_.reporter.check_interrupt();
}

Result<std::string> InputDelivery::read_page() {
  const Duration deadline = apps_.cluster.now() + kLongestInputSilence;
  std::string page;
  while (!has_ended_ && page.size() < kInputPage.max_bytes && apps_.cluster.now() < deadline) {
    TRY(apps_.reporter.check_interrupt());
    const Result<std::optional<std::string>> piece = source_(kInputPage.max_bytes - page.size());
    if (!piece.ok()) return refuse("Standard input can't be read", piece.error().message + ".");
    has_ended_ = !piece->has_value();
    if (has_ended_) break;
    if ((*piece)->empty()) pause(apps_.cluster.loop, apps_.reporter, kSignalDelay);
    page += **piece;
  }
  return page;
}

// The swarm leader deletes the page after its answer.
Result<InputAnswer> InputDelivery::ask_once(const Run& run, InputStep step, const std::string& page) {
  const InputRequest request{run.id, step, position_, page.size(), page.empty() ? "" : apps_.cluster.random.uuid()};
  const Record<std::string> record = kInputPage.of(run.app).of(request.page);
  if (!page.empty()) TRY(apps_.run("Sending the input", record.write(apps_.store(), page)));
  Result<InputAnswer> answer = ask_leader(apps_, asking_, kInputRequest.of(run.app), request, kInputAnswer.of(run.app));
  if (!answer.ok() && !page.empty()) (void)apps_.cluster.loop.run(apps_.store().erase(record.key));
  return answer;
}

// Fails only with kInterrupted.
Result<InputAnswer> InputDelivery::ask(const Run& run, InputStep step, const std::string& page, Duration timeout) {
  const Duration deadline = apps_.cluster.now() + timeout;
  is_in_doubt_ = false;
  while (true) {
    TRY(apps_.reporter.check_interrupt());
    const Result<InputAnswer> asked = ask_once(run, step, page);
    if (!asked.ok() && asked.error().code == Error::kInterrupted) return asked;
    const InputAnswer answer =
        asked.ok() ? *asked
                   : InputAnswer{needs_operator(asked.error()) ? InputOutcome::kFailed : InputOutcome::kUnreachable,
                                 sentences_of(asked.error())};
    is_in_doubt_ |= !asked.ok() || answer.outcome == InputOutcome::kUnreachable;
    if (answer.outcome != InputOutcome::kUnreachable || apps_.cluster.now() >= deadline) return answer;
    apps_.reporter.note_once("Waiting for the task's node. " + answer.why);
    pause(apps_.cluster.loop, apps_.reporter, kInputRetryInterval);
  }
}

// Without the cancellation, the task ends by itself when it has waited in vain.
Failure<Error> InputDelivery::give_up(const Run& run, const Error& cause) {
  (void)apps_.send(kAppCancel.of(run.app).of(run.id), CancelRequest{apps_.cluster.who});
  const std::string detail = cause.code == Error::kInterrupted ? "" : std::string(trim(cause.detail));
  return refuse(cause.message, detail + (detail.empty() ? "" : "\n\n") + "The command has not run.");
}

}  // namespace terrace::cluster
