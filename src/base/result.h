// Result<T, E>: a value or the error that took its place. For errors that a user, the disk or AWS can cause.
#pragma once

#include <cassert>
#include <concepts>
#include <new>
#include <optional>
#include <utility>

#include "base/error.h"

namespace terrace {

template <typename E>
struct Failure {
  E error;
};

template <typename E>
Failure(E) -> Failure<E>;

// A plain message converts to an Error without a code.
template <typename From, typename E>
concept MessageFor = std::same_as<E, Error> && std::convertible_to<From, std::string>;

// Holds either a T or an E. `ok()` tells which; `value()` and `error()` throw where it is the other one. A union,
// because a std::variant for each of the many kinds of results is slow to compile.
template <typename T, typename E = Error>
class [[nodiscard]] Result {
 public:
  Result(T value) : value_(std::move(value)), ok_(true) {}
  Result(Failure<E> failure) : error_(std::move(failure.error)), ok_(false) {}
  template <MessageFor<E> Message>
  Result(Failure<Message> failure) : error_(std::move(failure.error)), ok_(false) {}
  template <MessageFor<E> Message>
  Result(Result<T, Message> other) : Result(other.ok() ? Result(std::move(*other)) : Failure{other.error()}) {}
  Result(const Result& other) { take(other); }
  Result(Result&& other) noexcept { take(std::move(other)); }
  Result& operator=(Result other) noexcept {
    clear();
    take(std::move(other));
    return *this;
  }
  ~Result() { clear(); }

  bool ok() const { return ok_; }
  explicit operator bool() const { return ok(); }
  T& value() & { return ok_ ? value_ : throw std::bad_optional_access(); }
  const T& value() const& { return ok_ ? value_ : throw std::bad_optional_access(); }
  T&& value() && { return std::move(value()); }
  T value_or(T other) && { return std::move(ok_ ? value_ : other); }
  T& operator*() & { return value(); }
  const T& operator*() const& { return value(); }
  T&& operator*() && { return std::move(value()); }
  T* operator->() { return &value(); }
  const T* operator->() const { return &value(); }
  const E& error() const { return !ok_ ? error_ : throw std::bad_optional_access(); }
  E& error() { return !ok_ ? error_ : throw std::bad_optional_access(); }

 private:
  template <typename Other>
  void take(Other&& other) {
    ok_ = other.ok_;
    if (ok_)
      new (&value_) T(std::forward<Other>(other).value_);
    else
      new (&error_) E(std::forward<Other>(other).error_);
  }
  void clear() {
    if (ok_)
      value_.~T();
    else
      error_.~E();
  }

  union {
    T value_;
    E error_;
  };
  bool ok_;
};

// A result without a value: success or an E.
template <typename E = Error>
class [[nodiscard]] Status {
 public:
  Status() = default;
  Status(Failure<E> failure) : error_(std::move(failure.error)) {}
  template <MessageFor<E> Message>
  Status(Failure<Message> failure) : error_(std::move(failure.error)) {}
  template <MessageFor<E> Message>
  Status(const Status<Message>& other) {
    if (!other.ok()) error_ = other.error();
  }
  bool ok() const { return !error_.has_value(); }
  explicit operator bool() const { return ok(); }
  const E& error() const { return error_.value(); }

 private:
  std::optional<E> error_;
};

}  // namespace terrace
