#include "cluster/data_requests.h"

#include <algorithm>

#include "cluster/leader_requests.h"

namespace terrace::cluster {

bool wants_backups(const Values& values) {
  const auto value = values.all.find("backups");
  return value != values.all.end() && value->second.has_content() && !values.text("container_network").empty();
}

// restic 0.18.1 takes its endpoints from a table in minio-go 7.0.95, and uses us-east-1 for other regions.
bool restic_knows(const std::string& region) {
  return region != "ap-east-2" && region != "ap-southeast-6";
}

// AWS tells its time in whole seconds, so a clock that agrees with it orders two requests better.
int64_t request_time(const Cluster& cluster) {
  const Duration own = cluster.loop.clock().wall(), corrected = cluster.aws_time();
  return whole_milliseconds(std::chrono::abs(corrected - own) < std::chrono::seconds(2) ? own : corrected);
}

Result<std::string> request_data_job(const Cluster& cluster, Reporter& reporter, DataRequest request, std::string id) {
  if (id.empty()) id = cluster.random.uuid().substr(0, 8);
  request.sent = request_time(cluster);
  request.time = request.sent / 1000;
  request.origin = cluster.origin();
  TRY(send_request(cluster, reporter, Leader::kSwarm,
                   [&] { return cluster.write(kDataRequest.of(id), std::move(request)); }));
  return id;
}

const DataJobReport* find_data_job(const DataReport& report, const std::string& id) {
  const auto found = std::ranges::find(report.jobs, id, &DataJobReport::id);
  return found == report.jobs.end() ? nullptr : &*found;
}

}  // namespace terrace::cluster
