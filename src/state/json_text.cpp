#include "state/json_text.h"

#include <fmt/format.h>

#include <bit>
#include <charconv>
#include <cstring>

#include "base/json_string.h"

namespace terrace::state {

namespace {

constexpr int kMaxDepth = 2100;  // a value may have 1,000 levels, and its type has two for each

bool is_space(char c) {
  return c == ' ' || c == '\t' || c == '\n' || c == '\r';
}
bool is_digit(char c) {
  return c >= '0' && c <= '9';
}

// Past the white space at `at`. Much of a state file is indentation, in steps of two.
size_t after_space(std::string_view text, size_t at) {
  while (at < text.size() && is_space(text[at])) {
    ++at;
    while (at + 4 <= text.size() && std::memcmp(text.data() + at, "    ", 4) == 0) at += 4;
  }
  return at;
}

// At the next byte that does not stand for itself inside of a string.
size_t after_plain(std::string_view text, size_t at) {
  // Eight bytes at a time. In `found` the first byte that is wanted has its highest bit set.
  constexpr uint64_t kEach = 0x0101010101010101;
  for (; std::endian::native == std::endian::little && at + 8 <= text.size(); at += 8) {
    uint64_t bytes = 0;
    std::memcpy(&bytes, text.data() + at, 8);
    const auto below = [](uint64_t all, uint64_t limit) { return (all - kEach * limit) & ~all & (kEach * 0x80); };
    const uint64_t found = below(bytes, 0x20) | below(bytes ^ (kEach * '"'), 1) | below(bytes ^ (kEach * '\\'), 1);
    if (found != 0) return at + static_cast<size_t>(std::countr_zero(found) / 8);
  }
  while (at < text.size() && static_cast<unsigned char>(text[at]) >= 0x20 && text[at] != '"' && text[at] != '\\') ++at;
  return at;
}

void append_utf8(std::string& out, uint32_t code) {
  if (code < 0x80) {
    out += static_cast<char>(code);
  } else if (code < 0x800) {
    out += static_cast<char>(0xC0 | (code >> 6));
    out += static_cast<char>(0x80 | (code & 0x3F));
  } else if (code < 0x10000) {
    out += static_cast<char>(0xE0 | (code >> 12));
    out += static_cast<char>(0x80 | ((code >> 6) & 0x3F));
    out += static_cast<char>(0x80 | (code & 0x3F));
  } else {
    out += static_cast<char>(0xF0 | (code >> 18));
    out += static_cast<char>(0x80 | ((code >> 12) & 0x3F));
    out += static_cast<char>(0x80 | ((code >> 6) & 0x3F));
    out += static_cast<char>(0x80 | (code & 0x3F));
  }
}

int hex_digit(char c) {
  if (is_digit(c)) return c - '0';
  if (c >= 'a' && c <= 'f') return c - 'a' + 10;
  if (c >= 'A' && c <= 'F') return c - 'A' + 10;
  return -1;
}

// Four hex digits at `at`, or -1.
int32_t hex4(std::string_view text, size_t at) {
  if (at + 4 > text.size()) return -1;
  int32_t code = 0;
  for (size_t i = 0; i < 4; ++i) {
    int digit = hex_digit(text[at + i]);
    if (digit < 0) return -1;
    code = code * 16 + digit;
  }
  return code;
}

// The text of a JSON string literal's inside, which skip_string() has checked.
[[gnu::noinline]] std::string unescape(std::string_view body) {
  std::string out;
  out.reserve(body.size());
  for (size_t i = 0; i < body.size(); ++i) {
    if (body[i] != '\\') {
      out += body[i];
      continue;
    }
    char kind = body[++i];
    switch (kind) {
      case 'b':
        out += '\b';
        break;
      case 'f':
        out += '\f';
        break;
      case 'n':
        out += '\n';
        break;
      case 'r':
        out += '\r';
        break;
      case 't':
        out += '\t';
        break;
      case 'u': {
        uint32_t code = static_cast<uint32_t>(hex4(body, i + 1));
        i += 4;
        if (code >= 0xD800 && code < 0xDC00 && i + 2 < body.size() && body[i + 1] == '\\' && body[i + 2] == 'u') {
          int32_t low = hex4(body, i + 3);
          if (low >= 0xDC00 && low < 0xE000) {
            code = 0x10000 + ((code - 0xD800) << 10) + (static_cast<uint32_t>(low) - 0xDC00);
            i += 6;
          }
        }
        if (code >= 0xD800 && code < 0xE000) code = 0xFFFD;
        append_utf8(out, code);
        break;
      }
      default:
        out += kind;
    }
  }
  return out;
}

}  // namespace

void JsonCursor::fail(std::string what) {
  if (failed_) return;
  failed_ = true;
  size_t line = 1;
  for (char c : text_.substr(0, at_)) line += c == '\n';
  error_ = at_ >= text_.size() ? fmt::format("unexpected end of the file on line {}: {}", line, what)
                               : fmt::format("line {}: {}", line, what);
}

inline void JsonCursor::space() {
  if (at_ < text_.size() && text_[at_] <= ' ') at_ = after_space(text_, at_);
}

inline bool JsonCursor::expect(char wanted, const char* what) {
  if (failed_) return false;
  space();
  if (at_ >= text_.size() || text_[at_] != wanted) {
    fail_to_find(what);
    return false;
  }
  ++at_;
  return true;
}

void JsonCursor::fail_to_find(const char* what) {
  fail(fmt::format("expected {}", what));
}

[[gnu::flatten]] char JsonCursor::peek() {
  if (failed_) return 0;
  space();
  return at_ < text_.size() ? text_[at_] : 0;
}

void JsonCursor::begin_object() {
  expect('{', "an object");
  first_ = true;
}

bool JsonCursor::next_key(std::string& key) {
  std::string_view found;
  if (!next_key(found)) return false;
  key = found;
  return true;
}

[[gnu::flatten]] bool JsonCursor::next_key(std::string_view& key) {
  if (failed_) return false;
  if (peek() == '}') {
    ++at_;
    first_ = false;
    return false;
  }
  if (!first_ && !expect(',', "\",\" or \"}\"")) return false;
  first_ = false;
  key = string_view();
  expect(':', "\":\"");
  return !failed_;
}

void JsonCursor::begin_array() {
  expect('[', "an array");
  first_ = true;
}

bool JsonCursor::next_element() {
  if (failed_) return false;
  if (peek() == ']') {
    ++at_;
    first_ = false;
    return false;
  }
  if (!first_ && !expect(',', "\",\" or \"]\"")) return false;
  first_ = false;
  return true;
}

[[gnu::flatten]] bool JsonCursor::skip_string() {
  if (!expect('"', "a string")) return false;
  for (bool has_escapes = false; !failed_; has_escapes = true) {
    at_ = after_plain(text_, at_);
    if (at_ < text_.size() && text_[at_] == '"') {
      ++at_;
      return has_escapes;
    }
    skip_escape();
  }
  return false;
}

void JsonCursor::skip_escape() {
  if (at_ < text_.size() && text_[at_] != '\\') return fail("a control character in a string");
  if (at_ >= text_.size() || ++at_ == text_.size()) return fail("a string is not closed");
  if (text_[at_] == 'u') {
    if (hex4(text_, at_ + 1) < 0) return fail("an invalid \\u escape");
    at_ += 4;
  } else if (std::string_view("\"\\/bfnrt").find(text_[at_]) == std::string_view::npos) {
    return fail("an invalid escape in a string");
  }
  ++at_;
}

std::string_view JsonCursor::string_view() {
  space();
  const size_t start = at_ + 1;
  const bool has_escapes = skip_string();
  if (failed_) return {};
  const std::string_view body(text_.data() + start, at_ - start - 1);
  if (!has_escapes) return body;
  return unescaped_ = unescape(body);
}

int64_t JsonCursor::integer() {
  std::string_view text = raw();
  if (failed_) return 0;
  int64_t number = 0;
  std::from_chars_result result = std::from_chars(text.data(), text.data() + text.size(), number);
  if (result.ec != std::errc() || result.ptr != text.data() + text.size()) fail("expected a whole number");
  return number;
}

bool JsonCursor::boolean() {
  std::string_view text = raw();
  if (!failed_ && text != "true" && text != "false") fail("expected true or false");
  return text == "true";
}

bool JsonCursor::null() {
  if (peek() != 'n') return false;
  skip();
  return !failed_;
}

void JsonCursor::skip_value(int depth) {
  if (depth > kMaxDepth) return fail("values are nested too deeply");
  switch (peek()) {
    case '{': {
      begin_object();
      while (!failed_) {
        if (peek() == '}') {
          ++at_;
          break;
        }
        if (!first_ && !expect(',', "\",\" or \"}\"")) return;
        first_ = false;
        space();
        skip_string();
        expect(':', "\":\"");
        skip_value(depth + 1);
      }
      break;
    }
    case '[':
      begin_array();
      while (next_element()) skip_value(depth + 1);
      break;
    case '"':
      skip_string();
      break;
    default: {
      size_t start = at_;
      while (at_ < text_.size() && (is_digit(text_[at_]) || (text_[at_] >= 'a' && text_[at_] <= 'z') ||
                                    text_[at_] == '-' || text_[at_] == '+' || text_[at_] == '.' || text_[at_] == 'E'))
        ++at_;
      std::string_view word = text_.substr(start, at_ - start);
      bool number = !word.empty() && (is_digit(word[0]) || (word[0] == '-' && word.size() > 1 && is_digit(word[1]))) &&
                    word.find_first_not_of("0123456789+-.eE") == std::string_view::npos;
      if (!number && word != "true" && word != "false" && word != "null") {
        at_ = start;
        return fail("expected a value");
      }
    }
  }
  first_ = false;
}

std::string_view JsonCursor::raw() {
  if (failed_) return {};
  space();
  size_t start = at_;
  skip_value(0);
  if (failed_) return {};
  return text_.substr(start, at_ - start);
}

std::string_view JsonCursor::rest() {
  space();
  return text_.substr(at_);
}

bool JsonCursor::skip_same(std::string_view json) {
  if (failed_ || json.empty() || !rest().starts_with(json)) return false;
  at_ += json.size();
  first_ = false;
  return true;
}

void JsonCursor::end() {
  if (failed_) return;
  space();
  if (at_ != text_.size()) fail("unexpected text after the JSON value");
}

void JsonWriter::line() {
  out_ += '\n';
  out_.append(static_cast<size_t>(depth_) * 2, ' ');
}

void JsonWriter::before_value() {
  if (after_key_) {
    after_key_ = false;
    return;
  }
  if (depth_ == 0) return;
  if (!empty_) out_ += ',';
  empty_ = false;
  line();
}

void JsonWriter::open(char bracket) {
  before_value();
  out_ += bracket;
  ++depth_;
  empty_ = true;
}

void JsonWriter::close(char bracket) {
  --depth_;
  if (!empty_) line();
  out_ += bracket;
  empty_ = false;
}

void JsonWriter::key(std::string_view name) {
  before_value();
  append_json_string(out_, name);
  out_ += ": ";
  after_key_ = true;
}

void JsonWriter::string(std::string_view text) {
  before_value();
  append_json_string(out_, text);
}

void JsonWriter::integer(int64_t number) {
  before_value();
  out_ += std::to_string(number);
}

void JsonWriter::boolean(bool value) {
  before_value();
  out_ += value ? "true" : "false";
}

void JsonWriter::null() {
  before_value();
  out_ += "null";
}

void JsonWriter::raw(std::string_view json) {
  size_t i = 0;
  while (i < json.size()) {
    char c = json[i];
    if (is_space(c) || c == ',') {
      ++i;
    } else if (c == '{' || c == '[') {
      open(c);
      ++i;
    } else if (c == '}' || c == ']') {
      close(c);
      ++i;
    } else if (c == ':') {
      out_ += ": ";
      after_key_ = true;
      ++i;
    } else {
      before_value();
      size_t start = i;
      if (c == '"') {
        for (++i; json[i] != '"'; ++i) i += json[i] == '\\';
        ++i;
        for (char text : json.substr(start, i - start)) {
          if (text == '<')
            out_ += "\\u003c";
          else if (text == '>')
            out_ += "\\u003e";
          else if (text == '&')
            out_ += "\\u0026";
          else
            out_ += text;
        }
      } else {
        while (i < json.size() && !is_space(json[i]) && json[i] != ',' && json[i] != '}' && json[i] != ']') ++i;
        out_.append(json.substr(start, i - start));
      }
    }
  }
}

std::string compact_json(std::string_view json) {
  std::string out(json.size(), '\0');
  char* end = out.data();
  for (size_t at = after_space(json, 0); at < json.size(); at = after_space(json, at)) {
    const char first = *end++ = json[at++];
    if (first != '"') continue;
    while (at < json.size()) {
      const char c = *end++ = json[at++];
      if (c == '"') break;
      if (c == '\\' && at < json.size()) *end++ = json[at++];
    }
  }
  return {out.data(), end};  // a copy has no room to spare
}

}  // namespace terrace::state
