// Reads msgpack (https://github.com/msgpack/msgpack/blob/master/spec.md) item by item, without recursion.
#pragma once

#include <cstdint>
#include <string_view>

namespace terrace::plugins {

struct MsgpackItem {
  enum class Kind : uint8_t { kInvalid, kNil, kBool, kUnsigned, kSigned, kFloat, kBytes, kExtension, kArray, kMap };
  Kind kind = Kind::kInvalid;
  uint64_t number = 0;          // a bool, the bits of an integer or a double, an extension's type, or a length
  std::string_view bytes = {};  // of a string, binary or extension
};

class MsgpackReader {
 public:
  explicit MsgpackReader(std::string_view bytes) : rest_(bytes) {}
  // Returns the next item; the elements of an array, and the keys and values of a map, follow it. From the first
  // malformed item on, all are invalid.
  MsgpackItem next();
  // Skips the next item with everything in it.
  void skip();
  bool failed() const { return failed_; }
  bool is_at_end() const { return rest_.empty(); }

 private:
  MsgpackItem decode();
  std::string_view take(uint64_t size);
  uint64_t take_number(unsigned size);
  MsgpackItem extension(uint64_t size);

  std::string_view rest_;
  bool failed_ = false;
};

}  // namespace terrace::plugins
