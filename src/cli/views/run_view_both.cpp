// Sends the events of one run to two views, for text and JSON lines at once.
#include <array>

#include "cli/views/run_view.h"

namespace terrace::cli {

namespace {

class BothObservers final : public apply::Observer {
 public:
  BothObservers(apply::Observer& first, apply::Observer& second) : both_{&first, &second} {}
  void imported(const std::string& address, const std::string& id) override {
    for (const auto& each : both_) each->imported(address, id);
  }
  void started(const Event& event) override {
    for (const auto& each : both_) each->started(event);
  }
  void still_running(const Event& event) override {
    for (const auto& each : both_) each->still_running(event);
  }
  void completed(const Event& event) override {
    for (const auto& each : both_) each->completed(event);
  }
  void failed(const Event& event) override {
    for (const auto& each : both_) each->failed(event);
  }
  void provisioning(const std::string& address, const std::string& provisioner) override {
    for (const auto& each : both_) each->provisioning(address, provisioner);
  }
  void provisioner_said(const std::string& address, const std::string& provisioner, const std::string& line) override {
    for (const auto& each : both_) each->provisioner_said(address, provisioner, line);
  }
  void provisioned(const std::string& address, const std::string& provisioner, bool has_failed) override {
    for (const auto& each : both_) each->provisioned(address, provisioner, has_failed);
  }

 private:
  std::array<apply::Observer*, 2> both_;
};

class BothViews final : public RunView, plan::PlanObserver {
 public:
  BothViews(std::unique_ptr<RunView> first, std::unique_ptr<RunView> second)
      : both_{std::move(first), std::move(second)},
        observers_(both_[0]->apply_observer(), both_[1]->apply_observer()) {}
  plan::PlanObserver& plan_observer() override { return *this; }
  apply::Observer& apply_observer() override { return observers_; }
  void diagnostics(const Diagnostics& diagnostics) override {
    for (const auto& each : both_) each->diagnostics(diagnostics);
  }
  void planned(const plan::Plan& plan, schema::ProviderRegistry& registry, bool errored) override {
    for (const auto& each : both_) each->planned(plan, registry, errored);
  }
  void loaded(const plan::Plan& plan) override {
    for (const auto& each : both_) each->loaded(plan);
  }
  void saved(const plan::Plan& plan, const std::string& path) override {
    for (const auto& each : both_) each->saved(plan, path);
  }
  void applied(const apply::ApplyResult& result, const state::State& state, bool destroy) override {
    for (const auto& each : both_) each->applied(result, state, destroy);
  }

 private:
  void refresh_started(const std::string& address, const std::string& id) override {
    for (const auto& each : both_) each->plan_observer().refresh_started(address, id);
  }
  void refresh_completed(const std::string& address, const std::string& id) override {
    for (const auto& each : both_) each->plan_observer().refresh_completed(address, id);
  }
  void import_started(const std::string& address, const std::string& id) override {
    for (const auto& each : both_) each->plan_observer().import_started(address, id);
  }
  void read_started(const std::string& address) override {
    for (const auto& each : both_) each->plan_observer().read_started(address);
  }
  void read_completed(const std::string& address, const std::string& id, Duration elapsed) override {
    for (const auto& each : both_) each->plan_observer().read_completed(address, id, elapsed);
  }
  void lease_started(const std::string& address, plan::LeaseStep step) override {
    for (const auto& each : both_) each->plan_observer().lease_started(address, step);
  }
  void lease_completed(const std::string& address, plan::LeaseStep step, Duration elapsed) override {
    for (const auto& each : both_) each->plan_observer().lease_completed(address, step, elapsed);
  }

  std::array<std::unique_ptr<RunView>, 2> both_;
  BothObservers observers_;
};

}  // namespace

std::unique_ptr<RunView> make_both_views(std::unique_ptr<RunView> first, std::unique_ptr<RunView> second) {
  return std::make_unique<BothViews>(std::move(first), std::move(second));
}

std::unique_ptr<apply::Observer> make_both_observers(apply::Observer& first, apply::Observer& second) {
  return std::make_unique<BothObservers>(first, second);
}

}  // namespace terrace::cli
