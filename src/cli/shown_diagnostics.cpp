#include "cli/shown_diagnostics.h"

#include "base/message_secrets.h"

namespace terrace::cli {

Diagnostics without_secrets(Diagnostics diagnostics, const std::vector<std::string>& arguments) {
  for (Diagnostic& diagnostic : diagnostics.items()) {
    for (std::string* text : {&diagnostic.summary, &diagnostic.detail})
      *text = without_url_passwords(without_typed_values(std::move(*text), arguments));
  }
  return diagnostics;
}

}  // namespace terrace::cli
