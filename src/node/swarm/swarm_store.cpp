#include "node/swarm/swarm_store.h"

#include <algorithm>

#include <fmt/format.h>

#include "node/swarm/swarm_documents.h"

namespace terrace::node {

namespace {

// Limits the requests to S3 that a writer of the key can cause on each worker.
constexpr Duration kWorkerLoadInterval = std::chrono::seconds(5);

bool is_old_member(const SwarmPeer& peer) {
  return peer.is_etcd() && peer.contact == Contact::kOldAgent;
}

}  // namespace

Task<bool> SwarmStore::poll(bool confirm) {
  Result<SwarmRegistry::Key, std::string> key = co_await registry_.read_key();
  etcd_responds_ = key.ok();
  if (key.ok() && *key != key_) {
    key_ = std::move(*key);
    Result<SwarmState, std::string> parsed = parse_swarm_state(key_.text);
    key_state_ = parsed.ok() ? std::optional(std::move(*parsed)) : std::nullopt;
    is_stale_ = true;
    if (in_etcd_) ++changes_;
  }
  const bool may_load = is_etcd_ || !loaded_ || clock_.monotonic() - *loaded_ >= kWorkerLoadInterval;
  if (!confirm && !(is_stale_ && may_load)) co_return false;
  const bool is_loaded = co_await load();
  co_return confirm&& is_loaded;
}

// Reads the object. After an error the last one stays.
Task<bool> SwarmStore::load() {
  loaded_ = clock_.monotonic();
  const std::string name = kSwarmObject;
  const Result<std::optional<StoredObject>, std::string> stored = co_await bucket_.get(name);
  if (!stored.ok()) {
    error_ = "the bucket is unreachable: " + stored.error();
    co_return false;
  }
  Object object;
  if (*stored) object.etag = (*stored)->etag;
  if (*stored && (*stored)->body != kStateInEtcd) {
    Result<SwarmState, std::string> parsed = parse_swarm_state((*stored)->body);
    if (!parsed.ok()) {
      error_ = fmt::format("{} in the bucket is damaged: delete it, and a manager will recreate it", name);
      object_.reset();
      is_stale_ = true;
      co_return false;
    }
    object.state = std::move(*parsed);
    object.text = (*stored)->body;
  }
  if (*stored) was_in_bucket_ = object.state.has_value();
  if (!object_ || object_->etag != object.etag) ++changes_;
  object_ = std::move(object);
  is_stale_ = false;
  co_return true;
}

bool SwarmStore::is_in_etcd(const SwarmView& view) const {
  if (!policy_.state_in_bucket) return true;
  if (object_->state) return false;
  if (!is_etcd_) return !was_in_bucket_;  // an object that was deleted does not reopen the key
  if (!policy_.follow_old_agents) return false;
  if (has_old_agents_) return true;
  // A silent etcd node may run an old agent, or have the newest data. Without the key there is nothing to continue.
  return !was_in_bucket_ && key_.revision != 0 &&
         std::any_of(view.peers.begin(), view.peers.end(),
                     [](const SwarmPeer& each) { return each.is_etcd() && !each.membership; });
}

void SwarmStore::fill(SwarmView* view) {
  view->etcd_responds = etcd_responds_;
  has_old_agents_ = std::any_of(view->peers.begin(), view->peers.end(), is_old_member);
  if (!object_) {
    view->store_error = error_;
    return;
  }
  const bool in_etcd = is_in_etcd(*view);
  if (in_etcd != std::exchange(in_etcd_, in_etcd)) ++changes_;
  view->state_in_etcd = in_etcd;
  view->revision = changes_;
  // The key is not carried over to the bucket. The state is missing there, so a manager writes it from its engine.
  view->state = in_etcd || (!object_->state && !policy_.distrust_old_key) ? key_state_ : object_->state;
  // Another etcd node may be storing a state that equals the key, so no change of the key would announce it.
  if (is_etcd_ && !in_etcd && !object_->state && etcd_responds_ && view->docker_responds) is_stale_ = true;
  if (!object_->state && !etcd_responds_) view->store_error = "etcd does not respond";
}

Task<Status<std::string>> SwarmStore::write_object(std::string text) {
  const std::string name = kSwarmObject;
  is_stale_ = true;
  Task<Result<bool, std::string>> request = object_->etag ? bucket_.put_if_match(name, std::move(text), *object_->etag)
                                                          : bucket_.put_if_absent(name, std::move(text));
  const Result<bool, std::string> written = co_await request;
  if (!written.ok()) co_return Failure{written.error()};
  (void)co_await load();
  co_return Status<std::string>();
}

Task<Status<std::string>> SwarmStore::write(SwarmState state) {
  std::string text = to_text(state);
  if (!in_etcd_) co_return co_await write_object(std::move(text));
  const Result<bool, std::string> written = co_await registry_.write_key(std::move(text), key_.revision);
  if (!written.ok()) co_return Failure{written.error()};
  co_return Status<std::string>();
}

Task<Status<std::string>> SwarmStore::publish() {
  // The object was read after the key, and the write compares the key's revision. So the copy never goes back.
  if (!is_etcd_ || !etcd_responds_ || is_stale_ || in_etcd_ || !object_->state) co_return Status<std::string>();
  if (key_.text != object_->text) {
    const Result<bool, std::string> written = co_await registry_.write_key(object_->text, key_.revision);
    if (!written.ok()) co_return Failure{written.error()};
  } else if (has_old_agents_ && policy_.follow_old_agents) {
    std::string text = kStateInEtcd;
    co_return co_await write_object(std::move(text));
  }
  co_return Status<std::string>();
}

}  // namespace terrace::node
