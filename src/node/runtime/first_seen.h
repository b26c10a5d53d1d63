// Remembers since when each key has been seen without a break.
#pragma once

#include <map>
#include <set>
#include <string>

#include "base/clock.h"

namespace terrace::node {

class FirstSeen {
 public:
  // Forgets all keys but these.
  void observe(const std::set<std::string>& keys, Duration now) {
    std::erase_if(since_, [&](const auto& each) { return !keys.contains(each.first); });
    for (const std::string& key : keys) since_.try_emplace(key, now);
  }

  bool has_lasted(const std::string& key, Duration length, Duration now) const {
    const auto since = since_.find(key);
    return since != since_.end() && now - since->second >= length;
  }

 private:
  std::map<std::string, Duration> since_;
};

}  // namespace terrace::node
