// The variables of a stored version: ${NAME} in its strings, and the env files that set them. These are the rules of
// app/compat/compose.h, which differ from those of Compose in compose/.
#pragma once

#include <string>

#include "base/result.h"
#include "compose/budget.h"
#include "compose/source.h"

namespace terrace::inline app {

// Parses the NAME=VALUE lines of an env file, with quotes, comments and "export". A value may use `known`
// variables and those of earlier lines. The error names the line.
Result<Variables> read_env_file(const std::string& text, const Variables& known, compose::Budget& budget);

// Substitutes the variables in `text`: $NAME, ${NAME}, ${NAME:-default}, ${NAME-default}, ${NAME:+other},
// ${NAME+other}, ${NAME:?message}, ${NAME?message}; $$ stands for $. The error names the unset variable: "${TAG}".
Result<std::string> with_variables(const std::string& text, const Variables& variables, compose::Budget& budget);

}  // namespace terrace::inline app
