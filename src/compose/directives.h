// Splits the files of nginx and Caddy into directives. Both have words, and blocks in braces.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "compose/budget.h"
#include "compose/proxy_files.h"

namespace terrace::compose {

inline constexpr size_t kTopBlock = 0;

struct Directive {
  std::vector<std::string> words;  // at least one
  size_t block = kTopBlock;        // the index of the directive that it is in
  const std::string* file = nullptr;

  const std::string& name() const { return words.front(); }
  std::string argument(size_t index) const { return index < words.size() ? words[index] : ""; }
  OpenRule as_open_rule() const;
};

enum class Dialect : uint8_t { kNginx, kCaddy };

// The first one stands for the top level of all files. nginx's "include" is followed, and its "http" is that top level.
std::vector<Directive> read_directives(const ProxyFiles& files, Dialect dialect, Budget& budget);

}  // namespace terrace::compose
