// Recognizes secret://KEY. Only the whole value of a service's variable is filled in. Anywhere else, a reference would
// become a password that everybody knows.
#pragma once

#include <string>
#include <string_view>

#include <nlohmann/json.hpp>

#include "compose/problems.h"
#include "compose/warnings.h"

namespace terrace::compose {

// Returns the KEY of a value "secret://KEY", or an empty string.
std::string secret_of_variable(const nlohmann::json& value);

// Returns whether the whole text is meant as a reference, even as an invalid one.
bool is_reference(std::string_view text);
// Returns whether a word of the text begins with secret://. Other programs have such words as $secret://.
bool has_reference(std::string_view text);

// Adds a problem for each string below `value` that has a reference. The problems show no value.
void refuse_references(const std::string& owner, const std::string& place, const nlohmann::json& value,
                       Problems& problems);

// Files may have the references of other programs, so they only get this.
inline constexpr Cause kUnfilledReference = {
    Weight::kBreaks,
    "{who} {has|have} secret://, which terrace does not fill in there. If it stands for a password, write that in its "
    "place, and keep the whole text in a secret."};

// What a value lacks if a variable's reference is only a part of it.
inline constexpr std::string_view kWholeReference = " as a whole value, because it is a secret:// reference";
inline constexpr const char* kReferenceAdvice =
    "Only the whole value of a service's variable can be secret://KEY, with a key of letters, digits, dots, hyphens "
    "and "
    "underscores. For a URL or a file with a password, store all of it as the secret.";

}  // namespace terrace::compose
