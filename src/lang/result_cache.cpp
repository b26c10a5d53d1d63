#include "lang/result_cache.h"

#include <string_view>

namespace terrace::lang {

namespace {

// Returns true if the function's result depends only on its arguments.
bool is_repeatable(std::string_view function) {
  if (function.starts_with("core::")) function.remove_prefix(6);
  return function != "bcrypt" && function != "timestamp" && function != "uuid" && !function.starts_with("file") &&
         !function.starts_with("template") && !function.starts_with("provider::");
}

std::optional<ResultCache::Entry> new_entry(const hcl::Expression& expression) {
  ResultCache::Entry entry;
  bool is_shared = true;
  hcl::for_each_traversal(expression, [&](const hcl::Traversal& reference) {
    is_shared = is_shared && reference.root != "count" && reference.root != "each" && reference.root != "self";
    entry.references.push_back(&reference);
  });
  hcl::for_each_call(expression,
                     [&](const hcl::FunctionCall& call) { is_shared = is_shared && is_repeatable(call.name); });
  if (!is_shared) return std::nullopt;
  return entry;
}

}  // namespace

ResultCache::Entry* ResultCache::find(const hcl::Expression& expression) {
  const auto [place, is_new] = entries_.try_emplace(&expression);
  if (is_new) place->second = new_entry(expression);
  return place->second ? &*place->second : nullptr;
}

}  // namespace terrace::lang
