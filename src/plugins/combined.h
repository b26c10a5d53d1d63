// Combines a built-in provider and an external one of the same source.
#pragma once

#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "schema/provider.h"

namespace terrace::plugins {

using TypeName = std::pair<lang::ResourceMode, std::string>;

// An argument or block in the built-in schema that only the external provider implements.
struct ExternalArgument {
  std::string type;  // of a resource; empty for the provider block
  std::string name;
  std::vector<std::string> values = {};  // of a provider argument: those that only the external one accepts
};

// Returns true unless `value` and everything in it is known to be null, empty or false.
bool may_be_set(const lang::Value& value);

// What the external provider serves although it is built in.
struct Division {
  std::set<TypeName> types;
  std::vector<ExternalArgument> arguments;  // it creates and updates the objects that set one of these
};

// Returns a provider with the types of `built_in`, plus those that only `external` has. `external` is configured when
// it is first used.
std::unique_ptr<schema::Provider> combine(std::unique_ptr<schema::Provider> built_in,
                                          std::unique_ptr<schema::Provider> external, Division division);

}  // namespace terrace::plugins
