// A record that one node at a time owns. It is read once, and again after each write.
#pragma once

#include "base/try.h"
#include "records/storage/record.h"

namespace terrace::inline records {

template <typename T>
class CachedRecord {
 public:
  CachedRecord(DurableStore& store, Record<T> record) : store_(store), record_(std::move(record)) {}

  // Reads the object, unless it is cached. If it has been deleted, the value stays, and the next update restores it.
  Task<Status<>> load() {
    if (stored_) co_return Status<>();
    Result<Stored<T>> stored = co_await record_.read(store_);
    // Deleting a damaged object is the operator's way to start over.
    if (!stored.ok() && stored.error().code == Error::kDamaged) has_existed_ = false;
    if (!stored.ok()) co_return Failure{stored.error()};
    if (stored->value || !has_existed_) value_ = stored->value.value_or(T());
    has_existed_ = has_existed_ || stored->value;
    stored_ = std::move(*stored);
    co_return Status<>();
  }

  // Fails with kConflict if another node has written since load(), which means that it has become the owner.
  Task<Status<>> update(T value) {
    if (!stored_) co_return fail_with(Error::kConflict, record_.key + " must be read again");
    Task<Status<>> request = record_.update(store_, stored_->object, std::move(value));
    stored_.reset();  // a request that fails may have taken effect
    CO_TRY(co_await request);
    co_return co_await load();
  }

  // Discards the cache, for a node that has just become the owner.
  void reset() {
    stored_.reset();
    has_existed_ = false;
  }

  bool is_loaded() const { return stored_.has_value(); }
  bool has_existed() const { return has_existed_; }
  const T& value() const { return value_; }

 private:
  DurableStore& store_;
  Record<T> record_;
  std::optional<Stored<T>> stored_;
  bool has_existed_ = false;
  T value_;
};

}  // namespace terrace::inline records
