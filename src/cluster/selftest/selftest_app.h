// The application that `terrace selftest` deploys, and a parser for its logs. The operator cannot reach the nodes'
// network, so a probe on each worker sends the requests and logs the responses.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace terrace::cluster {

inline constexpr const char* kSelftestApp = "selftest";
inline constexpr const char* kGuideSelftestApp = "shop";
inline constexpr const char* kListedSelftestApp = "listed";
inline constexpr const char* kListedSelftestLine = "The listed application runs.";
inline constexpr const char* kSelftestDomain = "selftest.invalid";
inline constexpr int64_t kLargeFileBytes = 1 << 20;

struct SelftestApp {
  std::string image;  // with BusyBox
  bool uses_routing_mesh = true;
  // The IDs of two workers, or empty. A container on the second fetches a large file from one on the first.
  std::vector<std::string> pair = {};
  bool is_public = false;
};

std::string compose_file(const SelftestApp& app);
// The application that is listed in `applications`. It logs kListedSelftestLine, and is healthy once it gets the
// credentials of its role and, if it `has_database`, the database's URL.
std::string listed_compose_file(const SelftestApp& app, bool has_database);
// A version of that application whose only service runs `image` to completion.
std::string job_compose_file(const std::string& image);

// One line of a probe's log.
struct ProbeLine {
  std::string task;
  int64_t time_s = 0;
  int64_t writes = 0;  // earlier writes of the probe's key, according to etcd; 0 if this write failed
  bool web_answers = false;
  int64_t free_kib = 0;
  int64_t fetched_bytes = 0;  // from the other worker
  bool proxy_answers = false;
};

// Parses the output of `terrace apps logs -json`. Returns the lines from `since_s` on, oldest first.
std::vector<ProbeLine> probe_lines(const std::string& output, int64_t since_s);

}  // namespace terrace::cluster
