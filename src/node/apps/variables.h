// The variables of a Compose file: ${NAME} in its texts, and the files that give them values.
#pragma once

#include <map>
#include <string>

#include "base/result.h"

namespace terrace::node {

using Variables = std::map<std::string, std::string>;

// The NAME=VALUE lines of an .env file, with quotes, comments and "export" as Compose reads them. A value may use
// `known` variables and those before it. The error names the line.
Result<Variables, std::string> read_env_file(const std::string& text, const Variables& known);

// `text` with its variables put in: $NAME, ${NAME}, ${NAME:-default}, ${NAME-default}, ${NAME:+other}, ${NAME+other},
// ${NAME:?message}, ${NAME?message}; $$ stands for $. The error names the variable without a value: "${TAG}".
Result<std::string, std::string> with_variables(const std::string& text, const Variables& variables);

}  // namespace terrace::node
