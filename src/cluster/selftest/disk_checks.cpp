#include "cluster/selftest/disk_checks.h"

#include <algorithm>
#include <map>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "aws/objects.h"
#include "base/age.h"
#include "base/json_fields.h"
#include "base/text.h"
#include "records/catalog.h"

namespace terrace::cluster {

namespace {

constexpr const char* kDiskApp = "disk";

// Returns what the time after an event is spent on, or null if that is no step.
const char* step_after(const std::string& kind) {
  static const std::map<std::string, const char*> kSteps = {
      {"waiting", "a new worker"},
      {"failed", "another attempt"},
      {to_string(DiskStep::kFree), "the detachment"},
      {to_string(DiskStep::kSnapshot), "the snapshot"},
      {to_string(DiskStep::kCreate), "the volume in the other zone"},
      {to_string(DiskStep::kClear), "the release of the new worker's own disk"},
      {to_string(DiskStep::kAttach), "the attachment"},
      {to_string(DiskStep::kMount), "the mount and Docker's start"}};
  return kSteps.contains(kind) ? kSteps.at(kind) : nullptr;
}

}  // namespace

std::string disk_step_times(const std::vector<DiskEvent>& events, const std::string& instance, int64_t terminated_s) {
  std::vector<std::string> times;
  const char* step = "noticing the termination";
  int64_t since = terminated_s;
  for (const DiskEvent& event : events) {
    const bool has_arrived = event.kind == "arrived";
    if (event.instance != instance || (!has_arrived && step_after(event.kind) == nullptr)) continue;
    // The leader's clock is not this machine's.
    times.push_back(
        fmt::format("{} {}", step, elapsed_text(std::chrono::seconds(std::max(event.time, since) - since))));
    if (has_arrived) return joined(times);
    step = step_after(event.kind);
    since = event.time;
  }
  return {};
}

std::optional<CheckResult> DiskChecks::wait_for_book(const std::string& what,
                                                     const std::function<bool(const DiskBook&)>& is_done) {
  SelftestCluster& cluster = steps_.cluster;
  const auto has_come = steps_.poll(what, steps_.timeout(), [&]() -> Result<bool, aws::ApiError> {
    const auto object = TRY(steps_.host.loop.run(aws::read_object(cluster.aws(), cluster.bucket(), kDiskBook.key)));
    const Result<DiskBook> book = kDiskBook.parse(object ? object->body : "");
    return book.ok() && is_done(*book);
  });
  if (!has_come) return check_failed(has_come.error());
  if (*has_come) return std::nullopt;
  return check_failed(
      fmt::format("The swarm's leader did not report {} within {}", what, elapsed_text(steps_.timeout())),
      cluster.run({"status", "-check"}).output + cluster.run({"events", "-tail=20"}).output);
}

CheckResult DiskChecks::keep() {
  nlohmann::json file;
  file["services"]["keeper"] = {{"image", image_},
                                {"command", nlohmann::json::array({"sh", "-c", "while true; do sleep 60; done"})},
                                {"stop_signal", "SIGKILL"},
                                {"volumes", nlohmann::json::array({"data:/data"})}};
  file["services"]["keeper"]["deploy"]["endpoint_mode"] = "dnsrr";
  file["volumes"]["data"] = nlohmann::json::object();
  std::vector<Node> workers;
  if (auto failure = steps_.deploy(kDiskApp, json_text(file, 2) + "\n")) return *failure;
  if (auto failure = steps_.read_nodes("worker", workers)) return *failure;
  if (workers.size() != 1) return check_failed(fmt::format("The worker group has {} nodes", workers.size()));
  worker_ = workers[0].id;
  note_ = steps_.host.random.uuid();
  const CommandRun written = steps_.run_task(kDiskApp, "keeper", fmt::format("echo {} >/data/note; sync", note_));
  if (written.code != 0) return written.failure();
  return wait_for_book("a kept disk",
                       [&](const DiskBook& book) { return book.at_risk(worker_, {"disk_data"}).empty(); })
      .value_or(check_passed("EC2 shows that the worker's data disk outlives it"));
}

CheckResult DiskChecks::come_back(int64_t terminated_s) {
  std::string times, details;
  if (auto failure = wait_for_book("the disk on a new worker", [&](const DiskBook& book) {
        times = disk_step_times(book.events, worker_, terminated_s);
        details.clear();
        for (const DiskEvent& each : book.events)
          details += fmt::format("{} {}\n", rfc3339(std::chrono::seconds(each.time)), each.text);
        return !times.empty() && book.disk_of(Place(worker_)) == nullptr && !book.is_in_handover(worker_);
      }))
    return *failure;
  CommandRun read;
  // The run fails until the volume's service is placed again.
  (void)steps_.poll("the volume's service", steps_.timeout(), [&] {
    read = steps_.run_task(kDiskApp, "keeper", "cat /data/note || true");
    return read.code == 0;
  });
  if (read.code != 0) return read.failure();
  if (read.output.find(note_) == std::string::npos)
    return check_failed("The volume on the new worker lacks the file", read.output + details);
  return check_passed("The volume of the terminated worker is back. The steps took: " + times, details);
}

}  // namespace terrace::cluster
