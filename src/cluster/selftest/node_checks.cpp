#include "cluster/selftest/node_checks.h"

#include <algorithm>

#include <fmt/format.h>
#include <re2/re2.h>
#include <nlohmann/json.hpp>

#include "base/age.h"
#include "base/clock.h"
#include "base/json_fields.h"
#include "base/text.h"

namespace terrace::cluster {

namespace {

using Json = nlohmann::json;

constexpr const char* kCallsApp = "calls";
constexpr const char* kHostApp = "host";

// When it is stopped, it logs the agent's view. Only in a drain does the agent still wait for it three seconds later.
constexpr const char* kDrainWitness = R"sh(stop() {
  sleep 3
  echo stopped: $$(printf 'GET /health HTTP/1.0\r\n\r\n' | nc 127.0.0.1 9977 | grep -E '"(empty|leaving)"')
  exit
}
trap stop TERM
while true; do sleep 1; done)sh";

}  // namespace

CheckResult NodeChecks::virtual_address() {
  Json file;
  Json& services = file["services"];
  services["server"]["command"] =
      Json::array({"sh", "-c", "mkdir -p /www && echo answers >/www/index.html && exec httpd -f -p 8080 -h /www"});
  services["client"]["command"] = Json::array({"sh", "-c", "while true; do sleep 60; done"});
  for (Json& each : services) {
    each["image"] = image_;
    each["stop_signal"] = "SIGKILL";
    if (!steps_.has_ipvs()) each["deploy"]["endpoint_mode"] = "dnsrr";
  }
  if (auto failure = steps_.deploy(kCallsApp, json_text(file, 2) + "\n")) return *failure;
  // tasks.NAME has the task's own address. wget prints the address to which it connects.
  const CommandRun run = steps_.run_task(
      kCallsApp, "client",
      "for name in tasks.server server; do timeout 20 wget -O /page http://$name:8080/ 2>&1; grep answers /page; done");
  std::string own, shared;
  if (run.code != 0 || !RE2::PartialMatch(run.output, R"(to tasks\.server:8080 \(([\d.]+))", &own) ||
      !RE2::PartialMatch(run.output, R"(to server:8080 \(([\d.]+))", &shared))
    return check_failed("A service can't call another by its name", run.output);
  if (!steps_.has_ipvs())
    return check_left_out("This machine's kernel has no IPVS. A call to the task's own address works", run.output);
  if (own == shared) return check_failed("The service has no virtual address", run.output);
  return check_passed("A service calls another by its virtual address", run.output);
}

std::optional<CheckResult> NodeChecks::deploy_on_host() {
  Json file;
  file["services"]["witness"] = {{"image", image_},
                                 {"command", Json::array({"sh", "-c", kDrainWitness})},
                                 {"restart", "always"},
                                 {"network_mode", "host"},
                                 {"volumes", Json::array({"/run:/host/run"})}};
  return steps_.deploy(kHostApp, json_text(file, 2) + "\n");
}

CheckResult NodeChecks::update_lookups() {
  if (auto failure = deploy_on_host()) return *failure;
  const CommandRun run = steps_.run_task(kHostApp, "witness", "wget -qO- http://127.0.0.1:9977/update-lookups");
  const Json answer = run.json();
  if (run.code != 0 || !answer.contains("answers")) return check_failed("The agent does not answer", run.output);
  const std::string answers = text_at(answer, "answers");
  if (const std::string problem = text_at(answer, "problem"); !problem.empty())
    return check_failed("The worker could not install an update of its OS: " + problem, answers);
  return check_passed("The agent understands the worker's updater, and finds the partition for an update", answers);
}

std::optional<CheckResult> NodeChecks::wait_for_reboot(const std::string& worker, int64_t since_s) {
  const std::string since = "-since=" + rfc3339(std::chrono::seconds(since_s));
  const auto is_the_reboot = [&](const Json& event) {
    return text_at(event, "kind") == "reboot" && text_at(event, "subject") == worker;
  };
  bool has_failed = false;
  const bool is_over = *steps_.poll("the reboot of " + worker, steps_.timeout(), [&] {
    const Json status = steps_.cluster.run({"status", "-check", "-json"}).json();
    for (const Json& problem : list_at(object_at(status, "health"), "problems")) {
      const std::string code = text_at(problem, "code");
      has_failed = has_failed || code == "node_update_stuck" || code == "updates_stopped";
    }
    if (has_failed) return true;
    const Json events = steps_.cluster.run({"events", "-json", since}).json();
    const Json updates = steps_.cluster.run({"updates", "status", "-json"}).json();
    return std::ranges::any_of(list_at(events, "events"), is_the_reboot) && text_at(updates, "state") == "on" &&
           list_at(updates, "rebooting").empty();
  });
  if (is_over && !has_failed) return std::nullopt;
  return check_failed(is_over ? "The worker's reboot has failed"
                              : "The worker did not reboot and work again within " + elapsed_text(steps_.timeout()),
                      steps_.cluster.run({"status", "-check"}).output + steps_.cluster.run({"events"}).output);
}

CheckResult NodeChecks::reboot() {
  std::vector<Node> workers;
  if (auto failure = deploy_on_host()) return *failure;
  if (auto failure = steps_.read_nodes("worker", workers)) return *failure;
  if (workers.size() != 1) return check_failed(fmt::format("The worker group has {} nodes", workers.size()));
  const int64_t started_s = steps_.now_s();
  // The drain may cut the output off, so only the reboot counts.
  const CommandRun request = steps_.run_task(kHostApp, "witness", ": >/host/run/reboot-required");
  if (auto failure = wait_for_reboot(workers[0].id, started_s)) {
    failure->details = request.output + failure->details;
    return *failure;
  }
  const std::string took = elapsed_text(std::chrono::seconds(steps_.now_s() - started_s));
  const std::string logs = steps_.cluster.run({"apps", "logs", kHostApp, "witness"}).output;
  const std::string details = logs + steps_.cluster.run({"events", "-tail=10"}).output;
  if (!RE2::PartialMatch(logs, R"(stopped: "empty": false, "leaving": "reboot")"))
    return check_failed("The worker has rebooted, but no task saw a drain", details);
  return check_passed(fmt::format("The worker stopped its tasks, rebooted, and passed its checks, in {}", took),
                      details);
}

}  // namespace terrace::cluster
