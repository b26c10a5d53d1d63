// A provider type that a run uses. Commands need these before any provider exists, to find or start the plugins.
#pragma once

#include <string>

#include "diag/diagnostic.h"
#include "lang/resource_mode.h"

namespace terrace::schema {

struct TypeUse {
  std::string source;  // "registry.terraform.io/hashicorp/aws"
  std::string type;    // empty if the provider is only configured; "name()" for a function
  lang::ResourceMode mode = lang::ResourceMode::kManaged;
  SourceRange range;  // invalid for an object that is only in the state
};

}  // namespace terrace::schema
