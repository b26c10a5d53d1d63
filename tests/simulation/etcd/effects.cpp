#include "simulation/etcd/effects.h"

#include "node/etcd/documents.h"
#include "records/catalog.h"

namespace terrace::simulation {

namespace {
const std::string kNoAnswer = "context deadline exceeded";
const std::string kNoDisk = "Input/output error";
}  // namespace

Effects::Fate Effects::draw_fate() {
  if (!world_.chaos.lost_answers) return Fate::kDone;
  const double draw = world_.draw();
  if (draw < 0.02) return Fate::kLostBefore;
  if (draw < 0.05) return Fate::kLostAfter;
  return draw < 0.07 ? Fate::kLate : Fate::kDone;
}

Task<Result<Cluster>> Effects::members(std::string endpoint) {
  co_await travel();
  Machine* via = world_.reach(machine_, endpoint);
  if (via == nullptr) co_return Failure{kNoAnswer};
  Result<Cluster> answer = world_.members(*via);
  co_await travel();
  co_return answer;
}

Task<Result<EtcdStatus>> Effects::status(std::string endpoint) {
  co_await travel();
  Machine* via = world_.reach(machine_, endpoint);
  if (via == nullptr) co_return Failure{kNoAnswer};
  Result<EtcdStatus> answer = world_.status(*via);
  co_await travel();
  co_return answer;
}

Task<Result<uint64_t>> Effects::add(std::string endpoint, std::string address, bool as_learner) {
  co_await travel();
  const Fate fate = draw_fate();
  Machine* via = world_.reach(machine_, endpoint);
  if (via == nullptr || fate == Fate::kLostBefore) co_return Failure{kNoAnswer};
  Result<uint64_t> answer = world_.add(machine_, *via, address, as_learner);
  co_await travel();
  if (fate != Fate::kDone) co_return Failure{kNoAnswer};
  co_return answer;
}

Task<Status<>> Effects::promote(std::string endpoint, uint64_t member) {
  co_await travel();
  const Fate fate = draw_fate();
  Machine* via = world_.reach(machine_, endpoint);
  if (via == nullptr || fate == Fate::kLostBefore) co_return Failure{kNoAnswer};
  Status<> answer = world_.promote(machine_, *via, member);
  co_await travel();
  if (fate != Fate::kDone) co_return Failure{kNoAnswer};
  co_return answer;
}

Task<Status<>> Effects::remove(std::string endpoint, uint64_t member) {
  co_await travel();
  const Fate fate = draw_fate();
  Machine* via = world_.reach(machine_, endpoint);
  if (via == nullptr || fate == Fate::kLostBefore) co_return Failure{kNoAnswer};
  Status<> answer = world_.remove(machine_, *via, member);
  co_await travel();
  if (fate != Fate::kDone) co_return Failure{kNoAnswer};
  co_return answer;
}

Task<Status<>> Effects::move_leader(std::string endpoint, uint64_t member) {
  co_await travel();
  const Fate fate = draw_fate();
  Machine* via = world_.reach(machine_, endpoint);
  if (via == nullptr || fate == Fate::kLostBefore) co_return Failure{kNoAnswer};
  Status<> answer = world_.move_leader(*via, member);
  co_await travel();
  if (fate != Fate::kDone) co_return Failure{kNoAnswer};
  co_return answer;
}

Task<Result<std::optional<uint64_t>>> Effects::lock(std::string endpoint, std::string, std::string, int seconds) {
  co_await travel();
  Machine* via = world_.reach(machine_, endpoint);
  if (via == nullptr || world_.leader(via->data->token, *via) == nullptr) co_return Failure{kNoAnswer};
  World::Lock& lock = world_.locks[via->data->token];
  std::optional<uint64_t> lease;
  if (lock.until <= world_.now()) {
    ++lock.lease;
    lock.until = world_.now() + std::chrono::seconds(seconds);
    lease = lock.lease;
  }
  co_await travel();
  co_return lease;
}

Task<Status<>> Effects::unlock(std::string endpoint, uint64_t lease) {
  co_await travel();
  Machine* via = world_.reach(machine_, endpoint);
  if (via == nullptr || world_.leader(via->data->token, *via) == nullptr) co_return Failure{kNoAnswer};
  World::Lock& lock = world_.locks[via->data->token];
  if (lock.lease == lease) lock.until = Duration{0};
  co_await travel();
  co_return Status<>();
}

Result<bool> Effects::has_data() {
  if (world_.has_no_disk(machine_)) return Failure{kNoDisk};
  return machine_.data.has_value();
}

Result<std::optional<Record>> Effects::record() {
  if (world_.has_no_disk(machine_)) return Failure{kNoDisk};
  return machine_.record;
}

Status<> Effects::write_record(const Record& record) {
  if (world_.has_no_disk(machine_)) return Failure{kNoDisk};
  if (machine_.life != life_) return {};
  const bool serves_first =
      machine_.record && machine_.record->phase == node::Phase::kSeeding && record.phase == node::Phase::kMember;
  machine_.record = record;
  if (serves_first) world_.cut_seed_off(machine_);
  return {};
}

Task<Status<>> Effects::start(node::EtcdStart how) {
  co_await travel();
  Status<> started = world_.start(machine_, how);
  co_await travel();
  co_return started;
}

Task<void> Effects::stop() {
  co_await travel();
  world_.stop(machine_);
  co_await travel();
}

// Data first, record after: a crash between them is one of the cases.
Task<Status<>> Effects::put_aside() {
  co_await travel();
  world_.stop(machine_);
  if (world_.has_no_disk(machine_)) co_return Failure{kNoDisk};
  world_.judge_loss(machine_);
  machine_.aside = machine_.data;
  machine_.data.reset();
  co_await travel();
  machine_.record.reset();
  co_return Status<>();
}

Task<Status<>> Effects::restore(Record record, std::string key) {
  co_await travel();
  if (!world_.store_answers(machine_)) co_return Failure{kNoAnswer};
  const auto found = world_.snapshots.find(key);
  if (found == world_.snapshots.end()) co_return Failure{"no such snapshot"};
  if (world_.has_no_disk(machine_)) co_return Failure{kNoDisk};
  if (world_.damaged.contains(key)) co_return Failure{Error(Error::kDamaged, "expected sha256")};
  machine_.snapshot = key;
  world_.make_restored(machine_, record, found->second);
  co_await travel();
  co_return Status<>();
}

Task<Result<std::optional<StoredObject>>> Effects::get(std::string key, size_t) {
  ++machine_.store_reads;
  co_await travel();
  if (!world_.store_answers(machine_)) co_return Failure{kNoAnswer};
  std::optional<StoredObject> object;
  if (const auto found = world_.store.find(key); found != world_.store.end()) object = found->second;
  co_await travel();
  co_return object;
}

bool Effects::write(const std::string& key, const std::string& content, Condition condition, const std::string& etag) {
  const auto found = world_.store.find(key);
  if (condition == Condition::kAbsent && found != world_.store.end()) return false;
  if (condition == Condition::kMatch && (found == world_.store.end() || found->second.etag != etag)) return false;
  if (key == kMarker.key) {
    world_.judge_marker(content);
    world_.write_marker(content);
  } else {
    world_.store[key] = StoredObject{content, std::to_string(++world_.etag)};
  }
  return true;
}

// A request that was given up arrives all the same.
Task<void> Effects::write_later(World& world, Effects& effects, std::string key, std::string content,
                                Condition condition, std::string etag) {
  co_await world.loop().sleep(world.draw_duration(1, 40));
  effects.write(key, content, condition, etag);
}

Task<Result<bool>> Effects::write_remotely(std::string key, std::string content, Condition condition,
                                           std::string etag) {
  co_await travel();
  const Fate fate = draw_fate();
  if (!world_.store_answers(machine_) || fate == Fate::kLostBefore) co_return Failure{kNoAnswer};
  if (fate == Fate::kLate && condition != Condition::kNone) {
    world_.loop().spawn(write_later(world_, *this, key, content, condition, etag));
    co_return Failure{kNoAnswer};
  }
  const bool done = write(key, content, condition, etag);
  co_await travel();
  if (fate == Fate::kLostAfter) co_return Failure{kNoAnswer};
  co_return done;
}

Task<Status<>> Effects::put(std::string key, std::string content) {
  const std::string none;
  const Result<bool> done = co_await write_remotely(key, content, Condition::kNone, none);
  if (!done.ok()) co_return Failure{done.error()};
  co_return Status<>();
}

Task<Result<bool>> Effects::put_if_absent(std::string key, std::string content) {
  const std::string none;
  Result<bool> done = co_await write_remotely(key, content, Condition::kAbsent, none);
  co_return done;
}

Task<Result<bool>> Effects::put_if_match(std::string key, std::string content, std::string etag) {
  Result<bool> done = co_await write_remotely(key, content, Condition::kMatch, etag);
  co_return done;
}

Task<Result<std::vector<std::string>>> Effects::list_keys(std::string prefix) {
  co_await travel();
  if (!world_.store_answers(machine_)) co_return Failure{kNoAnswer};
  std::vector<std::string> keys;
  for (const auto& [key, object] : world_.store)
    if (key.starts_with(prefix)) keys.push_back(key);
  co_await travel();
  co_return keys;
}

Task<Result<std::optional<StoredObject>>> Effects::get_cached(std::string key, size_t) {
  if (world_.now() < cached_until_) co_return cached_;
  Result<std::optional<StoredObject>> object = co_await get(key, kNoLimit);
  if (!object.ok()) co_return object;
  cached_ = *object;
  cached_until_ = world_.now() + std::chrono::seconds(90);
  co_return object;
}

Task<node::ClusterGroups::Listed> Effects::list(Duration max_age) {
  const Duration now = world_.now() + machine_.skew;
  if (listing_ && now - listing_->time < max_age) co_return listing_;
  listing_.reset();
  ++machine_.management_calls;
  co_await travel();
  std::optional<GroupView> view = world_.listing(machine_);
  co_await travel();
  if (!view) co_return Failure{kNoAnswer};
  auto listing = std::make_shared<node::GroupListing>();
  listing->time = now;
  listing->groups["etcd"] = std::move(*view);
  listing_ = std::move(listing);
  co_return listing_;
}

Task<std::set<std::string>> Effects::terminated(std::set<std::string> instances) {
  ++machine_.management_calls;
  co_await travel();
  std::erase_if(instances, [&](const std::string& id) { return !world_.shows_terminated(machine_, id); });
  co_return instances;
}

Task<Result<bool>> Effects::is_announced() {
  co_return machine_.held_until.has_value();
}

Task<Status<>> Effects::extend() {
  co_await travel();
  const Fate fate = draw_fate();
  if (fate == Fate::kLostBefore || !world_.extend(machine_) || fate != Fate::kDone) co_return Failure{kNoAnswer};
  co_return Status<>();
}

Task<Status<>> Effects::release() {
  co_await travel();
  world_.release(machine_);
  co_return Status<>();
}

Task<Status<>> Effects::take(std::string endpoint, std::string) {
  co_await travel();
  Machine* via = world_.reach(machine_, endpoint);
  if (via == nullptr || !world_.store_answers(machine_)) co_return Failure{kNoAnswer};
  world_.snapshot(*via);
  co_await travel();
  co_return Status<>();
}

}  // namespace terrace::simulation
