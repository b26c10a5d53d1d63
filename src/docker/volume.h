// A volume of one node's Docker engine.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "docker/labels.h"

namespace terrace::inline docker {

// Begins the name of the volume that has a database's dump during a job.
inline constexpr const char* kDumpVolumePrefix = "terrace-dump-";
// Ends the name of the volume that has a snapshot of the disk during a backup. With the same prefix, older agents don't
// take it for data either.
inline constexpr const char* kSnapshotVolumeSuffix = ".snapshot";

struct Volume {
  std::string name = {};
  Labels labels = {};
  bool is_anonymous = false;
  std::optional<uint64_t> bytes = {};  // nullopt unless Docker has measured it
  std::string folder = {};             // with its files; empty if a plugin or a mount provides them
};

// Reads the response to GET /volumes or to GET /system/df.
std::vector<Volume> parse_volumes(const nlohmann::json& response);

}  // namespace terrace::inline docker
