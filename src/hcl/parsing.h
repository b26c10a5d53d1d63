// The parser of native syntax is one class over a file's tokens: parser.cpp has its entries and the errors of tokens,
// each parse_*.cpp one part of the grammar. Internal to src/hcl.
#pragma once

#include <algorithm>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "diag/diagnostic.h"
#include "hcl/ast.h"
#include "hcl/native_body.h"
#include "hcl/scanner.h"
#include "hcl/template_parts.h"

namespace terrace::hcl {

using T = TokenType;

class Parser {
 public:
  // With `place` every range is that one: the text is a piece of another file, with escapes of its own.
  Parser(const SourceFile& file, std::vector<Token> tokens, SourceRange place = {})
      : file_(file), tokens_(std::move(tokens)), place_(place) {}

  Diagnostics take_diagnostics() { return std::move(diagnostics_); }
  std::unique_ptr<NativeBody> file_body() { return parse_body(T::kEnd); }
  ExpressionPtr whole_expression();
  ExpressionPtr whole_template();

 private:
  static constexpr int kDeepestNesting = 1000;

  // Whether newlines are skipped: inside parentheses and brackets they are.
  class NewlineScope {
   public:
    NewlineScope(Parser& parser, bool skip) : parser_(parser), before_(parser.skip_newlines_) {
      parser.skip_newlines_ = skip;
    }
    ~NewlineScope() { parser_.skip_newlines_ = before_; }

   private:
    Parser& parser_;
    bool before_;
  };

  class Depth {
   public:
    explicit Depth(Parser& parser) : parser_(parser) {
      ++parser_.depth_;
      parser_.deepest_ = std::max(parser_.deepest_, parser_.depth_);
    }
    ~Depth() { --parser_.depth_; }

   private:
    Parser& parser_;
  };

  // An expression that grows around what was read before: each link makes that one deeper.
  class Chain {
   public:
    explicit Chain(Parser& parser) : parser_(parser), outside_(parser.deepest_) { parser_.deepest_ = parser_.depth_; }
    ~Chain() { parser_.deepest_ = std::max(parser_.deepest_, outside_); }
    bool link() {
      if (++parser_.deepest_ > kDeepestNesting) parser_.too_deep(parser_.range_of(parser_.peek()));
      return !parser_.failed_;
    }

   private:
    Parser& parser_;
    int outside_;
  };

  // tokens
  std::size_t next_index(std::size_t from) const {
    while (tokens_[from].type == T::kComment || (skip_newlines_ && tokens_[from].type == T::kNewline)) ++from;
    return from;
  }
  const Token& peek() const { return tokens_[next_index(at_)]; }
  const Token& peek_second() const { return tokens_[next_index(std::min(next_index(at_) + 1, tokens_.size() - 1))]; }
  Token next() {
    std::size_t index = next_index(at_);
    at_ = std::min(index + 1, tokens_.size() - 1);
    last_ = index;
    return tokens_[index];
  }
  void skip_newlines() {
    while (tokens_[next_index(at_)].type == T::kNewline) next();
  }
  std::string text_of(const Token& token) const { return file_.text.substr(token.start, token.end - token.start); }
  std::string_view view_of(const Token& token) const {
    return std::string_view(file_.text).substr(token.start, token.end - token.start);
  }
  SourceRange range_at(uint32_t from, uint32_t to) const {
    return place_.valid() ? place_ : SourceRange{&file_, from, to};
  }
  SourceRange range_of(const Token& token) const { return range_at(token.start, token.end); }
  bool keyword(const Token& token, std::string_view word) const {
    return token.type == T::kIdentifier && view_of(token) == word;
  }

  // errors: the first one of a construct counts, and parsing goes on after it
  [[gnu::cold]] void error(std::string summary, std::string detail, SourceRange subject, SourceRange context = {});
  void too_deep(const SourceRange& subject);
  // A token that can't be anywhere has an error of its own. True when `token` is one.
  bool invalid_token(const Token& token);
  void unterminated_quote(const Token& token);
  // Skips to the end of the line, over whole brackets, so that one error does not bring others.
  void recover_line();
  // Skips to behind the brace that closes the block whose content the parser is at.
  void skip_block();

  // bodies
  std::unique_ptr<NativeBody> parse_body(TokenType end);
  void parse_item(NativeBody& body, std::unordered_map<std::string, SourceRange>& names, bool one_line);
  bool parse_attribute(NativeBody& body, std::unordered_map<std::string, SourceRange>& names, const Token& name,
                       bool one_line = false);
  void parse_block(NativeBody& body, const Token& type);
  // { name = value } on one line.
  std::unique_ptr<NativeBody> one_line_body(const SourceRange& open);

  // expressions, by precedence
  ExpressionPtr parse_expression();
  ExpressionPtr parse_conditional();
  ExpressionPtr parse_binary(int lowest);
  ExpressionPtr parse_unary();
  ExpressionPtr parse_postfix();
  // Steps after a term. Inside an attribute-only splat the steps end where an index would begin.
  ExpressionPtr parse_traversals(ExpressionPtr from, bool attributes_only, Chain* chain = nullptr);
  ExpressionPtr parse_dot(ExpressionPtr from, bool in_attribute_splat);
  ExpressionPtr parse_bracket(ExpressionPtr from);

  // terms
  ExpressionPtr parse_term();
  ExpressionPtr parse_parentheses();
  ExpressionPtr parse_name();
  ExpressionPtr parse_call(const Token& name, std::string text);
  ExpressionPtr parse_tuple();
  // {for ...} is a for expression; { for = 1 } is an object with an attribute of that name.
  ExpressionPtr parse_object();
  void unterminated_object(const SourceRange& open);
  ExpressionPtr parse_object_key();
  ExpressionPtr parse_for(const SourceRange& open, TokenType closing);

  // templates
  // A quoted string without any template sequence, after its opening quote; `place` grows to the whole of it.
  std::string literal_string(const Token& open, SourceRange& place);
  // Inside templates nothing is skipped.
  Token next_raw() {
    last_ = at_;
    at_ = std::min(at_ + 1, tokens_.size() - 1);
    return tokens_[last_];
  }
  std::string unescape(std::string_view text, uint32_t start, bool quoted);
  ExpressionPtr parse_template_until(TokenType close, const SourceRange& open, bool flush);
  // What stands between ${ or %{ and its closing brace.
  void parse_sequence(const Token& open, std::vector<TemplatePart>& parts);
  void parse_directive(TemplatePart& part);

  const SourceFile& file_;
  std::vector<Token> tokens_;
  SourceRange place_;
  std::size_t at_ = 0;
  std::size_t last_ = 0;
  bool skip_newlines_ = false;
  bool failed_ = false;
  int depth_ = 0;
  int deepest_ = 0;  // of the tree being built: chains such as a + b + c nest without recursion
  Diagnostics diagnostics_;
};

}  // namespace terrace::hcl
