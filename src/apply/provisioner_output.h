// Collects a provisioner's output: prints it line by line, and keeps its tail for error messages.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "lang/value.h"

namespace terrace::apply {

// Returns why the output of a provisioner with these marks is hidden, or an empty string if it may be shown.
std::string hidden_because(lang::Marks marks);

class ProvisionerOutput {
 public:
  // If `hidden` is set, it is printed instead of each line.
  ProvisionerOutput(std::function<void(const std::string&)> print, std::string hidden)
      : print_(std::move(print)), hidden_(std::move(hidden)) {}
  void add(std::string_view text);
  // Prints an unterminated last line, and returns the last 8 KiB of the output.
  std::string end();

 private:
  void end_line();

  std::function<void(const std::string&)> print_;
  std::string hidden_, line_, written_;
};

}  // namespace terrace::apply
