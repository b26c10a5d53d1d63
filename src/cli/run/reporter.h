// Prints what an operation of src/cluster reports, and asks its questions.
#pragma once

#include <optional>
#include "cli/activity.h"
#include "cluster/reporter.h"

namespace terrace::cli {

// With `json`, standard output has only the events' lines of JSON.
class TerminalReporter final : public cluster::Reporter {
 public:
  TerminalReporter(Context& context, bool json) : context_(context), json_(json) {}

  void event(const nlohmann::ordered_json& json, const std::string& text) override;
  void table(std::vector<std::vector<std::string>> rows) override;
  void progress(const std::string& text) override;
  void remark(const std::string& text, Remark kind) override;
  void diagnostics(const Diagnostics& diagnostics, const std::string& directory, Show show) override;
  Status<> confirm(const cluster::Question& question) override;
  Status<> check_interrupt() override;
  Status<> run_until_signal(Task<bool> task) override;

 private:
  Context& context_;
  bool json_;
  std::optional<Doing> doing_;
};

}  // namespace terrace::cli
