// Delivers the output of a run byte for byte, one page at a time, or knows that it has not.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include "cluster/apps/leader_answer.h"
#include "cluster/apps/logs.h"
#include "records/run_output.h"

namespace terrace::cluster {

class OutputDelivery {
 public:
  // An error's message is the system's reason.
  using Sink = std::function<Status<>(const OutputPiece&)>;

  // `sources` are for older agents, which have only lines of logs.
  OutputDelivery(Apps& apps, LogSources sources, Sink sink)
      : apps_(apps), sources_(std::move(sources)), sink_(std::move(sink)) {}

  // Delivers what is new. For a run that has ended, that is all the rest. Fails with kRefused if output is lost while
  // the run is active.
  Status<> deliver(const Run& run);
  // After the run's end, fails unless all its output is known to be delivered. For an older agent's short text, it
  // only warns that the streams are mixed.
  Status<> verdict(const Run& run) const;

 private:
  Status<> deliver_pages(const Run& run);
  Status<> deliver_lines(const Run& run);
  Result<OutputPage> next_page(const Run& run);
  // Returns false after a loss.
  bool write(const OutputPiece& piece);

  Apps& apps_;
  LogSources sources_;
  Sink sink_;
  Asking asking_{"the output"};
  uint64_t position_ = 0;
  uint64_t delivered_ = 0;  // bytes of standard output
  bool is_whole_ = false;
  std::optional<LogReader> lines_;
  std::string doubt_;       // why there are only lines
  uint64_t log_bytes_ = 0;  // the most that those take in Docker's log
  bool has_changed_bytes_ = false;
  std::optional<std::string> loss_;
};

}  // namespace terrace::cluster
