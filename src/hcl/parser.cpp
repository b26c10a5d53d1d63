#include "hcl/parser.h"

#include <fmt/format.h>

#include "hcl/parsing.h"
#include "hcl/source.h"

namespace terrace::hcl {

ExpressionPtr Parser::whole_expression() {
  skip_newlines();
  NewlineScope ignore(*this, true);
  ExpressionPtr expression = parse_expression();
  if (!failed_ && peek().type != T::kEnd) {
    error("Extra characters after expression",
          "An expression was successfully parsed, but extra characters were found after it.", range_of(peek()));
  }
  return failed_ ? nullptr : std::move(expression);
}

ExpressionPtr Parser::whole_template() {
  Token first = tokens_.front();
  ExpressionPtr expression = parse_template_until(T::kEnd, range_of(first), false);
  return failed_ ? nullptr : std::move(expression);
}

void Parser::error(std::string summary, std::string detail, SourceRange subject, SourceRange context) {
  if (!failed_) diagnostics_.error(std::move(summary), std::move(detail), subject, context);
  failed_ = true;
}

void Parser::too_deep(const SourceRange& subject) {
  error("Nesting too deep",
        fmt::format("Blocks and expressions may be nested at most {} levels deep.", kDeepestNesting), subject);
}

bool Parser::invalid_token(const Token& token) {
  std::string_view text = view_of(token);
  switch (token.type) {
    case T::kInvalid:
      if (text == "'") {
        error("Invalid character", "Single quotes are not valid. Use double quotes (\") to enclose strings.",
              range_of(token));
      } else if (text == "`") {
        error("Invalid character",
              "The \"`\" character is not valid. To create a multi-line string, use the \"heredoc\" syntax, like "
              "\"<<EOT\".",
              range_of(token));
      } else if (text == ";") {
        error("Invalid character",
              "The \";\" character is not valid. Use newlines to separate arguments and blocks, and commas to "
              "separate items in "
              "collection values.",
              range_of(token));
      } else if (text == "&" || text == "|" || text == "~" || text == "^") {
        std::string hint = text == "&"   ? " Did you mean boolean AND (\"&&\")?"
                           : text == "|" ? " Did you mean boolean OR (\"||\")?"
                           : text == "~" ? " Did you mean boolean NOT (\"!\")?"
                                         : "";
        error("Unsupported operator", "Bitwise operators are not supported." + hint, range_of(token));
      } else if (text == "\u201c" || text == "\u201d" || text == "\u2018" || text == "\u2019") {
        error("Invalid character",
              "\"Curly quotes\" are not valid here. These can sometimes be inadvertently introduced when sharing code "
              "via documents or discussion forums. It might help to replace the character with a \"straight quote\".",
              range_of(token));
      } else if (text == "/*") {
        error("Unterminated comment", "There is no \"*/\" that ends this comment before the end of the file.",
              range_of(token));
      } else if (const std::optional<int32_t> code = invisible_character(text)) {
        error("Invalid character",
              fmt::format("This line contains U+{:04X}, {}. Replace it with an ordinary space, or delete it.", *code,
                          *code == 0xA0 ? "a non-breaking space" : "an invisible character"),
              range_of(token));
      } else {
        error("Invalid character", "This character is not used within the language.", range_of(token));
      }
      return true;
    case T::kUnterminatedQuote:
      unterminated_quote(token);
      return true;
    default:
      return false;
  }
}

void Parser::unterminated_quote(const Token& token) {
  if (token.start < file_.text.size()) {
    error("Invalid multi-line string",
          "Quoted strings may not be split over multiple lines. To produce a multi-line string, either use the \\n "
          "escape to "
          "represent a newline character or use the \"heredoc\" multi-line template syntax.",
          range_of(token));
  } else {
    error("Unterminated template string", "No closing marker was found for the string.", range_of(token));
  }
}

void Parser::recover_line() {
  NewlineScope keep(*this, false);
  int open = 0;
  while (true) {
    const Token& token = tokens_[at_];
    switch (token.type) {
      case T::kEnd:
        return;
      case T::kNewline:
        if (open <= 0) return;
        break;
      case T::kOpenBrace:
      case T::kOpenBracket:
      case T::kOpenParen:
      case T::kTemplateInterp:
      case T::kTemplateControl:
        ++open;
        break;
      case T::kCloseBrace:
      case T::kCloseBracket:
      case T::kCloseParen:
      case T::kTemplateEnd:
        if (open == 0 && token.type == T::kCloseBrace) return;
        --open;
        break;
      default:
        break;
    }
    ++at_;
  }
}

void Parser::skip_block() {
  for (int open = 1; open > 0 && tokens_[at_].type != T::kEnd; ++at_) {
    if (tokens_[at_].type == T::kOpenBrace) ++open;
    if (tokens_[at_].type == T::kCloseBrace) --open;
  }
}

Checked<File> parse_file(SourceFilePtr source) {
  Checked<File> result;
  if (is_readable(*source, result.diagnostics) && has_usable_line_ends(*source, result.diagnostics)) {
    Parser parser(*source, scan(*source, ScanMode::kNormal));
    result.value.body = parser.file_body();
    result.diagnostics = parser.take_diagnostics();
  } else {
    result.value.body = std::make_unique<NativeBody>();
  }
  result.value.source = std::move(source);
  return result;
}

Checked<ExpressionPtr> parse_expression(const SourceFile& source) {
  if (Diagnostics problem; !is_readable(source, problem)) return {nullptr, std::move(problem)};
  Parser parser(source, scan(source, ScanMode::kNormal));
  ExpressionPtr expression = parser.whole_expression();
  return {std::move(expression), parser.take_diagnostics()};
}

Checked<ExpressionPtr> parse_template(const SourceFile& source) {
  if (Diagnostics problem; !is_readable(source, problem)) return {nullptr, std::move(problem)};
  Parser parser(source, scan(source, ScanMode::kTemplate));
  ExpressionPtr expression = parser.whole_template();
  return {std::move(expression), parser.take_diagnostics()};
}

Checked<ExpressionPtr> parse_template_text(std::string text, const SourceRange& place) {
  SourceFile piece{place.file != nullptr ? place.file->path : std::string(), std::move(text)};
  Parser parser(piece, scan(piece, ScanMode::kTemplate), place);
  ExpressionPtr expression = parser.whole_template();
  return {std::move(expression), parser.take_diagnostics()};
}

Checked<ExpressionPtr> parse_expression_text(std::string text, const SourceRange& place) {
  SourceFile piece{place.file->path, std::move(text)};
  Parser parser(piece, scan(piece, ScanMode::kNormal), place);
  ExpressionPtr expression = parser.whole_expression();
  return {std::move(expression), parser.take_diagnostics()};
}

}  // namespace terrace::hcl
