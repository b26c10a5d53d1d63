// Reads HCL 1, the language of Terraform's CLI configuration, in its native and its JSON form. Unlike HCL 2, it allows
// quoted names, has no expressions, and does not tell a block from an object.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace terrace::modules {

// `a "b" { c = 1 }` and `a = { b = { c = 1 } }` are the same: the setting a has the child b, which has the child c.
struct Setting {
  std::string name;               // empty for an element of a list
  std::string place;              // "FILE line 3"
  std::string text;               // of a string, a number or a bool
  std::vector<Setting> children;  // in their order; a list of objects counts as a repeated name

  // Returns the last child of this name, or an empty setting.
  const Setting& operator[](std::string_view wanted) const;
  std::vector<std::string> texts() const;  // of a list
};

// Returns the file as a setting without a name. The error names the place.
Result<Setting, std::string> parse_hcl1(std::string_view text, const std::string& path);

}  // namespace terrace::modules
