#include "cluster/selftest/cluster_checks.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "app/stack_settings.h"
#include "aws/objects.h"
#include "base/age.h"
#include "base/json_fields.h"
#include "base/text.h"
#include "cluster/account/https.h"
#include "cluster/console.h"
#include "cluster/selftest/selftest_image.h"
#include "cluster/states/leftovers.h"
#include "lang/quote.h"
#include "node/etcd/membership.h"

namespace terrace::cluster {

namespace {

using Json = nlohmann::json;

constexpr Duration kHookTimeout = std::chrono::minutes(5);     // of the platform's lifecycle hooks
constexpr Duration kDeregistration = std::chrono::minutes(1);  // from the load balancer, which comes before the hook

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

CheckResult without_spare_node() {
  return check_left_out("The vCPU quota has no room for a third node");
}

}  // namespace

ClusterChecks::ClusterChecks(SelftestSteps& steps, std::string image)
    : steps_(steps), host_(steps.host), cluster_(steps.cluster), app_{std::move(image), steps.has_ipvs()} {}

// ---- Shared steps --------------------------------------------------------------------------------------------------

std::optional<CheckResult> ClusterChecks::up(const std::string& stack) {
  std::optional<CheckResult> failure = steps_.succeeds({"up", "-auto-approve", "-no-wait", stack});
  std::erase(created_, stack);
  if (!failure) created_.push_back(stack);
  return failure;
}

std::optional<CheckResult> ClusterChecks::set_workers(int count) {
  return steps_.set_value("worker_size", fmt::format("{{ min = 1, desired = {}, max = 2 }}", count));
}

std::optional<CheckResult> ClusterChecks::deploy() {
  return steps_.deploy(kSelftestApp, compose_file(app_));
}

std::optional<CheckResult> ClusterChecks::wait_for_probes(const std::string& what, int64_t since_s,
                                                          const std::function<bool(const Lines&)>& is_done) {
  std::string logs;
  const bool is_logged = *steps_.poll(what, steps_.timeout(), [&] {
    // The command fails while the swarm has no leader or a task's node is gone, but the lines that it prints count.
    logs = cluster_.run({"apps", "logs", "-json", "-tail=1000", kSelftestApp}).output;
    return is_done(probe_lines(logs, since_s));
  });
  if (is_logged) return std::nullopt;
  return check_failed(fmt::format("No container logged {} within {}", what, elapsed_text(steps_.timeout())),
                      last_lines(logs, 20, "") + cluster_.run({"status", "-check"}).output);
}

std::optional<CheckResult> ClusterChecks::wait_for_write() {
  const int64_t before = writes_;
  std::optional<CheckResult> failure = wait_for_probes("a write to etcd", steps_.now_s() + 1, [&](const Lines& lines) {
    const auto first = std::find_if(lines.begin(), lines.end(), [](const auto& line) { return line.writes > 0; });
    if (first != lines.end()) writes_ = first->writes;
    return first != lines.end();
  });
  if (failure || writes_ >= before) return failure;
  return check_failed(fmt::format("etcd has lost writes: it had {}, and now has {}", before, writes_));
}

// ---- The checks -----------------------------------------------------------------------------------------------------

CheckResult ClusterChecks::account() {
  const Result<std::vector<std::string>, aws::ApiError> taken =
      host_.loop.run(find_leftovers(cluster_.aws(), cluster_.values().name));
  if (!taken) return check_failed(taken.error());
  if (!taken->empty())
    return check_failed("The self-test's cluster name is already in use. Run the self-test again",
                        joined(*taken, "\n"));
  CommandRun doctor;
  for (const int workers : {2, 1}) {
    if (auto failure = set_workers(workers)) return *failure;
    doctor = cluster_.run({"doctor", "worker", "rds", "applications"});
    if (workers == 2) has_spare_node_ = doctor.code == 0;
  }
  if (doctor.code != 0)
    return check_failed("\"terrace doctor\" finds a problem that would stop the cluster", doctor.output);
  const CommandRun image = cluster_.run({"image"});
  if (image.code != 0) return image.failure();
  Json params = {{"PathPrefix", "/aws-service-role/"}};
  const aws::ApiResult roles = host_.loop.run(cluster_.aws().client().call_all("iam", "ListRoles", params));
  if (!roles) return check_failed(roles.error());
  std::vector<std::string> names;
  for (const Json& role : list_at(*roles, "Roles")) names.push_back(text_at(role, "RoleName"));
  // AWS charges for each further copy of an account's events, so the stack cloudtrail costs more where a trail exists.
  const aws::ApiResult trails =
      host_.loop.run(cluster_.aws().client().call("cloudtrail", "DescribeTrails", Json::object()));
  return check_passed(fmt::format("The plan, the quotas and trial launches allow {} nodes", has_spare_node_ ? 3 : 2),
                      fmt::format("{}{}Service-linked roles before the test: {}\nTrails of the account: {}\n",
                                  doctor.output, image.output, names.empty() ? "none" : joined(names),
                                  trails ? std::to_string(list_at(*trails, "trailList").size()) : trails.error().code));
}

CheckResult ClusterChecks::create() {
  std::optional<CheckResult> failure = steps_.succeeds({"up", "-auto-approve", "-no-wait"});
  has_all_stacks_ = !failure;
  for (const char* stack : {"vpc", "s3", "iam", "backups", "etcd", "worker", "route53", "rds", "applications"}) {
    if (!failure || cluster_.run({"plan", "-detailed-exitcode", stack}).code == 0) created_.emplace_back(stack);
  }
  return failure.value_or(
      check_passed("\"terrace up\" created the guide's cluster, with its key and certificates, at the first try"));
}

CheckResult ClusterChecks::healthy() {
  std::vector<Node> nodes;
  if (auto failure = steps_.wait_until_healthy()) return *failure;
  has_formed_ = true;
  if (auto failure = steps_.read_nodes("etcd", nodes)) return *failure;
  const CommandRun check = cluster_.run({"status", "-check"});
  // `status` also reports what has failed in the check create.
  if ((check.code != 0 && has_all_stacks_) || nodes.empty())
    return check_failed("\"terrace status -check\" finds a problem", check.output);
  const CommandRun versions = cluster_.run({"updates", "status"});
  return check_passed(fmt::format("etcd, the worker and the swarm work {} after the first launch",
                                  elapsed_text(std::chrono::seconds(steps_.now_s() - nodes[0].launched_s))),
                      check.output + versions.output);
}

// etcd forms once, and states are locked, only because S3 rejects these writes.
CheckResult ClusterChecks::conditional_write() {
  const std::pair<Json, bool> writes[] = {
      {aws::if_absent(), true}, {aws::if_absent(), false}, {Json{{"IfMatch", "\"0\""}}, false}};
  for (const auto& [condition, holds] : writes) {
    const Result<std::optional<std::string>, aws::ApiError> written = host_.loop.run(
        aws::write_object(cluster_.aws(), cluster_.bucket(), "selftest", host_.random.uuid(), condition));
    if (!written) return check_failed(written.error());
    if (written->has_value() != holds)
      return check_failed(fmt::format("S3 {} a write with {}", holds ? "rejected" : "accepted", json_text(condition)));
  }
  return check_passed("S3 rejects writes whose conditions do not hold");
}

CheckResult ClusterChecks::application() {
  if (auto failure = deploy()) return *failure;
  int64_t free_kib = 0;
  if (auto failure = wait_for_probes("a response from the published port", 0, [&](const Lines& lines) {
        if (!lines.empty()) free_kib = lines.back().free_kib;
        return !lines.empty() && lines.back().web_answers;
      }))
    return *failure;
  return check_passed(
      fmt::format("A container answers on its published port. The worker has {} MiB free", free_kib / 1024));
}

CheckResult ClusterChecks::etcd_write() {
  if (auto failure = wait_for_write()) return *failure;
  return check_passed("A container on the worker writes to etcd, and gets its earlier write back");
}

CheckResult ClusterChecks::replace(const std::string& role) {
  std::vector<Node> nodes;
  if (auto failure = steps_.read_nodes(role, nodes)) return *failure;
  if (nodes.empty()) return check_failed(fmt::format("The {} group has no nodes", role));
  const std::string id = nodes[0].id;
  Json params = {{"InstanceId", id}, {"ShouldDecrementDesiredCapacity", false}};
  const aws::ApiResult terminated =
      host_.loop.run(cluster_.aws().client().call("autoscaling", "TerminateInstanceInAutoScalingGroup", params));
  if (!terminated) return check_failed(terminated.error());
  terminated_s_ = steps_.now_s();
  std::optional<CheckResult> unread;
  // etcd's agent extends the hook while it waits for its successor.
  const Duration limit = kHookTimeout + (role == "etcd" ? node::Policy{}.extend_limit : kDeregistration);
  const bool has_left = *steps_.poll(id + " to leave the cluster", limit, [&] {
    unread = steps_.read_nodes(role, nodes);
    return unread || std::ranges::none_of(nodes, [&](const Node& node) {
             return node.id == id && node.lifecycle != "Terminating:Proceed" && node.lifecycle != "Terminated";
           });
  });
  if (unread) return *unread;
  if (!has_left)
    return check_failed(fmt::format("{} did not complete its lifecycle hook in {}", id, elapsed_text(limit)),
                        last_lines(cluster_.run({"nodes", "-console", id}).output, 40, ""));
  const int64_t left_s = steps_.now_s() - terminated_s_;
  if (auto failure = steps_.wait_until_healthy()) return *failure;
  if (auto failure = wait_for_write()) return *failure;
  return check_passed(fmt::format("The old node left its group after {}. With the new one, etcd has all writes",
                                  elapsed_text(std::chrono::seconds(left_s))));
}

CheckResult ClusterChecks::replace_worker() {
  return replace("worker");
}

// The only member hands its data to its successor, so both run for a moment.
CheckResult ClusterChecks::replace_etcd() {
  return has_spare_node_ ? replace("etcd") : without_spare_node();
}

CheckResult ClusterChecks::snapshot() {
  writes_before_snapshot_ = writes_;
  const CommandRun backup = cluster_.run({"etcd", "backup", "-json"});
  const std::string url = text_at(checked_json(backup.output), "snapshot");
  if (backup.code != 0 || url.empty()) return backup.failure();
  snapshot_ = url.substr(url.rfind('/') + 1);
  return check_passed("etcd's leader stored the snapshot " + snapshot_);
}

CheckResult ClusterChecks::restore() {
  // Wait for two writes after the snapshot, so that the restore visibly lowers the count.
  for (int i = 0; i < 2; ++i) {
    if (auto failure = wait_for_write()) return *failure;
  }
  const int64_t before = writes_;
  const int64_t requested_s = steps_.now_s() + 1;
  if (auto failure = steps_.succeeds({"etcd", "restore", "-auto-approve", snapshot_})) return *failure;
  if (auto failure = wait_for_probes("the snapshot's data", requested_s, [&](const Lines& lines) {
        return std::any_of(lines.begin(), lines.end(), [&](const ProbeLine& line) {
          writes_ = line.writes;
          return line.writes > 0 && line.writes <= before;
        });
      }))
    return *failure;
  if (writes_ < writes_before_snapshot_)
    return check_failed(fmt::format("The snapshot had at least {} writes, and the restored etcd has {}",
                                    writes_before_snapshot_, writes_));
  if (auto failure = steps_.wait_until_healthy()) return *failure;
  return check_passed("etcd has the writes from before the snapshot, and not those after it");
}

CheckResult ClusterChecks::two_workers() {
  if (!has_spare_node_) return without_spare_node();
  if (auto failure = set_workers(2)) return *failure;
  std::vector<Node> nodes;
  if (auto failure = steps_.wait_until_healthy()) return *failure;
  if (auto failure = steps_.read_nodes("worker", nodes)) return *failure;
  std::erase_if(nodes, [](const Node& node) { return !node.in_service(); });
  if (nodes.size() != 2) return check_failed(fmt::format("The worker group has {} nodes in service", nodes.size()));
  app_.pair = {nodes[0].id, nodes[1].id};
  if (auto failure = deploy()) return *failure;
  if (auto failure = wait_for_probes("a large file and both published ports", steps_.now_s(), [](const Lines& lines) {
        std::set<std::string> answering;
        bool fetched = false;
        for (const ProbeLine& line : lines) {
          if (line.web_answers) answering.insert(line.task);
          fetched = fetched || line.fetched_bytes == kLargeFileBytes;
        }
        return fetched && answering.size() >= 2;
      }))
    return *failure;
  return check_passed(fmt::format("Containers on two workers in {} exchange 1 MiB, and the port answers on both",
                                  nodes[0].zone == nodes[1].zone ? "the same zone" : "two zones"));
}

// Writes the settings of the stack https, so that this check needs no load balancer.
CheckResult ClusterChecks::proxy() {
  const Json settings = {{"domain", kSelftestDomain}};
  const Result<std::optional<std::string>, aws::ApiError> written = host_.loop.run(
      aws::write_object(cluster_.aws(), cluster_.bucket(), kHttpsSettings.key, json_text(settings), Json::object()));
  if (!written) return check_failed(written.error());
  app_.is_public = true;
  if (auto failure = deploy()) return *failure;
  if (auto failure = wait_for_probes("a response through the proxy", steps_.now_s(), [](const Lines& lines) {
        return std::ranges::any_of(lines, &ProbeLine::proxy_answers);
      }))
    return *failure;
  return check_passed("A worker runs HAProxy, which forwards a request to a container");
}

CheckResult ClusterChecks::alarms() {
  if (auto failure = steps_.set_value("alarm_emails", "[\"nobody@selftest.invalid\"]")) return *failure;
  if (auto failure = up("alarms")) return *failure;
  // It has the alarm for the database's storage.
  if (auto failure = std::ranges::count(created_, "applications") > 0 ? up("applications") : std::nullopt)
    return *failure;
  // Only an evaluation after this can make it OK.
  const std::string name = cluster_.values().name + "-quorum";
  Json params = {{"AlarmName", name}, {"StateValue", "INSUFFICIENT_DATA"}, {"StateReason", "The self-test waits."}};
  const aws::ApiResult reset = host_.loop.run(cluster_.aws().client().call("cloudwatch", "SetAlarmState", params));
  if (!reset) return check_failed(reset.error());
  params = {{"AlarmNames", Json::array({name})}};
  const auto is_ok = steps_.poll("the first metrics", steps_.timeout(), [&]() -> Result<bool, aws::ApiError> {
    const Json found = TRY(host_.loop.run(cluster_.aws().client().call("cloudwatch", "DescribeAlarms", params)));
    const Json& listed = list_at(found, "MetricAlarms");
    return !listed.empty() && text_at(listed[0], "StateValue") == "OK";
  });
  if (!is_ok) return check_failed(is_ok.error());
  if (*is_ok) return check_passed("CloudWatch gets etcd's metrics, and sees its quorum");
  return check_failed("The quorum's alarm did not become OK within " + elapsed_text(steps_.timeout()),
                      cluster_.run({"alarms", "list"}).output);
}

CheckResult ClusterChecks::task_role() {
  if (auto failure = steps_.deploy(kListedSelftestApp, listed_compose_file(app_, false))) return *failure;
  return check_passed("A container of a listed application gets credentials from its node");
}

CheckResult ClusterChecks::task_logs() {
  const std::string group = fmt::format("/{}/apps/{}", cluster_.values().name, kListedSelftestApp);
  const Json params = {{"logGroupName", group}};
  const auto is_the_line = [](const Json& event) { return text_at(event, "message") == kListedSelftestLine; };
  const auto has_line = steps_.poll("a line in " + group, steps_.timeout(), [&]() -> Result<bool, aws::ApiError> {
    const Json found = TRY(host_.loop.run(cluster_.aws().client().call("logs", "FilterLogEvents", params)));
    return std::ranges::any_of(list_at(found, "events"), is_the_line);
  });
  if (!has_line) return check_failed(has_line.error());
  if (*has_line) return check_passed("CloudWatch has the lines that a listed application logs");
  return check_failed(fmt::format("No line arrived in {} within {}", group, elapsed_text(steps_.timeout())),
                      cluster_.run({"apps", "status", kListedSelftestApp}).output);
}

CheckResult ClusterChecks::ecr() {
  const Result<std::string, FileError> archive = cluster_.read(agent_path(Architecture::kAmd64));
  if (!archive) return check_failed(archive.error().message);
  const std::string repository = fmt::format("{}/{}", cluster_.values().name, kListedSelftestApp);
  const Result<std::string> image = push_agent_image(cluster_.aws().client(), repository, *archive);
  if (!image) return check_failed("Cannot push an image to " + repository, image.error().message);
  if (auto failure = steps_.deploy(kListedSelftestApp, job_compose_file(*image))) return *failure;
  return check_passed("A worker pulled an image from ECR with the cluster's token, and ran it");
}

CheckResult ClusterChecks::ssh_tunnel() {
  if (auto failure = steps_.set_value("ssh_tunnel", "true")) return *failure;
  if (auto failure = up("etcd")) {
    (void)steps_.set_value("ssh_tunnel", "false");  // later checks apply that stack, too
    return *failure;
  }
  return check_passed("An Instance Connect Endpoint was created at the first try");
}

CheckResult ClusterChecks::load_balancer() {
  if (auto failure = up("elb-ci")) return *failure;
  return check_passed("A load balancer with an HTTPS listener was created at the first try");
}

std::optional<CheckResult> ClusterChecks::import_certificate() {
  if (auto failure = steps_.write("stacks/route53/selftest.tf", fmt::format(kImportedCertificate, kSelftestDomain)))
    return failure;
  if (auto failure = up("route53")) return failure;
  const CommandRun arn = cluster_.run({"output", "-raw", "route53", "selftest_certificate"});
  if (arn.code != 0) return arn.failure();
  return steps_.set_value("https_certificate_arn", lang::quoted_literal(std::string(trim(arn.output))));
}

CheckResult ClusterChecks::https() {
  if (auto failure = import_certificate()) return *failure;
  if (auto failure = steps_.set_value("public_https", "true")) return *failure;
  if (auto failure = up("https")) return *failure;
  const std::string& name = cluster_.values().name;
  const auto are_healthy =
      steps_.poll("the load balancer's health checks", steps_.timeout(), [&]() -> Result<bool, aws::ApiError> {
        const std::vector<Group> groups = TRY(host_.loop.run(read_groups(cluster_.aws(), name, "worker")));
        if (groups.empty()) return false;
        const HttpsTargets targets = TRY(host_.loop.run(read_https_targets(cluster_.aws(), name, groups.front())));
        return targets && !targets->empty() &&
               std::ranges::all_of(*targets, [](const auto& target) { return target.second.state == "healthy"; });
      });
  if (!are_healthy) return check_failed(are_healthy.error());
  if (*are_healthy)
    return check_passed("An Application Load Balancer has an imported certificate, and reaches each worker");
  return check_failed("The load balancer did not find all workers healthy within " + elapsed_text(steps_.timeout()),
                      cluster_.run({"status", "-check"}).output);
}

CheckResult ClusterChecks::databases() {
  if (auto failure = steps_.set_value("rds_engines", R"(["postgres", "mysql"])")) return *failure;
  if (auto failure = up("rds")) return *failure;
  std::vector<std::string> versions;
  for (const char* engine : {"postgres", "mysql"}) {
    Json params = {{"DBInstanceIdentifier", cluster_.values().name + "-" + engine}};
    const aws::ApiResult found = host_.loop.run(cluster_.aws().client().call("rds", "DescribeDBInstances", params));
    if (!found) return check_failed(found.error());
    for (const Json& each : list_at(*found, "DBInstances"))
      versions.push_back(fmt::format("{} {}", engine, text_at(each, "EngineVersion")));
  }
  return check_passed(joined(versions, " and ") + " were created at the first try");
}

// The swarm's leader stores the URL only after its SQL has succeeded.
CheckResult ClusterChecks::task_database() {
  if (auto failure = steps_.deploy(kListedSelftestApp, listed_compose_file(app_, true))) return *failure;
  return check_passed("The swarm's leader created a database and a login, and a container gets their URL");
}

CheckResult ClusterChecks::task_backup() {
  const std::string timeout = steps_.timeout_flag();
  if (auto failure = steps_.succeeds({"apps", "backup", timeout, kListedSelftestApp})) return *failure;
  if (auto failure = steps_.succeeds(
          {"apps", "restore", timeout, "-auto-approve", "-skip-backup", "-allow-data-loss", kListedSelftestApp}))
    return *failure;
  return check_passed("restic saved a dump of that database in the backup bucket, and a restore loaded it");
}

CheckResult ClusterChecks::second_plan() {
  std::vector<std::string> plan = {"plan", "-detailed-exitcode", "-only"};
  plan.insert(plan.end(), created_.begin(), created_.end());
  const CommandRun run = cluster_.run(plan);
  if (run.code == 2) return check_failed("The second plan has changes", run.output);
  return run.code == 0 ? check_passed("A second plan of " + joined(created_) + " has no changes") : run.failure();
}

}  // namespace terrace::cluster
