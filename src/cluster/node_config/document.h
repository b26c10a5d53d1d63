// Reads an Ignition document by the rules of Ignition 2.24.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cluster/node_config/problem.h"

namespace terrace::cluster::node_config {

// Something that Ignition creates on a node.
struct Entry {
  enum class Kind : uint8_t { kFile, kUnit, kDirectory, kLink };
  Kind kind = Kind::kFile;
  std::optional<std::string> text;  // of a file or unit, unless it is downloaded or compressed
  uint64_t mode = 0644;
  std::string target = {};  // of a link
  bool is_enabled = false;  // of a unit
};

// By path on the node.
using Entries = std::map<std::string, Entry>;

// Returns what the document creates, and adds what Ignition refuses to `problems`.
Entries read_document(const std::string& text, std::vector<Problem>& problems);

// Returns the text of a file, or an empty string if there is none.
std::string text_in(const Entries& entries, const std::string& path);

}  // namespace terrace::cluster::node_config
