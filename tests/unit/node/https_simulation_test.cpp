// Simulates public HTTPS second by second: a load balancer, workers that reboot in turn or a disk that fills up, slow
// Docker commands, routes that come and go, and a service with one task. The agent's own functions decide.
#include <algorithm>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "app/render/render.h"
#include "base/json_fields.h"
#include "base/random.h"
#include "node/apps/tasks/public_services.h"
#include "node/proxy/proxy_step.h"
#include "unit/node/docker_lists.h"

namespace terrace::node {
namespace https_simulation {

using Json = nlohmann::json;
using Kind = ProxyStep::Kind;
using std::chrono::seconds;

struct Rules {
  ProxyPolicy proxy = {};
  bool hand_over = true;
  bool wait_for_service = true;
};

enum class Trouble : uint8_t { kReboots, kFullDisk };

struct Worker {
  ProxyView view;
  bool has_full_disk = false;
  int changed = 0;  // times are seconds
  int tried = 0;
  int busy_until = 0;
  ProxyStep step;
  int down_until = 0;
  std::string availability = "active";
  bool gets_requests = false;
  int streak = 0;  // of health checks that contradict gets_requests
};

class World {
 public:
  World(Rules rules, Trouble trouble, uint64_t seed)
      : rules_(rules), trouble_(trouble), random_(seed), workers_(static_cast<size_t>(2 + draw(2))) {
    add_service("shop");
    add_service("wiki");
  }

  // Returns the first lost request, or an empty string.
  std::string run() {
    for (now_ = 1; now_ < 900; ++now_) {
      if (draw(90) == 0) toggle_blog();
      if (now_ > kWarmUp && trouble_ == Trouble::kReboots) reboot_in_turn();
      workers_.front().has_full_disk = trouble_ == Trouble::kFullDisk && now_ > kWarmUp && now_ < kDiskFreed;
      lead();
      for (Worker& worker : workers_) {
        if (now_ >= worker.down_until) run_agent(worker);
        if (now_ % 5 == 0) check_health(worker);
      }
      if (std::string loss = now_ > kWarmUp ? lost_request() : ""; !loss.empty())
        return fmt::format("at {} s: {}", now_, loss);
    }
    if (workers_.front().view.is_half_connected) return "a proxy stays half connected";
    return reboots_ >= 2 || trouble_ != Trouble::kReboots ? "" : "the workers did not reboot";
  }

 private:
  static constexpr int kWarmUp = 120;
  static constexpr int kDiskFreed = 700;
  struct Replica {
    size_t worker = 0;
    int runs_from = 0;
  };

  int draw(int below) { return static_cast<int>(random_.uniform() * below); }

  void add_service(const std::string& app) {
    const Json labels{{kStackLabel, app}, {kDeployLabel, "d"}, {"terrace.https", app + ".example.com:80"}};
    const Json spec{{"Name", app + "_web"},
                    {"Labels", labels},
                    {"Mode", {{"Replicated", {{"Replicas", 1}}}}},
                    {"UpdateConfig", {{"Order", "start-first"}}}};
    services_.push_back({{"ID", app}, {"Spec", spec}});
    routes_ = routes_of(parse_services(services_));
  }

  void toggle_blog() {
    if (services_.size() == 2) return add_service("blog");
    services_.erase(2);
    routes_ = routes_of(parse_services(services_));
  }

  void reboot_in_turn() {
    Worker& worker = workers_[static_cast<size_t>(reboots_) % workers_.size()];
    if (!has_rebooted_) {
      worker.view.is_leaving = true;
      if (worker.view.is_running || worker.availability != "drain") return;
      worker.view = {};
      worker.down_until = now_ + 5 + draw(60);
      has_rebooted_ = true;
    } else if (now_ > worker.down_until && (!rules_.wait_for_service || is_in_service(rules_.proxy, worker.view))) {
      has_rebooted_ = false;
      ++reboots_;
    }
  }

  // The swarm leader and Docker's orchestrator, for the tasks of shop.
  void lead() {
    if (replicas_.size() > 1 && replicas_.back().runs_from <= now_) replicas_.erase(replicas_.begin());
    std::set<std::string> leaving;
    for (size_t i = 0; i < workers_.size(); ++i) {
      if (!workers_[i].view.is_leaving && now_ >= workers_[i].down_until) workers_[i].availability = "active";
      if (workers_[i].view.is_leaving && workers_[i].availability != "drain") leaving.insert(std::to_string(i));
    }
    if (leaving.empty()) return;
    const HandoverStep step = rules_.hand_over ? next_handover_step(docker(), leaving, seconds(now_)) : HandoverStep{};
    for (const std::string& id : leaving) {
      workers_[std::stoul(id)].availability = step.paused.contains(id) ? "pause" : "drain";
      if (!step.paused.contains(id)) std::erase_if(replicas_, [&](auto each) { return each.worker == std::stoul(id); });
    }
    if (step.moved.empty()) return;
    const auto active = std::ranges::find(workers_, "active", &Worker::availability);
    replicas_.push_back({static_cast<size_t>(active - workers_.begin()), now_ + 1 + draw(40)});
  }

  DockerView docker() const {
    DockerLists docker;
    docker.services = services_;
    for (size_t i = 0; i < workers_.size(); ++i)
      docker.nodes.push_back({{"ID", std::to_string(i)},
                              {"Spec", {{"Availability", workers_[i].availability}}},
                              {"Status", {{"State", "ready"}}}});
    for (const Replica& each : replicas_)
      docker.tasks.push_back({{"ServiceID", "shop"},
                              {"NodeID", std::to_string(each.worker)},
                              {"DesiredState", "running"},
                              {"Status", {{"State", each.runs_from <= now_ ? "running" : "starting"}}}});
    return docker.view();
  }

  void perform(Worker& worker, const ProxyStep& step) const {
    ProxyView& view = worker.view;
    if (step.kind == Kind::kTry) {
      view.trial = ProxyTrial{!worker.has_full_disk};
      worker.tried = now_;
    }
    if (step.kind == Kind::kConnect && worker.has_full_disk) view.is_half_connected = true;
    if (step.kind == Kind::kStart && worker.has_full_disk) return;
    if (step.kind == Kind::kStart || step.kind == Kind::kLoad) view.health = {step.config.is_ready, step.config.id()};
    if (step.kind == Kind::kStart || step.kind == Kind::kStop) {
      view.exists = view.is_running = step.kind == Kind::kStart;
      view.networks.clear();
      view.is_half_connected = false;
      view.trial.reset();
    }
    if (step.kind == Kind::kStop) view.health.reset();
    if (step.kind == Kind::kConnect && !view.is_half_connected) view.networks.insert(step.network);
    if (step.kind == Kind::kDisconnect) view.networks.erase(step.network);
  }

  void run_agent(Worker& worker) {
    ProxyView& view = worker.view;
    if (now_ < worker.busy_until) return;
    const bool was_ready = view.health && view.health->is_ready;
    perform(worker, std::exchange(worker.step, {}));
    if (view.trial) view.trial->age = seconds(now_ - worker.tried);
    view.has_served = view.health && (view.has_served || view.health->is_ready);
    // A new agent counts from its start.
    if (was_ready != (view.health && view.health->is_ready) || draw(200) == 0) worker.changed = now_;
    view.unchanged = seconds(now_ - worker.changed);
    view.routes = routes_;
    worker.step = next_proxy_step(rules_.proxy, view);
    worker.busy_until = now_ + 1 + draw(worker.step.kind == Kind::kConnect ? 20 : 2);
  }

  static void check_health(Worker& worker) {
    const bool is_ready = worker.view.health && worker.view.health->is_ready;
    worker.streak = is_ready == worker.gets_requests ? 0 : worker.streak + 1;
    if (worker.streak < 2) return;
    worker.gets_requests = is_ready;
    worker.streak = 0;
  }

  std::string lost_request() const {
    if (std::ranges::none_of(replicas_, [&](auto each) { return each.runs_from <= now_; })) return "shop has no task";
    if (std::ranges::none_of(workers_, &Worker::gets_requests)) return "no worker is healthy";
    for (const Worker& worker : workers_) {
      if (worker.has_full_disk && !worker.view.is_running) return "a proxy has stopped that no other can replace";
      const std::set<std::string>& networks = worker.view.networks;
      if (worker.gets_requests && !(networks.contains("shop_https") && networks.contains("wiki_https")))
        return "a worker can't forward a request";
    }
    return {};
  }

  Rules rules_;
  Trouble trouble_;
  SeededRandom random_;
  std::vector<Worker> workers_;
  Json services_ = Json::array();
  Routes routes_;
  std::vector<Replica> replicas_ = {{}};
  int now_ = 0;
  int reboots_ = 0;
  bool has_rebooted_ = false;
};

std::string first_loss(const Rules& rules, Trouble trouble = Trouble::kReboots) {
  for (uint64_t seed = 1; seed <= 100; ++seed) {
    const std::string loss = World(rules, trouble, seed).run();
    if (!loss.empty()) return fmt::format("seed {} {}", seed, loss);
  }
  return {};
}

TEST(HttpsHandover, TheLastOldTaskOutlastsTheGossipAboutTheNewOne) {
  DockerLists lists;
  const Json spec{{"Name", "shop_web"},
                  {"Labels", {{kStackLabel, "shop"}, {kDeployLabel, "d"}, {"terrace.https", "a.example.com:80"}}},
                  {"Mode", {{"Replicated", {{"Replicas", 2}}}}},
                  {"UpdateConfig", {{"Order", "start-first"}}}};
  lists.services.push_back({{"ID", "shop"}, {"Spec", spec}});
  for (const auto& [node, availability] : {std::pair("old", "pause"), std::pair("new", "active")}) {
    lists.nodes.push_back({{"ID", node}, {"Spec", {{"Availability", availability}}}, {"Status", {{"State", "ready"}}}});
    lists.tasks.push_back({{"ServiceID", "shop"},
                           {"NodeID", node},
                           {"DesiredState", "running"},
                           {"Status", {{"State", "running"}, {"Timestamp", "1970-01-01T00:10:00Z"}}}});
  }
  const auto step_at = [&](int time) { return next_handover_step(lists.view(), {"old"}, seconds(time)); };
  EXPECT_EQ(step_at(602).paused, std::set<std::string>{"old"});
  EXPECT_TRUE(step_at(602).moved.empty());
  EXPECT_TRUE(step_at(606).paused.empty());
  EXPECT_TRUE(step_at(60).paused.empty());  // the new node's clock is ahead
}

TEST(HttpsSimulation, NoRequestIsLost) {
  EXPECT_EQ(first_loss({}), "");
  EXPECT_EQ(first_loss({}, Trouble::kFullDisk), "");
}

TEST(HttpsSimulation, EachRuleIsNeeded) {
  EXPECT_NE(first_loss({.proxy = {.balancer_delay = seconds(3)}}), "");
  EXPECT_NE(first_loss({.proxy = {.connect_first = false}}), "");
  EXPECT_NE(first_loss({.proxy = {.fail_health_check_first = false}}), "");
  EXPECT_NE(first_loss({.proxy = {.fail_health_check_first = false}}, Trouble::kFullDisk), "");
  EXPECT_NE(first_loss({.proxy = {.try_before_replacing = false}}, Trouble::kFullDisk), "");
  EXPECT_NE(first_loss({.hand_over = false}), "");
  EXPECT_NE(first_loss({.wait_for_service = false}), "");
}

}  // namespace https_simulation
}  // namespace terrace::node
