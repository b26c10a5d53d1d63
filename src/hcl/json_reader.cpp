#include "hcl/json_reader.h"

#include <fmt/format.h>

namespace terrace::hcl {

namespace {

constexpr int kDeepestJson = 1000;

class JsonReader {
 public:
  JsonReader(const SourceFile& file, Diagnostics& diagnostics)
      : file_(file), text_(file.text), diagnostics_(diagnostics) {
    if (text_.substr(0, 3) == "\xef\xbb\xbf") at_ = 3;
  }

  JsonPtr document() {
    JsonPtr value = read(0);
    if (!value) return nullptr;
    space();
    if (at_ < text_.size()) {
      fail("Extraneous data after value", "Extra characters appear after the JSON value.");
      return nullptr;
    }
    return value;
  }

 private:
  uint32_t position() const { return static_cast<uint32_t>(at_); }
  SourceRange here() const { return SourceRange{&file_, position(), position() + (at_ < text_.size() ? 1 : 0)}; }
  SourceRange from(uint32_t start) const { return SourceRange{&file_, start, position()}; }
  void fail(const char* summary, std::string detail) { diagnostics_.error(summary, std::move(detail), here()); }
  void take(std::size_t length) { at_ += length; }
  void space() {
    std::size_t length = 0;
    while (at_ + length < text_.size() && (text_[at_ + length] == ' ' || text_[at_ + length] == '\t' ||
                                           text_[at_ + length] == '\n' || text_[at_ + length] == '\r'))
      ++length;
    if (length > 0) take(length);
  }
  char peek() const { return at_ < text_.size() ? text_[at_] : '\0'; }

  JsonPtr read(int depth) {
    space();
    if (depth > kDeepestJson) {
      fail("Nesting too deep", fmt::format("Values may be nested at most {} levels deep.", kDeepestJson));
      return nullptr;
    }
    auto value = std::make_unique<JsonValue>();
    const uint32_t start = position();
    char c = peek();
    if (at_ >= text_.size()) {
      fail("Missing JSON value", "The document ends where a value is expected.");
      return nullptr;
    }
    bool ok = true;
    if (c == '{') {
      ok = read_object(*value, depth);
    } else if (c == '[') {
      ok = read_array(*value, depth);
    } else if (c == '"') {
      value->kind = JsonValue::Kind::kString;
      ok = read_string(value->text);
    } else if (c == '-' || (c >= '0' && c <= '9')) {
      value->kind = JsonValue::Kind::kNumber;
      ok = read_number(value->text);
    } else {
      ok = read_word(*value);
    }
    value->range = from(start);
    return ok ? std::move(value) : nullptr;
  }

  bool read_object(JsonValue& value, int depth) {
    value.kind = JsonValue::Kind::kObject;
    take(1);
    space();
    while (peek() != '}') {
      JsonProperty property;
      const uint32_t start = position();
      if (peek() != '"') {
        fail("Invalid object property name", "A JSON object must begin each property with a name in double quotes.");
        return false;
      }
      if (!read_string(property.name)) return false;
      property.name_range = from(start);
      space();
      if (peek() != ':') {
        fail("Missing property value colon", "A colon must appear between an object property's name and its value.");
        return false;
      }
      take(1);
      property.value = read(depth + 1);
      if (!property.value) return false;
      value.properties.push_back(std::move(property));
      space();
      if (peek() == ',') {
        take(1);
        space();
        if (peek() == '}') {
          fail("Trailing comma in object",
               "JSON does not permit a trailing comma after the final property in an object.");
          return false;
        }
      } else if (peek() != '}') {
        fail(at_ >= text_.size() ? "Unclosed object" : "Missing attribute separator comma",
             at_ >= text_.size() ? "No closing brace was found for this JSON object."
                                 : "A comma must appear between each property definition in an object.");
        return false;
      }
    }
    value.close_range = here();
    take(1);
    return true;
  }

  bool read_array(JsonValue& value, int depth) {
    value.kind = JsonValue::Kind::kArray;
    take(1);
    space();
    while (peek() != ']') {
      JsonPtr element = read(depth + 1);
      if (!element) return false;
      value.elements.push_back(std::move(element));
      space();
      if (peek() == ',') {
        take(1);
        space();
        if (peek() == ']') {
          fail("Trailing comma in array", "JSON does not permit a trailing comma after the final value in an array.");
          return false;
        }
      } else if (peek() != ']') {
        fail(at_ >= text_.size() ? "Unclosed array" : "Missing attribute separator comma",
             at_ >= text_.size() ? "No closing bracket was found for this JSON array."
                                 : "A comma must appear between each value in an array.");
        return false;
      }
    }
    value.close_range = here();
    take(1);
    return true;
  }

  bool read_string(std::string& out) {
    std::size_t end = at_ + 1;
    while (end < text_.size() && text_[end] != '"' && text_[end] != '\n') end += text_[end] == '\\' ? 2 : 1;
    if (end >= text_.size() || text_[end] != '"') {
      fail("Unterminated JSON string", "There is no closing double quote for this string on its line.");
      return false;
    }
    std::string_view inner = text_.substr(at_ + 1, end - at_ - 1);
    for (std::size_t i = 0; i < inner.size(); ++i) {
      if (static_cast<unsigned char>(inner[i]) < 0x20) {
        fail("Invalid JSON string", "Tabs and other control characters have to be escaped in a JSON string.");
        return false;
      }
      if (inner[i] != '\\') {
        out += inner[i];
        continue;
      }
      static constexpr std::string_view kEscapes = "\"\\/bfnrt";
      static constexpr std::string_view kMeanings = "\"\\/\b\f\n\r\t";
      char selector = inner[++i];
      std::size_t which = kEscapes.find(selector);
      if (which != std::string_view::npos) {
        out += kMeanings[which];
      } else if (selector != 'u' || !read_unicode(inner, i, out)) {
        fail("Invalid JSON string", fmt::format("The escape sequence \"\\{}\" is not valid.", selector));
        return false;
      }
    }
    take(end + 1 - at_);
    return true;
  }

  static int hex4(std::string_view text, std::size_t at) {
    int code = 0;
    for (std::size_t i = at; i < at + 4; ++i) {
      char d = i < text.size() ? text[i] : '?';
      int value = d >= '0' && d <= '9'   ? d - '0'
                  : d >= 'a' && d <= 'f' ? d - 'a' + 10
                  : d >= 'A' && d <= 'F' ? d - 'A' + 10
                                         : -1;
      if (value < 0) return -1;
      code = code * 16 + value;
    }
    return code;
  }

  // Reads a \u escape. `at` moves from the u to the escape's last character.
  static bool read_unicode(std::string_view text, std::size_t& at, std::string& out) {
    int high = hex4(text, at + 1);
    if (high < 0) return false;
    at += 4;
    uint32_t code = static_cast<uint32_t>(high);
    if (high >= 0xd800 && high < 0xdc00 && text.substr(at + 1, 2) == "\\u") {
      int low = hex4(text, at + 3);
      if (low >= 0xdc00 && low < 0xe000) {
        code = 0x10000 + ((code - 0xd800) << 10) + (static_cast<uint32_t>(low) - 0xdc00);
        at += 6;
      }
    }
    if (code >= 0xd800 && code < 0xe000) code = 0xfffd;
    if (code < 0x80) {
      out += static_cast<char>(code);
    } else if (code < 0x800) {
      out += static_cast<char>(0xc0 | (code >> 6));
      out += static_cast<char>(0x80 | (code & 0x3f));
    } else if (code < 0x10000) {
      out += static_cast<char>(0xe0 | (code >> 12));
      out += static_cast<char>(0x80 | ((code >> 6) & 0x3f));
      out += static_cast<char>(0x80 | (code & 0x3f));
    } else {
      out += static_cast<char>(0xf0 | (code >> 18));
      out += static_cast<char>(0x80 | ((code >> 12) & 0x3f));
      out += static_cast<char>(0x80 | ((code >> 6) & 0x3f));
      out += static_cast<char>(0x80 | (code & 0x3f));
    }
    return true;
  }

  bool read_number(std::string& out) {
    std::size_t length = 0;
    auto at = [&](std::string_view any) {
      return at_ + length < text_.size() && any.find(text_[at_ + length]) != std::string_view::npos;
    };
    auto digits = [&] {
      const std::size_t start = length;
      while (at("0123456789")) ++length;
      return length > start;
    };
    if (at("-")) ++length;
    bool good = at("0") ? ++length > 0 : digits();
    if (good && at(".")) {
      ++length;
      good = digits();
    }
    if (good && at("eE")) {
      ++length;
      if (at("+-")) ++length;
      good = digits();
    }
    // A further character that could belong to a number makes it invalid.
    good = good && !at("+-.eE0123456789");
    while (at("+-.eE0123456789")) ++length;
    out = text_.substr(at_, length);
    if (!good) {
      fail("Invalid JSON number", fmt::format("\"{}\" is not a number in JSON.", out));
      return false;
    }
    take(length);
    return true;
  }

  bool read_word(JsonValue& value) {
    for (std::string_view word : {"true", "false", "null"}) {
      if (text_.substr(at_, word.size()) == word) {
        value.kind = word == "null" ? JsonValue::Kind::kNull : JsonValue::Kind::kBool;
        value.boolean = word == "true";
        take(word.size());
        return true;
      }
    }
    fail("Invalid JSON value",
         "A JSON value must begin with a brace, a bracket, a double quote, a digit, true, false or null.");
    return false;
  }

  const SourceFile& file_;
  std::string_view text_;
  std::size_t at_ = 0;
  Diagnostics& diagnostics_;
};

}  // namespace

JsonPtr read_json(const SourceFile& source, Diagnostics& diagnostics) {
  return JsonReader(source, diagnostics).document();
}

}  // namespace terrace::hcl
