#include "lang/evaluator.h"

#include <sys/resource.h>

#include <algorithm>
#include <cstdint>

#include <fmt/format.h>

#include "lang/evaluating.h"
#include "lang/result_cache.h"

namespace terrace::lang {

namespace {

constexpr int kDeepestValue = 1000;

// An expression evaluates the local values that it refers to, so the parser's limit does not bound the recursion.
// Returns true if the stack has no room for another level.
bool is_stack_full() {
  static const uintptr_t kRoom = [] {
    constexpr rlim_t kReserve = 8 << 20, kLargest = 128 << 20;
    rlimit limit{kReserve, kReserve};
    getrlimit(RLIMIT_STACK, &limit);
    const rlim_t size = std::min(limit.rlim_cur, kLargest);
    return size - std::min(size / 2, kReserve);
  }();
  const auto here = reinterpret_cast<uintptr_t>(__builtin_frame_address(0));
  thread_local uintptr_t top = 0;  // the stack grows downwards
  top = std::max(top, here);
  return top - here > kRoom;
}

bool can_be_expensive(ExpressionKind kind) {
  return kind == ExpressionKind::kSplat || kind == ExpressionKind::kFor || kind == ExpressionKind::kFunctionCall ||
         kind == ExpressionKind::kConditional;
}

class ConstantScope final : public Scope {
 public:
  Value resolve(const hcl::Traversal& traversal, std::size_t& /*used*/, Diagnostics& diagnostics) override {
    diagnostics.error("Variables not allowed", "Variables may not be used here.", traversal.root_range);
    return Value::dynamic();
  }
  const FunctionContext& functions() const override { return context_; }
  bool allows_calls() const override { return false; }

 private:
  FunctionContext context_;
};

}  // namespace

Value Evaluator::run(const Expression& expression, const LocalNames* names) {
  if (is_stack_full()) {
    return fail("Expression too deep",
                "This expression and the expressions that it refers to are nested too deeply. Refer to the value more "
                "directly.",
                expression.range);
  }
  Value value = can_be_expensive(expression.kind) ? cached(expression, names) : dispatch(expression, names);
  if (value.type().depth() <= kDeepestValue) return value;
  return fail(
      "Value nested too deeply",
      fmt::format("This value has too many levels of nested collections. The limit is {} levels.", kDeepestValue),
      expression.range);
}

Value Evaluator::cached(const Expression& expression, const LocalNames* names) {
  // The item of a splat is no reference, and an earlier error makes results unknown.
  ResultCache* cache = symbols_.empty() && diagnostics_.empty() ? scope_.result_cache() : nullptr;
  ResultCache::Entry* entry = cache == nullptr ? nullptr : cache->find(expression);
  if (entry == nullptr) return dispatch(expression, names);
  // A reference that fails here may stand in try() or in a branch that is not taken.
  Diagnostics failed;
  Evaluator probe(scope_, failed);
  std::vector<Value> inputs;
  inputs.reserve(entry->references.size());
  for (const hcl::Traversal* reference : entry->references) inputs.push_back(probe.traversal_value(*reference, names));
  if (!failed.empty()) return dispatch(expression, names);
  if (entry->result && std::ranges::equal(inputs, entry->inputs, &Value::is_copy_of)) return *entry->result;
  Value value = dispatch(expression, names);
  if (diagnostics_.empty()) {
    entry->inputs = std::move(inputs);
    entry->result = value;
  }
  return value;
}

Value Evaluator::fail(std::string summary, std::string detail, const SourceRange& subject, const SourceRange& context) {
  diagnostics_.error(std::move(summary), std::move(detail), subject, context);
  return Value::dynamic();
}

Value Evaluator::dispatch(const Expression& expression, const LocalNames* names) {
  switch (expression.kind) {
    case ExpressionKind::kLiteral:
      return literal(static_cast<const hcl::Literal&>(expression));
    case ExpressionKind::kTemplate:
      return template_value(static_cast<const hcl::Template&>(expression), names);
    case ExpressionKind::kTemplateWrap:
      return run(*static_cast<const hcl::TemplateWrap&>(expression).wrapped, names);
    case ExpressionKind::kTemplateJoin:
      return template_join(static_cast<const hcl::TemplateJoin&>(expression), names);
    case ExpressionKind::kScopeTraversal:
      return with_values(expression, names, [&] {
        return traversal_value(static_cast<const hcl::ScopeTraversal&>(expression).traversal, names);
      });
    case ExpressionKind::kRelativeTraversal: {
      const auto& relative = static_cast<const hcl::RelativeTraversal&>(expression);
      return with_values(*relative.source, names, [&] {
        return steps(run(*relative.source, names), relative.steps, 0, relative.source->range);
      });
    }
    case ExpressionKind::kIndex: {
      const auto& index = static_cast<const hcl::Index&>(expression);
      return with_values(expression, names, [&] {
        Value collection = run(*index.collection, names);
        Value key = run(*index.key, names);
        if (diagnostics_.has_errors()) return Value::dynamic();
        SourceRange brackets{index.range.file, index.collection->range.end, index.range.end};
        return take_index(collection, key, brackets, index.range, diagnostics_);
      });
    }
    case ExpressionKind::kSplat:
      return splat(static_cast<const hcl::Splat&>(expression), names);
    case ExpressionKind::kAnonymousSymbol:
      return symbol_value(expression);
    case ExpressionKind::kFunctionCall:
      return call(static_cast<const hcl::FunctionCall&>(expression), names);
    case ExpressionKind::kConditional:
      return conditional(static_cast<const hcl::Conditional&>(expression), names);
    case ExpressionKind::kBinary:
      return binary(static_cast<const hcl::Binary&>(expression), names);
    case ExpressionKind::kUnary:
      return unary(static_cast<const hcl::Unary&>(expression), names);
    case ExpressionKind::kTuple: {
      std::vector<Value> elements;
      for (const hcl::ExpressionPtr& element : static_cast<const hcl::Tuple&>(expression).elements)
        elements.push_back(run(*element, names));
      return Value::tuple(std::move(elements));
    }
    case ExpressionKind::kObject:
      return object(static_cast<const hcl::Object&>(expression), names);
    case ExpressionKind::kFor:
      return loop(static_cast<const hcl::For&>(expression), names);
    case ExpressionKind::kParentheses:
      return run(*static_cast<const hcl::Parentheses&>(expression).inner, names);
  }
  return Value::dynamic();
}

Value Evaluator::literal(const hcl::Literal& literal) {
  switch (literal.literal) {
    case hcl::Literal::Kind::kNull:
      return Value::null(Type::dynamic());
    case hcl::Literal::Kind::kBool:
      return Value::boolean(literal.boolean);
    case hcl::Literal::Kind::kString:
      return Value::string(literal.text);
    case hcl::Literal::Kind::kNumber:
      break;
  }
  std::optional<Number> number = Number::parse(literal.text);
  if (!number)
    return fail("Invalid number literal", fmt::format("\"{}\" is not a valid number.", literal.text), literal.range);
  return Value::number(*number);
}

Value Evaluator::traversal_value(const hcl::Traversal& traversal, const LocalNames* names) {
  for (const LocalNames* local = names; local != nullptr; local = local->outer) {
    if (local->name == traversal.root) return steps(*local->value, traversal.steps, 0, traversal.root_range);
  }
  std::size_t used = 0;
  std::size_t before = diagnostics_.items().size();
  Value value = scope_.resolve(traversal, used, diagnostics_);
  if (diagnostics_.items().size() > before) return Value::dynamic();
  return steps(std::move(value), traversal.steps, used, traversal.root_range);
}

Value Evaluator::steps(Value value, const std::vector<hcl::TraversalStep>& all, std::size_t from, SourceRange context) {
  for (std::size_t i = from; i < all.size(); ++i) {
    std::size_t before = diagnostics_.items().size();
    value = take_step(value, all[i], context, diagnostics_);
    if (diagnostics_.items().size() > before) return Value::dynamic();
    context = between(context, all[i].range);
  }
  return value;
}

Value ValuesScope::resolve(const hcl::Traversal& traversal, std::size_t& used, Diagnostics& diagnostics) {
  used = 0;
  for (const auto& [name, value] : values_) {
    if (name == traversal.root) return value;
  }
  diagnostics.error("Unknown variable", fmt::format("There is no variable named \"{}\".", traversal.root),
                    traversal.root_range);
  return Value::dynamic();
}

Value evaluate(const Expression& expression, Scope& scope, Diagnostics& diagnostics) {
  return evaluate(expression, scope, nullptr, diagnostics);
}

Value evaluate(const Expression& expression, Scope& scope, const LocalNames* names, Diagnostics& diagnostics) {
  Diagnostics own;
  Value value = Evaluator(scope, own).run(expression, names);
  bool failed = own.has_errors();
  diagnostics.append(std::move(own));
  return failed ? Value::dynamic() : value;
}

std::optional<Value> constant(const Expression& expression, Diagnostics& diagnostics) {
  ConstantScope scope;
  Diagnostics own;
  Value value = evaluate(expression, scope, own);
  bool failed = own.has_errors();
  diagnostics.append(std::move(own));
  if (failed) return std::nullopt;
  return value;
}

std::string traversal_text(const hcl::Traversal& traversal) {
  std::string text = traversal.root;
  for (const hcl::TraversalStep& step : traversal.steps) {
    switch (step.kind) {
      case hcl::TraversalStep::Kind::kAttribute:
        text += "." + step.text;
        break;
      case hcl::TraversalStep::Kind::kStringKey:
        text += "[\"" + step.text + "\"]";
        break;
      case hcl::TraversalStep::Kind::kNumberKey:
        text += "[" + step.text + "]";
        break;
    }
  }
  return text;
}

}  // namespace terrace::lang
