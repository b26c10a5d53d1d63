// Sends the input of a run to its node, one page at a time. The command starts only when all of it is there.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include "cluster/apps/apps.h"
#include "cluster/apps/leader_answer.h"
#include "records/apps/run_input.h"
#include "records/apps/runs.h"

namespace terrace::cluster {

// Fails if the input is over the limit.
Status<> check_input_size(uint64_t bytes);

class InputDelivery {
 public:
  // Returns up to so many bytes, as far as they arrive within a moment, or nullopt at the end. An error's message is
  // the system's reason.
  using Source = std::function<Result<std::optional<std::string>>(size_t)>;

  // `total` is only for the progress.
  InputDelivery(Apps& apps, Source source, std::optional<uint64_t> total)
      : apps_(apps), source_(std::move(source)), total_(total) {}

  // Waits for the task, sends all input, and starts the command. After kRefused the command has not run, and never
  // will. After any other error it may run, with all input.
  Status<> deliver(const Run& run);
  // After the run's end, deletes the input. If the task has succeeded, fails unless it has read from its input.
  Status<> conclude(const Run& run);

 private:
  Status<> send_all(const Run& requested);
  Result<std::string> read_page();
  Result<InputAnswer> ask_once(const Run& run, InputRequest::Step step, const std::string& page);
  // Repeats the request for up to `timeout`, unless its outcome is known.
  Result<InputAnswer> ask(const Run& run, InputRequest::Step step, const std::string& page, Duration timeout);
  Failure<Error> give_up(const Run& run, const Error& cause);

  Apps& apps_;
  Source source_;
  std::optional<uint64_t> total_;
  Asking asking_{"a receipt for the input"};
  uint64_t position_ = 0;
  bool has_ended_ = false;    // the source
  bool is_in_doubt_ = false;  // an attempt of the last request may have had its effect unseen
};

}  // namespace terrace::cluster
