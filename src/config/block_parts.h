// What the readers of blocks share: arguments that are constants, references that are not evaluated, rules, and names
// that are there twice. Internal to the loader.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "config/module.h"
#include "diag/diagnostic.h"
#include "hcl/ast.h"
#include "lang/value.h"

namespace terrace::config {

// Set `out` where the block has the argument and it is a constant of the type.
void set_string(const hcl::BodyContent& content, const char* name, std::string& out, Diagnostics& diagnostics);
// True when the block has the argument.
bool set_bool(const hcl::BodyContent& content, const char* name, bool& out, Diagnostics& diagnostics);

// A reference that needs no evaluation, such as aws_vpc.main["a"]. JSON writes it as a string; native syntax does so
// only in old configurations, where `quoted` allows it.
std::optional<hcl::Traversal> static_reference(const hcl::Expression& expression, bool quoted,
                                               Diagnostics& diagnostics);
// A list of them, such as depends_on.
std::vector<hcl::Traversal> static_references(const hcl::Attribute& attribute, Diagnostics& diagnostics);
// An expression that is not evaluated as it stands, such as an address with keys: JSON has it as a string.
const hcl::Expression& unquoted(Module& module, const hcl::Expression& expression, Diagnostics& diagnostics);
std::optional<ProviderReference> provider_reference(const hcl::Expression& expression, Diagnostics& diagnostics);

// `{ aws = aws.west }` of a call's `providers`: the module's names to the caller's. `ranges` is given their places.
std::map<std::string, ProviderReference> provider_map(const hcl::Attribute& attribute, Diagnostics& diagnostics,
                                                      std::map<std::string, SourceRange>* ranges = nullptr);

// Reports the arguments and blocks of `reserved` that `block` has.
void reject_reserved(const hcl::Block& block, const hcl::BodySchema& reserved, Diagnostics& diagnostics);

// A `validation`, `precondition`, `postcondition` or `assert` block.
std::optional<CheckRule> read_rule(const hcl::Block& block, Diagnostics& diagnostics);

// The parts of the error about a duplicate that depend on the kind of block.
struct DuplicateWording {
  const char* what;   // "module call"
  const char* verb;   // "declared"
  const char* names;  // "Module names"
};
void say_duplicate(const SourceRange& first, const DuplicateWording& wording, const std::string& detail_name,
                   const SourceRange& range, Diagnostics& diagnostics);
// Does `map` have the key already? Then that is an error at `range`.
template <typename Map>
bool is_duplicate(const Map& map, const std::string& key, const DuplicateWording& wording,
                  const std::string& detail_name, const SourceRange& range, Diagnostics& diagnostics) {
  auto found = map.find(key);
  if (found == map.end()) return false;
  say_duplicate(found->second.range, wording, detail_name, range, diagnostics);
  return true;
}

}  // namespace terrace::config
