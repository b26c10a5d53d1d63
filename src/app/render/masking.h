// Hides passwords in what `terrace apps check` and a dry run print.
#pragma once

#include <set>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "app/composition.h"

namespace terrace::inline app {

// Replaces each password in these Compose documents with "<secret N>". Equal passwords get the same number. One
// that a variable's name, a flag or a URL has given away is hidden in all other texts, too, as are the `known` ones.
void mask_passwords(const std::vector<nlohmann::json*>& documents, const std::set<std::string>& known);

// Convert to and from AppVersion::passwords. That gets only those of the `known` ones that the version has.
std::set<std::string> passwords_to_store(const Composition& composition, const std::set<std::string>& known);
std::set<std::string> stored_passwords(const AppVersion& version);

}  // namespace terrace::inline app
