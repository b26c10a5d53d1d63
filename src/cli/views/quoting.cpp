#include "cli/views/quoting.h"

#include <fmt/format.h>

namespace terrace::cli {

std::string quoted(std::string_view text) {
  std::string out = "\"";
  size_t at = 0;
  while (at < text.size() && text[at] >= ' ' && text[at] <= '~' && text[at] != '"' && text[at] != '\\') ++at;
  out.append(text.data(), at);
  for (; at < text.size(); ++at) {
    const auto byte = static_cast<unsigned char>(text[at]);
    const auto next = [&](size_t ahead) {
      return at + ahead < text.size() ? static_cast<unsigned char>(text[at + ahead]) : 0U;
    };
    if (byte == '"' || byte == '\\') {
      out += '\\';
      out += text[at];
    } else if (byte >= 0x07 && byte <= 0x0d) {
      out += '\\';
      out += "abtnvfr"[byte - 7];
    } else if (byte < 0x20 || byte == 0x7f) {
      out += fmt::format("\\x{:02x}", byte);
    } else if (byte == 0xc2 && next(1) >= 0x80 && next(1) <= 0xa0) {  // C1 controls and the no-break space
      out += fmt::format("\\u{:04x}", next(1));
      ++at;
    } else if (byte == 0xe2 && next(1) == 0x80 &&
               ((next(2) >= 0x80 && next(2) <= 0x8f) || (next(2) >= 0xa8 && next(2) <= 0xaf))) {  // spaces, joiners
      out += fmt::format("\\u{:04x}", 0x2000 + next(2) - 0x80);
      at += 2;
    } else if (byte == 0xef && next(1) == 0xbb && next(2) == 0xbf) {
      out += "\\ufeff";
      at += 2;
    } else {
      out += text[at];
    }
  }
  out += '"';
  return out;
}

bool is_plain_name(std::string_view text) {
  if (text.empty()) return false;
  for (size_t at = 0; at < text.size(); ++at) {
    const char c = text[at];
    const bool is_letter = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_' || (c & 0x80) != 0;
    const bool is_inner = (c >= '0' && c <= '9') || c == '-';
    if (!is_letter && !(at > 0 && is_inner)) return false;
  }
  return true;
}

}  // namespace terrace::cli
