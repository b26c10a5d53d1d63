// Evaluation: the values of a configuration's expressions. Module instances, variables, locals and outputs are
// evaluated once, when they are first asked for; resources are asked of whoever plans or applies them.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <utility>
#include <variant>
#include <vector>

#include "config/instance_key.h"
#include "config/module.h"
#include "diag/diagnostic.h"
#include "lang/convert.h"
#include "lang/evaluator.h"
#include "lang/function.h"
#include "lang/result_cache.h"
#include "lang/value.h"

namespace terrace::config {

// What count or for_each makes of a resource or module call: the keys of its instances, and each.value for each of
// them.
struct Expansion {
  enum class Kind : uint8_t { kSingle, kCount, kForEach, kUnknown };
  Kind kind = Kind::kSingle;
  int64_t count = 1;                      // of kCount
  std::vector<lang::Value::Member> each;  // of kForEach: key and each.value, sorted by key

  std::size_t size() const;
  InstanceKey key(std::size_t index) const;
  bool has(const InstanceKey& key) const;
  // The index of `key`, or nothing.
  std::optional<std::size_t> find(const InstanceKey& key) const;
};

// One module as it is called, with one instance key. The root has no call. Addresses are as Terraform writes them:
// module.a["k"].module.b, empty for the root.
struct ModuleInstance {
  const Module* module = nullptr;
  const ModuleCall* call = nullptr;
  ModuleInstance* parent = nullptr;
  InstanceKey key;
  lang::Value each_value;
  std::string address;
  std::string static_address;  // without keys: module.a.module.b

  struct Children {
    Expansion expansion;
    std::vector<std::unique_ptr<ModuleInstance>>
        instances;                     // one each; for an unknown expansion one that stands for all
    std::optional<lang::Value> value;  // of the call as a whole, once all outputs are evaluated
  };
  std::map<std::string, Children> children;  // by call name, made when first asked for

  struct Memo {
    enum class State : uint8_t { kNone, kRunning, kDone };
    State state = State::kNone;
    lang::Value value;
  };
  std::unordered_map<std::string, Memo> variables;
  std::unordered_map<std::string, Memo> locals;
  std::unordered_map<std::string, Memo> outputs;
};

// What each, count and self mean where an expression stands.
struct InstanceContext {
  const InstanceKey* key = nullptr;         // null where there is neither each nor count
  const lang::Value* each_value = nullptr;  // of for_each
  const lang::Value* self = nullptr;        // of postconditions
};

// What came of the rules of one object: a variable, an output or an instance of a resource. A worse status outweighs a
// better one.
enum class RuleStatus : uint8_t { kPass, kUnknown, kFail, kError };
struct RuleOutcome {
  RuleStatus status = RuleStatus::kPass;
  std::vector<std::string> messages;  // of the rules that do not hold
};

// Who has rules: the address in the configuration ("module.a.var.size"), shared by all instances, and its own.
struct RuleSubject {
  std::string config_address;
  std::string address;
};

// Resources as values. Plan and apply implement it; a validation answers with unknown values of the right type.
class ResourceValues {
 public:
  virtual ~ResourceValues() = default;
  // The value that `type.name` (or data.type.name) has in `module`: one object, a tuple for count, an object for
  // for_each; unknown where nothing is known yet. Asked for once for each expression that names it, so it should be
  // kept.
  virtual lang::Value resource_value(const ModuleInstance& module, const Resource& resource) = 0;
  // The type of each of its objects; null where nothing is known of it.
  virtual const lang::Type* object_type(const ModuleInstance& /*module*/, const Resource& /*resource*/) {
    return nullptr;
  }
};

class Evaluation {
 public:
  // Root variables come by name, converted to their types. All references outlive the evaluation.
  Evaluation(const Configuration& configuration, std::map<std::string, lang::Value> root_variables,
             lang::FunctionContext functions, ResourceValues& resources, std::string workspace);
  ~Evaluation();

  ModuleInstance& root() { return *root_; }
  const Configuration& configuration() const { return configuration_; }
  const lang::FunctionContext& functions() const { return functions_; }
  lang::FunctionContext& functions() { return functions_; }

  // The value of `expression` in `module`.
  lang::Value evaluate(const hcl::Expression& expression, ModuleInstance& module, const InstanceContext& context,
                       Diagnostics& diagnostics);
  // The scope of such expressions, for whoever evaluates more than one, such as a body. It lives as long as its
  // arguments. Whoever uses it takes the errors of other objects afterwards.
  std::unique_ptr<lang::Scope> scope(ModuleInstance& module, const InstanceContext& context);
  Diagnostics take_errors() { return std::exchange(errors_, {}); }

  // The rules of variables and outputs are checked with their first evaluation. One that does not hold is an error, and
  // the value is unknown from then on.
  lang::Value variable(ModuleInstance& module, const std::string& name, Diagnostics& diagnostics);
  lang::Value local(ModuleInstance& module, const std::string& name, Diagnostics& diagnostics);
  lang::Value output(ModuleInstance& module, const std::string& name, Diagnostics& diagnostics);

  // The outputs of these modules, by address, are the members of an object, and null where it has none. An address
  // without a key means all instances.
  void replace_modules(const std::map<std::string, lang::Value>& outputs) { replaced_ = &outputs; }
  // Returns the object that replaces the outputs of `module`, or nullptr.
  const lang::Value* replacement(const ModuleInstance& module) const;

  // Evaluates each module on its own, as `terraform validate` does. Every block then has one instance, and references
  // to variables, outputs of modules, count and each are unknown. Call it before anything is evaluated.
  void isolate_modules() { is_isolated_ = true; }

  // The instances of a call, made when first asked for. For count or for_each that is not known there is an error.
  ModuleInstance::Children& children(ModuleInstance& module, const ModuleCall& call, Diagnostics& diagnostics);
  // The instances that count and for_each, one of which may be given, ask for.
  Expansion expand(const hcl::Expression* count, const hcl::Expression* for_each, ModuleInstance& module,
                   Diagnostics& diagnostics);

  // Every module instance, the root first, parents before children.
  std::vector<ModuleInstance*> all_instances(Diagnostics& diagnostics);

  // Checks the rules of one object, gives the messages of those that do not hold as errors of the code `kind`, and
  // keeps what came of it. Unknown conditions hold.
  void check_rules(const std::vector<CheckRule>& rules, Code kind, const RuleSubject& subject, ModuleInstance& module,
                   const InstanceContext& context, Diagnostics& diagnostics);
  // What went wrong with the data source inside a `check` block counts as one of its rules.
  void rule_failed(const RuleSubject& subject, std::string message);
  // The object of the configuration has been expanded, perhaps to no instance at all.
  void expanded(const std::string& config_address) { outcomes_.try_emplace(config_address); }
  // By configuration address, then by the object's own; what was not checked yet is missing.
  const std::map<std::string, std::map<std::string, RuleOutcome>>& outcomes() const { return outcomes_; }

 private:
  friend class ModuleScope;
  lang::Value memoized(std::unordered_map<std::string, ModuleInstance::Memo>& memos, const std::string& name,
                       const std::function<lang::Value()>& make);
  lang::Value call_value(ModuleInstance& module, const ModuleCall& call, Diagnostics& diagnostics);
  lang::Value validated_variable(ModuleInstance& module, const std::string& name, Diagnostics& diagnostics);
  Result<lang::Value, lang::ConvertError> converted_argument(const Variable& variable, const lang::Value& given);
  lang::Value plain_variable(ModuleInstance& module, const std::string& name, Diagnostics& diagnostics);
  void check_rule(const CheckRule& rule, Code kind, const RuleSubject& subject, ModuleInstance& module,
                  const InstanceContext& context, Diagnostics& diagnostics);

  const Configuration& configuration_;
  std::map<std::string, lang::Value> root_variables_;
  lang::FunctionContext functions_;
  ResourceValues& resources_;
  std::string workspace_;
  std::unique_ptr<ModuleInstance> root_;
  const std::map<std::string, lang::Value>* replaced_ = nullptr;
  bool is_isolated_ = false;
  lang::ResultCache results_;
  // The last value that each variable was given, and what it became. The instances of a module often get the same one.
  std::unordered_map<const Variable*, std::pair<lang::Value, lang::Value>> conversions_;
  std::map<std::string, std::map<std::string, RuleOutcome>> outcomes_;
  // What is wrong in variables, locals and outputs that an expression names. It is said once, whatever becomes of that
  // expression: `try` and `||` drop their own errors alone.
  Diagnostics errors_;
};

}  // namespace terrace::config
