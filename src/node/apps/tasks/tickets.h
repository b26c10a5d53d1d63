// How the swarm leader asks a node for logs, output and input. Any container can reach the node's port, but not etcd.
// So the leader stores what it asks for in etcd, under a random name, and sends only that name.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include <nlohmann/json.hpp>

#include "records/apps/apps.h"
#include "records/apps/run_input.h"
#include "records/storage/fields.h"

namespace terrace::node {

inline constexpr const char* kRequestLogsPath = "/requests";
inline constexpr const char* kLogTickets = "terrace/log-requests/";  // in etcd, followed by the name; a LogRequest
inline constexpr const char* kOutputPath = "/output";
inline constexpr const char* kOutputTickets = "terrace/output-requests/";  // in etcd, followed by the name
inline constexpr const char* kInputPath = "/input";
inline constexpr const char* kInputPagePath = "/input-page";             // of the leader, with the same ticket
inline constexpr const char* kInputTickets = "terrace/input-requests/";  // in etcd, followed by the name

inline constexpr const char* kVolumePathsPath = "/volume-paths";  // ?container=ID; it needs no ticket

struct ContainerVolumes {
  VolumePaths paths;
  std::optional<ImageCheck> check = {};
};
inline void describe(Fields& fields, ContainerVolumes& volumes) {
  fields.required("paths", volumes.paths);
  fields.optional("check", volumes.check);
}

struct OutputTicket {
  std::string container;
  uint64_t position = 0;
  bool takes_raw = false;  // as in OutputRequest
};
inline void describe(Fields& fields, OutputTicket& ticket) {
  fields.required("container", ticket.container);
  fields.required("position", ticket.position);
  fields.optional("raw", ticket.takes_raw);
}

struct InputTicket {
  std::string container;
  InputRequest request;
  std::string leader;  // its address
  std::string page;    // its key in the bucket
};
inline void describe(Fields& fields, InputTicket& ticket) {
  fields.required("container", ticket.container);
  fields.required("request", ticket.request);
  fields.required("leader", ticket.leader);
  fields.required("page", ticket.page);
}

// Returns the options of the driver "local" with which a file has all the output, up to the limit.
inline nlohmann::json output_log_options() {
  return {{"max-size", "1g"}, {"max-file", "2"}, {"compress", "false"}, {"mode", "blocking"}};
}

}  // namespace terrace::node
