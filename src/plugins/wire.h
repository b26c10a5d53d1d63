// The subset of protocol buffers that the plugin protocol uses: varints and bytes.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace terrace::plugins {

// Writes a message, field by field.
class MessageWriter {
 public:
  MessageWriter& number(int field, uint64_t value);           // omitted if 0
  MessageWriter& text(int field, std::string_view value);     // omitted if empty
  MessageWriter& message(int field, std::string_view value);  // written even if empty
  const std::string& str() const { return out_; }

 private:
  void varint(uint64_t value);
  std::string out_;
};

// Reads a message: `while (fields.next())` visits each field. Skips fields of unknown wire types.
class MessageReader {
 public:
  explicit MessageReader(std::string_view message) : rest_(message) {}
  bool next();
  int field() const { return field_; }
  uint64_t number() const { return number_; }        // of a varint
  std::string_view bytes() const { return bytes_; }  // of text, bytes or a message
  std::string text() const { return std::string(bytes_); }
  bool failed() const { return failed_; }  // the message ends in the middle of a field

 private:
  bool varint(uint64_t& value);
  bool take(uint64_t length);

  std::string_view rest_;
  std::string_view bytes_;
  uint64_t number_ = 0;
  int field_ = 0;
  bool failed_ = false;
};

// Returns false if the message ends in the middle of a field. Its missing fields must then not be taken for empty.
bool is_well_formed(std::string_view message);

// Returns the last value of a field, or an empty string.
std::string_view find_field(std::string_view message, int field);
uint64_t find_number(std::string_view message, int field, uint64_t otherwise = 0);

}  // namespace terrace::plugins
