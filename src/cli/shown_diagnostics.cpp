#include "cli/shown_diagnostics.h"

#include <algorithm>
#include <filesystem>

#include "base/message_secrets.h"
#include "cli/flags.h"

namespace terrace::cli {

namespace {

// Such an argument is no secret, also after an empty value, as in "-var a= worker".
bool names_file_or_stack(const std::string& argument) {
  std::error_code error;
  return std::filesystem::exists(Flags::placed_path(argument), error) ||
         std::filesystem::exists("stacks/" + argument, error);
}

}  // namespace

Diagnostics without_secrets(Diagnostics diagnostics, const std::vector<std::string>& arguments) {
  if (diagnostics.items().empty()) return diagnostics;
  std::vector<std::string> typed = arguments;
  std::ranges::replace_if(typed, names_file_or_stack, std::string());
  for (Diagnostic& diagnostic : diagnostics.items()) {
    for (std::string* text : {&diagnostic.summary, &diagnostic.detail})
      *text = without_url_passwords(without_typed_values(std::move(*text), typed));
  }
  return diagnostics;
}

std::string after_earlier_changes(std::string detail) {
  const std::size_t claim = detail.find("Nothing was changed");
  if (claim != std::string::npos) detail.insert(claim + std::string_view("Nothing").size(), " more");
  return detail;
}

}  // namespace terrace::cli
