#include "cluster/transfer/restic.h"

#include <poll.h>

#include <array>
#include <csignal>
#include <map>
#include <optional>

#include <fmt/format.h>
#include <re2/re2.h>

#include "app/backups/restic.h"
#include "base/encoding.h"
#include "base/json_fields.h"
#include "base/own_process.h"
#include "base/text.h"
#include "cluster/apps/data/backups.h"
#include "cluster/transfer/credentials_endpoint.h"
#include "records/cluster/node_condition.h"
#include "records/storage/bucket_store.h"

namespace terrace::cluster {

namespace {

constexpr Duration kTurnInterval = std::chrono::milliseconds(20);
constexpr Duration kTimeToEnd = std::chrono::seconds(2);     // by itself, after an error that it can't overcome
constexpr Duration kTimeToUnlock = std::chrono::seconds(5);  // after SIGINT

// Lets the loop draw the progress, and answer restic's request for credentials.
Task<void> turn_loop(Loop& loop) {
  co_await loop.sleep(std::chrono::milliseconds(1));
}

// What restic has printed: JSON for its progress and result, and text or JSON for errors.
class ResticOutput {
 public:
  void take(std::string_view bytes) {
    partial_ += bytes;
    for (size_t end = 0; (end = partial_.find('\n')) != std::string::npos; partial_.erase(0, end + 1))
      take_line(partial_.substr(0, end));
  }

  std::string progress;
  std::string summary;
  std::vector<std::string> errors;  // the first few, and the last
  std::vector<std::string> news;    // those that are to be shown at once, because restic may retry for minutes
  bool has_failed = false;          // for good, even if it goes on

 private:
  // restic prints only the message of S3's 403, and most of them it retries for 15 minutes.
  bool is_final(const std::string& error) {
    constexpr int kMaxRefusals = 3;  // of one part; the credentials may be renewed in between
    static const RE2 kGivenUp(R"(^(Fatal: |Save\(<(data|index|snapshot)/\w+>\) failed: ))");
    static const RE2 kRefused(
        R"(^(\w+\(<\S+>).* retrying after .*(Access Denied|is not authorized to perform|does not exist in our records|)"
        "signature we calculated does not match|request time and the current time is too large|has been disabled)");
    std::string part;
    return RE2::PartialMatch(error, kGivenUp) ||
           (RE2::PartialMatch(error, kRefused, &part) && ++refusals_[part] >= kMaxRefusals);
  }

  void take_line(const std::string& line) {
    constexpr size_t kKeptErrors = 4, kShownErrors = 20;
    // Older versions print these as text, despite --json.
    static const RE2 kRemark(
        "^(created restic repository|Please note that|the repository. Losing|irrecoverably lost|restoring <|"
        "verifying files|finished verifying)");
    const nlohmann::json message =
        nlohmann::json::parse(line.substr(std::min(line.find('{'), line.size())), nullptr, false);
    const std::string type = message.is_object() ? text_at(message, "message_type") : "";
    if (type == "summary") {
      summary = json_text(message);
    } else if (type == "status") {
      progress = ": " + size_text(number_at(message, "bytes_done") + number_at(message, "bytes_restored"));
    } else if (!trim(line).empty() && type != "initialized" && !RE2::PartialMatch(line, kRemark)) {
      std::string text =
          type.empty() ? line : text_at(message, "message") + text_at(object_at(message, "error"), "message");
      if (text.empty()) text = line;
      has_failed = has_failed || is_final(text);
      if (errors.size() == kKeptErrors) errors.pop_back();
      errors.push_back(one_line(to_utf8(text)));
      if (++count_ <= kShownErrors) news.push_back(errors.back());
    }
  }

  std::string partial_;
  size_t count_ = 0;  // of the errors
  std::map<std::string, int> refusals_;
};

// Ends restic: with SIGINT, so that it removes its lock, and then with SIGKILL.
class ResticStopper {
 public:
  explicit ResticStopper(Subprocess& child) : child_(child) {}

  void stop_at(Duration time) { due_ = std::min(due_, time); }
  bool has_signalled() const { return signalled_.has_value(); }

  // Sends the signal that is due. Returns whether restic is killed.
  bool advance(Duration now) {
    if (!signalled_ && now >= due_) {
      child_.signal(SIGINT);
      signalled_ = now;
    }
    if (!signalled_ || now - *signalled_ < kTimeToUnlock) return false;
    child_.signal(SIGKILL);
    return true;
  }

 private:
  Subprocess& child_;
  Duration due_ = Duration::max();
  std::optional<Duration> signalled_;
};

// Writes what the pipe takes, and closes it at the end of the source, or if restic has.
Status<> feed_pipe(Descriptor& pipe, std::string& pending, const Restic::Source& source) {
  if (pending.empty()) pending = TRY(source());
  const auto before = std::signal(SIGPIPE, SIG_IGN);
  const ssize_t written = pending.empty() ? 0 : ::write(pipe.get(), pending.data(), pending.size());
  const bool is_closed = written < 0 && errno != EAGAIN && errno != EINTR;
  (void)std::signal(SIGPIPE, before);
  if (written > 0) pending.erase(0, static_cast<size_t>(written));
  if (written == 0 || is_closed) pipe.close();
  return {};
}

}  // namespace

Failure<Error> transfer_interrupted() {
  return fail_with(Error::kInterrupted, "Interrupted",
                   "The application's data is as it was. To start over, run the same command again.");
}

Status<> require_restic(const Host& host, const Apps& apps) {
  // The table of S3's endpoints in Debian 12's restic 0.14 lacks these, and that in 0.18 has them.
  constexpr std::array<std::string_view, 7> kNewerRegions = {
      "ap-south-2", "ap-southeast-4", "ap-southeast-5", "ap-southeast-7", "ca-west-1", "il-central-1", "mx-central-1"};
  if (!host.has_variable("PATH") || find_program(host.environment.at("PATH"), "restic").empty())
    return refuse("restic is not installed",
                  "It encrypts the data and carries it to and from the cluster. Install version 0.14 or later, for "
                  "example with \"sudo apt install restic\".");
  const std::string region = apps.settings().value_or(app::StackSettings()).backups.value_or(BackupSettings()).region;
  if (std::ranges::count(kNewerRegions, region) == 0) return {};
  const std::string version = host.processes.run("restic version").value_or("");
  if (!RE2::PartialMatch(version, R"(^restic 0\.1[0-7]\.)")) return {};
  return refuse("restic is too old for the region " + region,
                "The backups are there. Install restic 0.18 or later from https://restic.net.");
}

Result<Restic> Restic::open(const Host& host, const Apps& apps, const std::string& app, const std::string& key,
                            const std::string& password) {
  const std::optional<BackupSettings> backups = apps.settings().value_or(app::StackSettings()).backups;
  if (!backups) return refuse("These credentials can't reach the backups", "Use an operator's.");
  aws::Backend& backend = apps.cluster.aws();
  SpawnOptions options;
  options.arguments = {"restic", "--no-cache", "--json"};
  if (const std::string& bundle = backend.client().config().ca_bundle; !bundle.empty())
    options.arguments.push_back("--cacert=" + join_path(working_directory(), bundle));
  options.environment = {{"RESTIC_REPOSITORY", app::restic_repository(backend.client(), *backups, app, key)},
                         {"RESTIC_PASSWORD", password},
                         {"RESTIC_PROGRESS_FPS", "2"},
                         {"AWS_DEFAULT_REGION", backups->region}};
  // These would be about the operator's own backups.
  for (const char* name : {"REPOSITORY_FILE", "PASSWORD_FILE", "PASSWORD_COMMAND", "KEY_HINT", "AWS_ASSUME_ROLE_ARN"})
    options.environment[std::string("RESTIC_") + name] = std::nullopt;
  options.parent_death_signal = SIGINT;  // it then removes its lock
  return Restic(host, apps, restic_folder(app, key) + "/config", std::move(options));
}

Result<std::string> Restic::run(const std::string& action, const std::vector<std::string>& arguments,
                                const std::string& folder, const Source& source) const {
  Result<Pipe, std::string> input = Pipe::open(), output = Pipe::open();
  if (!input.ok() || !output.ok()) return Failure{action_failed(action, input.ok() ? output.error() : input.error())};
  SpawnOptions options = options_;
  CredentialsEndpoint endpoint(host_, apps_.cluster.aws().credentials());
  options.environment.merge(TRY(endpoint.listen()));
  options.arguments.insert(options.arguments.end(), arguments.begin(), arguments.end());
  options.directory = folder;
  options.input = input->reader.get();
  options.output = options.errors = output->writer.get();
  Result<Subprocess, std::string> child = Subprocess::spawn(options);
  if (!child.ok()) return Failure{action_failed(action, "restic cannot be run: " + child.error())};
  input->reader.close();
  output->writer.close();
  Descriptor& feed = input->writer;
  ::fcntl(feed.get(), F_SETFL, O_NONBLOCK);
  if (!source) feed.close();

  ResticOutput said;
  Status<> fed;
  std::string pending;
  std::array<char, 4096> buffer{};
  Duration last_turn{0};
  ResticStopper stopper(*child);
  while (!stopper.advance(apps_.cluster.now())) {
    std::array<pollfd, 2> ends = {{{output->reader.get(), POLLIN, 0}, {fed.ok() ? feed.get() : -1, POLLOUT, 0}}};
    ::poll(ends.data(), ends.size(), 20);
    if (ends[1].revents != 0) {
      fed = feed_pipe(feed, pending, source);
      if (!fed.ok()) stopper.stop_at(apps_.cluster.now());
      stopper.advance(apps_.cluster.now());  // before restic sees an end of its input
      if (!fed.ok()) feed.close();
    }
    const ssize_t got = ends[0].revents == 0 ? -1 : ::read(ends[0].fd, buffer.data(), buffer.size());
    if (got == 0) break;
    if (got > 0) said.take({buffer.data(), static_cast<size_t>(got)});
    if (said.has_failed) stopper.stop_at(apps_.cluster.now() + kTimeToEnd);
    if (!apps_.reporter.check_interrupt().ok()) stopper.stop_at(apps_.cluster.now());
    if (apps_.cluster.now() - last_turn < kTurnInterval) continue;
    for (const std::string& error : std::exchange(said.news, {})) {
      if (!stopper.has_signalled()) apps_.reporter.caution("restic: " + error);  // or else it only tells of the signal
    }
    apps_.reporter.progress(action + said.progress);
    apps_.cluster.loop.run(turn_loop(apps_.cluster.loop));
    last_turn = apps_.cluster.now();
  }
  const ExitStatus status = child->wait();
  apps_.reporter.progress("");
  apps_.cluster.loop.run(turn_loop(apps_.cluster.loop));  // a terminal's Ctrl-C may have reached restic first
  if (!apps_.reporter.check_interrupt().ok()) return transfer_interrupted();
  TRY(fed);
  if (status.success()) return said.summary;
  return fail_with(
      Error::kOther, action + " failed",
      fmt::format("restic ended with {}:\n  {}\n\nThe application's data is as it was. Fix the cause, and run "
                  "the same command again.",
                  status.text(), joined(said.errors, "\n  ")));
}

Status<> Restic::create_if_missing() const {
  BucketStore bucket(apps_.cluster.aws().client(), backup_bucket(apps_), advised);
  if (TRY(apps_.run("Listing " + bucket.bucket(), bucket.list_keys(config_key_))).empty())
    TRY(run("Creating the repository", {"init"}));
  return {};
}

Result<BackupPart> Restic::save(const std::vector<std::string>& arguments, const std::string& folder,
                                const Source& source) const {
  // With --force it trusts no time of a file. It still uploads only what the repository lacks.
  std::vector<std::string> all = {"backup", "--force", "--host=import", fmt::format("--tag={}", app::kDraftTag)};
  all.insert(all.end(), arguments.begin(), arguments.end());
  const nlohmann::json summary = nlohmann::json::parse(TRY(run("Uploading", all, folder, source)), nullptr, false);
  if (!summary.is_object() || text_at(summary, "snapshot_id").empty())
    return fail_with(Error::kOther, "Uploading failed", "restic has named no snapshot. Install version 0.14 or later.");
  return BackupPart{text_at(summary, "snapshot_id"), number_at(summary, "total_bytes_processed")};
}

Result<BackupPart> Restic::save_folder(const std::string& folder) const {
  return save({"."}, folder, {});
}

Result<BackupPart> Restic::save_stream(const std::string& name, const Source& source) const {
  return save({"--stdin", "--stdin-filename=" + name}, "", source);
}

Status<> Restic::fetch(const std::string& snapshot, const std::string& path, const std::string& target) const {
  TRY(run("Downloading", {"restore", "--no-lock", "--verify", "--include=" + path, "--target=" + target, snapshot}));
  return {};
}

}  // namespace terrace::cluster
