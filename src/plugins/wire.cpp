#include "plugins/wire.h"

namespace terrace::plugins {

namespace {

enum WireType : uint8_t { kVarint = 0, kFixed64 = 1, kBytes = 2, kFixed32 = 5 };

}  // namespace

void MessageWriter::varint(uint64_t value) {
  while (value >= 0x80) {
    out_ += static_cast<char>(value | 0x80);
    value >>= 7;
  }
  out_ += static_cast<char>(value);
}

MessageWriter& MessageWriter::number(int field, uint64_t value) {
  if (value == 0) return *this;
  varint(static_cast<uint64_t>(field) << 3 | kVarint);
  varint(value);
  return *this;
}

MessageWriter& MessageWriter::text(int field, std::string_view value) {
  return value.empty() ? *this : message(field, value);
}

MessageWriter& MessageWriter::message(int field, std::string_view value) {
  varint(static_cast<uint64_t>(field) << 3 | kBytes);
  varint(value.size());
  out_ += value;
  return *this;
}

bool MessageReader::varint(uint64_t& value) {
  value = 0;
  for (int shift = 0; shift < 64 && !rest_.empty(); shift += 7) {
    const auto byte = static_cast<uint8_t>(rest_.front());
    rest_.remove_prefix(1);
    value |= static_cast<uint64_t>(byte & 0x7F) << shift;
    if (byte < 0x80) return true;
  }
  return false;
}

bool MessageReader::take(uint64_t length) {
  if (length > rest_.size()) return false;
  bytes_ = rest_.substr(0, length);
  rest_.remove_prefix(length);
  return true;
}

bool MessageReader::next() {
  if (rest_.empty() || failed_) return false;
  uint64_t key = 0;
  bool ok = varint(key);
  field_ = static_cast<int>(key >> 3);
  number_ = 0;
  bytes_ = {};
  switch (key & 7) {
    case kVarint:
      ok = ok && varint(number_);
      break;
    case kBytes: {
      uint64_t length = 0;
      ok = ok && varint(length) && take(length);
      break;
    }
    case kFixed64:
      ok = ok && take(8);
      break;
    case kFixed32:
      ok = ok && take(4);
      break;
    default:
      ok = false;
  }
  failed_ = !ok;
  return ok;
}

bool is_well_formed(std::string_view message) {
  MessageReader fields(message);
  while (fields.next()) {
  }
  return !fields.failed();
}

std::string_view find_field(std::string_view message, int field) {
  std::string_view found;
  MessageReader reader(message);
  while (reader.next()) {
    if (reader.field() == field) found = reader.bytes();
  }
  return found;
}

uint64_t find_number(std::string_view message, int field, uint64_t otherwise) {
  MessageReader fields(message);
  while (fields.next()) {
    if (fields.field() == field) otherwise = fields.number();
  }
  return otherwise;
}

}  // namespace terrace::plugins
