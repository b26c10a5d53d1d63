// A list of the fields that a JSON document may have. Everything else is refused.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>

#include <nlohmann/json.hpp>

namespace terrace::inline app {

class AllowList {
 public:
  // Returns what a value may not use, or an empty string.
  using Check = std::function<std::string(const nlohmann::json&)>;

  // In Docker's API a field that is null, false, 0 or empty is not set, and each engine returns other ones. In a
  // Compose file such a value can have a meaning.
  enum class Zeros : uint8_t { kAreValues, kAreUnset };
  explicit AllowList(Zeros zeros) : zeros_(zeros) {}

  // Allows the fields `names`, separated by spaces, below the path `parent`, such as "deploy.placement". "*" stands for
  // every name. A field that has listed fields below it may have no others, and may be a list of such objects. Any
  // other field may have every value that `check` accepts.
  AllowList& allow(const std::string& parent, const std::string& names, const Check& check = {});

  // Returns the first field or value that is not allowed, or an empty string.
  std::string forbidden_in(const nlohmann::json& object) const;

 private:
  std::string forbidden_at(const std::string& path, const nlohmann::json& value) const;
  std::string forbidden_member(const std::string& parent, const nlohmann::json& object) const;

  Zeros zeros_;
  std::map<std::string, Check> fields_;  // by path
  std::set<std::string> parents_;
};

// Returns whether a value of Docker's API is null, false, 0 or empty, or an object of such values.
bool is_unset(const nlohmann::json& value);

}  // namespace terrace::inline app
