#include "plugins/msgpack.h"

#include <bit>

namespace terrace::plugins {

std::string_view MsgpackReader::take(uint64_t size) {
  failed_ = failed_ || size > rest_.size();
  const std::string_view taken = rest_.substr(0, size);
  rest_.remove_prefix(taken.size());
  return taken;
}

uint64_t MsgpackReader::take_number(unsigned size) {
  uint64_t number = 0;
  for (const char byte : take(size)) number = number << 8U | static_cast<uint8_t>(byte);
  return number;
}

MsgpackItem MsgpackReader::extension(uint64_t size) {
  const uint64_t type = take_number(1);
  return {MsgpackItem::Kind::kExtension, type, take(size)};
}

MsgpackItem MsgpackReader::decode() {
  using Kind = MsgpackItem::Kind;
  const uint64_t tag = take_number(1);
  // The formats of a family follow each other, and each has a field twice as long as the one before.
  const auto width = [tag](uint64_t first, unsigned bytes) { return bytes << (tag - first); };
  const auto extend_sign = [](uint64_t bits, unsigned bytes) {
    const uint64_t sign = uint64_t{1} << (8 * bytes - 1);
    return MsgpackItem{Kind::kSigned, (bits ^ sign) - sign};
  };
  if (tag <= 0x7F) return {Kind::kUnsigned, tag};
  if (tag <= 0x8F) return {Kind::kMap, tag - 0x80};
  if (tag <= 0x9F) return {Kind::kArray, tag - 0x90};
  if (tag <= 0xBF) return {Kind::kBytes, 0, take(tag - 0xA0)};
  if (tag == 0xC0) return {Kind::kNil};
  if (tag == 0xC1) return {Kind::kInvalid};
  if (tag <= 0xC3) return {Kind::kBool, tag - 0xC2};
  if (tag <= 0xC6) return {Kind::kBytes, 0, take(take_number(width(0xC4, 1)))};
  if (tag <= 0xC9) return extension(take_number(width(0xC7, 1)));
  if (tag == 0xCA) {
    const double wide = std::bit_cast<float>(static_cast<uint32_t>(take_number(4)));
    return {Kind::kFloat, std::bit_cast<uint64_t>(wide)};
  }
  if (tag == 0xCB) return {Kind::kFloat, take_number(8)};
  if (tag <= 0xCF) return {Kind::kUnsigned, take_number(width(0xCC, 1))};
  if (tag <= 0xD3) return extend_sign(take_number(width(0xD0, 1)), width(0xD0, 1));
  if (tag <= 0xD8) return extension(width(0xD4, 1));
  if (tag <= 0xDB) return {Kind::kBytes, 0, take(take_number(width(0xD9, 1)))};
  if (tag <= 0xDD) return {Kind::kArray, take_number(width(0xDC, 2))};
  if (tag <= 0xDF) return {Kind::kMap, take_number(width(0xDE, 2))};
  return extend_sign(tag, 1);
}

MsgpackItem MsgpackReader::next() {
  const MsgpackItem item = decode();
  failed_ = failed_ || item.kind == MsgpackItem::Kind::kInvalid;
  return failed_ ? MsgpackItem() : item;
}

void MsgpackReader::skip() {
  for (uint64_t left = 1; left > 0 && !failed_; --left) {
    const MsgpackItem item = next();
    if (item.kind == MsgpackItem::Kind::kArray) left += item.number;
    if (item.kind == MsgpackItem::Kind::kMap) left += 2 * item.number;
  }
}

}  // namespace terrace::plugins
