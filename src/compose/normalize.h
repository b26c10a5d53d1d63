// Checks one document of a Compose file against the table of keys, substitutes its variables, and writes every value in
// its long form, so that later steps know one form of each.
#pragma once

#include <string>

#include <nlohmann/json.hpp>

#include "compose/interpolation.h"
#include "compose/problems.h"

namespace terrace::compose {

struct FileContext {
  std::string app;
  std::string file;
  std::string directory;  // where its relative paths start, from the application's folder
  const Lookup& lookup;
  Budget& budget;
  Problems& problems;
};

// An unknown key or an invalid value is a problem, and is left out. At the top level, it throws AppProblem. A value
// with an unset variable stays a string with a gap. A command that is written as one line stays a string, too.
nlohmann::json normalize(const nlohmann::json& document, const FileContext& context);

// Throws AppProblem if `value`, which is at `place`, has a gap.
void require_variables(const std::string& app, const std::string& place, const nlohmann::json& value);
// The same for each gap of a mapping. Removes the members and the entries of lists that have one.
void drop_gaps(const std::string& app, const std::string& place, nlohmann::json& mapping, Problems& problems);

}  // namespace terrace::compose
