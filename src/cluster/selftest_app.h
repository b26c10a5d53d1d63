// The application that `terrace selftest` deploys, and reading its logs. An operator has no way into the nodes'
// network, so a probe on each worker makes the requests and logs what it got.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace terrace::cluster {

inline constexpr const char* kSelftestApp = "selftest";
inline constexpr int64_t kLargeFileBytes = 1 << 20;

struct SelftestApp {
  std::string image;  // with BusyBox
  bool uses_routing_mesh = true;
  // Two workers by their ids, or none. A container on the second fetches a large file from one on the first.
  std::vector<std::string> pair = {};
};

std::string compose_file(const SelftestApp& app);

// One line of a probe's log.
struct ProbeLine {
  std::string task;
  int64_t time_s = 0;
  int64_t writes = 0;  // how often etcd says that the probe's key was written before; 0 where the write failed
  bool web_answers = false;
  int64_t free_kib = 0;
  int64_t fetched_bytes = 0;  // from the other worker
};

// Parses the output of `terrace apps logs -json`. Returns the lines from `since_s` on, oldest first.
std::vector<ProbeLine> probe_lines(const std::string& output, int64_t since_s);

}  // namespace terrace::cluster
