// The syntax of values in systemd's units.
#pragma once

#include <optional>
#include <string>
#include <vector>

namespace terrace::cluster::node_config {

// Splits a command or a list of variables at spaces outside of quotes. Returns nothing if a quote is not closed.
std::optional<std::vector<std::string>> unquoted_words(const std::string& value);
// Returns the first specifier that systemd does not know, such as "%F", or an empty string.
std::string unknown_specifier(const std::string& value);
std::optional<bool> boolean_of(const std::string& value);
bool is_time_span(const std::string& value);
// Returns whether OnCalendar accepts the value. Any name passes as a time zone.
bool is_calendar(const std::string& value);
// Returns the name, without its type, that a unit for this path must have.
std::string escaped_path(const std::string& path);

}  // namespace terrace::cluster::node_config
