// What a configuration asks for, as the planner and apply see it: resources with what they need, and their values once
// what they need is known. plan/configured.h makes one of a configuration; tests make small ones by hand.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/rarely_set.h"
#include "diag/diagnostic.h"
#include "lang/path.h"
#include "lang/value.h"
#include "state/address.h"
#include "state/state.h"

namespace terrace::plan {

// A `provisioner` block: a program to run once an object is made or before it goes.
struct DesiredProvisioner {
  std::string type;  // "local-exec"
  bool at_destroy = false;
  bool continues = false;  // whether its failure is none of the object's
  SourceRange range;
};

// What few resources have.
struct MetaArguments {
  struct Trigger {
    uint32_t resource = 0;
    lang::Path path;  // inside the instance; empty for any change
    bool has_key = false;
    bool own_key = false;  // [count.index] or [each.key]: the instance with the key of the one that is replaced
    state::InstanceKey key;
  };
  // A data source is read during the apply if one of these changes: the resources that its block names, and those
  // that it reaches through depends_on of modules or through conditions, the latter with all that they need.
  std::vector<uint32_t> explicit_needs;
  std::vector<uint32_t> deep_needs;
  std::vector<lang::Path> ignore_changes;
  std::vector<Trigger> replace_triggered_by;
  std::vector<DesiredProvisioner> provisioners;
};

// A resource or data block of one module, for all instances of that module.
struct DesiredResource {
  std::string_view config_address;  // "module.a.aws_vpc.main", without instance keys; it lives as long as Desired
  std::string type;
  std::string name;
  std::vector<uint32_t> needs;  // other resources whose values or completion it uses, each once; through locals,
                                // variables, module outputs, depends_on and its provider's configuration
  uint32_t provider = 0;        // Desired::providers()
  state::Mode mode = state::Mode::kManaged;
  // Stands for a local, a variable or the like that many resources use and that uses many: it has nothing but needs,
  // and keeps the edges from being multiplied out.
  bool relay = false;
  bool is_module = false;  // a relay for all of a module; its address begins with the module's path and a dot
  bool create_before_destroy = false;
  bool prevent_destroy = false;  // may be: Desired::prevents_destroy() tells
  bool destroy = true;           // false: its objects leave the state and stay
  bool ignore_all = false;
  bool in_check = false;   // a data source inside a `check` block: read with each plan and apply, errors are warnings
  bool has_rules = false;  // check_request() or check_result() may say something
  RarelySet<MetaArguments> meta;
  SourceRange range;  // of the block's header
};

// A provider configuration that resources use.
struct DesiredProvider {
  std::string address;  // as the state writes it: provider["..."].alias, with its module in front
  std::string source;   // registry.terraform.io/hashicorp/aws
  std::vector<uint32_t> needs;
  SourceRange range;
};

struct DesiredOutput {
  std::string name;
  bool sensitive = false;
  std::vector<uint32_t> needs;
  SourceRange range;
};

// One instance of a resource. `module` is the index of the module instance within Desired, for evaluate().
struct DesiredInstance {
  uint32_t module = 0;
  state::InstanceKey key;
};

// The module instances of a resource with its keys.
struct Expansion {
  std::vector<DesiredInstance> instances;  // by module, then key
};

// Where values of resources come from while expressions are evaluated.
class ResourceValues {
 public:
  virtual ~ResourceValues() = default;
  // The resource in one module instance ("module.a[0]", empty for the root): an object; a tuple with count; an object
  // with for_each; unknown where that can't be told yet.
  virtual lang::Value resource_value(uint32_t resource, const std::string& module) = 0;
};

// A `moved` block. The addresses are as seen from `module`, the place of the block in the configuration.
struct Move {
  std::string module;
  state::Address from;
  state::Address to;
  SourceRange range;
};

// A `removed` block: what becomes of the objects at `address`, "module.a.aws_vpc.main" or all of "module.a".
struct Removal {
  std::string address;
  bool destroy = true;
  SourceRange range;
};

// An instance that an `import` block names.
struct ImportTarget {
  std::string address;
  SourceRange range;
};

enum class Repetition : uint8_t { kSingle, kCount, kForEach };

class Desired {
 public:
  virtual ~Desired() = default;

  virtual const std::vector<DesiredResource>& resources() const = 0;
  virtual const std::vector<DesiredProvider>& providers() const = 0;
  virtual const std::vector<DesiredOutput>& outputs() const = 0;
  virtual Repetition repetition(uint32_t resource) const = 0;
  // Does the resource's block have an argument or a block of this name, whatever its value?
  virtual bool is_written(uint32_t /*resource*/, const std::string& /*name*/) const { return false; }

  virtual std::vector<Removal> removals() const { return {}; }
  // `import` blocks for what the configuration does not have are errors. Those that -target can leave out have an
  // address.
  virtual Diagnostics check_imports() const { return {}; }
  // Addresses that are none are errors.
  virtual Checked<std::vector<Move>> moves() const { return {}; }

  // Values are asked of `values` from now on, and nothing that was evaluated before is kept. While planning, functions
  // whose result the apply will tell are unknown.
  virtual void begin(ResourceValues& values, bool applying) = 0;
  // The rules of the root's variables, which can be checked before anything is planned.
  virtual Diagnostics check_variables() { return {}; }
  // Evaluates the variables, locals and outputs that nothing has asked for yet, with their rules, and the `check`
  // blocks, whose failures are warnings; once everything is planned or applied.
  virtual Diagnostics check_modules() { return {}; }
  // What came of all rules since begin().
  virtual std::vector<state::CheckResult> checks() const { return {}; }
  // count and for_each, evaluated once; unknown ones are errors.
  virtual Checked<Expansion> expand(uint32_t resource) = 0;
  // Does the module instance still exist? The calls that lead to it must be in the configuration.
  virtual bool has_module(const std::string& /*module*/) { return true; }
  virtual const std::string& module_address(uint32_t module) const = 0;
  // The instances of the resource that `import` blocks name. Keys of the wrong type are errors.
  virtual Checked<std::vector<ImportTarget>> import_targets(uint32_t /*resource*/) { return {}; }
  // What an `import` block gives to the instance: the id as a string, the identity as an object, or null.
  virtual Checked<lang::Value> import_id(uint32_t /*resource*/, const DesiredInstance& /*instance*/) { return {}; }
  // lifecycle.prevent_destroy in a module instance, which the configuration may no longer have.
  virtual Checked<bool> prevents_destroy(uint32_t resource, const std::string& /*module*/) {
    return {resources()[resource].prevent_destroy, {}};
  }
  // The block's value by the schema of its type, with marks and unknowns.
  virtual Checked<lang::Value> evaluate(uint32_t resource, const DesiredInstance& instance) = 0;
  // What the block's own rules say before its object is planned, made or read, and of the object itself.
  virtual Diagnostics check_request(uint32_t /*resource*/, const DesiredInstance& /*instance*/) { return {}; }
  virtual Diagnostics check_result(uint32_t /*resource*/, const DesiredInstance& /*instance*/,
                                   const lang::Value& /*value*/) {
    return {};
  }
  // What a provisioner says for an object, `self`, by schema::provisioner(). One that runs before the object goes is
  // asked for its key alone: the configuration may have no such instance any more.
  virtual Checked<lang::Value> evaluate_provisioner(uint32_t /*resource*/, size_t /*provisioner*/,
                                                    const DesiredInstance& /*instance*/, const lang::Value& /*self*/) {
    return {};
  }
  // Of a data source inside a `check` block: it could not be read.
  virtual void check_failed(uint32_t /*resource*/, const DesiredInstance& /*instance*/, std::string /*message*/) {}
  virtual Checked<lang::Value> evaluate_provider(uint32_t provider) = 0;
  virtual Checked<lang::Value> evaluate_output(uint32_t output) = 0;
};

}  // namespace terrace::plan
