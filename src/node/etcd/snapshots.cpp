#include "node/etcd/snapshots.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <openssl/evp.h>

#include "aws/timestamp.h"
#include "base/encoding.h"

namespace terrace::node {

namespace {

constexpr size_t kDigestBytes = 32;
constexpr Duration kDay = std::chrono::hours(24);
constexpr size_t kDaysKept = 14;  // before the newest
constexpr Duration kClocksDiffer = std::chrono::minutes(5);

// Gives the file up to the next.
struct Turn {
  Semaphore& turn;
  FileSystem& files;
  const std::string& path;
  ~Turn() {
    (void)files.remove(path);
    turn.release();
  }
};

}  // namespace

std::string snapshot_key(Duration wall) {
  std::string moment = rfc3339(wall);
  std::replace(moment.begin(), moment.end(), ':', '-');
  return kSnapshotPrefix + moment + ".db";
}

std::optional<Duration> snapshot_time(const std::string& key) {
  // 2026-11-26T16-35-51Z
  constexpr size_t kLength = 20;
  constexpr size_t kFirstColon = 13;
  constexpr size_t kSecondColon = 16;
  const std::string prefix = kSnapshotPrefix;
  if (!key.starts_with(prefix) || !key.ends_with(".db") || key.size() != prefix.size() + kLength + 3)
    return std::nullopt;
  std::string moment = key.substr(prefix.size(), kLength);
  moment[kFirstColon] = moment[kSecondColon] = ':';
  return aws::parse_timestamp(moment);
}

std::string newest_snapshot(const std::vector<std::string>& keys, Duration now) {
  std::string newest;
  for (const std::string& key : keys) {
    const std::optional<Duration> taken = snapshot_time(key);
    if (taken && *taken <= now + kClocksDiffer && key > newest) newest = key;
  }
  return newest;
}

std::vector<std::string> expired_snapshots(std::vector<std::string> keys, Duration now) {
  std::erase_if(keys, [](const std::string& key) { return !snapshot_time(key); });
  std::sort(keys.begin(), keys.end(), std::greater<>());
  const std::string newest = newest_snapshot(keys, now);
  std::vector<std::string> expired;
  std::set<int64_t> days;
  for (const std::string& key : keys) {
    const Duration taken = *snapshot_time(key);
    const Duration age = now - taken;
    const bool last_of_its_day = days.insert(taken / kDay).second;
    // Days are counted, not measured: a clock that is a month ahead leaves them.
    const bool kept = key == newest || age < kDay || (last_of_its_day && days.size() <= kDaysKept + 1);
    if (!kept) expired.push_back(key);
  }
  return expired;
}

struct SnapshotCheck::Digest {
  std::unique_ptr<EVP_MD_CTX, void (*)(EVP_MD_CTX*)> context{EVP_MD_CTX_new(), &EVP_MD_CTX_free};

  void add(std::string_view bytes) const { EVP_DigestUpdate(context.get(), bytes.data(), bytes.size()); }
  // Of what was added, and `more`.
  std::string with(std::string_view more) const {
    const Digest copy;
    EVP_MD_CTX_copy_ex(copy.context.get(), context.get());
    copy.add(more);
    std::string out(kDigestBytes, '\0');
    EVP_DigestFinal_ex(copy.context.get(), reinterpret_cast<unsigned char*>(out.data()), nullptr);
    return out;
  }
};

SnapshotCheck::SnapshotCheck() : digest_(std::make_unique<Digest>()) {
  EVP_DigestInit_ex(digest_->context.get(), EVP_sha256(), nullptr);
}
SnapshotCheck::~SnapshotCheck() = default;

void SnapshotCheck::read(std::string_view bytes) {
  size_ += bytes.size();
  end_ += bytes;
  if (end_.size() <= kDigestBytes) return;
  const size_t before = end_.size() - kDigestBytes;
  digest_->add(std::string_view(end_).substr(0, before));
  end_.erase(0, before);
}

bool SnapshotCheck::is_whole() const {
  return size_ > kDigestBytes && digest_->with("") == end_;
}

std::string SnapshotCheck::sha256() const {
  return hex_encode(digest_->with(end_));
}

Task<Status<>> Snapshots::take(std::string endpoint, std::string why) {
  Semaphore::Acquire acquire = turn_.acquire();
  co_await acquire;
  const Turn turn{turn_, files_, path_};
  (void)files_.remove(path_);  // what a killed process left
  Result<std::unique_ptr<AppendFile>, FileError> file = files_.open_append(path_, 0600);
  if (!file.ok()) co_return Failure{"failed to take a snapshot: " + file.error().message};
  SnapshotCheck check;
  Status<FileError> written;
  std::function<void(std::string_view)> sink = [&](std::string_view bytes) {
    check.read(bytes);
    if (written.ok()) written = (*file)->append(bytes);
  };
  const Status<> read = co_await etcd_.snapshot(std::move(endpoint), std::move(sink));
  if (!read.ok()) co_return Failure{"failed to take a snapshot: " + read.error().message};
  if (!written.ok()) co_return Failure{"failed to take a snapshot: " + written.error().message};
  if (!check.is_whole()) co_return Failure{"invalid snapshot: its SHA-256 does not match"};
  const std::string key = snapshot_key(clock_.wall());
  const Status<> put = co_await store_.put_file(key, path_, check.sha256());
  if (!put.ok()) co_return Failure{"failed to take a snapshot: " + put.error().message};
  last_ = key;
  log_.write(LogLevel::kInfo, fmt::format("snapshot {} of {} bytes, {}", key, check.size(), why));
  co_return Status<>();
}

Task<Result<std::optional<Duration>>> Snapshots::newest() {
  using Answer = Result<std::optional<Duration>>;
  const std::string prefix = kSnapshotPrefix;
  const Result<std::vector<std::string>> keys = co_await store_.list_keys(prefix);
  if (!keys.ok()) co_return Answer(Failure{keys.error()});
  co_return Answer(snapshot_time(newest_snapshot(*keys, clock_.wall())));
}

Task<Status<>> Snapshots::trim() {
  const std::string prefix = kSnapshotPrefix;
  const Result<std::vector<std::string>> keys = co_await store_.list_keys(prefix);
  if (!keys.ok()) co_return Failure{keys.error()};
  for (const std::string& key : expired_snapshots(*keys, clock_.wall())) {
    const Status<> erased = co_await store_.erase(key);
    if (!erased.ok()) co_return erased;
  }
  co_return Status<>();
}

}  // namespace terrace::node
