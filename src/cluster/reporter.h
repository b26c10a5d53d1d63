// How an operation talks to its operator. The command line has one for text and JSON, and tests have their own.
#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <vector>
#include "base/task.h"
#include "base/try.h"
#include "diag/diagnostic.h"

namespace terrace::cluster {

// For a step that has reported its own errors.
inline Status<> shown_unless(bool is_ok) {
  return is_ok ? Status<>() : fail_with(Error::kShown, "");
}

struct Question {
  std::string operation;  // "Roll", as in "Roll cancelled"
  std::string text;
  std::string detail = {};        // sentences
  std::string cluster_name = {};  // if set, it is the answer in place of "yes"
};

class Reporter {
 public:
  virtual ~Reporter() = default;
  // Reports a step, as a line of JSON or as text. Either may be null or empty. The last line break may be missing.
  virtual void event(const nlohmann::ordered_json& json, const std::string& text) = 0;
  // Only for text. The first row is the heading.
  virtual void table(std::vector<std::vector<std::string>> rows) = 0;
  // Says what the operation is waiting for. An empty text ends that.
  virtual void progress(const std::string& text) = 0;
  // Sentences that are no part of the result. They go to standard error.
  enum class Remark : uint8_t { kNote, kNoteOnce, kCaution, kItem };  // kItem is one of a list
  virtual void remark(const std::string& text, Remark kind) = 0;
  // `directory` is the configuration's. kOnce leaves out the causes that the command has reported. So does kAside,
  // which keeps warnings off standard output.
  enum class Show : uint8_t { kAlways, kOnce, kAside };
  virtual void diagnostics(const Diagnostics& diagnostics, const std::string& directory, Show show) = 0;
  // Fails with kRefused unless the operator agrees.
  virtual Status<> confirm(const Question& question) = 0;
  // Fails with kInterrupted after Ctrl-C or SIGTERM. An operation asks before each change.
  virtual Status<> check_interrupt() = 0;
  // Runs a task that changes nothing. A signal drops it, and the call fails with kShown.
  virtual Status<> run_until_signal(Task<bool> task) = 0;

  void say(const std::string& line) { event(nullptr, line); }
  // The same for a line that may be empty.
  void output(const std::string& line) { say(line + "\n"); }
  void note(const std::string& text) { remark(text, Remark::kNote); }
  void note_once(const std::string& text) { remark(text, Remark::kNoteOnce); }
  void caution(const std::string& text) { remark(text, Remark::kCaution); }
  void warn(std::string summary, std::string detail) {
    Diagnostics warning;
    warning.warning(std::move(summary), std::move(detail));
    diagnostics(warning, "", Show::kAlways);
  }
  // Reports diagnostics of the engine. Fails with kShown if they have an error.
  Status<> check(const Diagnostics& found, const std::string& directory = {}) {
    diagnostics(found, directory, Show::kAlways);
    return shown_unless(!found.has_errors());
  }
};

}  // namespace terrace::cluster
