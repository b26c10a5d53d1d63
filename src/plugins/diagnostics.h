// Decodes the diagnostics and attribute paths in the responses of external providers.
#pragma once

#include <string>
#include <string_view>

#include "diag/diagnostic.h"
#include "lang/path.h"

namespace terrace::plugins {

// Decodes an attribute path.
lang::Path read_path(std::string_view message);

// Decodes one diagnostic. Appends the name of its argument, unless the text already contains it.
Diagnostic read_diagnostic(std::string_view message);

// Decodes every diagnostic in `field` of a response.
Diagnostics read_diagnostics(std::string_view response, int field);

// Returns the error for a provider that sent `what`.
Diagnostics invalid_response(const std::string& provider, const std::string& what);

// Redacts the sensitive parts of `value` from the diagnostics, because a provider may quote its input.
void hide_secrets(Diagnostics& diagnostics, const lang::Value& value);

}  // namespace terrace::plugins
