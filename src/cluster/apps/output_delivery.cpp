#include "cluster/apps/output_delivery.h"

#include <fmt/format.h>
#include <algorithm>

namespace terrace::cluster {

namespace {

constexpr Duration kOutputPatience = std::chrono::minutes(5);  // for a node that reboots, or a new leader
constexpr Duration kOutputRetryInterval = std::chrono::seconds(2);

std::string outcome_sentence(const Run& run) {
  if (run.is_active())
    return fmt::format("The run {} continues. To see its result, run \"terrace apps status {}\".", run.id, run.app);
  return run.exit_code ? fmt::format("The task has exited with {}.", *run.exit_code) : "The task has not finished.";
}

}  // namespace

Status<> OutputDelivery::deliver(const Run& run) {
  const bool has_started =
      run.state == RunState::kRunning || run.exit_code || (!run.is_active() && !run.instance.empty());
  if (!has_started || is_whole_) return {};
  TRY(deliver_pages(run));
  return loss_ && run.is_active() ? verdict(run) : Status<>();
}

Status<> OutputDelivery::verdict(const Run& run) const {
  if (!loss_) return {};
  return refuse("The output is incomplete", fmt::format("Standard output ends after {}. {}\n\n{}",
                                                        count_text(delivered_, "byte"), *loss_, outcome_sentence(run)));
}

// An error that may pass becomes a page.
Result<OutputPage> OutputDelivery::next_page(const Run& run) {
  const OutputRequest request{run.id, position_, true};
  Result<OutputPage> page = ask_leader(apps_, asking_, kOutputRequest.of(run.app), request, kOutputPage.of(run.app));
  if (page.ok() || page.error().code == Error::kInterrupted) return page;
  const bool lasts = needs_operator(page.error());
  return OutputPage{lasts ? OutputPage::Rest::kLost : OutputPage::Rest::kUnreachable, sentences_of(page.error())};
}

Status<> OutputDelivery::deliver_pages(const Run& run) {
  using enum OutputPage::Rest;
  Duration progress = apps_.cluster.now();
  while (true) {
    const OutputPage page = TRY(next_page(run));
    if (!std::ranges::all_of(page.pieces, [&](const OutputPiece& piece) { return write(piece); })) return {};
    if (!page.pieces.empty()) {
      position_ = page.next;
      progress = apps_.cluster.now();
    }
    if (page.rest == kMore) continue;
    is_whole_ = page.rest == kNothing;
    if (is_whole_) return {};
    const bool may_pass = page.rest == kNotYet || page.rest == kUnreachable;
    if (page.rest == kUnreachable && run.state != RunState::kLost)
      apps_.reporter.note_once("Waiting for the output. " + page.why);
    if (may_pass && run.is_active()) return {};
    // A run without an exit code fails anyway.
    if (!may_pass || !run.exit_code || apps_.cluster.now() - progress >= kOutputPatience) {
      loss_ = page.rest == kNotYet ? "The task's container has not stopped." : page.why;
      return {};
    }
    pause(apps_.cluster.loop, apps_.reporter, kOutputRetryInterval);
  }
}

bool OutputDelivery::write(const OutputPiece& piece) {
  const Status<> written = sink_(piece);
  if (!written.ok()) {
    loss_ = fmt::format("The next bytes could not all be written: {}.", written.error().message);
  } else if (!piece.is_error) {
    delivered_ += piece.bytes.size();
  }
  return written.ok();
}

}  // namespace terrace::cluster
