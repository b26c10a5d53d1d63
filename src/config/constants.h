// The values of a module that are known before evaluation: its `const` variables and the locals derived from them. The
// loader needs them to resolve a `source` that refers to them. Internal to the loader.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>

#include "config/module.h"
#include "lang/value.h"

namespace terrace::config {

class Constants {
 public:
  // Returns the value passed for a variable, or nullopt to use its default.
  using Passed = std::function<std::optional<lang::Value>(const Module&, const Variable&)>;
  Constants(const Module& module, const Passed& passed);

  // Returns nullopt if the expression refers to anything that is not constant.
  std::optional<lang::Value> evaluate(const hcl::Expression& expression) const;
  // Returns a key that distinguishes modules loaded from one directory; empty if there are no const variables.
  std::string text() const;

 private:
  class Names;
  const Module& module_;
  std::map<std::string, lang::Value> variables_;
  mutable std::map<std::string, std::optional<lang::Value>> locals_;  // nullopt: not constant, or being evaluated
};

}  // namespace terrace::config
