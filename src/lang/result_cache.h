// Keeps the last result of loops, splats, conditionals and function calls. All instances of a block then share the
// parts of an expression that do not depend on the instance, such as `a[*].id` in `element(a[*].id, count.index)`.
#pragma once

#include <optional>
#include <unordered_map>
#include <vector>

#include "hcl/ast.h"
#include "lang/value.h"

namespace terrace::lang {

// The expressions must outlive the cache.
class ResultCache {
 public:
  struct Entry {
    std::vector<const hcl::Traversal*> references;
    std::vector<Value> inputs;  // the values of `references` that `result` was computed from
    std::optional<Value> result;
  };

  // Returns nullptr if the result can differ between instances or between calls.
  Entry* find(const hcl::Expression& expression);

 private:
  std::unordered_map<const hcl::Expression*, std::optional<Entry>> entries_;
};

}  // namespace terrace::lang
