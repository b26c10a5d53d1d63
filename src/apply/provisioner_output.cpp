#include "apply/provisioner_output.h"

#include <fmt/format.h>

namespace terrace::apply {

namespace {

constexpr std::size_t kShown = 8192;

}  // namespace

std::string hidden_because(lang::Marks marks) {
  const bool sensitive = any(marks & lang::Marks::kSensitive);
  const bool ephemeral = any(marks & lang::Marks::kEphemeral);
  if (!sensitive && !ephemeral) return "";
  return fmt::format("(output suppressed due to {} value in config)", sensitive && ephemeral ? "sensitive, ephemeral"
                                                                      : sensitive            ? "sensitive"
                                                                                             : "ephemeral");
}

void ProvisionerOutput::add(std::string_view text) {
  written_ += text;
  if (written_.size() > 2 * kShown) written_.erase(0, written_.size() - kShown);
  for (const char c : text) {
    if (c == '\n')
      end_line();
    else
      line_ += c;
  }
}

void ProvisionerOutput::end_line() {
  line_.erase(line_.find_last_not_of(" \t\r") + 1);
  print_(hidden_.empty() ? line_ : hidden_);
  line_.clear();
}

std::string ProvisionerOutput::end() {
  if (!line_.empty()) end_line();
  if (written_.size() > kShown) written_.erase(0, written_.size() - kShown);
  return std::move(written_);
}

}  // namespace terrace::apply
