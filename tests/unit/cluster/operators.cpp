#include "unit/cluster/operators.h"

#include <algorithm>
#include <thread>

#include <fmt/format.h>

namespace terrace::cluster::simulation {

using std::chrono::milliseconds;
using std::chrono::seconds;

void World::require(bool holds, const std::string& rule) {
  if (!holds && violation.empty()) violation = fmt::format("after {} s: {}", clock.monotonic() / seconds(1), rule);
}

void World::advance(Duration length) {
  const Duration end = clock.monotonic() + length;
  for (Duration next = std::chrono::floor<seconds>(clock.monotonic()) + seconds(1); next <= end; next += seconds(1)) {
    clock.advance(next - clock.monotonic());
    tick();
  }
  clock.advance(end - clock.monotonic());
}

World::Turn* World::next_turn() {
  Turn* next = nullptr;
  for (Turn& each : turns_) {
    if (!each.has_ended && (next == nullptr || each.wake < next->wake)) next = &each;
  }
  if (next != nullptr) advance(std::max(next->wake - clock.monotonic(), Duration{0}));
  return next;
}

void World::sleep(Turn& turn, Duration length) {
  turn.wake = clock.monotonic() + length;
  Turn* next = next_turn();
  if (next == &turn) return;
  next->go.release();
  turn.go.acquire();
}

void World::run(const std::vector<Script>& scripts) {
  turns_.clear();
  turns_.resize(scripts.size());
  std::vector<std::jthread> threads;
  for (size_t i = 0; i < scripts.size(); ++i) {
    threads.emplace_back([&, i] {
      turns_[i].go.acquire();
      {
        Operator user(*this, turns_[i], fmt::format("operator{}", i));
        scripts[i](user);
      }
      turns_[i].has_ended = true;
      if (Turn* next = next_turn()) next->go.release();
    });
  }
  turns_[0].go.release();
}

class Operator::Bucket final : public ErasingStore {
 public:
  Bucket(Operator& user, std::string name) : user_(user), world_(user.world), name_(std::move(name)) {}

  Task<Result<std::optional<StoredObject>>> get(std::string key, size_t) override {
    std::optional<StoredObject> object;
    CO_TRY(user_.send([&] {
      if (world_.bucket.objects.contains(place(key))) object = world_.bucket.objects.at(place(key));
    }));
    co_return object;
  }
  Task<Status<>> put(std::string key, std::string content) override {
    co_return user_.send([&] { write(key, content); });
  }
  Task<Result<bool>> put_if_absent(std::string key, std::string content) override {
    return put_if_match(std::move(key), std::move(content), "");
  }
  Task<Result<bool>> put_if_match(std::string key, std::string content, std::string etag) override {
    bool holds = false;
    CO_TRY(user_.send([&] {
      holds = world_.ignores_conditions || world_.bucket.etag(place(key)) == etag;
      if (holds) write(key, content);
    }));
    // The client repeats a request whose response is lost. The repetition then fails its condition.
    co_return holds && !(world_.has_faults && world_.happens(20));
  }
  Task<Result<std::vector<std::string>>> list_keys(std::string prefix) override {
    CO_TRY(user_.send([] {}));
    co_return co_await world_.bucket.list_keys(prefix);
  }
  Task<Status<>> erase(std::string key) override {
    co_return user_.send([&] { world_.bucket.objects.erase(place(key)); });
  }
  Task<Status<>> erase_versions(std::string key) override { return erase(std::move(key)); }

 private:
  std::string place(const std::string& key) const { return world_.local_keys.contains(key) ? name_ + key : key; }
  void write(const std::string& key, const std::string& text) {
    world_.on_write(key, text);
    world_.bucket.set(place(key), text);
  }

  Operator& user_;
  World& world_;
  std::string name_;
};

Operator::Operator(World& shared, World::Turn& turn, const std::string& name)
    : world(shared), turn_(turn), random_(shared.dice_()), cluster_{loop_,    files,
                                                                    random_,  {},
                                                                    name,     "",
                                                                    "bucket", std::make_shared<Bucket>(*this, name)} {}

Status<> Operator::send(const std::function<void()>& effect) {
  const bool has_faults = world.has_faults;
  is_killed_ = is_killed_ || (has_faults && world.happens(3));
  is_interrupted_ = is_interrupted_ || (has_faults && world.happens(3));
  if (is_killed_ || (has_faults && world.happens(3))) return Failure{"the request is lost"};
  sleep(milliseconds(world.pick(10, 400)));
  effect();
  sleep(milliseconds(world.pick(10, 400)));
  if (has_faults && world.happens(3)) return Failure{"the response is lost"};
  return {};
}

// A laptop's lid may close for longer than a lease lasts.
void Operator::wait(std::optional<Duration> timeout) {
  sleep(timeout.value() + seconds(world.has_faults && world.happens(1) ? world.pick(60, 1200) : 0));
}

Status<> Operator::confirm(const Question&) {
  sleep(seconds(world.happens(200) ? world.pick(1, 1200) : 1));
  return world.happens(100) ? fail_with(Error::kRefused, "cancelled") : Status<>();
}

Status<> Operator::check_interrupt() {
  return is_interrupted_ || is_killed_ ? fail_with(Error::kInterrupted, "interrupted") : Status<>();
}

}  // namespace terrace::cluster::simulation
