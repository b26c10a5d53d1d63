#include "config/instance_key.h"

#include "lang/quote.h"

namespace terrace::config {

std::string key_text(const InstanceKey& key) {
  if (const auto* index = std::get_if<int64_t>(&key)) return '[' + std::to_string(*index) + ']';
  if (const auto* name = std::get_if<std::string>(&key)) return "[" + lang::quoted_literal(*name) + "]";
  return {};
}

}  // namespace terrace::config
