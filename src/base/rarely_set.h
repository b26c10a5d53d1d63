// A member that most objects leave at its default, such as a resource's `lifecycle`. It is allocated lazily: until
// the first edit() it takes the space of one pointer.
#pragma once

#include <memory>

namespace terrace {

template <typename T>
class RarelySet {
 public:
  RarelySet() = default;
  RarelySet(const RarelySet& other) : value_(other.value_ ? std::make_unique<T>(*other.value_) : nullptr) {}
  RarelySet(RarelySet&&) noexcept = default;
  RarelySet& operator=(RarelySet other) noexcept {
    value_.swap(other.value_);
    return *this;
  }
  ~RarelySet() = default;

  const T& operator*() const { return value_ ? *value_ : kDefault; }
  const T* operator->() const { return &**this; }
  T& edit() {
    if (!value_) value_ = std::make_unique<T>();
    return *value_;
  }

 private:
  static inline const T kDefault{};
  std::unique_ptr<T> value_;
};

}  // namespace terrace
