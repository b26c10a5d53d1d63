// Shared: a reference-counted pointer to the immutable content of values and types. It is half the size of a
// std::shared_ptr, and its count is not atomic, because values belong to the loop's thread.
#pragma once

#include <cstdint>
#include <utility>

namespace terrace::lang {

class Content {
 public:
  Content() = default;
  Content(const Content&) = delete;
  Content& operator=(const Content&) = delete;
  virtual ~Content() = default;

 private:
  friend class Shared;
  mutable uint32_t owners_ = 1;  // derived classes use the padding after it
};

class Shared {
 public:
  template <typename T, typename... Arguments>
  static Shared make(Arguments&&... arguments) {
    Shared made;
    made.content_ = new T(std::forward<Arguments>(arguments)...);
    return made;
  }

  Shared() = default;
  Shared(const Shared& other) : content_(other.content_) {
    if (content_ != nullptr) ++content_->owners_;
  }
  Shared(Shared&& other) noexcept : content_(other.content_) { other.content_ = nullptr; }
  Shared& operator=(Shared other) noexcept {
    swap(other);
    return *this;
  }
  ~Shared() {
    if (content_ != nullptr && --content_->owners_ == 0) delete content_;
  }

  void swap(Shared& other) noexcept {
    const Content* own = content_;
    content_ = other.content_;
    other.content_ = own;
  }
  explicit operator bool() const { return content_ != nullptr; }
  bool operator==(const Shared& other) const = default;
  // The caller must know the content's type.
  template <typename T>
  const T& as() const {
    return *static_cast<const T*>(content_);
  }

 private:
  const Content* content_ = nullptr;
};

}  // namespace terrace::lang
