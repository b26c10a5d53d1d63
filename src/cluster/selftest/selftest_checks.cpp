#include "cluster/selftest/selftest_checks.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "app/stack_settings.h"
#include "aws/objects.h"
#include "aws/provider/advice.h"
#include "base/age.h"
#include "base/json_fields.h"
#include "base/text.h"
#include "cluster/account/https.h"
#include "cluster/console.h"
#include "cluster/emulation.h"
#include "cluster/selftest/selftest_image.h"
#include "cluster/states/leftovers.h"
#include "cluster/wait.h"
#include "lang/quote.h"
#include "node/etcd/membership.h"

namespace terrace::cluster {

namespace {

using Json = nlohmann::json;

constexpr Duration kCheckPoll = std::chrono::seconds(2);
constexpr Duration kHookTimeout = std::chrono::minutes(5);  // of the platform's lifecycle hooks

// Goes into the stack route53, which `down` destroys after the stack https.
constexpr const char* kImportedCertificate = R"(resource "tls_private_key" "selftest" {{
  algorithm = "RSA"
}}

resource "tls_self_signed_cert" "selftest" {{
  private_key_pem       = tls_private_key.selftest.private_key_pem
  dns_names             = ["{0}"]
  allowed_uses          = ["digital_signature", "key_encipherment", "server_auth"]
  validity_period_hours = 24

  subject {{
    common_name = "{0}"
  }}
}}

resource "aws_acm_certificate" "selftest" {{
  private_key      = tls_private_key.selftest.private_key_pem
  certificate_body = tls_self_signed_cert.selftest.cert_pem
}}

output "selftest_certificate" {{
  value = aws_acm_certificate.selftest.arn
}}
)";

CheckResult passed(std::string text, std::string details = {}) {
  return {CheckResult::Outcome::kPassed, std::move(text), std::move(details)};
}
CheckResult failed(std::string text, std::string details = {}) {
  return {CheckResult::Outcome::kFailed, std::move(text), std::move(details)};
}
CheckResult failed(const aws::ApiError& error) {
  return failed(fmt::format("{} failed: {}", error.operation, error.code), aws::with_advice(error));
}
CheckResult without_spare_node() {
  return {CheckResult::Outcome::kLeftOut, "The vCPU quota has no room for a third node"};
}

}  // namespace

SelftestChecks::SelftestChecks(const Host& host, SelftestCluster& cluster, std::string image, Duration timeout)
    : host_(host), cluster_(cluster), app_{std::move(image), !is_emulated(cluster.aws())}, timeout_(timeout) {}

std::vector<std::string> SelftestChecks::stacks() {
  return {"vpc", "s3", "iam", "etcd", "worker", "backups", "route53", "elb-ci", "https", "rds"};
}

std::span<const SelftestChecks::Check> SelftestChecks::checks() {
  static constexpr Check kChecks[] = {
      {"create", &SelftestChecks::create, true},
      {"health", &SelftestChecks::healthy, true},
      {"s3-conditions", &SelftestChecks::conditional_write, false},
      {"application", &SelftestChecks::application, true},
      {"etcd-write", &SelftestChecks::etcd_write, true},
      {"replace-worker", &SelftestChecks::replace_worker, true},
      {"replace-etcd", &SelftestChecks::replace_etcd, true},
      {"snapshot", &SelftestChecks::snapshot, true},
      {"restore", &SelftestChecks::restore, true},
      {"two-workers", &SelftestChecks::two_workers, false},
      {"proxy", &SelftestChecks::proxy, false},
      {"alarms", &SelftestChecks::alarms, false},
      {"task-role", &SelftestChecks::task_role, false},
      {"task-logs", &SelftestChecks::task_logs, false},
      {"ecr", &SelftestChecks::ecr, false},
      {"ssh-tunnel", &SelftestChecks::ssh_tunnel, false},
      {"load-balancer", &SelftestChecks::load_balancer, false},
      {"https", &SelftestChecks::https, false},
      {"databases", &SelftestChecks::databases, false},
      {"task-database", &SelftestChecks::task_database, false},
      {"task-backup", &SelftestChecks::task_backup, false},
      {"second-plan", &SelftestChecks::second_plan, false},
  };
  return kChecks;
}

std::vector<CheckResult> SelftestChecks::left_out() const {
  std::vector<CheckResult> results;
  const auto add = [&](const char* name, const char* why) {
    results.push_back({CheckResult::Outcome::kLeftOut, why, "", name});
  };
  if (!app_.uses_routing_mesh) add("routing-mesh", "On an emulator the port is published in host mode");
  add("registry", "A pull from the cluster's registry, and a node behind a load balancer, need an admiral node");
  add("deploy-role", "A deploy role needs a workflow on GitHub");
  add("acm", "A certificate from ACM needs a domain that is delegated to the cluster");
  add("node-roles", "Checking that a worker cannot write another node's request needs a worker's credentials");
  add("long-term",
      "Checking memory after a day, the bill, password rotation and the end of database support takes days");
  return results;
}

// ---- Shared steps --------------------------------------------------------------------------------------------------

int64_t SelftestChecks::now_s() {
  return whole_seconds(host_.loop.clock().wall() + cluster_.aws().client().clock_offset());
}

bool SelftestChecks::was_created(const std::string& stack) const {
  return std::ranges::count(created_, stack) > 0;
}

std::optional<CheckResult> SelftestChecks::succeeds(const std::vector<std::string>& arguments) {
  const CommandRun run = cluster_.run(arguments);
  return run.code == 0 ? std::nullopt : std::optional(run.failure());
}

std::optional<CheckResult> SelftestChecks::wait_until_healthy() {
  return succeeds({"up", "-auto-approve", "-wait", fmt::format("-timeout={}s", whole_seconds(timeout_)), "worker"});
}

std::optional<CheckResult> SelftestChecks::deploy() {
  return deploy(kSelftestApp, compose_file(app_));
}

std::optional<CheckResult> SelftestChecks::deploy_listed(bool has_database) {
  const Status<FileError> set = cluster_.set_value(
      "applications", fmt::format("{{ {} = {{ database = {} }} }}", kListedSelftestApp, has_database));
  if (!set) return failed(set.error().message);
  if (auto failure = succeeds({"up", "-auto-approve", "applications"})) return failure;
  if (!was_created("applications")) created_.emplace_back("applications");
  return deploy(kListedSelftestApp, listed_compose_file(app_, has_database));
}

std::optional<CheckResult> SelftestChecks::deploy(const std::string& name, const std::string& compose_file) {
  const std::string folder = "apps/" + name;
  const Status<FileError> written = cluster_.write(folder + "/compose.yaml", compose_file);
  if (!written) return failed(written.error().message);
  return succeeds({"apps", "deploy", fmt::format("-timeout={}s", whole_seconds(timeout_)), folder});
}

std::optional<CheckResult> SelftestChecks::read_nodes(const std::string& role, std::vector<Node>& nodes) {
  Result<std::vector<Group>, aws::ApiError> groups =
      host_.loop.run(read_groups(cluster_.aws(), cluster_.values().name, role));
  if (!groups) return failed(groups.error());
  nodes = groups->empty() ? std::vector<Node>() : std::move(groups->front().nodes);
  return std::nullopt;
}

Result<bool, aws::ApiError> SelftestChecks::poll(const std::string& what, Duration timeout,
                                                 const std::function<Result<bool, aws::ApiError>()>& is_done) {
  Result<bool, aws::ApiError> last = false;
  host_.reporter.progress("Waiting for " + what);
  (void)wait_until(host_.loop, host_.reporter, {.interval = kCheckPoll, .timeout = timeout}, [&]() -> Result<Poll> {
    last = is_done();
    return last.ok() && !*last ? Poll::kWaiting : Poll::kDone;
  });
  host_.reporter.progress("");
  return last;
}

std::optional<CheckResult> SelftestChecks::wait_for_probes(const std::string& what, int64_t since_s,
                                                           const std::function<bool(const Lines&)>& is_done) {
  std::string logs;
  const bool is_logged = *poll(what, timeout_, [&] {
    // The command fails while the swarm has no leader or a task's node is gone, but the lines that it prints count.
    logs = cluster_.run({"apps", "logs", "-json", "-tail=1000", kSelftestApp}).output;
    return is_done(probe_lines(logs, since_s));
  });
  if (is_logged) return std::nullopt;
  return failed(fmt::format("No container logged {} within {}", what, elapsed_text(timeout_)),
                last_lines(logs, 20, "") + cluster_.run({"status", "-check"}).output);
}

std::optional<CheckResult> SelftestChecks::wait_for_write() {
  const int64_t before = writes_;
  std::optional<CheckResult> failure = wait_for_probes("a write to etcd", now_s() + 1, [&](const Lines& lines) {
    const auto first = std::find_if(lines.begin(), lines.end(), [](const auto& line) { return line.writes > 0; });
    if (first != lines.end()) writes_ = first->writes;
    return first != lines.end();
  });
  if (failure || writes_ >= before) return failure;
  return failed(fmt::format("etcd has lost writes: it had {}, and now has {}", before, writes_));
}

// ---- The checks -----------------------------------------------------------------------------------------------------

CheckResult SelftestChecks::account() {
  const Result<std::vector<std::string>, aws::ApiError> taken =
      host_.loop.run(find_leftovers(cluster_.aws(), cluster_.values().name));
  if (!taken) return failed(taken.error());
  if (!taken->empty())
    return failed("The self-test's cluster name is already in use. Run the self-test again", joined(*taken, "\n"));
  CommandRun doctor;
  for (const int workers : {2, 1}) {
    if (const Status<FileError> set = cluster_.set_workers(workers); !set) return failed(set.error().message);
    doctor = cluster_.run({"doctor", "worker", "elb-ci", "rds"});
    if (workers == 2) has_spare_node_ = doctor.code == 0;
  }
  if (doctor.code != 0) return failed("\"terrace doctor\" finds a problem that would stop the cluster", doctor.output);
  const CommandRun image = cluster_.run({"image"});
  if (image.code != 0) return image.failure();
  Json params = {{"PathPrefix", "/aws-service-role/"}};
  const aws::ApiResult roles = host_.loop.run(cluster_.aws().client().call_all("iam", "ListRoles", params));
  if (!roles) return failed(roles.error());
  std::vector<std::string> names;
  for (const Json& role : list_at(*roles, "Roles")) names.push_back(text_at(role, "RoleName"));
  // AWS charges for each further copy of an account's events, so the stack cloudtrail costs more where a trail exists.
  const aws::ApiResult trails =
      host_.loop.run(cluster_.aws().client().call("cloudtrail", "DescribeTrails", Json::object()));
  return passed(fmt::format("The plan, the quotas and trial launches allow {} nodes", has_spare_node_ ? 3 : 2),
                fmt::format("{}{}Service-linked roles before the test: {}\nTrails of the account: {}\n", doctor.output,
                            image.output, names.empty() ? "none" : joined(names),
                            trails ? std::to_string(list_at(*trails, "trailList").size()) : trails.error().code));
}

CheckResult SelftestChecks::create() {
  if (auto failure = succeeds({"certs", "create"})) return *failure;
  if (auto failure = succeeds({"up", "-auto-approve", "-no-wait", "worker"})) return *failure;
  return passed("\"terrace up worker\" created the cluster at the first try");
}

CheckResult SelftestChecks::healthy() {
  std::vector<Node> nodes;
  if (auto failure = wait_until_healthy()) return *failure;
  if (auto failure = read_nodes("etcd", nodes)) return *failure;
  const CommandRun check = cluster_.run({"status", "-check"});
  if (check.code != 0 || nodes.empty()) return failed("\"terrace status -check\" finds a problem", check.output);
  const CommandRun versions = cluster_.run({"updates", "status"});
  return passed(fmt::format("etcd, the worker and the swarm work {} after the first launch",
                            elapsed_text(std::chrono::seconds(now_s() - nodes[0].launched_s))),
                check.output + versions.output);
}

// etcd forms once, and states are locked, only because S3 rejects these writes.
CheckResult SelftestChecks::conditional_write() {
  const std::pair<Json, bool> writes[] = {
      {aws::if_absent(), true}, {aws::if_absent(), false}, {Json{{"IfMatch", "\"0\""}}, false}};
  for (const auto& [condition, holds] : writes) {
    const Result<std::optional<std::string>, aws::ApiError> written = host_.loop.run(
        aws::write_object(cluster_.aws(), cluster_.bucket(), "selftest", host_.random.uuid(), condition));
    if (!written) return failed(written.error());
    if (written->has_value() != holds)
      return failed(fmt::format("S3 {} a write with {}", holds ? "rejected" : "accepted", json_text(condition)));
  }
  return passed("S3 rejects writes whose conditions do not hold");
}

CheckResult SelftestChecks::application() {
  if (auto failure = deploy()) return *failure;
  int64_t free_kib = 0;
  if (auto failure = wait_for_probes("a response from the published port", 0, [&](const Lines& lines) {
        if (!lines.empty()) free_kib = lines.back().free_kib;
        return !lines.empty() && lines.back().web_answers;
      }))
    return *failure;
  return passed(fmt::format("A container answers on its published port. The worker has {} MiB free", free_kib / 1024));
}

CheckResult SelftestChecks::etcd_write() {
  if (auto failure = wait_for_write()) return *failure;
  return passed("A container on the worker writes to etcd, and gets its earlier write back");
}

CheckResult SelftestChecks::replace(const std::string& role) {
  std::vector<Node> nodes;
  if (auto failure = read_nodes(role, nodes)) return *failure;
  if (nodes.empty()) return failed(fmt::format("The {} group has no nodes", role));
  const std::string id = nodes[0].id;
  Json params = {{"InstanceId", id}, {"ShouldDecrementDesiredCapacity", false}};
  const aws::ApiResult terminated =
      host_.loop.run(cluster_.aws().client().call("autoscaling", "TerminateInstanceInAutoScalingGroup", params));
  if (!terminated) return failed(terminated.error());
  const int64_t started_s = now_s();
  std::optional<CheckResult> unread;
  // etcd's agent extends the hook while it waits for its successor.
  const Duration limit = role == "etcd" ? kHookTimeout + node::Policy{}.extend_limit : kHookTimeout;
  const bool has_left = *poll(id + " to leave the cluster", limit, [&] {
    unread = read_nodes(role, nodes);
    return unread || std::ranges::none_of(nodes, [&](const Node& node) {
             return node.id == id && node.lifecycle != "Terminating:Proceed" && node.lifecycle != "Terminated";
           });
  });
  if (unread) return *unread;
  if (!has_left)
    return failed(fmt::format("{} did not complete its lifecycle hook in {}", id, elapsed_text(limit)),
                  last_lines(cluster_.run({"nodes", "-console", id}).output, 40, ""));
  const int64_t left_s = now_s() - started_s;
  if (auto failure = wait_until_healthy()) return *failure;
  if (auto failure = wait_for_write()) return *failure;
  return passed(fmt::format("The old node left its group after {}. With the new one, etcd has all writes",
                            elapsed_text(std::chrono::seconds(left_s))));
}

CheckResult SelftestChecks::replace_worker() {
  return replace("worker");
}

// The only member hands its data to its successor, so both run for a moment.
CheckResult SelftestChecks::replace_etcd() {
  return has_spare_node_ ? replace("etcd") : without_spare_node();
}

CheckResult SelftestChecks::snapshot() {
  writes_before_snapshot_ = writes_;
  const CommandRun backup = cluster_.run({"etcd", "backup", "-json"});
  const std::string url = text_at(checked_json(backup.output), "snapshot");
  if (backup.code != 0 || url.empty()) return backup.failure();
  snapshot_ = url.substr(url.rfind('/') + 1);
  return passed("etcd's leader stored the snapshot " + snapshot_);
}

CheckResult SelftestChecks::restore() {
  // Wait for two writes after the snapshot, so that the restore visibly lowers the count.
  for (int i = 0; i < 2; ++i) {
    if (auto failure = wait_for_write()) return *failure;
  }
  const int64_t before = writes_;
  const int64_t requested_s = now_s() + 1;
  if (auto failure = succeeds({"etcd", "restore", "-auto-approve", snapshot_})) return *failure;
  if (auto failure = wait_for_probes("the snapshot's data", requested_s, [&](const Lines& lines) {
        return std::any_of(lines.begin(), lines.end(), [&](const ProbeLine& line) {
          writes_ = line.writes;
          return line.writes > 0 && line.writes <= before;
        });
      }))
    return *failure;
  if (writes_ < writes_before_snapshot_)
    return failed(fmt::format("The snapshot had at least {} writes, and the restored etcd has {}",
                              writes_before_snapshot_, writes_));
  if (auto failure = wait_until_healthy()) return *failure;
  return passed("etcd has the writes from before the snapshot, and not those after it");
}

CheckResult SelftestChecks::two_workers() {
  if (!has_spare_node_) return without_spare_node();
  if (const Status<FileError> set = cluster_.set_workers(2); !set) return failed(set.error().message);
  std::vector<Node> nodes;
  if (auto failure = wait_until_healthy()) return *failure;
  if (auto failure = read_nodes("worker", nodes)) return *failure;
  std::erase_if(nodes, [](const Node& node) { return !node.in_service(); });
  if (nodes.size() != 2) return failed(fmt::format("The worker group has {} nodes in service", nodes.size()));
  app_.pair = {nodes[0].id, nodes[1].id};
  if (auto failure = deploy()) return *failure;
  if (auto failure = wait_for_probes("a large file and both published ports", now_s(), [](const Lines& lines) {
        std::set<std::string> answering;
        bool fetched = false;
        for (const ProbeLine& line : lines) {
          if (line.web_answers) answering.insert(line.task);
          fetched = fetched || line.fetched_bytes == kLargeFileBytes;
        }
        return fetched && answering.size() >= 2;
      }))
    return *failure;
  return passed(fmt::format("Containers on two workers in {} exchange 1 MiB, and the port answers on both",
                            nodes[0].zone == nodes[1].zone ? "the same zone" : "two zones"));
}

// Writes the settings of the stack https, so that this check needs no load balancer.
CheckResult SelftestChecks::proxy() {
  const Json settings = {{"domain", kSelftestDomain}};
  const Result<std::optional<std::string>, aws::ApiError> written = host_.loop.run(
      aws::write_object(cluster_.aws(), cluster_.bucket(), kHttpsSettings.key, json_text(settings), Json::object()));
  if (!written) return failed(written.error());
  app_.is_public = true;
  if (auto failure = deploy()) return *failure;
  if (auto failure = wait_for_probes("a response through the proxy", now_s(), [](const Lines& lines) {
        return std::ranges::any_of(lines, &ProbeLine::proxy_answers);
      }))
    return *failure;
  return passed("A worker runs HAProxy, which forwards a request to a container");
}

CheckResult SelftestChecks::alarms() {
  const Status<FileError> set = cluster_.set_value("alarm_emails", "[\"nobody@selftest.invalid\"]");
  if (!set) return failed(set.error().message);
  if (auto failure = succeeds({"up", "-auto-approve", "alarms"})) return *failure;
  created_.emplace_back("alarms");
  // Only an evaluation after this can make it OK.
  const std::string name = cluster_.values().name + "-quorum";
  Json params = {{"AlarmName", name}, {"StateValue", "INSUFFICIENT_DATA"}, {"StateReason", "The self-test waits."}};
  const aws::ApiResult reset = host_.loop.run(cluster_.aws().client().call("cloudwatch", "SetAlarmState", params));
  if (!reset) return failed(reset.error());
  params = {{"AlarmNames", Json::array({name})}};
  const auto is_ok = poll("the first metrics", timeout_, [&]() -> Result<bool, aws::ApiError> {
    const Json found = TRY(host_.loop.run(cluster_.aws().client().call("cloudwatch", "DescribeAlarms", params)));
    const Json& listed = list_at(found, "MetricAlarms");
    return !listed.empty() && text_at(listed[0], "StateValue") == "OK";
  });
  if (!is_ok) return failed(is_ok.error());
  if (*is_ok) return passed("CloudWatch gets etcd's metrics, and sees its quorum");
  return failed("The quorum's alarm did not become OK within " + elapsed_text(timeout_),
                cluster_.run({"alarms", "list"}).output);
}

CheckResult SelftestChecks::task_role() {
  if (auto failure = deploy_listed(false)) return *failure;
  return passed("A container of a listed application gets credentials from its node");
}

CheckResult SelftestChecks::task_logs() {
  if (!was_created("applications")) return {CheckResult::Outcome::kLeftOut, "The stack applications was not created"};
  const std::string group = fmt::format("/{}/apps/{}", cluster_.values().name, kListedSelftestApp);
  const Json params = {{"logGroupName", group}};
  const auto is_the_line = [](const Json& event) { return text_at(event, "message") == kListedSelftestLine; };
  const auto has_line = poll("a line in " + group, timeout_, [&]() -> Result<bool, aws::ApiError> {
    const Json found = TRY(host_.loop.run(cluster_.aws().client().call("logs", "FilterLogEvents", params)));
    return std::ranges::any_of(list_at(found, "events"), is_the_line);
  });
  if (!has_line) return failed(has_line.error());
  if (*has_line) return passed("CloudWatch has the lines that a listed application logs");
  return failed(fmt::format("No line arrived in {} within {}", group, elapsed_text(timeout_)),
                cluster_.run({"apps", "status", kListedSelftestApp}).output);
}

CheckResult SelftestChecks::ecr() {
  if (!was_created("applications")) return {CheckResult::Outcome::kLeftOut, "The stack applications was not created"};
  const Result<std::string, FileError> archive = cluster_.read(agent_path(Architecture::kAmd64));
  if (!archive) return failed(archive.error().message);
  const std::string repository = fmt::format("{}/{}", cluster_.values().name, kListedSelftestApp);
  const Result<std::string> image = push_agent_image(cluster_.aws().client(), repository, *archive);
  if (!image) return failed("Cannot push an image to " + repository, image.error().message);
  if (auto failure = deploy(kListedSelftestApp, job_compose_file(*image))) return *failure;
  return passed("A worker pulled an image from ECR with the cluster's token, and ran it");
}

CheckResult SelftestChecks::ssh_tunnel() {
  if (const Status<FileError> set = cluster_.set_value("ssh_tunnel", "true"); !set) return failed(set.error().message);
  if (auto failure = succeeds({"up", "-auto-approve", "-no-wait", "etcd"})) return *failure;
  return passed("An Instance Connect Endpoint was created at the first try");
}

CheckResult SelftestChecks::load_balancer() {
  if (auto failure = succeeds({"up", "-auto-approve", "elb-ci"})) return *failure;
  created_.emplace_back("elb-ci");
  return passed("A load balancer with an HTTPS listener was created at the first try");
}

std::optional<CheckResult> SelftestChecks::import_certificate() {
  const Status<FileError> written =
      cluster_.write("stacks/route53/selftest.tf", fmt::format(kImportedCertificate, kSelftestDomain));
  if (!written) return failed(written.error().message);
  if (auto failure = succeeds({"up", "-auto-approve", "route53"})) return failure;
  const CommandRun arn = cluster_.run({"output", "-raw", "route53", "selftest_certificate"});
  if (arn.code != 0) return arn.failure();
  const Status<FileError> set =
      cluster_.set_value("https_certificate_arn", lang::quoted_literal(std::string(trim(arn.output))));
  return set ? std::nullopt : std::optional(failed(set.error().message));
}

CheckResult SelftestChecks::https() {
  if (!was_created("elb-ci")) return {CheckResult::Outcome::kLeftOut, "Depends on the check load-balancer"};
  if (auto failure = import_certificate()) return *failure;
  if (const Status<FileError> set = cluster_.set_value("public_https", "true"); !set)
    return failed(set.error().message);
  if (auto failure = succeeds({"up", "-auto-approve", "-no-wait", "https"})) return *failure;
  created_.emplace_back("https");
  const std::string& name = cluster_.values().name;
  const auto are_healthy = poll("the load balancer's health checks", timeout_, [&]() -> Result<bool, aws::ApiError> {
    const std::vector<Group> groups = TRY(host_.loop.run(read_groups(cluster_.aws(), name, "worker")));
    if (groups.empty()) return false;
    const HttpsTargets targets = TRY(host_.loop.run(read_https_targets(cluster_.aws(), name, groups.front())));
    return targets && !targets->empty() &&
           std::ranges::all_of(*targets, [](const auto& target) { return target.second.state == "healthy"; });
  });
  if (!are_healthy) return failed(are_healthy.error());
  if (*are_healthy) return passed("An Application Load Balancer has an imported certificate, and reaches each worker");
  return failed("The load balancer did not find all workers healthy within " + elapsed_text(timeout_),
                cluster_.run({"status", "-check"}).output);
}

CheckResult SelftestChecks::databases() {
  if (auto failure = succeeds({"up", "-auto-approve", "rds"})) return *failure;
  created_.emplace_back("rds");
  std::vector<std::string> versions;
  for (const char* engine : {"postgres", "mysql"}) {
    Json params = {{"DBInstanceIdentifier", cluster_.values().name + "-" + engine}};
    const aws::ApiResult found = host_.loop.run(cluster_.aws().client().call("rds", "DescribeDBInstances", params));
    if (!found) return failed(found.error());
    for (const Json& each : list_at(*found, "DBInstances"))
      versions.push_back(fmt::format("{} {}", engine, text_at(each, "EngineVersion")));
  }
  return passed(joined(versions, " and ") + " were created at the first try");
}

// The swarm's leader stores the URL only after its SQL has succeeded.
CheckResult SelftestChecks::task_database() {
  if (!was_created("rds")) return {CheckResult::Outcome::kLeftOut, "The stack rds was not created"};
  if (auto failure = deploy_listed(true)) return *failure;
  return passed("The swarm's leader created a database and a login, and a container gets their URL");
}

CheckResult SelftestChecks::task_backup() {
  if (!was_created("rds")) return {CheckResult::Outcome::kLeftOut, "The stack rds was not created"};
  const std::string timeout = fmt::format("-timeout={}s", whole_seconds(timeout_));
  if (auto failure = succeeds({"apps", "backup", timeout, kListedSelftestApp})) return *failure;
  if (auto failure = succeeds(
          {"apps", "restore", timeout, "-auto-approve", "-skip-backup", "-allow-data-loss", kListedSelftestApp}))
    return *failure;
  return passed("restic saved a dump of that database in the backup bucket, and a restore loaded it");
}

CheckResult SelftestChecks::second_plan() {
  std::vector<std::string> plan = {"plan", "-detailed-exitcode"};
  plan.insert(plan.end(), created_.begin(), created_.end());
  const CommandRun run = cluster_.run(plan);
  if (run.code == 2) return failed("The second plan has changes", run.output);
  return run.code == 0 ? passed("A second plan of " + joined(created_) + " has no changes") : run.failure();
}

}  // namespace terrace::cluster
