// How an operation talks to its operator. The command line has one for text and JSON, and tests have their own.
#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <vector>
#include "base/result.h"

namespace terrace::cluster {

struct Question {
  std::string operation;  // "Roll", as in "Roll cancelled"
  std::string text;
  std::string detail = {};        // sentences
  std::string cluster_name = {};  // if set, it is the answer in place of "yes"
};

class Reporter {
 public:
  virtual ~Reporter() = default;
  // Reports a step, as a line of JSON or as text. Either may be null or empty.
  virtual void event(const nlohmann::ordered_json& json, const std::string& text) = 0;
  // Only for text. The first row is the heading.
  virtual void table(std::vector<std::vector<std::string>> rows) = 0;
  // Says what the operation is waiting for.
  virtual void progress(const std::string& text) = 0;
  virtual void warn(const std::string& summary, const std::string& detail) = 0;
  // Fails with kRefused unless the operator agrees.
  virtual Status<> confirm(const Question& question) = 0;
  // Fails with kInterrupted after Ctrl-C or SIGTERM. An operation asks before each change.
  virtual Status<> check_interrupt() = 0;
};

}  // namespace terrace::cluster
