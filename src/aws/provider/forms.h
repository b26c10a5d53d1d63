// Text formats of arguments, named by is= in a table. A format is a regular expression or a function.
#pragma once

#include <string>
#include <string_view>

namespace terrace::aws {

struct Form {
  const char* name;
  const char* rule;  // "It must ..."
  const char* pattern;
  bool (*holds)(const std::string& text) = nullptr;
};

const Form* form_named(std::string_view name);  // null for an unknown name
bool is_of(const Form& form, const std::string& text);

// Returns the network of a CIDR block ("10.0.0.0/16" for "10.0.1.0/16"), or "" if it is not of that address family.
std::string network_of(const std::string& text, int family);

}  // namespace terrace::aws
