#include "node/swarm/swarm_store.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/try.h"
#include "node/swarm/swarm_documents.h"
#include "records/catalog.h"

namespace terrace::node {

namespace {

// Limits the requests to S3 that a writer of the key can cause on each worker.
constexpr Duration kWorkerLoadInterval = std::chrono::seconds(5);

bool is_old_member(const SwarmPeer& peer) {
  return peer.is_etcd() && peer.contact == Contact::kOldAgent;
}

}  // namespace

Task<bool> SwarmStore::poll(bool confirm) {
  Result<SwarmRegistry::Key> key = co_await registry_.read_key();
  etcd_responds_ = key.ok();
  if (key.ok() && *key != key_) {
    key_ = std::move(*key);
    Result<SwarmState> parsed = from_text<SwarmState>(key_.text);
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
  Result<Stored<SwarmObject>> stored = co_await kSwarmObject.read(bucket_);
  if (!stored.ok() && stored.error().code == Error::kDamaged) {
    error_ = kSwarmObject.key + " in the bucket is damaged: delete it, and a manager will recreate it";
    object_.reset();
    is_stale_ = true;
    co_return false;
  }
  if (!stored.ok()) {
    error_ = "the bucket is unreachable: " + stored.error().message;
    co_return false;
  }
  Object object{stored->value.value_or(SwarmObject()).state, std::move(stored->object)};
  if (stored->value) was_in_bucket_ = object.state.has_value();
  if (!object_ || object_->stored.etag != object.stored.etag) ++changes_;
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

// After a conflict, the next step decides from the other node's state.
Task<Status<>> SwarmStore::after_write(Task<Status<>> request) {
  is_stale_ = true;
  const Status<> written = co_await request;
  if (!written.ok() && written.error().code != Error::kConflict) co_return written;
  (void)co_await load();
  co_return Status<>();
}

Task<Status<>> SwarmStore::write(SwarmState state) {
  if (!in_etcd_) {
    SwarmObject next{std::move(state)};
    co_return co_await after_write(kSwarmObject.update(bucket_, object_->stored, std::move(next)));
  }
  CO_TRY(co_await registry_.write_key(to_text(state), key_.revision));
  co_return Status<>();
}

Task<Status<>> SwarmStore::publish() {
  // The object was read after the key, and the write compares the key's revision. So the copy never goes back.
  if (!is_etcd_ || !etcd_responds_ || is_stale_ || in_etcd_ || !object_->state) co_return Status<>();
  if (key_.text != object_->stored.body) {
    const Result<bool> written = co_await registry_.write_key(object_->stored.body, key_.revision);
    if (!written.ok()) co_return Failure{written.error()};
  } else if (has_old_agents_ && policy_.follow_old_agents) {
    const StoredObject before{"", object_->stored.etag};  // released agents compare the bytes, so no member may stay
    co_return co_await after_write(kSwarmObject.update(bucket_, before, SwarmObject()));
  }
  co_return Status<>();
}

}  // namespace terrace::node
