#include "cluster/selftest/selftest_steps.h"

#include <fmt/format.h>

#include "aws/provider/advice.h"
#include "base/age.h"
#include "cluster/emulation.h"
#include "cluster/wait.h"

namespace terrace::cluster {

CheckResult check_failed(const aws::ApiError& error) {
  return check_failed(fmt::format("{} failed: {}", error.operation, error.code), aws::with_advice(error));
}

SelftestSteps::SelftestSteps(const Host& own_host, SelftestCluster& own_cluster, Duration timeout)
    : host(own_host), cluster(own_cluster), timeout_(timeout) {}

std::string SelftestSteps::timeout_flag() const {
  return fmt::format("-timeout={}s", whole_seconds(timeout_));
}

int64_t SelftestSteps::now_s() {
  return whole_seconds(host.loop.clock().wall() + cluster.aws().client().clock_offset());
}

bool SelftestSteps::has_ipvs() {
  return !is_emulated(cluster.aws()) || host.files.exists("/proc/net/ip_vs");
}

std::optional<CheckResult> SelftestSteps::succeeds(const std::vector<std::string>& arguments) {
  const CommandRun run = cluster.run(arguments);
  return run.code == 0 ? std::nullopt : std::optional(run.failure());
}

std::optional<CheckResult> SelftestSteps::write(const std::string& name, const std::string& text) {
  const Status<FileError> written = cluster.write(name, text);
  return written ? std::nullopt : std::optional(check_failed(written.error().message));
}

std::optional<CheckResult> SelftestSteps::set_value(const std::string& name, const std::string& value) {
  const Status<FileError> set = cluster.set_value(name, value);
  return set ? std::nullopt : std::optional(check_failed(set.error().message));
}

std::optional<CheckResult> SelftestSteps::wait_until_healthy() {
  return succeeds({"up", "-auto-approve", "-wait", timeout_flag(), "worker"});
}

std::optional<CheckResult> SelftestSteps::deploy(const std::string& app, const std::string& compose_file) {
  const std::string folder = "apps/" + app;
  if (auto failure = write(folder + "/compose.yaml", compose_file)) return failure;
  return succeeds({"apps", "deploy", timeout_flag(), "-name=" + app, folder});
}

std::optional<CheckResult> SelftestSteps::read_nodes(const std::string& role, std::vector<Node>& nodes) {
  Result<std::vector<Group>, aws::ApiError> groups =
      host.loop.run(read_groups(cluster.aws(), cluster.values().name, role));
  if (!groups) return check_failed(groups.error());
  nodes = groups->empty() ? std::vector<Node>() : std::move(groups->front().nodes);
  return std::nullopt;
}

CommandRun SelftestSteps::run_task(const std::string& app, const std::string& service, const std::string& script) {
  CommandRun run = cluster.run({"apps", "run", "-entrypoint=", app, service, "--", "sh", "-ec", script}, timeout_);
  run.command = fmt::format("terrace apps run {} {}", app, service);
  return run;
}

Result<bool, aws::ApiError> SelftestSteps::poll(const std::string& what, Duration limit,
                                                const std::function<Result<bool, aws::ApiError>()>& is_done) {
  constexpr Duration kCheckPoll = std::chrono::seconds(2);
  Result<bool, aws::ApiError> last = false;
  host.reporter.progress("Waiting for " + what);
  (void)wait_until(host.loop, host.reporter, {.interval = kCheckPoll, .timeout = limit}, [&]() -> Result<Poll> {
    last = is_done();
    return last.ok() && !*last ? Poll::kWaiting : Poll::kDone;
  });
  host.reporter.progress("");
  return last;
}

}  // namespace terrace::cluster
