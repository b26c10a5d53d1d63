// Substitutes variables by Compose's rules: $NAME, ${NAME}, ${NAME:-default}, ${NAME-default}, ${NAME:+other},
// ${NAME+other}, ${NAME:?message} and ${NAME?message}. $$ stands for $, and a $ before anything else stays.
//
// An unset variable is an error only if its value would be deployed. So it leaves a gap in the text, which is looked
// for after overrides and profiles have been applied.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "compose/budget.h"

namespace terrace::compose {

// Returns the value of a variable, or null if it is unset.
using Lookup = std::function<const std::string*(const std::string& name)>;

// The error completes "The application needs": "${TAG}: set it in .env". A secret:// reference that is not the whole
// value leaves a gap, too. With `is_pair`, the text is NAME=VALUE.
Result<std::string, std::string> interpolate(std::string_view text, const Lookup& lookup, Budget& budget,
                                             bool is_pair = false);

// Doubles each $ in the strings of a value, for a reader that substitutes variables.
void escape_dollars(nlohmann::json& value);

// Returns a gap that stands for `need`, such as "${TAG}".
std::string gap_for(std::string_view need);
// Returns what the first gap of `text` stands for.
std::optional<std::string> first_gap(std::string_view text);

}  // namespace terrace::compose
