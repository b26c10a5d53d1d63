// A fault in a node's configuration.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "diag/diagnostic.h"

namespace terrace::cluster::node_config {

struct Place {
  std::string path;       // on the node; empty for the Ignition document itself
  size_t line = 0;        // from 1; 0 for the whole file
  std::string mark = {};  // for a file that is merged from several sources: a text that the line has
};

struct Problem {
  Severity severity;
  std::string summary;
  Place place;
  std::string text;  // the cause, then what to do
};

// Collects the problems of one kind of file.
class Problems {
 public:
  Problems(std::vector<Problem>& all, std::string error_summary, std::string warning_summary)
      : all_(all), error_summary_(std::move(error_summary)), warning_summary_(std::move(warning_summary)) {}

  void error(const Place& place, std::string text) { add(true, place, std::move(text)); }
  void warning(const Place& place, std::string text) { add(false, place, std::move(text)); }
  void add(bool is_error, const Place& place, std::string text) {
    all_.push_back({is_error ? Severity::kError : Severity::kWarning, is_error ? error_summary_ : warning_summary_,
                    place, std::move(text)});
  }

 private:
  std::vector<Problem>& all_;
  std::string error_summary_;
  std::string warning_summary_;
};

}  // namespace terrace::cluster::node_config
