// The evaluator is one class: evaluator.cpp gives each kind of expression to its function, which stands there or in the
// evaluator_*.cpp of its idea; explain.cpp has what its errors say of values. Internal to src/lang.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "diag/diagnostic.h"
#include "hcl/ast.h"
#include "lang/evaluator.h"
#include "lang/function.h"
#include "lang/value.h"

namespace terrace::lang {

using hcl::Expression;
using hcl::ExpressionKind;
using hcl::Operator;

inline Refinement not_null() {
  Refinement refinement;
  refinement.not_null = true;
  return refinement;
}

class Evaluator {
 public:
  Evaluator(Scope& scope, Diagnostics& diagnostics) : scope_(scope), diagnostics_(diagnostics) {}

  Value run(const Expression& expression, const LocalNames* names);
  // Adds to `diagnostic` what the names in `expression` stand for.
  void explain(Diagnostic& diagnostic, const Expression& expression, const LocalNames* names);

 private:
  struct SymbolValue {
    const Expression* symbol;
    const Value* value;
  };

  // For an expression that may fail without harm: its errors go to `diagnostics`.
  Evaluator(Scope& scope, Diagnostics& diagnostics, const Evaluator& around)
      : scope_(scope), diagnostics_(diagnostics), symbols_(around.symbols_) {}

  [[gnu::cold]] Value fail(std::string summary, std::string detail, const SourceRange& subject,
                           const SourceRange& context = {});
  // Says the errors of a part that may fail without harm if a name in it is declared nowhere: that is a mistake in the
  // file, whatever the values are. False where there is none.
  bool keep_undeclared(Diagnostics& problems);
  // Runs `body` and adds the values that `expression` used to the errors that came of it.
  template <typename Body>
  Value with_values(const Expression& expression, const LocalNames* names, Body body) {
    std::size_t before = diagnostics_.items().size();
    Value value = body();
    if (diagnostics_.items().size() > before) {
      for (std::size_t i = before; i < diagnostics_.items().size(); ++i)
        explain(diagnostics_.items()[i], expression, names);
    }
    return value;
  }

  Value dispatch(const Expression& expression, const LocalNames* names);
  // Like dispatch(), but reuses the last result while the values that the expression refers to stay the same.
  Value cached(const Expression& expression, const LocalNames* names);
  Value literal(const hcl::Literal& literal);
  Value traversal_value(const hcl::Traversal& traversal, const LocalNames* names);
  Value steps(Value value, const std::vector<hcl::TraversalStep>& all, std::size_t from, SourceRange context);

  // templates
  Value template_value(const hcl::Template& expression, const LocalNames* names);
  Value template_join(const hcl::TemplateJoin& expression, const LocalNames* names);

  // splats, objects and loops
  Value symbol_value(const Expression& expression);
  Value splat(const hcl::Splat& expression, const LocalNames* names);
  Value at_item(const hcl::Splat& expression, const Value& item, const LocalNames* names);
  Value object(const hcl::Object& expression, const LocalNames* names);
  Value loop(const hcl::For& expression, const LocalNames* names);
  Value not_iterable(const hcl::For& expression, const Value& collection, const LocalNames* names);
  // Does the condition hold for this element? nullopt when it is not known.
  std::optional<bool> included(const hcl::For& expression, const LocalNames* names, Marks& marks, bool& failed);
  // Gives `take` the names of each element that the condition lets in; it says whether the result is still known. False
  // where the whole result is not, or an error was said.
  template <typename Take>
  bool each_included(const hcl::For& expression, const Value& collection, Marks& marks, const LocalNames* names,
                     const Take& take);
  Value tuple_loop(const hcl::For& expression, const Value& collection, Marks marks, const LocalNames* names);
  Value object_loop(const hcl::For& expression, const Value& collection, Marks marks, const LocalNames* names);

  // operators
  Value operand(const Expression& expression, const char* side, const Type& type, const LocalNames* names,
                const SourceRange& whole);
  Value binary(const hcl::Binary& expression, const LocalNames* names);
  Value logical(const hcl::Binary& expression, const LocalNames* names);
  Value unary(const hcl::Unary& expression, const LocalNames* names);
  Value conditional(const hcl::Conditional& expression, const LocalNames* names);

  // functions
  const Function* function_of(const std::string& name) const;  // nullptr where there is none
  Value call(const hcl::FunctionCall& expression, const LocalNames* names);
  bool arity_fits(const hcl::FunctionCall& expression, const Function& function, std::size_t count);
  Value call_failed(const hcl::FunctionCall& expression, const Function& function, const FunctionError& error,
                    const std::vector<const Expression*>& places, const LocalNames* names);
  Value unknown_function(const hcl::FunctionCall& expression);
  // convert(value, type): the second argument is a type as a variable has it.
  Value conversion(const hcl::FunctionCall& expression, const LocalNames* names);
  // try(a, b, ...): the first that evaluates without errors. can(a): whether it does.
  Value attempt(const hcl::FunctionCall& expression, bool can, const LocalNames* names);

  Scope& scope_;
  Diagnostics& diagnostics_;
  std::vector<SymbolValue> symbols_;
};

}  // namespace terrace::lang
