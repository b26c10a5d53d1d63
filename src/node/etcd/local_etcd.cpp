#include "node/etcd/local_etcd.h"

#include <filesystem>

#include <fmt/format.h>

#include "base/json_fields.h"
#include "base/try.h"
#include "node/boot/disks.h"
#include "node/etcd/documents.h"
#include "node/runtime/certificates.h"

namespace terrace::node {

namespace {

using Json = nlohmann::json;
namespace fs = std::filesystem;

constexpr Duration kEtcdLook = std::chrono::milliseconds(50);
constexpr Duration kEtcdLimit = std::chrono::seconds(30);
constexpr Duration kStartLasted = std::chrono::minutes(1);
constexpr const char* kPeerSecurity = "peer-transport-security";
constexpr uint32_t kOwnerOnly = 0700;

Status<> plain(const Status<FileError>& status) {
  if (status.ok()) return {};
  return Failure{status.error().message};
}

}  // namespace

LocalEtcd::LocalEtcd(Loop& loop, FileSystem& files, BucketStore& store, Supervisor& supervisor, NodePaths paths,
                     TlsFiles tls, std::string instance, std::string address)
    : loop_(loop),
      files_(files),
      store_(store),
      supervisor_(supervisor),
      paths_(std::move(paths)),
      tls_(std::move(tls)),
      instance_(std::move(instance)),
      address_(std::move(address)),
      data_(join_path(paths_.etcd, "data")),
      record_(join_path(paths_.etcd, "terrace.json")),
      trusted_(join_path(directory_of(tls_.ca), "etcd-ca.pem")) {}

// A disk that is detached leaves the empty directory that it was mounted on.
Status<> LocalEtcd::find_disk() {
  const bool mounted = is_mount_point(files_, paths_.etcd);
  if (has_own_disk_ && !mounted) return Failure{"no disk is mounted at " + paths_.etcd};
  has_own_disk_ = mounted;
  return {};
}

Status<> LocalEtcd::make_place() {
  const Status<> found = find_disk();
  if (!found.ok()) return found;
  return plain(files_.make_directories(paths_.etcd, kOwnerOnly));
}

Result<bool> LocalEtcd::has_data() {
  const Status<> found = find_disk();
  if (!found.ok()) return Failure{found.error()};
  // etcd writes its log before it serves anything; a directory without one holds nothing.
  const Result<std::vector<DirectoryEntry>, FileError> log = files_.list(join_path(data_, "member/wal"));
  if (!log.ok() && !log.error().not_found()) return Failure{log.error().message};
  return log.ok() && !log->empty();
}

Result<std::optional<Record>> LocalEtcd::record() {
  const Result<std::string, FileError> text = files_.read(record_);
  if (!text.ok() && text.error().not_found()) return std::optional<Record>();
  if (!text.ok()) return Failure{text.error().message};
  const Result<Record> record = parse_record(*text);
  if (!record.ok())
    return Failure{fmt::format("{}: {}; without this file the node discards its data and joins again", record_,
                               record.error().message)};
  return std::optional<Record>(*record);
}

Status<> LocalEtcd::write_record(const Record& record) {
  const Status<> made = make_place();
  if (!made.ok()) return made;
  return plain(files_.write_atomic(record_, to_text(record), 0600));
}

bool LocalEtcd::serves_privately() {
  const Result<std::string, FileError> text = files_.read(paths_.etcd_config);
  if (!text.ok()) return false;
  const Json document = checked_json(*text);
  return text_at(document, "listen-client-urls") == std::string("https://") + kPrivateEndpoint;
}

// What etcd shows, whom it trusts and, of its peers, by which name it knows them (etcd's option allowed-hostname).
Json LocalEtcd::security(bool of_peers) const {
  Json security{{"cert-file", tls_.certificate},
                {"key-file", tls_.key},
                {"trusted-ca-file", trusted_},
                {"client-cert-auth", true}};
  if (of_peers) security["allowed-hostname"] = Json::array({kMemberName});
  return security;
}

bool LocalEtcd::is_outdated() {
  const Result<std::string, FileError> text = files_.read(paths_.etcd_config);
  const Result<std::string, FileError> trusted = files_.read(trusted_);
  const Result<std::string, FileError> now = files_.read(tls_.ca);
  if (!text.ok() || !now.ok()) return false;
  const Json document = checked_json(*text);
  return !trusted.ok() || *trusted != *now || object_at(document, kPeerSecurity) != security(true);
}

Status<> LocalEtcd::write_trusted() {
  const Result<std::string, FileError> now = files_.read(tls_.ca);
  if (!now.ok()) return Failure{now.error().message};
  const Result<std::string, FileError> here = files_.read(trusted_);
  if (here.ok() && *here == *now) return {};
  return plain(files_.write_atomic(trusted_, *now, 0644));
}

Status<> LocalEtcd::write_configuration(const EtcdStart& how) {
  const std::string peer = fmt::format("https://{}:2380", address_);
  const std::string client = "https://" + client_endpoint(address_);
  std::vector<Member> members = how.members;
  if (members.empty()) members.push_back(Member{0, instance_, address_, false, false});
  const Status<> trusted = write_trusted();
  if (!trusted.ok() && !files_.exists(trusted_)) return trusted;
  const Json document{
      {"name", instance_},
      {"data-dir", data_},
      {"listen-peer-urls", peer},
      {"initial-advertise-peer-urls", peer},
      {"listen-client-urls", how.privately ? std::string("https://") + kPrivateEndpoint : client},
      {"advertise-client-urls", client},
      {"initial-cluster", initial_cluster(members)},
      // Without data it begins a cluster only where that is wanted; on data etcd does not look at this.
      {"initial-cluster-state", how.fresh && !how.existing ? "new" : "existing"},
      {"initial-cluster-token", how.token},
      {"client-transport-security", security(false)},
      {kPeerSecurity, security(true)},
      {"strict-reconfig-check", true},
      // A member that comes back from a cut network does not unseat the leader.
      {"pre-vote", true},
      {"enable-grpc-gateway", true},
      {"auto-compaction-mode", "periodic"},
      {"auto-compaction-retention", "1h"},
      {"logger", "zap"},
      {"log-level", "warn"},
      {"log-outputs", Json::array({"stderr"})},
  };
  const Status<FileError> made = files_.make_directories(paths_.state, kOwnerOnly);
  if (!made.ok()) return Failure{made.error().message};
  const std::string text = json_text(document, 2) + "\n";
  const Result<std::string, FileError> here = files_.read(paths_.etcd_config);
  if (here.ok() && *here == text) return {};  // a full disk does not keep etcd from starting
  return plain(files_.write_atomic(paths_.etcd_config, text, 0600));
}

Task<void> LocalEtcd::stop() {
  started_.reset();
  return supervisor_.stop();
}

// The texts of a repeated failure can differ, for example in a container's ID. The first is kept for a while, because
// each new text is written to the bucket.
void LocalEtcd::note_failure(std::string why) {
  const Duration now = loop_.clock().monotonic();
  last_failure_ = now;
  if (!start_failure_.empty() && now - failure_noted_ < kStartLasted) return;
  start_failure_ = std::move(why);
  failure_noted_ = now;
}

std::string LocalEtcd::start_failure() const {
  return loop_.clock().monotonic() - last_failure_ < 2 * kStartLasted ? start_failure_ : "";
}

Task<bool> LocalEtcd::running() {
  const bool runs = co_await supervisor_.running();
  if (!started_) co_return runs;
  if (runs && loop_.clock().monotonic() - *started_ >= kStartLasted) {
    started_.reset();
    start_failure_.clear();
  } else if (!runs) {
    const std::string exit = co_await supervisor_.last_exit();
    // Without a status, the process is still being stopped or has been started again.
    if (exit.empty()) co_return runs;
    started_.reset();
    note_failure("etcd exited soon after its start, with " + exit);
  }
  co_return runs;
}

Task<Status<>> LocalEtcd::start(EtcdStart how) {
  Status<> status = make_place();
  if (!status.ok()) co_return status;
  if (how.fresh) {
    co_await stop();  // it may be about to start etcd again
    // What a start that failed before the log was written may have left.
    std::error_code code;
    fs::remove_all(data_, code);
  }
  status = write_configuration(how);
  if (status.ok()) status = co_await supervisor_.start();
  if (!status.ok()) {
    note_failure("etcd cannot be started: " + status.error().message);
    co_return status;
  }
  started_ = loop_.clock().monotonic();
  const Duration end = loop_.clock().monotonic() + kEtcdLimit;
  while (true) {
    const Result<bool> made = has_data();
    if (!made.ok()) co_return Failure{made.error()};
    if (*made) break;
    const bool runs = co_await running();
    if (!runs) co_return Failure{"etcd exited before it had initialized its data"};
    if (loop_.clock().monotonic() >= end) co_return Failure{"etcd did not initialize its data in time"};
    co_await loop_.sleep(kEtcdLook);
  }
  co_return status;
}

Task<Status<>> LocalEtcd::put_aside() {
  co_await stop();  // one that has ended may be about to be started again, and would begin anew
  std::error_code code;
  // A restored copy that lost to another node's has served no client. It must not displace this node's earlier data.
  const Result<std::optional<Record>> own = record();
  if (own.ok() && *own && (*own)->phase == Phase::kSeeding && !(*own)->restore.empty()) {
    fs::remove_all(data_, code);
    if (code) co_return Failure{fmt::format("{} cannot be removed: {}", data_, code.message())};
    co_return plain(files_.remove(record_));
  }
  const std::string previous = join_path(paths_.etcd, "previous");
  // The record goes first: data without one are nobody's, and are moved aside again after a crash here.
  const bool has_files = fs::exists(data_, code);
  const bool has_record = fs::exists(record_, code);
  if (has_files) {
    fs::remove_all(previous, code);
    if (code) co_return Failure{fmt::format("{} cannot be removed: {}", previous, code.message())};
  }
  const Status<FileError> made = files_.make_directories(previous, kOwnerOnly);
  if (!made.ok()) co_return Failure{made.error().message};
  if (has_record) {
    const Status<FileError> moved = files_.rename(record_, join_path(previous, "terrace.json"));
    if (!moved.ok()) co_return Failure{moved.error().message};
  }
  if (has_files) {
    const Status<FileError> moved = files_.rename(data_, join_path(previous, "data"));
    if (!moved.ok()) co_return Failure{moved.error().message};
  }
  co_return Status<>();
}

Task<Status<>> LocalEtcd::restore(Record record, std::string key) {
  const Status<FileError> made = files_.make_directories(paths_.state, kOwnerOnly);
  if (!made.ok()) co_return Failure{made.error().message};
  const std::string snapshot = join_path(paths_.state, "restore.db");
  const Status<> fetched = co_await store_.get_file(key, files_, snapshot);
  if (!fetched.ok())
    co_return fail_with(Error::kNotFound, "the snapshot " + key + " cannot be downloaded: " + fetched.error().message);
  // Data first, then the record that says whose they are: data without one are moved aside.
  co_await stop();
  std::error_code code;
  fs::remove_all(data_, code);
  const Status<> place = make_place();
  if (!place.ok()) co_return place;
  const std::string peer = fmt::format("https://{}:2380", address_);
  // etcd 3.6 has it in etcdutl alone, 3.4 in etcdctl; nodes of earlier configurations have no etcdutl either.
  std::vector<std::string> ask = {"etcdutl", "version"};
  const Result<int> known = co_await run_to_end(loop_, std::move(ask), kEtcdLimit);
  const std::string tool = known.ok() && *known == 0 ? "etcdutl" : "etcdctl";
  std::vector<std::string> arguments = {tool,
                                        "snapshot",
                                        "restore",
                                        snapshot,
                                        "--name=" + instance_,
                                        "--data-dir=" + data_,
                                        "--initial-cluster=" + instance_ + "=" + peer,
                                        "--initial-advertise-peer-urls=" + peer,
                                        "--initial-cluster-token=" + record.token};
  ChildProcess restoring(loop_, std::move(arguments));
  const Status<> started = restoring.launch();
  if (!started.ok()) co_return started;
  const int status = co_await restoring.ended();
  const Status<FileError> removed = files_.remove(snapshot);
  if (status != 0)
    co_return fail_with(Error::kDamaged, fmt::format("{} snapshot restore exited with status {}", tool, status));
  if (!removed.ok()) co_return Failure{removed.error().message};
  co_return write_record(record);
}

}  // namespace terrace::node
