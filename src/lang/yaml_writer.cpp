// Writes values as libyaml's emitter does: block style, 80 columns, two spaces per level.
#include <fmt/format.h>
#include <unicode/utf8.h>

#include "lang/yaml.h"

namespace terrace::lang {

namespace {

constexpr int kWidth = 80;  // a quoted string wraps at the first space after this column
constexpr int kStep = 2;
constexpr int kOutside = -1;  // the indentation around the document
constexpr std::size_t kLongestSimpleKey = 128;

struct Character {
  int32_t code;
  std::string_view bytes;
  bool is_break() const { return code == '\n' || code == '\r' || code == 0x85 || code == 0x2028 || code == 0x2029; }
  // As in libyaml, characters outside the basic plane are not printable.
  bool is_printable() const {
    return code == '\n' || (code >= 0x20 && code <= 0x7e) ||
           (code >= 0xa0 && code < 0xfffe && code != 0xfeff && !(code >= 0xd800 && code < 0xe000));
  }
};

std::vector<Character> characters(std::string_view text) {
  std::vector<Character> all;
  auto size = static_cast<int32_t>(text.size());
  for (int32_t at = 0; at < size;) {
    int32_t start = at;
    UChar32 code = 0;
    U8_NEXT(text.data(), at, size, code);
    all.push_back({code, text.substr(static_cast<std::size_t>(start), static_cast<std::size_t>(at - start))});
  }
  return all;
}

std::string escape(int32_t code) {
  switch (code) {
    case 0:
      return "\\0";
    case 7:
      return "\\a";
    case 8:
      return "\\b";
    case 9:
      return "\\t";
    case 10:
      return "\\n";
    case 11:
      return "\\v";
    case 12:
      return "\\f";
    case 13:
      return "\\r";
    case 27:
      return "\\e";
    case '"':
      return "\\\"";
    case '\\':
      return "\\\\";
    case 0x85:
      return "\\N";
    case 0x2028:
      return "\\L";
    case 0x2029:
      return "\\P";
    default:
      return code <= 0xff     ? fmt::format("\\x{:02X}", code)
             : code <= 0xffff ? fmt::format("\\u{:04X}", code)
                              : fmt::format("\\U{:08X}", code);
  }
}

// Returns true if the text can be a block scalar: every character is printable and no line ends in a space.
bool fits_block(const std::vector<Character>& text) {
  bool lines = false;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (!text[i].is_printable()) return false;
    if (text[i].code == ' ' && (i + 1 == text.size() || text[i + 1].is_break())) return false;
    lines = lines || text[i].code == '\n';
  }
  return lines;
}

class Writer {
 public:
  std::string document(const Value& value) {
    node(value, kOutside, false);
    if (column_ > 0) line(0);
    // An open-ended document gets an end marker, so that following text is not read as part of it.
    bool open =
        !value.has_content() || value.type().kind() == TypeKind::kNumber || value.type().kind() == TypeKind::kBool;
    return std::move(out_) + (open ? "...\n" : "");
  }

 private:
  void put(std::string_view text, int columns) {
    out_ += text;
    column_ += columns;
  }

  // Writes an indicator such as "- ". After one that counts as indentation, a collection may start on the same line.
  void mark(std::string_view text, bool after_space, bool indents) {
    if (after_space && !spaced_) put(" ", 1);
    put(text, static_cast<int>(text.size()));
    spaced_ = false;
    indented_ = indented_ && indents;
  }

  // Moves to column `indent`. Starts a new line if this one is past it or holds more than indentation.
  void line(int indent) {
    if (!indented_ || column_ > indent || (column_ == indent && !spaced_)) {
      out_ += '\n';
      column_ = 0;
    }
    while (column_ < indent) put(" ", 1);
    spaced_ = indented_ = true;
  }

  void node(const Value& value, int indent, bool in_mapping) {
    const Type& type = value.type();
    if (!value.has_content()) return mark("null", true, false);
    switch (type.kind()) {
      case TypeKind::kString:
        return text(value.as_string(), indent, false);
      case TypeKind::kNumber:
        return mark(value.as_number().text(), true, false);
      case TypeKind::kBool:
        return mark(value.as_bool() ? "true" : "false", true, false);
      case TypeKind::kMap:
      case TypeKind::kObject:
        return mapping(value, indent);
      default:
        return sequence(value, indent, in_mapping);
    }
  }

  void sequence(const Value& value, int indent, bool in_mapping) {
    if (value.length() == 0) return mark("[]", true, false);
    // The items under a key have the key's indentation.
    int inner = indent == kOutside ? 0 : in_mapping && !indented_ ? indent : indent + kStep;
    for (const Value& element : value.elements()) {
      line(inner);
      mark("-", true, true);
      node(element, inner, false);
    }
  }

  void mapping(const Value& value, int indent) {
    if (value.length() == 0) return mark("{}", true, false);
    int inner = indent == kOutside ? 0 : indent + kStep;
    for (std::size_t i = 0; i < value.length(); ++i) {
      const std::string& key = value.type().is_object() ? value.type().attributes()[i].name : value.keys()[i];
      line(inner);
      std::vector<Character> read = characters(key);
      bool simple = key.size() <= kLongestSimpleKey &&
                    std::none_of(read.begin(), read.end(), [](const Character& c) { return c.is_break(); });
      if (!simple) mark("?", true, true);
      text(key, inner, simple);
      if (!simple) line(inner);
      mark(":", !simple, !simple);
      node(value.elements()[i], inner, true);
    }
  }

  void text(const std::string& content, int indent, bool simple_key) {
    std::vector<Character> all = characters(content);
    int inner = indent == kOutside ? kStep : indent + kStep;
    if (!simple_key && fits_block(all)) return block(all, inner);
    mark("\"", true, false);
    bool after_space = false;
    for (std::size_t i = 0; i < all.size(); ++i) {
      const Character& each = all[i];
      bool space = each.code == ' ';
      if (space && !simple_key && !after_space && column_ > kWidth && i > 0 && i + 1 < all.size()) {
        line(inner);
        // Leading spaces of a line are dropped unless they are escaped.
        if (all[i + 1].code == ' ') put("\\", 1);
      } else if (!each.is_printable() || each.is_break() || each.code == '"' || each.code == '\\') {
        std::string escaped = escape(each.code);
        put(escaped, static_cast<int>(escaped.size()));
      } else {
        put(each.bytes, 1);
      }
      after_space = space;
    }
    mark("\"", false, false);
  }

  void block(const std::vector<Character>& all, int indent) {
    std::string head = "|";
    if (all[0].code == ' ' || all[0].is_break()) head += std::to_string(kStep);
    if (!all.back().is_break()) {
      head += '-';
    } else if (all.size() == 1 || all[all.size() - 2].is_break()) {
      head += '+';
    }
    mark(head, true, false);
    out_ += '\n';
    column_ = 0;
    bool at_start = true;
    for (const Character& each : all) {
      if (each.is_break()) {
        out_ += each.bytes;
        column_ = 0;
      } else {
        if (at_start) put(std::string(static_cast<std::size_t>(indent), ' '), indent);
        put(each.bytes, 1);
      }
      at_start = each.is_break();
    }
    spaced_ = indented_ = at_start;
  }

  std::string out_;
  int column_ = 0;
  bool spaced_ = true;    // the previous character, if any, is a space or a line break
  bool indented_ = true;  // the line holds only indentation and collection indicators
};

}  // namespace

std::string encode_yaml(const Value& value) {
  return Writer().document(value);
}

}  // namespace terrace::lang
