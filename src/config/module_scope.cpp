// Resolves the names in an expression.
#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "config/evaluation.h"
#include "hcl/native_body.h"
#include "lang/convert.h"

namespace terrace::config {

using lang::Marks;
using lang::Type;
using lang::Value;

// Resolves names for the expressions of one module, including each, count and self.
class ModuleScope final : public lang::Scope {
 public:
  ModuleScope(Evaluation& evaluation, ModuleInstance& module, const InstanceContext& context)
      : evaluation_(evaluation), module_(module), context_(context) {}

  const lang::FunctionContext& functions() const override { return evaluation_.functions(); }

  std::string required_provider(const std::string& name) const override {
    auto found = module_.module->required_providers.find(name);
    return found == module_.module->required_providers.end() ? std::string() : module_.module->provider_source(name);
  }

  lang::ResultCache* result_cache() override {
    const auto is_key = [](const InstanceKey& key) { return !std::holds_alternative<std::monostate>(key); };
    const bool is_repeated = (context_.key != nullptr && is_key(*context_.key)) || is_key(module_.key);
    return is_repeated && !evaluation_.is_isolated_ ? &evaluation_.results_ : nullptr;
  }

  Value resolve(const hcl::Traversal& traversal, std::size_t& used, Diagnostics& diagnostics) override {
    used = 0;
    const std::string& root = traversal.root;
    if (root == "var" || root == "local" || root == "path" || root == "terraform" || root == "each" ||
        root == "count" || root == "module") {
      if (traversal.steps.empty() || traversal.steps[0].kind != hcl::TraversalStep::Kind::kAttribute) {
        bool bare = traversal.steps.empty();
        diagnostics.error("Invalid reference",
                          bare
                              ? fmt::format("The \"{}\" object cannot be accessed directly. Instead, access one of its "
                                            "attributes.",
                                            root)
                              : fmt::format("The \"{}\" object does not support this operation.", root),
                          bare ? traversal.root_range : traversal.steps[0].range);
        return Value::dynamic();
      }
      if (root == "module") return module_value(traversal, used, diagnostics);
      used = 1;
      return named(root, traversal.steps[0].text, traversal, diagnostics);
    }
    if (root == "self") {
      if (context_.self != nullptr) return *context_.self;
      diagnostics.error("Invalid \"self\" reference",
                        "The \"self\" object is not available in this context. This object can be used only in "
                        "resource provisioner, connection, and "
                        "postcondition blocks.",
                        traversal.root_range);
      return Value::dynamic();
    }
    if (root == "run" && module_.module->test_runs) return *module_.module->test_runs;
    if (root == "template" || root == "lazy" || root == "arg") {
      diagnostics.error(
          "Reserved symbol name",
          fmt::format("The symbol name \"{0}\" is reserved for the language. A resource type of that name "
                      "can be referred to as resource.{0}.",
                      root),
          traversal.root_range);
      return Value::dynamic();
    }
    return resource(traversal, used, diagnostics);
  }

 private:
  Value named(const std::string& root, const std::string& name, const hcl::Traversal& traversal,
              Diagnostics& diagnostics) {
    SourceRange range = between(traversal.root_range, traversal.steps[0].range);
    if (root == "var") return variable(name, range, diagnostics);
    if (root == "local") return local(name, range, diagnostics);
    if (root == "each" || root == "count") return repetition(root, name, range, diagnostics);
    if (root == "path") {
      if (name == "module") return Value::string(module_.module->directory);
      if (name == "root") return Value::string(evaluation_.configuration().root->directory);
      if (name == "cwd") {
        const std::string& directory = evaluation_.functions().base_directory;
        return Value::string(directory.empty() ? "." : directory);
      }
      diagnostics.error("Invalid \"path\" attribute",
                        fmt::format("The \"path\" object does not have an attribute named \"{}\".{}", name,
                                    hcl::did_you_mean(name, {"cwd", "module", "root"})),
                        range);
      return Value::dynamic();
    }
    if (name == "workspace") return Value::string(evaluation_.workspace_);
    if (name == "applying") return Value::boolean(!evaluation_.functions().pure).with_marks(Marks::kEphemeral);
    diagnostics.error(
        "Invalid \"terraform\" attribute",
        fmt::format(
            "The \"terraform\" object does not have an attribute named \"{}\". The only supported attributes are "
            "terraform.workspace, the name of the currently-selected workspace, and terraform.applying, a boolean "
            "which is true only during apply.",
            name),
        range);
    return Value::dynamic();
  }

  Value variable(const std::string& name, const SourceRange& range, Diagnostics& diagnostics) {
    if (module_.module->variables.count(name) != 0) return evaluation_.variable(module_, name, evaluation_.errors_);
    std::vector<std::string> names;
    for (const auto& [known, variable] : module_.module->variables) names.push_back(known);
    std::string hint = hcl::did_you_mean(name, names);
    if (hint.empty()) hint = fmt::format(" This variable can be declared with a variable \"{}\" {{}} block.", name);
    diagnostics.error(Code::kUndeclared, "Reference to undeclared input variable",
                      fmt::format("An input variable with the name \"{}\" has not been declared.{}", name, hint),
                      range);
    return Value::dynamic();
  }

  Value local(const std::string& name, const SourceRange& range, Diagnostics& diagnostics) {
    if (module_.module->locals.count(name) != 0) return evaluation_.local(module_, name, evaluation_.errors_);
    std::vector<std::string> names;
    for (const auto& [known, local] : module_.module->locals) names.push_back(known);
    diagnostics.error(Code::kUndeclared, "Reference to undeclared local value",
                      fmt::format("A local value with the name \"{}\" has not been declared.{}", name,
                                  hcl::did_you_mean(name, names)),
                      range);
    return Value::dynamic();
  }

  // Evaluates only the named output of module.NAME.OUTPUT or module.NAME[KEY].OUTPUT, so that outputs of one module may
  // depend on each other through other modules.
  Value module_value(const hcl::Traversal& traversal, std::size_t& used, Diagnostics& diagnostics) {
    const std::string& name = traversal.steps[0].text;
    used = 1;
    auto found = module_.module->calls.find(name);
    if (found == module_.module->calls.end()) {
      std::vector<std::string> names;
      for (const auto& [known, each] : module_.module->calls) names.push_back(known);
      diagnostics.error(Code::kUndeclared, "Reference to undeclared module",
                        fmt::format("No module call named \"{}\" is declared in {}.{}", name,
                                    module_.address.empty() ? "the root module" : module_.static_address,
                                    hcl::did_you_mean(name, names)),
                        traversal.range());
      return Value::dynamic();
    }
    const ModuleCall& call = found->second;
    if (call.module == nullptr) return Value::dynamic();
    if (evaluation_.is_isolated_) return unknown_outputs(call);
    ModuleInstance::Children& made = evaluation_.children(module_, call, evaluation_.errors_);
    using Step = hcl::TraversalStep::Kind;
    const std::vector<hcl::TraversalStep>& steps = traversal.steps;
    std::optional<std::size_t> instance;
    std::size_t at = 1;
    if (made.expansion.kind == Expansion::Kind::kSingle) {
      instance = 0;
    } else if (steps.size() > 1) {
      if (made.expansion.kind == Expansion::Kind::kForEach && steps[1].kind != Step::kNumberKey) {
        instance = made.expansion.find(steps[1].text);
      } else if (std::optional<lang::Number> index = lang::Number::parse(steps[1].text);
                 index && made.expansion.kind == Expansion::Kind::kCount && steps[1].kind == Step::kNumberKey) {
        if (std::optional<int64_t> whole = index->to_int64()) instance = made.expansion.find(*whole);
      }
      at = 2;
    }
    if (instance && at < steps.size() && steps[at].kind == Step::kAttribute &&
        call.module->outputs.count(steps[at].text) != 0) {
      used = at + 1;
      return evaluation_.output(*made.instances[*instance], steps[at].text, evaluation_.errors_);
    }
    return evaluation_.call_value(module_, call, evaluation_.errors_);
  }

  static Value unknown_outputs(const ModuleCall& call) {
    std::vector<Value::Member> members;
    for (const auto& [name, output] : call.module->outputs) members.emplace_back(name, Value::dynamic());
    Value one = Value::object(std::move(members));
    if (call.count != nullptr) return Value::unknown(Type::list(one.type()));
    return call.for_each != nullptr ? Value::unknown(Type::map(one.type())) : one;
  }

  Value repetition(const std::string& root, const std::string& name, const SourceRange& range,
                   Diagnostics& diagnostics) {
    if (root == "count") {
      if (name != "index") {
        diagnostics.error(Code::kNotInSchema, "Invalid \"count\" attribute",
                          fmt::format("The \"count\" object does not have an attribute named \"{}\". The only "
                                      "supported attribute is count.index, which is the index of each instance of a "
                                      "resource block that has the \"count\" argument set.",
                                      name),
                          range);
        return Value::dynamic();
      }
      if (context_.key != nullptr && std::holds_alternative<int64_t>(*context_.key))
        return evaluation_.is_isolated_ ? Value::unknown(Type::number())
                                        : Value::number(std::get<int64_t>(*context_.key));
      diagnostics.error("Reference to \"count\" in non-counted context",
                        "The \"count\" object can only be used in \"module\", \"resource\", and \"data\" blocks, and "
                        "only when the \"count\" argument is set.",
                        range);
      return Value::dynamic();
    }
    if (name != "key" && name != "value") {
      diagnostics.error(
          Code::kNotInSchema, "Invalid \"each\" attribute",
          fmt::format("The \"each\" object does not have an attribute named \"{}\". The supported attributes are "
                      "each.key and each.value, the current key and value pair of the \"for_each\" attribute set.",
                      name),
          range);
      return Value::dynamic();
    }
    const bool has_key = context_.key != nullptr && std::holds_alternative<std::string>(*context_.key);
    // each.value without a key stands for any instance.
    if ((has_key && evaluation_.is_isolated_) || (context_.key == nullptr && context_.each_value != nullptr))
      return name == "key" ? Value::unknown(Type::string()) : Value::dynamic();
    if (has_key) {
      if (name == "key") return Value::string(std::get<std::string>(*context_.key));
      if (context_.each_value != nullptr) return *context_.each_value;
    }
    // The for_each of an `import` block may be a list.
    if (context_.each_value != nullptr && context_.key != nullptr)
      return name == "key" ? Value::number(std::get<int64_t>(*context_.key)) : *context_.each_value;
    if (name == "value") {
      diagnostics.error(
          "each.value cannot be used in this context",
          "A reference to \"each.value\" has been used in a context in which it is unavailable, such as "
          "when the configuration no longer contains the value in its \"for_each\" expression. Remove this "
          "reference to each.value in your configuration to work around this error.",
          range);
      return Value::dynamic();
    }
    diagnostics.error("Reference to \"each\" in context without for_each",
                      "The \"each\" object can be used only in \"module\" or \"resource\" blocks, and only when the "
                      "\"for_each\" argument is set.",
                      range);
    return Value::dynamic();
  }

  Value resource(const hcl::Traversal& traversal, std::size_t& used, Diagnostics& diagnostics) {
    std::size_t at = 0;
    std::string type = traversal.root;
    ResourceMode mode = ResourceMode::kManaged;
    auto attribute = [&](std::size_t i) {
      return i < traversal.steps.size() && traversal.steps[i].kind == hcl::TraversalStep::Kind::kAttribute;
    };
    if (type == "data" || type == "resource" || type == "ephemeral") {
      if (!attribute(0)) {
        diagnostics.error("Invalid reference",
                          fmt::format("The \"{}\" object must be followed by two attribute names: the data source type "
                                      "and the resource name.",
                                      type),
                          traversal.range());
        return Value::dynamic();
      }
      mode = lang::mode_of(type);
      type = traversal.steps[0].text;
      at = 1;
    }
    if (!attribute(at)) {
      diagnostics.error("Invalid reference",
                        "A reference to a resource type must be followed by at least one attribute access, specifying "
                        "the resource name.",
                        traversal.range());
      return Value::dynamic();
    }
    const std::string& name = traversal.steps[at].text;
    SourceRange range = between(traversal.root_range, traversal.steps[at].range);
    used = at + 1;
    std::string address = concatenated({mode_prefix(mode), type, ".", name});
    auto found = module_.module->resources.find(address);
    if (found != module_.module->resources.end()) {
      if (!key_fits(found->second, traversal, used, diagnostics)) return Value::dynamic();
      const Type* type = evaluation_.resources_.object_type(module_, found->second);
      if (type != nullptr && !has_attribute(found->second, *type, traversal, used, diagnostics))
        return Value::dynamic();
      const Value value = evaluation_.resources_.resource_value(module_, found->second);
      return mode == ResourceMode::kEphemeral && !value.is_known() ? value.with_marks(Marks::kEphemeral) : value;
    }
    std::string where = module_.address.empty() ? "the root module" : module_.static_address;
    std::string hint;
    if (mode == ResourceMode::kManaged && module_.module->resources.count("data." + address) != 0) {
      hint = fmt::format("\n\nDid you mean the data resource data.{}?", address);
    }
    diagnostics.error(Code::kUndeclared, "Reference to undeclared resource",
                      fmt::format("{} resource \"{}\" \"{}\" has not been declared in {}.{}", with_article(mode), type,
                                  name, where, hint),
                      range);
    return Value::dynamic();
  }

  // Checks that the resource's type has the attribute that follows its address, regardless of its value.
  static bool has_attribute(const Resource& resource, const Type& type, const hcl::Traversal& traversal, std::size_t at,
                            Diagnostics& diagnostics) {
    if (resource.count != nullptr || resource.for_each != nullptr) ++at;  // after the key
    if (at >= traversal.steps.size() || traversal.steps[at].kind != hcl::TraversalStep::Kind::kAttribute) return true;
    if (const Type::Attribute* attribute = type.find_attribute(traversal.steps[at].text)) {
      Diagnostics wrong;
      Value inside = Value::unknown(attribute->type);
      SourceRange context = traversal.root_range;
      while (++at < traversal.steps.size() && !wrong.has_errors()) {
        context = between(context, traversal.steps[at - 1].range);
        inside = lang::take_step(inside, traversal.steps[at], context, wrong);
      }
      const bool fits = !wrong.has_errors();
      diagnostics.append(std::move(wrong));
      return fits;
    }
    std::vector<std::string> names;
    for (const Type::Attribute& attribute : type.attributes()) names.push_back(attribute.name);
    diagnostics.error(Code::kUndeclared, "Unsupported attribute",
                      fmt::format("This object has no argument, nested block, or exported attribute named \"{}\".{}",
                                  traversal.steps[at].text, hcl::did_you_mean(traversal.steps[at].text, names)),
                      traversal.range());
    return false;
  }

  // Checks that a key follows the address exactly if the resource has count or for_each.
  static bool key_fits(const Resource& resource, const hcl::Traversal& traversal, std::size_t at,
                       Diagnostics& diagnostics) {
    if (at >= traversal.steps.size()) return true;
    bool attribute = traversal.steps[at].kind == hcl::TraversalStep::Kind::kAttribute;
    bool repeated = resource.count != nullptr || resource.for_each != nullptr;
    std::string address = resource.address();
    SourceRange range = between(traversal.root_range, traversal.steps[at].range);
    if (!repeated && !attribute) {
      diagnostics.error("Unexpected resource instance key",
                        fmt::format("Because {} does not have \"count\" or \"for_each\" set, references to it must not "
                                    "include an index key. Remove the bracketed index to refer to the single instance "
                                    "of this resource.",
                                    address),
                        range);
      return false;
    }
    if (repeated && attribute) {
      diagnostics.error("Missing resource instance key",
                        fmt::format("Because {0} has \"{1}\" set, its attributes must be accessed on specific "
                                    "instances.\n\nFor example, to correlate with indices of a referring resource, "
                                    "use:\n    {0}[{2}]",
                                    address, resource.count != nullptr ? "count" : "for_each",
                                    resource.count != nullptr ? "count.index" : "each.key"),
                        between(traversal.root_range, traversal.steps[at - 1].range));
      return false;
    }
    return true;
  }

  Evaluation& evaluation_;
  ModuleInstance& module_;
  InstanceContext context_;
};

std::unique_ptr<lang::Scope> Evaluation::scope(ModuleInstance& module, const InstanceContext& context) {
  return std::make_unique<ModuleScope>(*this, module, context);
}

Value Evaluation::evaluate(const hcl::Expression& expression, ModuleInstance& module, const InstanceContext& context,
                           Diagnostics& diagnostics) {
  ModuleScope scope(*this, module, context);
  Value value = lang::evaluate(expression, scope, diagnostics);
  if (&diagnostics != &errors_) diagnostics.append(take_errors());
  return value;
}

}  // namespace terrace::config
