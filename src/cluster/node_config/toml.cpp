#include "cluster/node_config/toml.h"

#include <sstream>

#include <toml++/toml.h>

namespace terrace::cluster::node_config {

namespace {

// toml++ recurses once for each part of a dotted key.
constexpr size_t kLargestTomlKib = 16;
constexpr int kDeepestTable = 8;

void add_table(const toml::table& table, const std::string& prefix, int depth, const NodeFile& file,
               GivenValues& values) {
  for (const auto& [key, node] : table) {
    const std::string name = prefix + std::string(key.str());
    if (node.is_table() && depth < kDeepestTable) add_table(*node.as_table(), name + ".", depth + 1, file, values);
    if (!node.is_value()) continue;
    std::ostringstream printed;
    printed << toml::node_view(node);
    values[name] = {node.value_or(printed.str()), {file.path, node.source().begin.line}, node.is_string()};
  }
}

}  // namespace

void read_toml(const NodeFile& file, GivenValues& values, Problems& problems) {
  if (file.text.size() > kLargestTomlKib * 1024)
    return problems.error({file.path}, "The file has over " + std::to_string(kLargestTomlKib) + " KiB. Split it.");
  try {
    add_table(toml::parse(file.text), "", 0, file, values);
  } catch (const toml::parse_error& error) {
    problems.error({file.path, error.source().begin.line},
                   "The line is not valid TOML, so Zincati does not start. Look for a string without quotes, or a name "
                   "that is defined twice.");
  }
}

}  // namespace terrace::cluster::node_config
