// The ways in which the tests damage a record.
#pragma once

#include <map>
#include <string>

#include "records/storage/record.h"

namespace terrace::test {

// Returns each damaged form of `good` by its name. Only the size can be wrong in a record that is not JSON.
inline std::map<std::string, std::string> damages_of(const RecordKind& kind, const std::string& good) {
  std::map<std::string, std::string> forms = {{"too large", good + std::string(kind.max_bytes, ' ')}};
  if (!kind.key.ends_with(".json")) return forms;
  forms["emptied"] = "";
  forms["cut off"] = good.substr(0, good.size() / 2);
  forms["a list"] = "[" + good + "]";
  return forms;
}

}  // namespace terrace::test
