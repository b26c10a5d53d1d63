// A kind of object in the cluster's bucket, and how it is read and written. records/catalog.h lists them all.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>
#include "base/json_fields.h"
#include "records/storage/document.h"
#include "records/storage/store.h"

namespace terrace::inline records {

// What a record has in common with all others.
struct RecordKind {
  enum Life : uint8_t {
    kLasting,
    kPerNode,  // stays after its node, whose id is its name
    kPassing,  // its reader deletes it, or checks it by other means
  };

  std::string key;  // "{APP}" stands for a name
  size_t max_bytes = 0;
  Life life = kLasting;
  const char* content = "";  // for the manual
  const char* remedy = "";   // what an operator does if it is damaged

  // Returns the key up to its first name.
  std::string prefix() const { return key.substr(0, key.find('{')); }
  // Returns the names in `other`, or nullopt if that is not a key of this kind.
  std::optional<std::vector<std::string>> names_in(const std::string& other) const;
  // Return the errors for an object that can't be used, and for one that is known to have existed.
  Error damaged(const std::string& why) const;
  Error lost() const;
  // Adds the key to an error of the store.
  Error unreadable(Error cause) const;

 protected:
  void fill_in(const std::string& name);
  Status<> check_size(const std::string& text) const;
  // Writes on the condition `etag`, which is empty for a missing object.
  static Task<Status<>> put(DurableStore& store, RecordKind record, std::string text, std::optional<std::string> etag);
};

// Returns whether a read that has failed like this will keep failing.
inline bool needs_operator(const Error& error) {
  return error.code == Error::kDamaged || error.code == Error::kDenied;
}

// Returns the error's message and its detail as the end of a sentence in a report.
inline std::string sentences_of(const Error& error) {
  return error.message + (error.detail.empty() ? "." : ". " + error.detail);
}

// The outcome of a read that has succeeded.
template <typename T>
struct Stored {
  std::optional<T> value;  // nullopt if the object is missing
  StoredObject object;     // as it was read; without an ETag if it is missing
};

// For a caller that is about to replace the object, a damaged one may count as one without a value.
enum class IfDamaged : uint8_t { kFail, kNoValue };

// T is std::string for an object that is not JSON.
template <typename T>
struct Record : RecordKind {
  // Returns the record with the next name of its key filled in.
  Record of(const std::string& name) const {
    Record named = *this;
    named.fill_in(name);
    return named;
  }

  // Fails with kDamaged, with kDenied, or with another error of the store. Only a missing object has no value.
  Task<Result<Stored<T>>> read(DurableStore& store, IfDamaged if_damaged = IfDamaged::kFail) const {
    return finish_read(*this, store.get(key, max_bytes), if_damaged);
  }
  Task<Result<Stored<T>>> read_cached(ObjectCache& cache) const {
    return finish_read(*this, cache.get_cached(key, max_bytes), IfDamaged::kFail);
  }

  Result<T> parse(const std::string& text) const {
    if (const Status<> size = check_size(text); !size.ok()) return Failure{damaged(size.error().message)};
    if constexpr (Described<T>) {
      Result<T> value = from_text<T>(text);
      if (!value.ok()) return Failure{damaged(value.error().message)};
      return value;
    } else {
      return text;
    }
  }

  // Replaces whatever is there. For reports and requests, which have one writer.
  Task<Status<>> write(DurableStore& store, T value) const {
    return put(store, *this, text_after({}, std::move(value)), std::nullopt);
  }

  // Replaces the object that was read as `before`, and keeps the members that this version does not know. Fails with
  // kConflict if somebody else has written since.
  Task<Status<>> update(DurableStore& store, const StoredObject& before, T value) const {
    return put(store, *this, text_after(before.body, std::move(value)), before.etag);
  }

 private:
  static Task<Result<Stored<T>>> finish_read(Record record, Task<Result<std::optional<StoredObject>>> request,
                                             IfDamaged if_damaged) {
    Result<std::optional<StoredObject>> object = co_await request;
    if (!object.ok()) co_return Failure{record.unreadable(object.error())};
    Stored<T> stored;
    if (!*object) co_return stored;
    stored.object = std::move(**object);
    Result<T> value = record.parse(stored.object.body);
    if (value.ok()) stored.value = std::move(*value);
    if (!value.ok() && if_damaged == IfDamaged::kFail) co_return Failure{value.error()};
    co_return stored;
  }

  std::string text_after(const std::string& before, T value) const {
    if constexpr (Described<T>) {
      const Result<T> known = parse(before);
      if (!known.ok()) return to_text(std::move(value));
      return write_document_text([&](Fields& fields) { describe(fields, value); }, checked_json(before),
                                 json_of(*known));
    } else {
      return value;
    }
  }
};

}  // namespace terrace::inline records
