#include "cli/commands/cluster/selftest_cluster.h"

#include <filesystem>

#include <fmt/format.h>
#include <re2/re2.h>
#include <nlohmann/json.hpp>

#include "aws/provider/advice.h"
#include "base/json_fields.h"
#include "base/text.h"
#include "cli/activity.h"
#include "cli/commands/cluster/new_command.h"
#include "cli/run/child.h"
#include "cli/run/cluster/cluster_access.h"
#include "cli/run/signals.h"
#include "cluster/console.h"
#include "cluster/directory/new_cluster.h"
#include "cluster/parameters.h"
#include "cluster/secrets/certificates.h"
#include "cluster/selftest/selftest_app.h"
#include "cluster/states/leftovers.h"
#include "lang/quote.h"
#include "node/apps/state/parameters.h"
#include "node/apps/versions/stack_settings.h"

namespace terrace::cli {

namespace {

using cluster::CheckResult;

constexpr const char* kSelftestRecord = "/selftest.json";
constexpr const char* kSelftestLock = "/.lock";
constexpr Duration kChildPoll = std::chrono::milliseconds(50);
constexpr int kLeftoverPolls = 12;  // AWS lists deleted objects for a moment
constexpr Duration kLeftoverPause = std::chrono::seconds(5);

}  // namespace

CheckResult CommandRun::failure() const {
  constexpr std::size_t kDetailLines = 120;
  static const RE2 kError(R"((?m)^(?:│ )?Error: (.*?)(?:: operation error .*)?$)");
  static const RE2 kRoutine(R"((?m)^(?: +[-+] \S+|.*: (?:Creating|Destroying)\.\.\..*|.* complete after .*)$)");
  std::string error;
  if (!RE2::PartialMatch(output, kError, &error)) error = fmt::format("exit code {}", code);
  std::string details = output;
  RE2::GlobalReplace(&details, kRoutine, "");
  return {CheckResult::Outcome::kFailed, fmt::format("\"{}\" failed: {}", command, error),
          cluster::last_lines(details, kDetailLines, "")};
}

std::string selftest_name(const std::string& parent, Random& random) {
  const std::string digits = random.uuid();
  const std::string name = parent + "-st0" + digits.substr(0, 3);
  return cluster::cluster_name_problem(name) ? "selftest-" + digits.substr(0, 8) : name;
}

SelftestCluster::SelftestCluster(Context& context, std::string folder)
    : context_(context), folder_(std::move(folder)), passphrase_(context.random.uuid()), access_(context) {}

bool SelftestCluster::has_record() const {
  return context_.files.exists(folder_ + kSelftestRecord);
}

std::string SelftestCluster::bucket() const {
  return values_.bucket(backend_->account_id, "cloudinit");
}

bool SelftestCluster::is_interrupted() const {
  return context_.signals->interrupt.requested;
}

bool SelftestCluster::lock() {
  Result<std::optional<std::unique_ptr<FileLock>>, FileError> lock = context_.files.try_lock(folder_ + kSelftestLock);
  if (!lock) return context_.refuse("Cannot lock the self-test's folder", lock.error().message + ".");
  if (!lock->has_value())
    return context_.refuse(
        "A self-test is running",
        fmt::format("Another terrace process is using {}. Wait until it finishes, or interrupt it.", folder_));
  lock_ = std::move(**lock);
  return true;
}

// Prints the error and returns false if the folder has files, but no record of a self-test.
bool SelftestCluster::has_no_foreign_files() const {
  const auto entries = context_.files.list(folder_);
  const bool is_used = entries && std::any_of(entries->begin(), entries->end(), [](const DirectoryEntry& each) {
                         return "/" + each.name != kSelftestLock;
                       });
  if (is_used && !has_record())
    return context_.refuse("The self-test's folder is not empty",
                           folder_ + " has files that no self-test wrote. To use another folder, add -dir=PATH.");
  return true;
}

bool SelftestCluster::connect() {
  backend_ = connect_to_aws(context_, access_, values_);
  return backend_ != nullptr;
}

bool SelftestCluster::write_record() {
  const nlohmann::json record = {{"version", 1},
                                 {"cluster", values_.name},
                                 {"region", values_.region},
                                 {"profile", values_.profile},
                                 {"account", backend_->account_id},
                                 {"changed_aws", has_changed_aws_}};
  const Status<FileError> written = context_.files.write_atomic(folder_ + kSelftestRecord, json_text(record, 2) + "\n");
  return written.ok() || context_.refuse("Cannot write the self-test's folder", written.error().message + ".");
}

bool SelftestCluster::create_folder(cluster::Values values) {
  values_ = std::move(values);
  const cluster::AgentArchives agents = agent_archives(context_.files);
  if (!agents.contains(Architecture::kAmd64))
    return context_.refuse("The agent for the nodes is missing",
                           "terraced.tar.gz was not found next to terrace. Install terrace from its package.");
  if (!connect()) return false;
  const Status<FileError> made = context_.files.make_directories(folder_, 0700);
  if (!made) return context_.refuse("Cannot create the self-test's folder", made.error().message + ".");
  // The first check keeps the lock file out of somebody else's folder. Only the checks under the lock decide.
  if (!has_no_foreign_files() || !lock() || !has_no_foreign_files()) return false;
  if (has_record())
    return context_.refuse("An earlier self-test was not cleaned up",
                           fmt::format("Its cluster may still exist, and AWS charges for it. Its states are in {}. To "
                                       "remove it, run the same command with -clean.",
                                       folder_));
  owns_folder_ = true;
  if (!write_record()) return false;
  const Checked<std::vector<std::string>> written =
      cluster::write_cluster(context_.files, {directory(), values_.name, values_.region, {}, agents});
  context_.show(written.diagnostics);
  if (written.diagnostics.has_errors()) return false;
  Result<std::string, FileError> text = context_.files.read(directory() + "/" + cluster::kValuesFile);
  if (text) default_values_ = std::move(*text);
  Status<FileError> done = text ? set_workers(1) : Failure{text.error()};
  if (done) done = context_.files.write_atomic(folder_ + "/.gitignore", "*\n");
  return done.ok() || context_.refuse("Cannot write the self-test's folder", done.error().message + ".");
}

bool SelftestCluster::open_folder() {
  if (!lock()) return false;
  const Result<std::string, FileError> text = context_.files.read(folder_ + kSelftestRecord);
  const nlohmann::json record = checked_json(text ? *text : "");
  values_.name = text_at(record, "cluster");
  values_.region = text_at(record, "region");
  values_.profile = text_at(record, "profile");
  values_.allowed_account_ids = {text_at(record, "account")};
  has_changed_aws_ = flag_at(record, "changed_aws");
  if (!RE2::FullMatch(values_.name, R"(selftest-[0-9a-f]{8}|.+-st0[0-9a-f]{3})"))
    return context_.refuse("The self-test's record cannot be read",
                           fmt::format("{0}{1} does not name a self-test cluster. Nothing was removed. To see the "
                                       "objects in the folder's states, run \"terrace -chdir={0}/cluster status\".",
                                       folder_, kSelftestRecord));
  owns_folder_ = true;
  return !has_changed_aws_ || connect();
}

bool SelftestCluster::begin_changes() {
  has_changed_aws_ = true;
  return write_record();
}

Status<FileError> SelftestCluster::write(const std::string& name, const std::string& text) {
  const std::string path = directory() + "/" + name;
  const Status<FileError> made = context_.files.make_directories(directory_of(path));
  return made ? context_.files.write_atomic(path, text) : made;
}

Status<FileError> SelftestCluster::set_workers(int count) {
  return write(cluster::kValuesFile,
               default_values_ +
                   fmt::format("\nallowed_account_ids     = [{}]\n"
                               "worker_size             = {{ min = 1, desired = {}, max = 2 }}\n"
                               "buckets_force_destroy   = true\n"
                               "rds_backup_days         = 1\n"
                               "rds_deletion_protection = false\n"
                               "rds_skip_final_snapshot = true\n",
                               lang::quoted_literal(backend_->account_id), count) +
                   (values_.profile.empty() ? "" : "profile = " + lang::quoted_literal(values_.profile) + "\n"));
}

Status<FileError> SelftestCluster::set_value(const std::string& name, const std::string& value) {
  Result<std::string, FileError> text = context_.files.read(directory() + "/" + cluster::kValuesFile);
  if (!text) return Failure{text.error()};
  RE2::Replace(&*text, "(?m)^" + name + " = .*\n", "");
  return write(cluster::kValuesFile, fmt::format("{}{} = {}\n", *text, name, value));
}

CommandRun SelftestCluster::run(const Arguments& arguments) {
  CommandRun run{1, "terrace " + joined(arguments, " "), ""};
  if (is_interrupted()) return run;
  // Variables and options from the environment could point the command at another cluster.
  Child::Variables variables = {{"TERRACE_CA_PASSPHRASE", passphrase_}};
  for (const auto& [name, value] : context_.environment.all()) {
    if (name.starts_with("TF_")) variables[name] = std::nullopt;
  }
  Arguments words = {"-chdir=" + directory()};
  words.insert(words.end(), arguments.begin(), arguments.end());
  Doing doing(context_, run.command);
  Child child;
  if (!child.start(words, variables)) return run;
  bool was_interrupted = false;
  std::optional<int> code;
  while (!code) {
    context_.sleep(kChildPoll);
    if (is_interrupted() && !std::exchange(was_interrupted, true)) child.interrupt();
    std::deque<std::string> lines;
    code = child.read(lines, 0);
    for (const std::string& line : lines) {
      run.output += line + "\n";
      static const RE2 kProgress(R"(\s*(?:\[[^\]]*\] )?(\S.*))");  // without the command's own elapsed time
      if (std::string step; RE2::FullMatch(line, kProgress, &step))
        doing.update(fmt::format("terrace {}: {}", arguments[0], visible(step)));
    }
  }
  run.code = *code;
  return run;
}

bool SelftestCluster::pause(Duration length) {
  const Duration end = context_.clock.monotonic() + length;
  while (!is_interrupted() && context_.clock.monotonic() < end) context_.sleep(kChildPoll);
  return !is_interrupted();
}

// Destroys the cluster. Returns the failure, or nullopt if AWS has nothing left of it.
std::optional<CheckResult> SelftestCluster::destroy() {
  const auto failed = [](std::string text) { return CheckResult{CheckResult::Outcome::kFailed, std::move(text)}; };
  // The folder may have been edited or hold another cluster's files. Never destroy that cluster.
  const Result<std::string, FileError> text = context_.files.read(directory() + "/" + cluster::kValuesFile);
  if (!text || text->find("\ncluster_name = " + lang::quoted_literal(values_.name)) == std::string::npos)
    return failed(fmt::format("{} is not the directory of {}. Nothing was removed", directory(), values_.name));
  // The command of a killed self-test may still be saving its states.
  const CommandRun down = run({"down", "-auto-approve", "-force", "-lock-timeout=15m", "all"});
  if (down.code != 0) return down.failure();
  for (const std::string& name :
       {cluster::etcd_ca_parameter(values_.name),
        node::secret_parameter(values_.name, cluster::kListedSelftestApp, node::kDatabaseSecret)}) {
    const Result<bool, aws::ApiError> removed = context_.loop.run(cluster::remove_parameter(*backend_, name));
    if (!removed)
      return failed(fmt::format("Deleting the parameter {} failed: {}", name, aws::with_advice(removed.error())));
  }
  for (int poll = 1;; ++poll) {
    const Result<std::vector<std::string>, aws::ApiError> left =
        context_.loop.run(cluster::find_leftovers(*backend_, values_.name));
    if (!left) return failed("Listing the remaining resources failed: " + aws::with_advice(left.error()));
    if (left->empty()) return std::nullopt;
    if (poll == kLeftoverPolls || !pause(kLeftoverPause)) return failed("AWS still has: " + joined(*left));
  }
}

CheckResult SelftestCluster::remove() {
  if (!owns_folder_ || !has_record()) return {};
  if (std::optional<CheckResult> failure = has_changed_aws_ ? destroy() : std::nullopt) return *failure;
  const bool had_objects = std::exchange(has_changed_aws_, false);
  // The record is deleted last, and shows by then that AWS is clean. An interrupted removal can thus be repeated.
  std::error_code error;
  if (!had_objects || write_record()) std::filesystem::remove_all(directory(), error);
  for (const char* name : {"/.gitignore", kSelftestRecord, kSelftestLock, ""}) {
    if (!error) (void)context_.files.remove(folder_ + name);
  }
  if (error) return {CheckResult::Outcome::kFailed, fmt::format("Cannot delete {}: {}", directory(), error.message())};
  return {CheckResult::Outcome::kPassed,
          had_objects ? fmt::format("AWS has nothing left of {}", values_.name) : "Nothing was created in AWS"};
}

}  // namespace terrace::cli
