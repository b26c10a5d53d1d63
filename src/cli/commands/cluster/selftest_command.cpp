// terrace selftest: creates a small cluster in the user's account, checks that it works, and removes it.
#include <algorithm>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/age.h"
#include "base/build_info.h"
#include "base/json_fields.h"
#include "base/own_process.h"
#include "base/shell.h"
#include "base/text.h"
#include "cli/commands/cluster/new_command.h"
#include "cli/commands/commands.h"
#include "cli/run/cluster/cluster_access.h"
#include "cli/run/cluster_directory.h"
#include "cli/run/signals.h"
#include "cluster/consent.h"
#include "cluster/console.h"
#include "cluster/directory/new_cluster.h"
#include "cluster/edits/prices.h"
#include "cluster/emulation.h"
#include "cluster/selftest/selftest_checks.h"

namespace terrace::cli {

namespace {

using cluster::CheckResult;
using cluster::SelftestChecks;
using Outcome = CheckResult::Outcome;

constexpr const char* kSelftestFolder = "terrace-selftest";

struct SelftestOptions {
  bool clean = false;
  cluster::Consent consent;
  bool json = false;
  std::string region;
  std::string folder = kSelftestFolder;
  std::string report = "terrace-selftest.txt";
  std::string image = "busybox:1.37";
  Duration timeout = std::chrono::minutes(15);
};

class Selftest {
 public:
  Selftest(Context& context, const SelftestOptions& options)
      : context_(context),
        options_(options),
        signals_(context),
        parent_(context, options.json),
        cluster_(parent_, options.folder) {}

  int run() {
    std::optional<cluster::Values> values = choose_values();
    if (!values) return 1;
    if (!context_.check(cluster_.create_folder(std::move(*values), agent_archives(context_.files)))) {
      cluster_.remove();
      return 1;
    }
    SelftestChecks checks(parent_, cluster_, options_.image, options_.timeout);
    for (const SelftestChecks::Check& check : checks.checks()) unreached_.emplace_back(check.name);
    const bool may_begin = record("account", [&] { return checks.account(); });
    if (!may_begin || !is_reported_ || !is_approved(checks) || !context_.check(cluster_.begin_changes())) {
      cluster_.remove();
      if (!may_begin && !cluster_.is_interrupted()) return summarize();
      return context_.fail("Self-test cancelled", "Nothing was created.");
    }
    for (const SelftestChecks::Check& check : checks.checks()) {
      if (!cluster_.is_interrupted()) record(check.name, [&] { return checks.run(check); });
    }
    if (!cluster_.is_interrupted()) record("remove", [&] { return cluster_.remove(); });
    for (CheckResult& each : checks.left_out()) {
      if (!cluster_.is_interrupted()) add(std::move(each));
    }
    return summarize();
  }

  int clean() {
    if (!cluster_.has_record()) {
      show({Outcome::kPassed, fmt::format("{} has no self-test. Nothing to remove", absolute_folder()), "", "remove"});
      return 0;
    }
    if (!context_.check(cluster_.open_folder())) return 1;
    const CheckResult result = timed("remove", [&] { return cluster_.remove(); });
    if (!cluster_.is_interrupted()) show(result);
    return result.outcome == Outcome::kPassed ? 0 : context_.fail("The self-test's cluster was not removed", advice());
  }

 private:
  std::string absolute_folder() const { return join_path(working_directory(), options_.folder); }

  // Chooses the cluster's values. In a cluster directory, uses that cluster's account, profile and region.
  std::optional<cluster::Values> choose_values() {
    cluster::Values values;
    if (is_cluster_directory(context_.files)) {
      if (!context_.check(parent_.read()) || !context_.check(parent_.require_values())) return std::nullopt;
      values.name = parent_.values().name;
      values.region = parent_.values().region;
      values.profile = parent_.values().profile;
      values.allowed_account_ids = parent_.values().allowed_account_ids;
      std::vector<std::string> missing = SelftestChecks::stacks();
      std::erase_if(missing, [this](const std::string& stack) { return parent_.has_stack(stack); });
      if (!missing.empty() && !options_.json)
        parent_.reporter.caution(fmt::format(
            "The self-test also creates stacks that this directory lacks: {}. The operator's policy does not cover "
            "them, so run it as an administrator.",
            joined(missing)));
    }
    values.name = cluster::selftest_name(values.name, context_.random);
    if (!options_.region.empty()) values.region = options_.region;
    if (values.region.empty()) values.region = default_region(context_.environment);
    if (const std::optional<std::string> problem = cluster::region_problem(values.region)) {
      context_.fail("Invalid region", *problem);
      return std::nullopt;
    }
    return values;
  }

  bool is_approved(const SelftestChecks& checks) {
    constexpr double kHoursOfAMonth = 730;
    const bool has_spare_node = checks.has_spare_node();
    std::vector<std::string> priced = SelftestChecks::stacks();
    if (has_spare_node) priced.emplace_back("worker");
    cluster::Values values;
    values.all["public_https"] = lang::Value::boolean(true);
    // A worker that takes over a data disk leaves its own for a while, so each counts twice.
    const auto gib = [](int64_t size) { return lang::Value::number(lang::Number(size)); };
    values.all["worker_disk_gib"] = lang::Value::object({{"docker", gib(20)}, {"data", gib(60)}});
    values.all["worker_instance_type"] = lang::Value::string("t3.small");
    const double dollars = cluster::monthly_costs(values, priced, true).total() / kHoursOfAMonth;
    const std::string text = fmt::format(
        "The self-test creates the cluster {} in {}, account {}:\n"
        "  a VPC, buckets, IAM roles, a private DNS zone, alarms and an Instance Connect Endpoint\n"
        "  two image repositories and two log groups\n"
        "  up to {} nodes, t3.micro and t3.small, two load balancers, and two db.t3.micro databases\n"
        "  up to two spare data disks, and their snapshots\n"
        "It costs about ${:.2f} an hour (prices of {}).\nIt removes everything at the end, also after a failed check.\n"
        "Only AWS's service-linked roles stay, which cost nothing.\n",
        cluster_.values().name, cluster_.values().region, cluster_.aws().account_id, has_spare_node ? 3 : 2, dollars,
        cluster::kPricesOf);
    if (options_.json) {
      print_json({{"type", "plan"},
                  {"cluster", cluster_.values().name},
                  {"region", cluster_.values().region},
                  {"stacks", SelftestChecks::stacks()},
                  {"dollars_an_hour", dollars}});
      return true;
    }
    for (const std::string& problem : checks.missing_programs())
      parent_.reporter.caution(problem + ". The self-test leaves that part out.");
    context_.print("\n" + text + (options_.consent.auto_approve ? "\n" : ""));
    return options_.consent.ask(parent_.reporter, {"Self-test", "Do you want to run the self-test?"}).ok();
  }

  CheckResult timed(const char* name, const std::function<CheckResult()>& check) {
    const Duration started = context_.clock.monotonic();
    CheckResult result = check();
    result.name = name;
    result.seconds = whole_seconds(context_.clock.monotonic() - started);
    return result;
  }

  // Runs a check and adds its result. Returns false if it failed or was interrupted.
  bool record(const char* name, const std::function<CheckResult()>& check) {
    CheckResult result = timed(name, check);
    const bool is_failed = result.outcome == Outcome::kFailed;
    if (is_failed && cluster_.is_interrupted()) result = {Outcome::kLeftOut, "Interrupted", "", name, result.seconds};
    add(std::move(result));
    return !is_failed && !cluster_.is_interrupted();
  }

  // Prints a result and rewrites the report, so that a killed self-test leaves a report, too.
  void add(CheckResult result) {
    show(result);
    std::erase(unreached_, result.name);
    results_.push_back(std::move(result));
    const std::string heading = fmt::format("terrace {}: selftest in {}, {}{}", kBuild, cluster_.values().region,
                                            rfc3339(context_.clock.wall()),
                                            cluster::is_emulated(cluster_.aws()) ? ", against an emulator" : "");
    std::vector<std::string> literals = {cluster_.passphrase(), cluster_.aws().account_id};
    for (const char* name : {"AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN", "AWS_ACCESS_KEY_ID", "HOME"}) {
      if (const std::string& value = context_.environment.get(name); value.size() > 5) literals.push_back(value);
    }
    const Status<FileError> written = context_.files.write_atomic(
        options_.report, cluster::redacted(cluster::selftest_report(heading, results_, unreached_), literals));
    if (!written && is_reported_) context_.fail("Cannot write the report", written.error().message + ".");
    is_reported_ = written.ok();
  }

  void print_json(const nlohmann::json& line) const { context_.print(json_text(line) + "\n"); }

  void show(const CheckResult& result) const {
    constexpr std::size_t kShownLines = 40;
    if (options_.json)
      return print_json({{"type", "check"},
                         {"name", result.name},
                         {"outcome", to_string(result.outcome)},
                         {"text", result.text},
                         {"details", result.details},
                         {"seconds", result.seconds}});
    const bool is_failed = result.outcome == Outcome::kFailed;
    const std::string tag = is_failed ? "[red]" : result.outcome == Outcome::kPassed ? "[green]" : "[yellow]";
    context_.print(
        fmt::format("{}{:<16}{}.{}\n{}", context_.style(fmt::format("{}{:<10}", tag, to_string(result.outcome))),
                    result.name, visible(result.text),
                    result.seconds == 0 ? "" : " (" + elapsed_text(std::chrono::seconds(result.seconds)) + ")",
                    is_failed ? visible(cluster::last_lines(result.details, kShownLines, "    ")) : ""));
  }

  std::string advice() const {
    return fmt::format("AWS charges for what is left of {}. To remove it, run \"terrace selftest -clean -dir={}\".",
                       cluster_.values().name, shell_word(absolute_folder()));
  }

  int summarize() {
    std::map<Outcome, std::vector<std::string>> names;
    for (const CheckResult& each : results_) names[each.outcome].push_back(each.name);
    const std::vector<std::string>& failed = names[Outcome::kFailed];
    const bool is_passed = failed.empty() && !cluster_.is_interrupted();
    const std::string counts = fmt::format("{} passed, {} failed, {} left out", names[Outcome::kPassed].size(),
                                           failed.size(), names[Outcome::kLeftOut].size() + unreached_.size());
    const std::string report =
        is_reported_ ? fmt::format(" The report {} has no secrets or account IDs.", options_.report) : "";
    if (options_.json) {
      print_json({{"type", "summary"},
                  {"passed", is_passed},
                  {"failed", failed},
                  {"left_out", names[Outcome::kLeftOut]},
                  {"removed", !cluster_.has_record()},
                  {"report", is_reported_ ? nlohmann::json(options_.report) : nullptr}});
    } else if (is_passed) {
      context_.print(
          fmt::format("\n{} Checks: {}.{}\n", context_.style("[bold][green]The self-test passed."), counts, report));
    }
    if (is_passed) return is_reported_ ? 0 : 1;
    return context_.fail(
        cluster_.is_interrupted() ? "The self-test was interrupted" : "The self-test failed: " + joined(failed),
        fmt::format("Checks: {}.{} {}", counts, report,
                    cluster_.has_record() ? advice() : "Nothing of the self-test is left in AWS."));
  }

  Context& context_;
  const SelftestOptions& options_;
  Signals signals_;
  ClusterAccess parent_;  // the cluster of the working directory, if there is one
  cluster::SelftestCluster cluster_;
  std::vector<CheckResult> results_;
  std::vector<std::string> unreached_;  // the checks without a result
  bool is_reported_ = true;             // the report has all results so far
};

}  // namespace

int selftest_command(Context& context, const Arguments& arguments) {
  SelftestOptions options;
  Flags flags("selftest [options]",
              "Checks that terrace works in your AWS account. Shows what it will create and what that costs, and asks. "
              "Then creates a small cluster with a unique name, does what the guide does, reboots and replaces nodes, "
              "restores etcd, and removes everything. The build needs Docker on this machine, and the import "
              "restic. Writes a report without secrets or account IDs. In "
              "a cluster's directory it uses that cluster's region and profile, and does not touch the cluster.");
  flags.boolean("clean", &options.clean, "Remove what an interrupted or failed self-test has left, and nothing else.");
  options.consent.add_auto_approve(flags);
  flags.boolean("json", &options.json, "Print each check as a line of JSON. Needs -auto-approve or -clean.");
  flags.text("region", &options.region, "REGION",
             "The AWS region. Defaults to the cluster's, AWS_REGION or us-west-2.");
  flags.text("dir", &options.folder, "PATH", "The folder for the test cluster's files. Defaults to terrace-selftest.");
  flags.text("report", &options.report, "FILE", "Where to write the report. Defaults to terrace-selftest.txt.");
  flags.text("image", &options.image, "IMAGE", "The BusyBox image that the nodes run. Defaults to busybox:1.37.");
  flags.duration("timeout", &options.timeout, "DURATION",
                 "How long each check waits for the cluster. Defaults to 15m.");
  if (auto code = context.parse(flags, arguments)) return *code;
  if (options.folder.empty() || options.report.empty() || options.image.empty())
    return context.fail("An option is empty", "-dir, -report and -image need a value.");
  if (options.timeout <= Duration{0}) return context.fail("Invalid value for -timeout", "-timeout must be positive.");
  if (options.json && !options.consent.auto_approve && !options.clean)
    return context.fail("-json needs -auto-approve",
                        "With -json, terrace cannot ask for confirmation before it creates the cluster.");
  Selftest selftest(context, options);
  return options.clean ? selftest.clean() : selftest.run();
}

}  // namespace terrace::cli
