// simulate-databases: runs the DatabaseKeeper with leaders that are killed or frozen at any request, while the bucket,
// SSM, the database and deploys fail.
//   simulate-databases [SEEDS [FIRST]]  runs SEEDS scenarios (10000) from the seed FIRST (1); a single one is traced
//   simulate-databases -mutations       turns one rule off at a time; some seed must find a violation
#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <deque>
#include <utility>

#include "node/database/database_keeper.h"
#include "simulation/scenario.h"

namespace terrace::simulation {
namespace {

using node::LoginChange;
using std::chrono::minutes;

constexpr const char* kApp = "shop";
constexpr const char* kAddress = "db:5432";
constexpr const char* kHandSetUrl = "postgres://mine:secret@elsewhere/shop";
constexpr Duration kFaultsLast = minutes(60);
constexpr Duration kSignatureLifetime = minutes(15);

struct DatabaseChaos {};

struct Secret {
  std::string version;
  std::string url;
};

class DatabaseWorld : public Scenario {
 public:
  DatabaseWorld(uint64_t seed, node::DatabasePolicy policy, bool trace, void (* /*focus*/)(DatabaseChaos&) = nullptr)
      : Scenario(seed, trace), policy_(policy) {}
  ~DatabaseWorld() { loop_.drop_tasks(); }

  std::vector<std::string> run() {
    loop_.run(live());
    return violations_;
  }
  int passwords() const { return versions_; }

 private:
  // A node's keeper, and its way to the world. Each request may be lost, lose its response, or outlive the keeper.
  class Node final : public DurableStore, public node::DatabaseEffects {
   public:
    Node(DatabaseWorld& world, const std::string& name)
        : world_(world),
          log_(world, name),
          tasks_(world.loop_),
          keeper(world.loop_.clock(), tasks_, *this, *this, log_, world.policy_) {}

    Task<Result<std::optional<StoredObject>>> get(std::string, size_t) override {
      const bool arrives = co_await travel();
      if (!arrives) co_return lost();
      const std::optional<StoredObject> book = world_.book_;
      const bool is_answered = co_await travel();
      if (!is_answered) co_return lost();
      co_return book;
    }
    Task<Result<bool>> put_if_absent(std::string key, std::string content) override {
      return put_if_match(std::move(key), std::move(content), "");
    }
    Task<Result<bool>> put_if_match(std::string, std::string content, std::string etag) override {
      const bool arrives = co_await travel();
      if (!arrives) co_return lost();
      const bool matches = world_.book_.value_or(StoredObject()).etag == etag;
      if (matches) world_.book_ = StoredObject{content, content};  // S3's ETag is a hash of the content
      const bool is_answered = co_await travel();
      if (!is_answered) co_return lost();
      co_return matches;
    }
    Task<Status<>> put(std::string, std::string) override { std::abort(); }
    Task<Result<std::vector<std::string>>> list_keys(std::string) override { std::abort(); }

    Task<Result<std::map<std::string, RotationRequest>>> read_requests(std::set<std::string>) override {
      const bool arrives = co_await travel();
      if (!arrives) co_return lost();
      co_return world_.requests_;
    }
    Task<Result<std::map<std::string, node::StoredUrl>>> read_urls(std::set<std::string>) override {
      const bool arrives = co_await travel();
      if (!arrives) co_return lost();
      std::map<std::string, node::StoredUrl> urls;
      if (world_.secret_) urls[kApp] = node::describe_url(kApp, world_.secret_->version, world_.secret_->url);
      checked_hand_sets_ = world_.hand_sets_;
      const bool is_answered = co_await travel();
      if (!is_answered) co_return lost();
      co_return urls;
    }
    Task<Status<node::UrlWriteError>> write_url(std::string, std::string url, bool overwrite) override {
      const Duration signed_at = world_.now();
      const int hand_sets = checked_hand_sets_;
      if (world_.fails(0.1)) {
        world_.loop_.spawn(world_.write_late(url, overwrite, hand_sets));
        co_return Failure{node::UrlWriteError{"timeout"}};
      }
      const bool arrives = co_await travel();
      if (!arrives) co_return Failure{node::UrlWriteError{"no connection", false}};
      const bool is_written =
          world_.now() - signed_at <= kSignatureLifetime && world_.write_secret(url, overwrite, hand_sets);
      const bool is_answered = co_await travel();
      if (!is_answered) co_return Failure{node::UrlWriteError{"no response"}};
      if (!is_written) co_return Failure{node::UrlWriteError{"refused", false}};
      co_return Status<node::UrlWriteError>();
    }
    Task<Status<>> store_roots() override { co_return Status<>(); }

    Task<Result<node::DatabaseServer>> find_server() override {
      const bool arrives = co_await travel();
      if (!arrives) co_return lost();
      co_return node::DatabaseServer{"db", "5432", "", ""};
    }
    Task<Status<>> change_login(node::DatabaseServer, LoginChange change) override {
      if (world_.fails(0.1)) {  // the container outlives its timeout
        world_.loop_.spawn(world_.change_late(change));
        co_return lost();
      }
      const bool arrives = co_await travel();
      if (!arrives) co_return lost();
      const bool is_changed = world_.change_login(change);
      const bool is_answered = co_await travel();
      if (!is_changed || !is_answered) co_return lost();
      co_return Status<>();
    }
    std::string new_password() override { return std::to_string(++world_.drawn_passwords_); }

    bool is_frozen = false;
    bool is_dead = false;

   private:
    static Failure<Error> lost() { return {"no response"}; }

    // Takes a request or a response on its way. Returns whether it arrives.
    Task<bool> travel() {
      const bool freezes = world_.fails(0.008);
      is_dead = is_dead || world_.fails(0.004);
      if (is_dead) co_await world_.never_;
      is_frozen = freezes;
      Duration pause = world_.draw_duration(0, freezes ? (world_.draw() < 0.5 ? 200 : 3000) : 0.2);
      co_await world_.loop_.sleep(pause);
      is_frozen = false;
      co_return !world_.fails(0.01);
    }

    DatabaseWorld& world_;
    TraceLog log_;
    TaskGroup tasks_;
    int checked_hand_sets_ = 0;  // how many values had been set by hand at its last read

   public:
    node::DatabaseKeeper keeper;
  };

  bool fails(double probability) {
    if (calm_ || draw() >= probability) return false;
    ++faults_;
    return true;
  }

  // ---- SSM and PostgreSQL ----

  bool is_hand_set() const { return secret_ && secret_->url == kHandSetUrl; }

  bool write_secret(const std::string& url, bool overwrite, int known_hand_sets) {
    if (secret_ && !overwrite) return false;
    // SSM has no compare-and-swap, so a value that is set after the keeper's last read is lost.
    if (is_hand_set() && known_hand_sets == hand_sets_) violated("a value that was set by hand is overwritten");
    say("SSM has " + url);
    secret_ = Secret{std::to_string(++versions_), url};
    is_notified_ = true;
    check();
    return true;
  }

  Task<void> write_late(std::string url, bool overwrite, int known_hand_sets) {
    Duration pause = draw_duration(0, 1500);
    co_await loop_.sleep(pause);
    if (pause <= kSignatureLifetime) write_secret(url, overwrite, known_hand_sets);
  }

  bool change_login(const LoginChange& change) {
    if (is_database_down_ || change.serial < serial_) return false;
    say(change.login + " gets the password \"" + change.password + "\"");
    serial_ = change.serial;
    passwords_[change.login] = change.password;
    check();
    return true;
  }

  Task<void> change_late(LoginChange change) {
    Duration pause = draw_duration(0, 3000);
    co_await loop_.sleep(pause);
    change_login(change);
  }

  bool works(const std::string& url) const {
    return url == kHandSetUrl || std::ranges::any_of(passwords_, [&](const auto& each) {
             return !each.second.empty() && url == node::database_url(kApp, each.first, each.second, kAddress, true);
           });
  }

  void check() {
    if (secret_ && !works(secret_->url)) violated("the stored password does not work");
    for (const Secret& each : users()) {
      if (!works(each.url)) violated("the password of a service or a task does not work");
    }
  }

  // ---- Docker and the deployer ----

  std::vector<Secret> users() const {
    std::vector<Secret> all = tasks_;
    if (service_) all.push_back(*service_);
    return all;
  }

  void run_docker() {
    if (!tasks_.empty() && draw() < 0.1) tasks_.erase(tasks_.begin() + draw_below(static_cast<int>(tasks_.size())));
    if (service_ && !calm_ && draw() < 0.05) tasks_.push_back(*service_);  // a run, or a task that will stop late
    const bool has_new_secret = secret_ && service_ && service_->version != secret_->version && !has_failed_;
    if (deploying_) {
      if (draw() < 0.5) return;
      if (service_) tasks_.push_back(*service_);
      tasks_.push_back(*deploying_);
      has_failed_ = service_ && fails(0.2);  // Docker rolls the service back
      if (!has_failed_) service_ = deploying_;
      deploying_.reset();
    } else if (has_new_secret || (calm_ ? has_failed_ : draw() < 0.02)) {
      deploying_ = secret_;
    } else if (fails(0.005)) {
      service_.reset();  // the application is removed
    }
    check();
  }

  // ---- Operators and leaders ----

  DatabaseRecord record() const { return book_ ? (*from_text<DatabaseBook>(book_->body))[kApp] : DatabaseRecord(); }

  void request_rotation() {
    requests_[kApp] = {std::to_string(now().count()), record().current.serial};
    is_notified_ = true;
  }

  void inject_event() {
    if (draw() < 0.1) request_rotation();
    if (fails(is_database_down_ ? 0.2 : 0.01)) is_database_down_ = !is_database_down_;
    // With AWS's own tools. A version that is replaced before any keeper has seen it is beyond the keeper's promise.
    if (fails(0.003) && (!secret_ || is_hand_set() || record().versions.contains(secret_->version))) {
      say("an operator sets the secret");
      secret_ = Secret{"mine " + std::to_string(++hand_sets_), kHandSetUrl};
      is_notified_ = true;
    }
  }

  // A node that wakes up still believes for a while that it leads.
  void lead() {
    if (nodes_.empty() || nodes_.back().is_dead || (nodes_.back().is_frozen && draw() < 0.5))
      nodes_.emplace_back(*this, "i-" + std::to_string(nodes_.size()));
    const bool rereads = std::exchange(is_notified_, false) || draw() < 0.02;
    const node::DatabaseKeeper::IsUsed is_used = [&](const std::string&, const std::string& version) {
      const std::vector<Secret> all = users();
      return deploying_ || std::ranges::count(all, version, &Secret::version) > 0;
    };
    for (Node& node : nodes_) {
      if (node.is_dead || node.is_frozen) continue;
      if (&node != &nodes_.back() && !node.keeper.is_busy() && draw() < 0.3) node.is_dead = true;
      if (rereads && &node == &nodes_.back()) node.keeper.expect_requests();
      if (!node.is_dead) node.keeper.reconcile({kApp}, is_used);
    }
  }

  // Returns whether the password that was asked for is in use, and the old one is gone.
  bool has_settled() {
    const DatabaseRecord last = record();
    if (!secret_ || last.next || !last.old_login().empty() || last.current.serial == requests_[kApp].serial)
      return false;
    return std::ranges::count(passwords_, "", [](const auto& each) { return each.second; }) + 1 ==
               std::ssize(passwords_) &&
           nodes_.back().keeper.problems().empty();
  }

  Task<void> live() {
    while (!over_) {
      Duration pause = draw_duration(1, 20);
      co_await loop_.sleep(pause);
      if (!calm_ && now() >= kFaultsLast) {
        calm_ = true;
        is_database_down_ = false;
        request_rotation();
      }
      if (!calm_) inject_event();
      if (is_hand_set() && draw() < 0.05) {
        say("an operator removes the secret");
        secret_.reset();
        is_notified_ = true;
      }
      run_docker();
      lead();
      if (calm_ && has_settled()) break;
      if (now() > kFaultsLast + minutes(240)) violated("the rotation never ends");
    }
  }

  node::DatabasePolicy policy_;
  std::deque<Node> nodes_;  // the last one leads
  std::optional<StoredObject> book_;
  std::map<std::string, RotationRequest> requests_;
  bool is_notified_ = false;
  std::optional<Secret> secret_;
  int versions_ = 0;
  int hand_sets_ = 0;
  int drawn_passwords_ = 0;
  std::map<std::string, std::string> passwords_;  // by login
  int64_t serial_ = 0;
  bool is_database_down_ = false;
  std::optional<Secret> service_;
  std::optional<Secret> deploying_;  // has been read, and is not yet in Docker
  std::vector<Secret> tasks_;
  bool has_failed_ = false;
};

const Mutation<node::DatabasePolicy, DatabaseChaos> kDatabaseMutations[] = {
    {"a login loses its password while a task has it",
     [](node::DatabasePolicy& policy) { policy.wait_for_users = false; }, nullptr, 1},
    {"a login gets another password while the last may still reach SSM",
     [](node::DatabasePolicy& policy) { policy.wait_for_late_write = false; }, nullptr, 1},
    {"a repeated step keeps its serial", [](node::DatabasePolicy& policy) { policy.raise_serial = false; }, nullptr, 8},
    {"a value that was set by hand counts for nothing",
     [](node::DatabasePolicy& policy) { policy.keep_hand_set = false; }, nullptr, 11},
};

int run_database_seeds(uint64_t count, uint64_t first) {
  int passwords = 0;
  int faults = 0;
  int failed = 0;
  for (uint64_t seed = first; seed < first + count && failed < 10; ++seed) {
    DatabaseWorld world(seed, {}, count == 1);
    const std::vector<std::string> violations = world.run();
    passwords += world.passwords();
    faults += world.faults();
    failed += violations.empty() ? 0 : 1;
    if (!violations.empty())
      std::printf("seed %llu: %s\n", static_cast<unsigned long long>(seed), violations[0].c_str());
  }
  std::printf("%d passwords, %d faults; %d seeds failed\n", passwords, faults, failed);
  return failed == 0 && passwords > 0 ? 0 : 1;
}

}  // namespace
}  // namespace terrace::simulation

int main(int argc, char** argv) {
  using namespace terrace::simulation;
  if (argc > 1 && std::strcmp(argv[1], "-mutations") == 0)
    return run_mutations<DatabaseWorld>(kDatabaseMutations, 2000, "");
  return run_database_seeds(argc > 1 ? std::strtoull(argv[1], nullptr, 10) : 10000,
                            argc > 2 ? std::strtoull(argv[2], nullptr, 10) : 1);
}
