// The text output of an apply: its progress and its summary.
#pragma once

#include <string>

#include "apply/apply.h"
#include "cli/context.h"

namespace terrace::cli {

// Prints a line for each event of an apply. `prefix`, the stack's name, goes before every address.
class ApplyPrinter : public apply::Observer {
 public:
  ApplyPrinter(Context& context, std::string prefix = {}) : context_(context), prefix_(std::move(prefix)) {}
  void imported(const std::string& address, const std::string& id) override;
  void started(const Event& event) override;
  void still_running(const Event& event) override;
  void completed(const Event& event) override;
  void failed(const Event& event) override;
  void provisioning(const std::string& address, const std::string& provisioner) override;
  void provisioner_said(const std::string& address, const std::string& provisioner, const std::string& line) override;

 protected:
  // Prints one line, which includes its line break.
  virtual void print(const std::string& line) { context_.print(line); }
  Context& context_;

 private:
  std::string subject(const Event& event) const;
  std::string prefix_;
};

// Returns "Apply complete! Resources: 1 added, 0 changed, 0 destroyed."
std::string apply_summary(const apply::ApplyResult& result, bool destroy);

// Formats each output as `name = value`, as `terrace output` prints it. Sensitive values are hidden.
std::string outputs_text(const state::State& state, Context& context);

}  // namespace terrace::cli
