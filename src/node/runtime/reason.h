// The machine-readable reason of an agent's decision. /health has it as "reason", next to the sentence "why".
#pragma once

#include <cstdint>

#include <nlohmann/json_fwd.hpp>

namespace terrace::node {

enum class Reason : uint8_t {
  kOther,
  kSteady,       // the node is in its desired state
  kTerminating,  // etcd has nothing left to do on this terminating instance
};

const char* to_string(Reason reason);

// Reads the reason from the "etcd" or "containers" object of /health.
Reason reason_in(const nlohmann::json& component);

}  // namespace terrace::node
