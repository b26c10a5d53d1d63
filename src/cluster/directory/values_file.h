// Edits the text of cluster.tfvars, and keeps its comments and layout.
#pragma once

#include <optional>
#include <string>

namespace terrace::cluster {

// Returns the expression that the text gives a variable, or nullopt if it sets none.
std::optional<std::string> written_value(const std::string& text, const std::string& name);

// Replaces the variable's expression, or else the commented line that shows its default, or else adds a line.
std::string with_value(const std::string& text, const std::string& name, const std::string& expression);

// Adds `entry`, such as "shop = {}", to the text of an object. Returns nullopt if that is not in braces.
std::optional<std::string> with_entry(const std::string& object, const std::string& entry);

}  // namespace terrace::cluster
