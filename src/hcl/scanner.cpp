#include "hcl/scanner.h"

#include <string>

#include <unicode/uchar.h>
#include <unicode/utf8.h>

namespace terrace::hcl {

namespace {

bool is_ascii_letter(unsigned char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}
bool is_digit(unsigned char c) {
  return c >= '0' && c <= '9';
}

// Decodes the character at `at`; -1 for bytes that are not UTF-8. Moves `at` past it.
int32_t decode(std::string_view text, std::size_t& at) {
  if (static_cast<unsigned char>(text[at]) < 0x80) return text[at++];
  int32_t position = static_cast<int32_t>(at);
  UChar32 c = 0;
  U8_NEXT(reinterpret_cast<const uint8_t*>(text.data()), position, static_cast<int32_t>(text.size()), c);
  at = static_cast<std::size_t>(position);
  return c;
}

bool starts_identifier(int32_t c) {
  if (c < 0x80) return c >= 0 && (is_ascii_letter(static_cast<unsigned char>(c)) || c == '_');
  return u_isIDStart(c) != 0;
}
bool continues_identifier(int32_t c) {
  if (c < 0x80) {
    return c >= 0 && (is_ascii_letter(static_cast<unsigned char>(c)) || is_digit(static_cast<unsigned char>(c)) ||
                      c == '_' || c == '-');
  }
  return u_isIDPart(c) != 0;
}

// Without the white space around it.
std::string_view trimmed(std::string_view text) {
  auto first = [](std::string_view rest, std::size_t& end) {
    end = 0;
    return u_isUWhiteSpace(decode(rest, end)) != 0;
  };
  std::size_t end = 0;
  while (!text.empty() && first(text, end)) text.remove_prefix(end);
  while (!text.empty()) {
    std::size_t start = text.size() - 1;
    while (start > 0 && (static_cast<unsigned char>(text[start]) & 0xc0) == 0x80) --start;
    if (!first(text.substr(start), end)) break;
    text.remove_suffix(text.size() - start);
  }
  return text;
}

class Scanner {
 public:
  Scanner(std::string_view text, ScanMode mode) : text_(text) {
    frames_.push_back(Frame{mode == ScanMode::kNormal ? Frame::Kind::kNormal : Frame::Kind::kBareTemplate, 0, {}});
    tokens_.reserve(text.size() / 5 + 8);
    if (text_.substr(0, 3) == "\xef\xbb\xbf") at_ = 3;
  }

  std::vector<Token> run() {
    while (at_ < text_.size()) {
      switch (frames_.back().kind) {
        case Frame::Kind::kNormal:
        case Frame::Kind::kInterpolation:
          normal();
          break;
        case Frame::Kind::kQuoted:
          quoted();
          break;
        case Frame::Kind::kHeredoc:
          heredoc();
          break;
        case Frame::Kind::kBareTemplate:
          template_text([](char) { return false; });
          break;
      }
    }
    mark(TokenType::kEnd, 0);
    return std::move(tokens_);
  }

 private:
  struct Frame {
    enum class Kind : uint8_t { kNormal, kInterpolation, kQuoted, kHeredoc, kBareTemplate };
    Kind kind;
    int braces;          // open { inside an interpolation
    std::string marker;  // of a heredoc
  };

  char peek(std::size_t ahead = 0) const { return at_ + ahead < text_.size() ? text_[at_ + ahead] : '\0'; }
  bool looking_at(std::string_view what) const { return text_.substr(at_, what.size()) == what; }

  // One token of the next `length` bytes.
  void emit(TokenType type, std::size_t length) {
    mark(type, length);
    at_ += length;
  }

  // The same without going on.
  void mark(TokenType type, std::size_t length) {
    tokens_.push_back(Token{type, static_cast<uint32_t>(at_), static_cast<uint32_t>(at_ + length)});
  }

  void normal() {
    char c = peek();
    if (c == ' ' || c == '\t') {
      ++at_;
      return;
    }
    if (c == '\n') return emit(TokenType::kNewline, 1);
    if (c == '\r' && peek(1) == '\n') return emit(TokenType::kNewline, 2);
    if (c == '#' || (c == '/' && peek(1) == '/')) return line_comment();
    if (c == '/' && peek(1) == '*') return block_comment();
    if (is_digit(static_cast<unsigned char>(c))) return number();
    if (c == '"') {
      frames_.push_back(Frame{Frame::Kind::kQuoted, 0, {}});
      return emit(TokenType::kOpenQuote, 1);
    }
    if (c == '<' && peek(1) == '<' && open_heredoc()) return;
    if (!is_ascii_letter(static_cast<unsigned char>(c)) && symbol(c)) return;
    std::size_t after = at_;
    int32_t first = decode(text_, after);
    if (!starts_identifier(first)) return emit(TokenType::kInvalid, after - at_);
    while (after < text_.size()) {
      std::size_t next = after;
      if (!continues_identifier(decode(text_, next))) break;
      after = next;
    }
    emit(TokenType::kIdentifier, after - at_);
  }

  void line_comment() {
    std::size_t length = 1;
    while (at_ + length < text_.size() && text_[at_ + length] != '\n') ++length;
    if (text_[at_ + length - 1] == '\r' && at_ + length < text_.size()) --length;
    emit(TokenType::kComment, length);
  }

  void block_comment() {
    std::size_t close = text_.find("*/", at_ + 2);
    if (close == std::string_view::npos) return emit(TokenType::kInvalid, 2);
    emit(TokenType::kComment, close + 2 - at_);
  }

  void number() {
    std::size_t length = 1;
    auto digits = [&] {
      while (is_digit(static_cast<unsigned char>(peek(length)))) ++length;
    };
    digits();
    if (peek(length) == '.' && is_digit(static_cast<unsigned char>(peek(length + 1)))) {
      ++length;
      digits();
    }
    if (peek(length) == 'e' || peek(length) == 'E') {
      std::size_t exponent = length + 1;
      if (peek(exponent) == '+' || peek(exponent) == '-') ++exponent;
      if (is_digit(static_cast<unsigned char>(peek(exponent)))) {
        length = exponent;
        digits();
      }
    }
    emit(TokenType::kNumber, length);
  }

  bool open_heredoc() {
    std::size_t at = at_ + 2;
    if (at < text_.size() && text_[at] == '-') ++at;
    std::size_t name = at;
    std::size_t end = at;
    while (end < text_.size()) {
      std::size_t next = end;
      int32_t c = decode(text_, next);
      if (end == name ? !starts_identifier(c) : !continues_identifier(c)) break;
      end = next;
    }
    if (end == name) return false;
    std::size_t line = end;
    if (line < text_.size() && text_[line] == '\r') ++line;
    if (line >= text_.size() || text_[line] != '\n') return false;
    frames_.push_back(Frame{Frame::Kind::kHeredoc, 0, std::string(text_.substr(name, end - name))});
    emit(TokenType::kOpenHeredoc, line + 1 - at_);
    return true;
  }

  bool symbol(char c) {
    struct Symbol {
      std::string_view text;
      TokenType type;
    };
    static constexpr Symbol kSymbols[] = {
        {"...", TokenType::kEllipsis},   {"==", TokenType::kEqualOp},      {"!=", TokenType::kNotEqual},
        {"<=", TokenType::kLessEqual},   {">=", TokenType::kGreaterEqual}, {"&&", TokenType::kAnd},
        {"||", TokenType::kOr},          {"=>", TokenType::kArrow},        {"::", TokenType::kDoubleColon},
        {"(", TokenType::kOpenParen},    {")", TokenType::kCloseParen},    {"[", TokenType::kOpenBracket},
        {"]", TokenType::kCloseBracket}, {"+", TokenType::kPlus},          {"-", TokenType::kMinus},
        {"*", TokenType::kStar},         {"/", TokenType::kSlash},         {"%", TokenType::kPercent},
        {"<", TokenType::kLess},         {">", TokenType::kGreater},       {"!", TokenType::kBang},
        {"=", TokenType::kAssign},       {"?", TokenType::kQuestion},      {":", TokenType::kColon},
        {",", TokenType::kComma},        {".", TokenType::kDot},
    };
    Frame& frame = frames_.back();
    bool interpolation = frame.kind == Frame::Kind::kInterpolation;
    if (c == '{') {
      ++frame.braces;
      emit(TokenType::kOpenBrace, 1);
      return true;
    }
    if (interpolation && frame.braces == 0 && (c == '}' || looking_at("~}"))) {
      emit(TokenType::kTemplateEnd, c == '}' ? 1 : 2);
      frames_.pop_back();
      return true;
    }
    if (c == '}') {
      if (frame.braces > 0) --frame.braces;
      emit(TokenType::kCloseBrace, 1);
      return true;
    }
    for (const Symbol& each : kSymbols) {
      if (each.text[0] == c && looking_at(each.text)) {
        emit(each.type, each.text.size());
        return true;
      }
    }
    return false;
  }

  // Literal text up to where a template sequence starts, `stop` says so, or the source ends.
  template <typename Stop>
  void template_text(Stop stop) {
    std::size_t length = 0;
    while (at_ + length < text_.size()) {
      char c = text_[at_ + length];
      if (stop(c)) break;
      if ((c == '$' || c == '%') && peek(length + 1) == c && peek(length + 2) == '{') {
        length += 3;
        continue;
      }
      if ((c == '$' || c == '%') && peek(length + 1) == '{') break;
      if (c == '\\' && frames_.back().kind == Frame::Kind::kQuoted && at_ + length + 1 < text_.size() &&
          peek(length + 1) != '\n') {
        length += 2;
        continue;
      }
      ++length;
      // Outside of quotes text is cut at its lines: ~ marks take white space away no further, and a heredoc's may end
      // it and are indented each.
      if (c == '\n' && frames_.back().kind != Frame::Kind::kQuoted) break;
    }
    if (length > 0) emit(TokenType::kTemplateText, length);
    char c = peek();
    if (at_ < text_.size() && (c == '$' || c == '%') && peek(1) == '{' && (length == 0 || !line_start()))
      open_sequence(c);
  }

  bool line_start() const {
    return frames_.back().kind == Frame::Kind::kHeredoc && !tokens_.empty() && at_ > 0 && text_[at_ - 1] == '\n';
  }

  void open_sequence(char c) {
    emit(c == '$' ? TokenType::kTemplateInterp : TokenType::kTemplateControl, peek(2) == '~' ? 3 : 2);
    frames_.push_back(Frame{Frame::Kind::kInterpolation, 0, {}});
  }

  void quoted() {
    char c = peek();
    if (c == '"') {
      emit(TokenType::kCloseQuote, 1);
      frames_.pop_back();
      return;
    }
    if (c == '\n' || (c == '\r' && peek(1) == '\n')) {
      mark(TokenType::kUnterminatedQuote, 1);
      frames_.pop_back();
      return;
    }
    template_text([](char next) { return next == '"' || next == '\n'; });
    if (at_ == text_.size()) {
      mark(TokenType::kUnterminatedQuote, 0);
      frames_.clear();
      frames_.push_back(Frame{Frame::Kind::kNormal, 0, {}});
    }
  }

  void heredoc() {
    bool new_line = tokens_.back().type == TokenType::kOpenHeredoc || text_[at_ - 1] == '\n';
    std::size_t end = new_line ? text_.find('\n', at_) : std::string_view::npos;
    if (end != std::string_view::npos && trimmed(text_.substr(at_, end - at_)) == frames_.back().marker) {
      emit(TokenType::kCloseHeredoc, end - at_ - (text_[end - 1] == '\r' ? 1 : 0));
      frames_.pop_back();
      return;
    }
    template_text([](char) { return false; });
    if (at_ == text_.size() && frames_.back().kind == Frame::Kind::kHeredoc) {
      mark(TokenType::kUnterminatedHeredoc, 0);
    }
  }

  std::string_view text_;
  std::size_t at_ = 0;
  std::vector<Frame> frames_;
  std::vector<Token> tokens_;
};

}  // namespace

bool is_identifier(std::string_view text) {
  if (text.empty()) return false;
  std::size_t at = 0;
  if (!starts_identifier(decode(text, at))) return false;
  while (at < text.size()) {
    if (!continues_identifier(decode(text, at))) return false;
  }
  return true;
}

std::vector<Token> scan(const SourceFile& file, ScanMode mode) {
  return Scanner(file.text, mode).run();
}

std::optional<int32_t> invisible_character(std::string_view text) {
  if (text.empty()) return std::nullopt;
  std::size_t end = 0;
  const int32_t c = decode(text, end);
  if (c < 0 || (u_isUWhiteSpace(c) == 0 && u_iscntrl(c) == 0)) return std::nullopt;
  return c;
}

}  // namespace terrace::hcl
