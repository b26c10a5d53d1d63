// Delivers the output of a run byte for byte, one page at a time, or knows that it has not.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include "cluster/apps/apps.h"
#include "cluster/apps/leader_answer.h"
#include "records/apps/run_output.h"
#include "records/apps/runs.h"

namespace terrace::cluster {

class OutputDelivery {
 public:
  // An error's message is the system's reason.
  using Sink = std::function<Status<>(const OutputPiece&)>;

  OutputDelivery(Apps& apps, Sink sink) : apps_(apps), sink_(std::move(sink)) {}

  // Delivers what is new. For a run that has ended, that is all the rest. Fails with kRefused if output is lost while
  // the run is active.
  Status<> deliver(const Run& run);
  // After the run's end, fails unless all its output is known to be delivered.
  Status<> verdict(const Run& run) const;

 private:
  Status<> deliver_pages(const Run& run);
  Result<OutputPage> next_page(const Run& run);
  // Returns false after a loss.
  bool write(const OutputPiece& piece);

  Apps& apps_;
  Sink sink_;
  Asking asking_{"the output"};
  uint64_t position_ = 0;
  uint64_t delivered_ = 0;  // bytes of standard output
  bool is_whole_ = false;
  std::optional<std::string> loss_;
};

}  // namespace terrace::cluster
