// A configuration as it is written: modules with their variables, locals, outputs, calls, providers and resources. Made
// by load_configuration; evaluation, planning and the commands read it.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/file_system.h"
#include "base/rarely_set.h"
#include "base/text.h"
#include "config/provisioner.h"
#include "diag/diagnostic.h"
#include "hcl/ast.h"
#include "lang/resource_mode.h"
#include "lang/type_constraint.h"

namespace terrace::config {

using lang::ResourceMode;

// `validation`, `precondition` and `postcondition` blocks.
struct CheckRule {
  const hcl::Expression* condition = nullptr;
  const hcl::Expression* error_message = nullptr;
  SourceRange range;
};

struct Variable {
  std::string name;
  std::string description;
  lang::TypeConstraint constraint;
  bool has_type = false;
  std::optional<lang::Value> default_value;  // converted to the type
  bool sensitive = false;
  bool nullable = true;
  bool ephemeral = false;
  bool is_const = false;   // known before the modules are read
  std::string deprecated;  // what to use instead, for who sets it; empty where it is not deprecated
  std::vector<CheckRule> validations;
  SourceRange range;  // of the block's header
};

struct Local {
  std::string name;
  const hcl::Expression* expression = nullptr;
  SourceRange range;
};

struct Output {
  std::string name;
  std::string description;
  const hcl::Expression* expression = nullptr;
  std::optional<lang::TypeConstraint> constraint;
  bool sensitive = false;
  bool ephemeral = false;
  std::string deprecated;  // as of a variable, for who reads it
  std::vector<hcl::Traversal> depends_on;
  std::vector<CheckRule> preconditions;
  SourceRange range;
};

// `aws` or `aws.alias`, as written.
struct ProviderReference {
  std::string name;
  std::string alias;
  SourceRange range;
  std::string text() const { return alias.empty() ? name : name + "." + alias; }
};

struct ProviderConfig {
  std::string name;
  std::string alias;
  const hcl::Body* body = nullptr;
  SourceRange range;
};

struct RequiredProvider {
  std::string name;
  std::string source;                      // in full: registry.terraform.io/hashicorp/aws
  std::string version;                     // constraints_text(); empty where none is written
  std::vector<ProviderReference> aliases;  // configurations that callers of the module have to pass
  SourceRange range;
};

struct Module;

struct ModuleCall {
  std::string name;
  std::string source;
  std::string version;  // constraints, of a module from a registry
  // Where they name `const` variables: the loader makes the texts above of them.
  const hcl::Expression* source_expression = nullptr;
  const hcl::Expression* version_expression = nullptr;
  const hcl::Expression* count = nullptr;
  const hcl::Expression* for_each = nullptr;
  std::vector<hcl::Traversal> depends_on;
  std::map<std::string, ProviderReference> providers;  // the child's name or name.alias to the parent's
  std::map<std::string, SourceRange> provider_ranges;  // of the child's names
  std::map<std::string, hcl::Attribute> arguments;     // the child's variables
  const Module* module = nullptr;                      // null where it could not be loaded
  SourceRange range;
  SourceRange source_range;
};

struct Lifecycle {
  bool create_before_destroy = false;
  bool create_before_destroy_set = false;
  const hcl::Expression* prevent_destroy = nullptr;
  bool destroy = true;  // false: objects leave the state and stay
  bool ignore_all = false;
  std::vector<hcl::Traversal> ignore_changes;  // relative to the resource: the root is an attribute
  std::vector<const hcl::Expression*> replace_triggered_by;
  std::vector<CheckRule> preconditions;
  std::vector<CheckRule> postconditions;
};

struct Resource {
  ResourceMode mode = ResourceMode::kManaged;
  std::string type;
  std::string name;
  const hcl::Expression* count = nullptr;
  const hcl::Expression* for_each = nullptr;
  std::shared_ptr<const ProviderReference> provider;  // as written; otherwise the type's first word
  RarelySet<std::vector<hcl::Traversal>> depends_on;
  RarelySet<Lifecycle> lifecycle;
  RarelySet<std::vector<Provisioner>> provisioners;
  const hcl::Body* body = nullptr;  // with the arguments above, which schema::decode_body leaves out
  RarelySet<std::string> in_check;  // of a data source inside a `check` block: that block's name
  SourceRange range;

  // "aws_vpc.main", "data.aws_ami.flatcar".
  std::string address() const { return concatenated({mode_prefix(mode), type, ".", name}); }
  // The local name of the provider: what `provider` says or what the type begins with.
  ProviderReference provider_reference() const;
};

// A `check` block. A data source inside of it is among the module's resources.
struct Check {
  std::string name;
  std::vector<CheckRule> asserts;
  SourceRange range;
};

// A `moved` block. Both are of the module that the block is in.
struct Moved {
  hcl::Traversal from;
  hcl::Traversal to;
  SourceRange range;
};

// A `removed` block, of what the configuration no longer has.
struct Removed {
  hcl::Traversal from;
  bool destroy = true;  // false: objects leave the state and stay
  SourceRange range;
  std::vector<Provisioner> provisioners;  // all run before an object goes
};

// An `import` block. Its address begins in the module that it is in.
struct Import {
  const hcl::Expression* to = nullptr;  // module.a["x"].aws_vpc.main[each.key]
  std::string resource;                 // the same without keys: module.a.aws_vpc.main
  const hcl::Expression* id = nullptr;  // or the identity
  bool by_identity = false;
  const hcl::Expression* for_each = nullptr;
  std::optional<ProviderReference> provider;
  SourceRange range;
};

struct Backend {
  std::string type;
  const hcl::Body* body = nullptr;
  SourceRange range;
};

// One directory of files. Shared by every call that names it.
struct Module {
  std::string directory;
  std::map<std::string, Variable> variables;
  std::map<std::string, Local> locals;
  std::map<std::string, Output> outputs;
  std::map<std::string, ModuleCall> calls;
  std::map<std::string, Resource> resources;  // by address()
  std::vector<ProviderConfig> providers;
  std::map<std::string, RequiredProvider> required_providers;
  std::map<std::string, Check> checks;
  std::vector<Moved> moved;
  std::vector<Removed> removed;
  std::vector<Import> imports;
  std::optional<Backend> backend;
  SourceRange cloud;                     // of a `cloud` block, which stands in the place of a backend
  std::optional<lang::Value> test_runs;  // the value of `run` in the provider blocks that a test adds

  std::vector<hcl::File> files;
  std::vector<std::unique_ptr<const hcl::Body>> merged_bodies;  // of blocks that override files change
  std::vector<hcl::ExpressionPtr> unquoted;                     // what JSON has as strings and means as expressions

  // The source address behind a local provider name: what required_providers says, else hashicorp/NAME, and the
  // built-in one for "terraform".
  std::string provider_source(const std::string& name) const;
};

// A whole configuration: the root module and all that it calls. Everything that points into it lives as long as it
// does.
// A call of a module that `init` has not fetched yet.
struct AbsentModule {
  std::string key;  // as in installed_modules.h
  std::string source;
  std::string version;
  SourceRange range;
};

struct Configuration {
  const Module* root = nullptr;
  std::map<std::string, std::unique_ptr<Module>> modules;  // by directory, and by the values of const variables
  std::vector<AbsentModule> absent;
};

struct VariableSources;

// Reads the configuration in `directory`, with the modules that lie in its `data_directory`. Diagnostics hold whatever
// can be known to be wrong without a value. `variables` gives the root's `const` variables their values; without it
// they have those of the directory's own files.
Checked<std::shared_ptr<Configuration>> load_configuration(FileSystem& files, const std::string& directory,
                                                           const std::string& data_directory = ".terraform",
                                                           const VariableSources* variables = nullptr);

// Arguments that belong to the language rather than to the resource type.
const std::vector<std::string>& resource_meta_arguments();

}  // namespace terrace::config
