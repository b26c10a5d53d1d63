#include "cluster/selftest/selftest_cluster.h"

#include <filesystem>
#include <sstream>

#include <fmt/format.h>
#include <re2/re2.h>
#include <nlohmann/json.hpp>

#include "app/backups/backup_keys.h"
#include "app/parameters.h"
#include "app/stack_settings.h"
#include "base/age.h"
#include "base/json_fields.h"
#include "base/text.h"
#include "cluster/apps/app_listing.h"
#include "cluster/child.h"
#include "cluster/console.h"
#include "cluster/data_requests.h"
#include "cluster/directory/new_cluster.h"
#include "cluster/directory/values_file.h"
#include "cluster/parameters.h"
#include "cluster/secrets/certificates.h"
#include "cluster/secrets/stored_key.h"
#include "cluster/selftest/selftest_app.h"
#include "cluster/states/leftovers.h"
#include "cluster/wait.h"
#include "lang/quote.h"

namespace terrace::cluster {

namespace {

constexpr const char* kSelftestRecord = "/selftest.json";
constexpr const char* kSelftestLock = "/.lock";
constexpr Duration kChildPoll = std::chrono::milliseconds(50);
constexpr int kInterruptedPollMs = 50;
constexpr Duration kLeftoverTimeout = std::chrono::minutes(1);  // AWS lists deleted objects for a moment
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
  return check_failed(fmt::format("\"{}\" failed: {}", command, error), last_lines(details, kDetailLines, ""));
}

nlohmann::json CommandRun::json() const {
  static const RE2 kStart(R"((?m)^(\{|\[$|\[\]$))");
  re2::StringPiece start;
  nlohmann::json value = nlohmann::json::object();
  if (!RE2::PartialMatch(output, kStart, &start)) return value;
  try {
    std::istringstream(output.substr(static_cast<size_t>(start.data() - output.data()))) >> value;
  } catch (const nlohmann::json::exception&) {
    return nlohmann::json::object();
  }
  return value;
}

std::string selftest_name(const std::string& parent, Random& random) {
  const std::string digits = random.uuid();
  const std::string name = parent + "-st0" + digits.substr(0, 3);
  return cluster_name_problem(name) ? "selftest-" + digits.substr(0, 8) : name;
}

SelftestCluster::SelftestCluster(const Host& host, std::string folder)
    : host_(host), folder_(std::move(folder)), passphrase_(host.random.uuid()) {}

bool SelftestCluster::has_record() const {
  return host_.files.exists(folder_ + kSelftestRecord);
}

std::string SelftestCluster::bucket() const {
  return values_.bucket(backend_->account_id, "cloudinit");
}

Status<> SelftestCluster::lock() {
  auto lock = TRY(on_disk("Cannot lock the self-test's folder", host_.files.try_lock(folder_ + kSelftestLock)));
  if (!lock)
    return refuse(
        "A self-test is running",
        fmt::format("Another terrace process is using {}. Wait until it finishes, or interrupt it.", folder_));
  lock_ = std::move(*lock);
  return {};
}

// Fails if the folder has files, but no record of a self-test.
Status<> SelftestCluster::require_no_foreign_files() const {
  const auto entries = host_.files.list(folder_);
  const bool is_used = entries && std::any_of(entries->begin(), entries->end(), [](const DirectoryEntry& each) {
                         return "/" + each.name != kSelftestLock;
                       });
  if (is_used && !has_record())
    return refuse("The self-test's folder is not empty",
                  folder_ + " has files that no self-test wrote. To use another folder, add -dir=PATH.");
  return {};
}

Status<> SelftestCluster::write_record() {
  const nlohmann::json record = {{"version", 1},
                                 {"cluster", values_.name},
                                 {"region", values_.region},
                                 {"profile", values_.profile},
                                 {"account", backend_->account_id},
                                 {"changed_aws", has_changed_aws_}};
  return on_disk("Cannot write the self-test's folder",
                 host_.files.write_atomic(folder_ + kSelftestRecord, json_text(record, 2) + "\n"));
}

Status<> SelftestCluster::create_folder(Values values, const AgentArchives& agents) {
  values_ = std::move(values);
  if (!agents.contains(Architecture::kAmd64))
    return refuse("The agent for the nodes is missing",
                  "terraced.tar.gz was not found next to terrace. Install terrace from its package.");
  backend_ = TRY(host_.connect_to(values_));
  TRY(on_disk("Cannot create the self-test's folder", host_.files.make_directories(folder_, 0700)));
  // The first check keeps the lock file out of somebody else's folder. Only the checks under the lock decide.
  TRY(require_no_foreign_files());
  TRY(lock());
  TRY(require_no_foreign_files());
  if (has_record())
    return refuse("An earlier self-test was not cleaned up",
                  fmt::format("Its cluster may still exist, and AWS charges for it. Its states are in {}. To "
                              "remove it, run the same command with -clean.",
                              folder_));
  owns_folder_ = true;
  TRY(write_record());
  const NewCluster cluster{directory(), values_.name, values_.region, {}, agents, first_values()};
  TRY(host_.reporter.check(write_cluster(host_.files, cluster).diagnostics));
  return on_disk("Cannot write the self-test's folder", host_.files.write_atomic(folder_ + "/.gitignore", "*\n"));
}

// The guide's values, with a domain that needs no delegation. Nothing waits for a reboot window, or outlasts `down`.
std::map<std::string, std::string> SelftestCluster::first_values() const {
  std::map<std::string, std::string> values = site_values({kGuideSelftestApp, kListedSelftestApp}, true);
  values.insert({{"allowed_account_ids", "[" + lang::quoted_literal(backend_->account_id) + "]"},
                 {"domain", lang::quoted_literal(kSelftestDomain)},
                 {"dns_zone", R"("external")"},
                 {"reboot_window", R"("")"},
                 {"buckets_force_destroy", "true"},
                 {"rds_backup_days", "1"},
                 {"rds_deletion_protection", "false"},
                 {"rds_skip_final_snapshot", "true"}});
  if (!values_.profile.empty()) values["profile"] = lang::quoted_literal(values_.profile);
  return values;
}

Status<> SelftestCluster::open_folder() {
  TRY(lock());
  const Result<std::string, FileError> text = host_.files.read(folder_ + kSelftestRecord);
  const nlohmann::json record = checked_json(text ? *text : "");
  values_.name = text_at(record, "cluster");
  values_.region = text_at(record, "region");
  values_.profile = text_at(record, "profile");
  values_.allowed_account_ids = {text_at(record, "account")};
  has_changed_aws_ = flag_at(record, "changed_aws");
  if (!RE2::FullMatch(values_.name, R"(selftest-[0-9a-f]{8}|.+-st0[0-9a-f]{3})"))
    return refuse("The self-test's record cannot be read",
                  fmt::format("{0}{1} does not name a self-test cluster. Nothing was removed. To see the "
                              "objects in the folder's states, run \"terrace -chdir={0}/cluster status\".",
                              folder_, kSelftestRecord));
  owns_folder_ = true;
  if (has_changed_aws_) backend_ = TRY(host_.connect_to(values_));
  return {};
}

Status<> SelftestCluster::begin_changes() {
  has_changed_aws_ = true;
  return write_record();
}

Status<FileError> SelftestCluster::write(const std::string& name, const std::string& text) {
  const std::string path = directory() + "/" + name;
  const Status<FileError> made = host_.files.make_directories(directory_of(path));
  return made ? host_.files.write_atomic(path, text) : made;
}

Status<FileError> SelftestCluster::set_value(const std::string& name, const std::string& value) {
  const Result<std::string, FileError> text = read(kValuesFile);
  if (!text) return Failure{text.error()};
  return write(kValuesFile, with_value(*text, name, value));
}

CommandRun SelftestCluster::run(const std::vector<std::string>& arguments, std::optional<Duration> limit) {
  CommandRun run{1, "terrace " + joined(arguments, " "), ""};
  if (is_interrupted()) return run;
  // Variables and options from the environment could point the command at another cluster.
  Child::Variables variables = {{"TERRACE_CA_PASSPHRASE", passphrase_}};
  for (const auto& [name, value] : host_.environment) {
    if (name.starts_with("TF_")) variables[name] = std::nullopt;
  }
  std::vector<std::string> words = {"-chdir=" + directory()};
  words.insert(words.end(), arguments.begin(), arguments.end());
  host_.reporter.progress(run.command);
  Child child;
  if (!child.start(words, variables)) return run;
  const Duration started = host_.loop.clock().monotonic();
  bool was_interrupted = false;
  std::optional<int> code;
  while (!code) {
    pause(host_.loop, host_.reporter, kChildPoll);
    const bool is_overdue = limit && host_.loop.clock().monotonic() - started >= *limit;
    if ((is_interrupted() || is_overdue) && !std::exchange(was_interrupted, true)) {
      if (is_overdue) run.output += fmt::format("Error: It has not ended within {}\n", elapsed_text(*limit));
      child.interrupt();
    }
    std::deque<std::string> lines;
    code = child.read(lines, was_interrupted ? kInterruptedPollMs : 0);
    for (const std::string& line : lines) {
      run.output += line + "\n";
      static const RE2 kProgress(R"(\s*(?:\[[^\]]*\] )?(\S.*))");  // without the command's own elapsed time
      if (std::string step; RE2::FullMatch(line, kProgress, &step))
        host_.reporter.progress(fmt::format("terrace {}: {}", arguments[0], step));
    }
  }
  host_.reporter.progress("");
  run.code = *code;
  return run;
}

// Destroys the cluster. Returns the failure, or nullopt if AWS has nothing left of it.
std::optional<CheckResult> SelftestCluster::destroy() {
  // The folder may have been edited or hold another cluster's files. Never destroy that cluster.
  const Result<std::string, FileError> text = host_.files.read(directory() + "/" + kValuesFile);
  if (!text || text->find("\ncluster_name = " + lang::quoted_literal(values_.name)) == std::string::npos)
    return check_failed(fmt::format("{} is not the directory of {}. Nothing was removed", directory(), values_.name));
  // The command of a killed self-test may still be saving its states.
  const std::vector<std::string> take_down = {"down", "-auto-approve", "-force", "-lock-timeout=15m",
                                              "all",  kBackupsStack};
  CommandRun down = run(take_down);
  // If states were lost, `down` fails or leaves their objects.
  const auto left = host_.loop.run(find_leftovers(*backend_, values_.name));
  if ((down.code != 0 || (left && !left->empty())) && run({"import", "all"}).code == 0) down = run(take_down);
  if (down.code != 0) return down.failure();
  const Status<> cleaned = remove_rest();
  return cleaned.ok() ? std::nullopt
                      : std::optional(check_failed(cleaned.error().message + ": " + cleaned.error().detail));
}

// Deletes what `down` leaves, and waits until AWS lists nothing of the cluster.
Status<> SelftestCluster::remove_rest() {
  std::vector<std::string> parameters = {etcd_ca_parameter(values_.name), app::backup_key_parameter(values_.name)};
  for (const char* app : {kGuideSelftestApp, kListedSelftestApp})
    parameters.push_back(app::secret_parameter(values_.name, app, app::kDatabaseSecret));
  for (const std::string& name : parameters)
    TRY(as_step("Deleting the parameter " + name, host_.loop.run(remove_parameter(*backend_, name))));
  if (TRY(as_step("Reading the key pair", host_.loop.run(read_key_pair(*backend_, values_.name))))) {
    const nlohmann::json pair = {{"KeyName", values_.name}};
    TRY(as_step("Deleting the key pair", host_.loop.run(backend_->client().call("ec2", "DeleteKeyPair", pair))));
  }
  WaitOptions wait{.interval = kLeftoverPause, .timeout = kLeftoverTimeout};
  return wait_until(host_.loop, host_.reporter, wait, [&]() -> Result<Poll> {
    const auto left =
        TRY(as_step("Listing the remaining resources", host_.loop.run(find_leftovers(*backend_, values_.name))));
    wait.timed_out = {Error::kTimeout, "AWS still has", joined(left)};
    return left.empty() ? Poll::kDone : Poll::kWaiting;
  });
}

CheckResult SelftestCluster::remove() {
  if (!owns_folder_ || !has_record()) return {};
  if (std::optional<CheckResult> failure = has_changed_aws_ ? destroy() : std::nullopt) return *failure;
  const bool had_objects = std::exchange(has_changed_aws_, false);
  // The record is deleted last, and shows by then that AWS is clean. An interrupted removal can thus be repeated.
  std::error_code error;
  if (!had_objects || write_record()) std::filesystem::remove_all(directory(), error);
  for (const char* name : {"/.gitignore", kSelftestRecord, kSelftestLock, ""}) {
    if (!error) (void)host_.files.remove(folder_ + name);
  }
  if (error) return check_failed(fmt::format("Cannot delete {}: {}", directory(), error.message()));
  return check_passed(had_objects ? fmt::format("AWS has nothing left of {}", values_.name)
                                  : "Nothing was created in AWS");
}

}  // namespace terrace::cluster
