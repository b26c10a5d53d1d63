#include "node/swarm/swarm_store.h"

#include "base/try.h"
#include "node/swarm/swarm_documents.h"
#include "records/catalog.h"

namespace terrace::node {

namespace {

// Limits the requests to S3 that a writer of the key can cause on each worker.
constexpr Duration kWorkerLoadInterval = std::chrono::seconds(5);

}  // namespace

Task<bool> SwarmStore::poll(bool confirm) {
  Result<SwarmRegistry::Key> key = co_await registry_.read_key();
  etcd_responds_ = key.ok();
  if (key.ok() && *key != key_) {
    key_ = std::move(*key);
    is_stale_ = true;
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
  if (!object_ || object_->stored.etag != object.stored.etag) ++changes_;
  object_ = std::move(object);
  is_stale_ = false;
  co_return true;
}

void SwarmStore::fill(SwarmView* view) {
  view->etcd_responds = etcd_responds_;
  if (!object_) {
    view->store_error = error_;
    return;
  }
  view->revision = changes_;
  // Any worker can write the key, so it never stands in for a missing state. A manager writes that from its engine.
  view->state = object_->state;
  if (object_->state) return;
  // Another etcd node may be storing a state that equals the key, so no change of the key would announce it.
  if (is_etcd_ && etcd_responds_ && view->docker_responds) is_stale_ = true;
  if (!etcd_responds_) view->store_error = "etcd does not respond";
}

// After a conflict, the next step decides from the other node's state.
Task<Status<>> SwarmStore::write(SwarmState state) {
  is_stale_ = true;
  SwarmObject next{std::move(state)};
  const Status<> written = co_await kSwarmObject.update(bucket_, object_.value().stored, std::move(next));
  if (!written.ok() && written.error().code != Error::kConflict) co_return written;
  (void)co_await load();
  co_return Status<>();
}

Task<Status<>> SwarmStore::publish() {
  // The object was read after the key, and the write compares the key's revision. So the copy never goes back.
  if (!is_etcd_ || !etcd_responds_ || is_stale_ || !object_ || !object_->state) co_return Status<>();
  if (key_.text != object_->stored.body) CO_TRY(co_await registry_.write_key(object_->stored.body, key_.revision));
  co_return Status<>();
}

}  // namespace terrace::node
