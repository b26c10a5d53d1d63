// What a run asks of providers. Commands need this before any provider exists, to find or start the plugins.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "diag/diagnostic.h"
#include "hcl/ast.h"
#include "lang/resource_mode.h"
#include "lang/value.h"

namespace terrace::schema {

// The key of a saved plan's settings under which it records the providers that made it.
inline constexpr const char* kProvidersSetting = "providers";

// Points into the configuration or the state that it describes.
struct TypeUse {
  enum class Kind : uint8_t {
    kConfigured,  // a type or function in the configuration
    kDeclared,    // an entry of required_providers, or a provider block
    kStored,      // a type in the state
    kSavedPlan,   // has only `text`
  };

  std::string source;  // "registry.terraform.io/hashicorp/aws"
  std::string type;    // empty for the provider itself; "name()" for a function
  lang::ResourceMode mode = lang::ResourceMode::kManaged;
  SourceRange range;  // invalid for an object that is only in the state
  Kind kind = Kind::kConfigured;
  std::string text = {};  // kDeclared: the version constraints; kSavedPlan: the value of kProvidersSetting
  std::vector<const hcl::Body*> bodies = {};   // of the resources or of the provider block
  std::vector<lang::Value> instances = {};     // the arguments of all instances, if they were evaluated
  std::vector<std::string_view> objects = {};  // kStored: the attributes of each object, as JSON
  int64_t schema_version = 0;                  // kStored: the highest one
};

}  // namespace terrace::schema
