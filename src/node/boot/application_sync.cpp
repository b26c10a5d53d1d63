#include "node/boot/application_sync.h"

#include <algorithm>
#include <filesystem>

#include <fmt/format.h>

#include "aws/to_error.h"
#include "base/encoding.h"
#include "base/json_fields.h"
#include "base/text.h"
#include "node/boot/hooks.h"
#include "node/boot/ignition.h"
#include "node/runtime/background_task.h"
#include "node/runtime/supervisor.h"
#include "records/storage/bucket_store.h"

namespace terrace::node {

namespace fs = std::filesystem;
using Json = nlohmann::json;

namespace {

constexpr Duration kEvery = std::chrono::seconds(55);  // and up to ten seconds more, so that nodes do not ask in step
constexpr Duration kSpread = std::chrono::seconds(10);
// With a feed: how often its source lists the repository, how often the others read the feed, and how often they list
// the repository without a reason.
constexpr Duration kSourceInterval = std::chrono::seconds(105);
constexpr Duration kFeedInterval = std::chrono::seconds(10);
constexpr Duration kFollowerInterval = std::chrono::hours(1);
constexpr Duration kSyncLimit = std::chrono::minutes(5);
constexpr size_t kReleasesKept = 2;

bool by_ssh(const std::string& url) {
  return url.starts_with("ssh://") || (url.find("://") == std::string::npos && url.find(':') != std::string::npos);
}

// A key below the prefix as a path below the release, or nothing where it would lead out of it.
std::string relative(const std::string& key, const std::string& prefix) {
  const std::string rest = key.substr(prefix.size());
  const fs::path path(rest);
  const bool leads_out = path.is_absolute() || std::find(path.begin(), path.end(), "..") != path.end();
  return leads_out || rest.empty() || rest.ends_with('/') ? "" : rest;
}

}  // namespace

Task<Status<>> ApplicationSync::git(std::vector<std::string> arguments) {
  // Nothing asks. Where no file names the host's key, the one that it shows first is believed from then on.
  const bool is_known = parts_.files.exists(source_.known_hosts);
  const std::string ssh = fmt::format(
      "GIT_SSH_COMMAND=ssh -i {}/deploy-key -o IdentitiesOnly=yes -o BatchMode=yes -o StrictHostKeyChecking={} "
      "-o UserKnownHostsFile={}",
      source_.state, is_known ? "yes" : "accept-new", is_known ? source_.known_hosts : source_.state + "/known-hosts");
  std::vector<std::string> words = {"env", "GIT_TERMINAL_PROMPT=0", ssh, "git", "-c", "safe.directory=*"};
  words.insert(words.end(), arguments.begin(), arguments.end());
  const Result<int> code = co_await run_to_end(parts_.loop, std::move(words), kSyncLimit);
  if (!code.ok()) co_return Failure{"git " + arguments.front() + ": " + code.error().message};
  if (*code != 0)
    co_return Failure{fmt::format("git {} failed with {}; see the lines above", arguments.front(), *code)};
  co_return Status<>();
}

Task<Status<>> ApplicationSync::write_key() {
  Json params{{"Name", source_.parameter}, {"WithDecryption", true}};
  const std::string service = "ssm";
  const std::string operation = "GetParameter";
  const aws::ApiResult found = co_await parts_.client.call(service, operation, std::move(params));
  if (!found.ok())
    co_return Failure{"the deploy key, parameter " + source_.parameter + ": " + aws::to_error(found.error()).message};
  std::string key = text_at(object_at(*found, "Parameter"), "Value");
  if (!key.ends_with('\n')) key += '\n';
  const Status<FileError> written = parts_.files.write_atomic(source_.state + "/deploy-key", key, 0600);
  if (!written.ok()) co_return Failure{written.error().message};
  co_return Status<>();
}

Task<Result<std::string>> ApplicationSync::newest_commit() {
  const Status<FileError> made = parts_.files.make_directories(source_.state, 0700);
  if (!made.ok()) co_return Failure{made.error().message};
  // Each read of the key is a billed decryption, so it is read again only after a failed fetch.
  if (by_ssh(source_.url) && !has_key_) {
    const Status<> key = co_await write_key();
    if (!key.ok()) co_return Failure{key.error()};
  }
  if (!parts_.files.exists(repository() + "/HEAD")) {
    std::vector<std::string> begin = {"init", "--quiet", "--bare", repository()};
    const Status<> begun = co_await git(std::move(begin));
    if (!begun.ok()) co_return Failure{begun.error()};
  }
  const std::string wanted = fmt::format("+refs/heads/{}:refs/heads/wanted", source_.branch);
  std::vector<std::string> fetch = {
      "--git-dir=" + repository(), "fetch", "--quiet", "--depth=1", "--no-tags", source_.url, wanted};
  const Status<> fetched = co_await git(std::move(fetch));
  has_key_ = fetched.ok();
  if (!fetched.ok()) co_return Failure{fetched.error()};
  const Result<std::string, FileError> commit = parts_.files.read(repository() + "/refs/heads/wanted");
  if (!commit.ok()) co_return Failure{commit.error().message};
  co_return std::string(trim(*commit));
}

Task<Result<std::string>> ApplicationSync::newest_objects() {
  const std::optional<ObjectAddress> address = parse_s3_url(source_.url);
  if (!address) co_return Failure{source_.url + " is not of the form s3://BUCKET/PREFIX/"};
  Json params{{"Bucket", address->bucket}, {"Prefix", address->key}};
  const std::string service = "s3";
  const std::string operation = "ListObjectsV2";
  const aws::ApiResult listed = co_await parts_.client.call_all(service, operation, std::move(params));
  if (!listed.ok()) co_return Failure{aws::to_error(listed.error())};
  objects_.clear();
  std::string identity;
  for (const Json& object : list_at(*listed, "Contents")) {
    const std::string key = text_at(object, "Key");
    if (relative(key, address->key).empty()) continue;
    objects_.push_back(key);
    identity += key + "\n" + text_at(object, "ETag") + "\n";
  }
  if (objects_.empty()) co_return Failure{"there are no objects under " + source_.url};
  co_return hex_encode(sha256(identity)).substr(0, 40);
}

Task<Result<std::string>> ApplicationSync::newest() {
  if (source_.url.starts_with("s3://")) co_return co_await newest_objects();
  co_return co_await newest_commit();
}

Task<Status<>> ApplicationSync::check_out(std::string version, std::string folder) {
  if (!source_.url.starts_with("s3://")) {
    const Status<FileError> made = parts_.files.make_directories(folder, 0755);
    if (!made.ok()) co_return Failure{made.error().message};
    std::vector<std::string> words = {
        "--git-dir=" + repository(), "--work-tree=" + folder, "checkout", "--quiet", "--force", version, "--", "."};
    co_return co_await git(std::move(words));
  }
  const ObjectAddress address = *parse_s3_url(source_.url);
  BucketStore store(parts_.client, address.bucket);
  const std::vector<std::string> keys = objects_;
  for (const std::string& key : keys) {
    const Result<std::optional<StoredObject>> object = co_await store.get(key, kNoLimit);
    if (!object.ok()) co_return Failure{object.error()};
    if (!*object) co_return Failure{key + " was deleted while the prefix was read"};
    const std::string path = folder + "/" + relative(key, address.key);
    Status<FileError> done = parts_.files.make_directories(directory_of(path), 0755);
    if (done.ok()) done = parts_.files.write_atomic(path, (*object)->body, 0644);
    if (!done.ok()) co_return Failure{done.error().message};
  }
  co_return Status<>();
}

// The link is replaced by a rename: whoever follows it finds one version or the other, whole.
Status<> ApplicationSync::switch_to(const std::string& version) {
  std::error_code error;
  const fs::path link = source_.folder;
  const std::string next = source_.folder + ".next";
  fs::remove(next, error);
  fs::create_symlink(link.filename().string() + ".releases/" + version, next, error);
  if (!error) fs::rename(next, link, error);
  if (error) return Failure{link.string() + ": " + error.message()};
  std::vector<std::pair<fs::file_time_type, fs::path>> older;
  for (const fs::directory_entry& each : fs::directory_iterator(releases(), error)) {
    if (each.path().filename() != version) older.emplace_back(fs::last_write_time(each.path(), error), each.path());
  }
  std::sort(older.begin(), older.end());
  for (size_t i = 0; i + (kReleasesKept - 1) < older.size(); ++i) fs::remove_all(older[i].second, error);
  return {};
}

Task<Status<>> ApplicationSync::run_hooks() {
  if (!source_.with_hooks) co_return Status<>();
  const Status<FileError> made = parts_.files.make_directories(source_.state, 0700);
  if (!made.ok()) co_return Failure{made.error().message};
  std::string folder = source_.folder + "/post_provision";
  std::string record = source_.state + "/hooks";
  std::string version = version_;
  const std::string problems = co_await run_hooks_once(parts_.loop, parts_.files, parts_.log, std::move(folder),
                                                       std::move(version), std::move(record));
  if (!problems.empty()) co_return Failure{problems};
  co_return Status<>();
}

Task<Result<std::string>> ApplicationSync::step() {
  const Result<std::string> wanted = co_await newest();
  listed_ = wanted.ok() ? *wanted : "";
  if (!wanted.ok()) co_return Failure{wanted.error()};
  std::error_code error;
  const fs::path current = fs::read_symlink(source_.folder, error);
  if (!error && current.filename() == *wanted) {
    version_ = *wanted;
    const Status<> ran = co_await run_hooks();
    if (!ran.ok()) co_return Failure{ran.error()};
    co_return version_;
  }
  const std::string folder = release(*wanted);
  const std::string partial = folder + ".partial";
  fs::remove_all(partial, error);
  fs::remove_all(folder, error);
  std::string version = *wanted;
  std::string into = partial;
  const Status<> out = co_await check_out(std::move(version), std::move(into));
  if (!out.ok()) co_return Failure{out.error()};
  fs::rename(partial, folder, error);
  if (error) co_return Failure{folder + ": " + error.message()};
  const Status<> switched = switch_to(*wanted);
  if (!switched.ok()) co_return Failure{switched.error()};
  version_ = *wanted;
  parts_.log.write(LogLevel::kInfo, "the applications are now at version " + version_);
  const Status<> ran = co_await run_hooks();
  if (!ran.ok()) co_return Failure{ran.error()};
  co_return version_;
}

Task<void> ApplicationSync::sync() {
  const Result<std::string> done = co_await catch_exceptions(step());
  const std::string problem = done.ok() ? "" : done.error().message;
  if (!problem.empty() && problem != problem_)
    parts_.log.write(LogLevel::kWarn, problem + "; keeping the last good version");
  problem_ = problem;
}

Task<void> ApplicationSync::rest() {
  const Clock& clock = parts_.loop.clock();
  const Duration start = clock.monotonic();
  const Duration usual = kEvery + std::chrono::duration_cast<Duration>(kSpread * parts_.random.uniform());
  if (!source_.url.starts_with("s3://")) {
    co_await parts_.loop.sleep(usual);
    co_return;
  }
  Duration interval = usual;
  bool has_announced = false;
  while (clock.monotonic() - start < interval) {
    if (feed_ != nullptr && feed_->is_source()) {
      interval = kSourceInterval;
      if (!has_announced) co_await feed_->announce(listed_);
      has_announced = true;
    } else if (feed_ != nullptr) {
      const std::optional<std::string> version = co_await feed_->announced();
      if (version && *version != followed_) {
        followed_ = *version;
        if (followed_ != listed_) co_return;
      }
      // A node that could not get the announced version tries again each minute.
      const bool is_current = version && *version == listed_ && (listed_.empty() || version_ == listed_);
      interval = is_current ? kFollowerInterval : usual;
    }
    Duration pause = std::clamp(start + interval - clock.monotonic(), Duration{0}, kFeedInterval);
    co_await parts_.loop.sleep(pause);
  }
}

Task<void> ApplicationSync::keep() {
  while (true) {
    co_await sync();
    co_await log_exceptions(parts_.log, rest());
  }
}

}  // namespace terrace::node
