// A volume of one node's Docker engine.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "node/docker/labels.h"

namespace terrace::node {

struct Volume {
  std::string name = {};
  Labels labels = {};
  bool is_anonymous = false;
  std::optional<uint64_t> bytes = {};  // nullopt unless Docker has measured it
};

// Reads the response to GET /volumes or to GET /system/df.
std::vector<Volume> parse_volumes(const nlohmann::json& response);

}  // namespace terrace::node
