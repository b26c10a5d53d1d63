// What the values of DNS records mean.
#pragma once

#include <string>
#include "base/text.h"

namespace terrace::aws {

// Returns a record's value, or the name that it is an alias of, in a form that can be compared.
inline std::string comparable_target(const std::string& target) {
  std::string plain = ascii_lower(target);
  if (plain.size() > 1 && plain.back() == '.') plain.pop_back();
  return plain.starts_with("dualstack.") ? plain.substr(plain.find('.') + 1) : plain;
}

inline bool is_acm_validation(const std::string& type, const std::string& value) {
  return type == "CNAME" && value.find(".acm-validations.") != std::string::npos;
}

}  // namespace terrace::aws
