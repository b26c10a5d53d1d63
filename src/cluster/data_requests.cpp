#include "cluster/data_requests.h"

#include <algorithm>

#include "base/age.h"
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

Result<std::string> request_data_job(const Cluster& cluster, Reporter& reporter, DataRequest request, std::string id) {
  if (id.empty()) id = cluster.random.uuid().substr(0, 8);
  request.time = whole_seconds(cluster.aws_time());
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
