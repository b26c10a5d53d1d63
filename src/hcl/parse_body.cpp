// Bodies of native syntax: attributes and blocks, and where each ends.
#include <fmt/format.h>

#include "diag/location.h"
#include "hcl/parsing.h"

namespace terrace::hcl {

std::unique_ptr<NativeBody> Parser::parse_body(TokenType end) {
  auto body = std::make_unique<NativeBody>();
  std::unordered_map<std::string, SourceRange> names;
  NewlineScope keep(*this, false);
  Depth depth(*this);
  bool one_line = end == T::kCloseBrace;  // until a line break follows the opening brace
  while (true) {
    const Token& token = peek();
    if (token.type == T::kNewline) {
      one_line = false;
      next();
      continue;
    }
    if (token.type == end || token.type == T::kEnd) break;
    failed_ = false;
    parse_item(*body, names, one_line);
    if (failed_) {
      recover_line();
      const Token& stuck = peek();
      if (stuck.type == T::kCloseBrace && end != T::kCloseBrace) next();
    }
  }
  body->end_range = range_of(peek());
  body->attributes.shrink_to_fit();
  body->blocks.shrink_to_fit();
  failed_ = false;
  return body;
}

void Parser::parse_item(NativeBody& body, std::unordered_map<std::string, SourceRange>& names, bool one_line) {
  Token token = next();
  if (invalid_token(token)) return;
  if (token.type != T::kIdentifier) {
    if (token.type == T::kOpenQuote && !one_line) {
      error("Invalid argument name", "Argument names must not be quoted.", range_of(token));
    } else if (diagnostics_.has_errors()) {
      failed_ = true;  // most likely what is left of the construct that is wrong
    } else {
      error("Argument or block definition required", "An argument or block definition is required here.",
            range_of(token));
    }
    return;
  }
  const Token& after = peek();
  switch (after.type) {
    case T::kAssign:
      parse_attribute(body, names, token);
      return;
    case T::kOpenQuote:
    case T::kOpenBrace:
    case T::kIdentifier:
      parse_block(body, token);
      return;
    default:
      if (!invalid_token(after)) {
        error("Argument or block definition required",
              "An argument or block definition is required here. To set an argument, use the equals sign \"=\" to "
              "introduce the "
              "argument value.",
              range_of(token));
      }
  }
}

bool Parser::parse_attribute(NativeBody& body, std::unordered_map<std::string, SourceRange>& names, const Token& name,
                             bool one_line) {
  next();  // =
  ExpressionPtr expression = parse_expression();
  if (failed_) return false;
  NativeAttribute attribute;
  attribute.attribute.name = text_of(name);
  attribute.attribute.name_range = range_of(name);
  attribute.attribute.range = between(range_of(name), expression->range);
  attribute.attribute.expression = expression.get();
  if (!one_line) {
    const Token& end = peek();
    if (end.type != T::kNewline && end.type != T::kEnd) {
      if (!invalid_token(end)) {
        if (end.type == T::kComma) {
          error("Unexpected comma after argument",
                "Argument definitions must be separated by newlines, not commas. An argument definition must end "
                "with a newline.",
                range_of(end), between(range_of(name), range_of(end)));
        }
        error("Missing newline after argument", "An argument definition must end with a newline.", range_of(end),
              between(range_of(name), range_of(end)));
      }
      return false;
    }
  }
  auto [before, is_new] = names.emplace(attribute.attribute.name, attribute.attribute.name_range);
  if (!is_new) {
    const SourceRange& first = before->second;
    diagnostics_.error("Attribute redefined",
                       fmt::format("The argument \"{}\" was already set at {}. Each argument may be set only once.",
                                   attribute.attribute.name, file_and_range(first)),
                       attribute.attribute.name_range);
    return true;
  }
  attribute.expression = std::move(expression);
  body.attributes.push_back(std::move(attribute));
  return true;
}

void Parser::parse_block(NativeBody& body, const Token& type) {
  NativeBlock block;
  block.block.type = text_of(type);
  block.block.type_range = range_of(type);
  SourceRange definition = range_of(type);
  if (peek().type != T::kOpenBrace) {
    block.block.labels.reserve(2);
    block.block.label_ranges.reserve(2);
  }
  while (true) {
    Token token = next();
    if (token.type == T::kIdentifier) {
      block.block.labels.push_back(text_of(token));
      block.block.label_ranges.push_back(range_of(token));
      definition = between(definition, range_of(token));
    } else if (token.type == T::kOpenQuote) {
      SourceRange place = range_of(token);
      std::string label = literal_string(token, place);
      if (failed_) return;
      block.block.labels.push_back(std::move(label));
      block.block.label_ranges.push_back(place);
      definition = between(definition, place);
    } else if (token.type == T::kOpenBrace) {
      break;
    } else {
      if (invalid_token(token)) return;
      if (token.type == T::kAssign) {
        error("Invalid block definition",
              "The equals sign \"=\" indicates an argument definition, and must not be used when defining a block.",
              range_of(token), between(definition, range_of(token)));
      } else if (token.type == T::kNewline || token.type == T::kEnd) {
        error("Invalid block definition",
              "A block definition must have block content delimited by \"{\" and \"}\", starting on the same line as "
              "the block header.",
              range_of(token), between(definition, range_of(token)));
        if (token.type == T::kNewline && at_ > 0) at_ = last_;
      } else {
        error("Invalid block definition",
              "Either a quoted string block label or an opening brace (\"{\") is expected here.", range_of(token),
              between(definition, range_of(token)));
      }
      return;
    }
  }
  block.block.definition_range = definition;
  if (depth_ > kDeepestNesting) {
    too_deep(definition);
    return;
  }
  SourceRange open = range_of(tokens_[last_]);
  if (peek().type == T::kIdentifier) {
    block.body = one_line_body(open);
  } else if (peek().type == T::kCloseBrace) {
    block.body = std::make_unique<NativeBody>();
  } else {
    block.body = parse_body(T::kCloseBrace);
  }
  if (failed_) return;
  const Token& close = peek();
  if (close.type != T::kCloseBrace) {
    error("Unclosed configuration block",
          "There is no closing brace for this block before the end of the file. This may be caused by incorrect "
          "brace nesting "
          "elsewhere in this file.",
          open, between(definition, open));
    return;
  }
  if (!block.body->open_range.valid()) block.body->open_range = open;
  block.body->end_range = range_of(close);
  next();
  // A block that is closed on the line of the one around it ends that line, too.
  const Token& end = peek();
  if (end.type != T::kNewline && end.type != T::kEnd) {
    if (!invalid_token(end)) {
      error("Missing newline after block definition", "A block definition must end with a newline.", range_of(end),
            between(definition, range_of(end)));
    }
  }
  block.block.body = block.body.get();
  body.blocks.push_back(std::move(block));
}

std::unique_ptr<NativeBody> Parser::one_line_body(const SourceRange& open) {
  auto body = std::make_unique<NativeBody>();
  NewlineScope keep(*this, false);
  Token name = next();
  // What is missing here would stand before the one argument.
  body->open_range = range_at(name.start, name.start + 1);
  if (peek().type != T::kAssign) {
    TokenType after = peek().type;
    if (after == T::kOpenQuote || after == T::kOpenBrace || after == T::kIdentifier) {
      error("Argument definition required",
            fmt::format("A single-line block definition can contain only a single argument. If you meant to define "
                        "argument \"{}\", use an equals sign to assign it a value. To define a nested block, place it "
                        "on a line of its own within its parent block.",
                        text_of(name)),
            between(range_of(name), range_of(peek())), between(open, range_of(peek())));
    } else if (!invalid_token(peek())) {
      error("Argument or block definition required",
            "An argument or block definition is required here. To set an argument, use the equals sign \"=\" to "
            "introduce the argument value.",
            range_of(name));
    }
    return body;
  }
  std::unordered_map<std::string, SourceRange> names;
  if (!parse_attribute(*body, names, name, true)) return body;
  const Token& end = peek();
  if (end.type == T::kCloseBrace) return body;
  if (end.type == T::kComma) {
    error("Invalid single-argument block definition",
          "Single-line block syntax can include only one argument definition. To define multiple arguments, use the "
          "multi-line "
          "block syntax with one argument definition per line.",
          range_of(end), between(open, range_of(end)));
  } else if (end.type == T::kNewline) {
    error("Invalid single-argument block definition",
          "An argument definition on the same line as its containing block creates a single-line block definition, "
          "which must also "
          "be closed on the same line. Place the block's closing brace immediately after the argument definition.",
          range_of(end), between(open, range_of(end)));
    skip_block();
  } else if (!invalid_token(end)) {
    error("Invalid single-argument block definition",
          "A single-line block definition must end with a closing brace immediately after its single argument "
          "definition.",
          range_of(end), between(open, range_of(end)));
  }
  return body;
}

}  // namespace terrace::hcl
