// The variables of a Compose file: ${NAME} in its strings, and the env files that set them.
#pragma once

#include <map>
#include <string>

#include "base/result.h"

namespace terrace::node {

using Variables = std::map<std::string, std::string>;

// Parses the NAME=VALUE lines of an env file, with quotes, comments and "export" as in Compose. A value may use `known`
// variables and those of earlier lines. The error names the line.
Result<Variables, std::string> read_env_file(const std::string& text, const Variables& known);

// Substitutes the variables in `text`: $NAME, ${NAME}, ${NAME:-default}, ${NAME-default}, ${NAME:+other},
// ${NAME+other}, ${NAME:?message}, ${NAME?message}; $$ stands for $. The error names the unset variable: "${TAG}".
Result<std::string, std::string> with_variables(const std::string& text, const Variables& variables);

}  // namespace terrace::node
