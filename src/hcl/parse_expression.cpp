// Operators by precedence, and the attribute, index and splat steps behind a term.
#include <algorithm>

#include <fmt/format.h>

#include "hcl/parsing.h"

namespace terrace::hcl {

namespace {

int level_of(TokenType type, Operator& operation) {
  switch (type) {
    case T::kOr:
      operation = Operator::kOr;
      return 0;
    case T::kAnd:
      operation = Operator::kAnd;
      return 1;
    case T::kEqualOp:
      operation = Operator::kEqual;
      return 2;
    case T::kNotEqual:
      operation = Operator::kNotEqual;
      return 2;
    case T::kGreater:
      operation = Operator::kGreater;
      return 3;
    case T::kGreaterEqual:
      operation = Operator::kGreaterOrEqual;
      return 3;
    case T::kLess:
      operation = Operator::kLess;
      return 3;
    case T::kLessEqual:
      operation = Operator::kLessOrEqual;
      return 3;
    case T::kPlus:
      operation = Operator::kAdd;
      return 4;
    case T::kMinus:
      operation = Operator::kSubtract;
      return 4;
    case T::kStar:
      operation = Operator::kMultiply;
      return 5;
    case T::kSlash:
      operation = Operator::kDivide;
      return 5;
    case T::kPercent:
      operation = Operator::kModulo;
      return 5;
    default:
      return -1;
  }
}

ExpressionPtr with_step(ExpressionPtr from, TraversalStep step) {
  if (from->kind == ExpressionKind::kScopeTraversal) {
    auto* scope = const_cast<ScopeTraversal*>(static_cast<const ScopeTraversal*>(from.get()));
    scope->range = between(scope->range, step.range);
    scope->traversal.steps.push_back(std::move(step));
    return from;
  }
  SourceRange place = between(from->range, step.range);
  if (from->kind == ExpressionKind::kRelativeTraversal) {
    auto* relative = const_cast<RelativeTraversal*>(static_cast<const RelativeTraversal*>(from.get()));
    relative->steps.push_back(std::move(step));
    relative->range = place;
    return from;
  }
  std::vector<TraversalStep> steps;
  steps.push_back(std::move(step));
  return std::make_unique<RelativeTraversal>(place, std::move(from), std::move(steps));
}

}  // namespace

ExpressionPtr Parser::parse_expression() {
  Depth depth(*this);
  if (depth_ > kDeepestNesting) {
    too_deep(range_of(peek()));
    return nullptr;
  }
  return parse_conditional();
}

ExpressionPtr Parser::parse_conditional() {
  ExpressionPtr condition = parse_binary(0);
  if (failed_ || peek().type != T::kQuestion) return condition;
  next();
  ExpressionPtr if_true = parse_expression();
  if (failed_) return nullptr;
  const Token& colon = peek();
  if (colon.type != T::kColon) {
    if (!invalid_token(colon)) {
      error("Missing false expression in conditional",
            "The conditional operator (...?...:...) requires a false expression, delimited by a colon.",
            range_of(colon), between(condition->range, range_of(colon)));
    }
    return nullptr;
  }
  next();
  ExpressionPtr if_false = parse_expression();
  if (failed_) return nullptr;
  SourceRange place = between(condition->range, if_false->range);
  return std::make_unique<Conditional>(place, std::move(condition), std::move(if_true), std::move(if_false));
}

ExpressionPtr Parser::parse_binary(int lowest) {
  Chain chain(*this);
  ExpressionPtr left = parse_unary();
  while (!failed_) {
    Operator operation = Operator::kOr;
    int level = level_of(peek().type, operation);
    if (level < lowest) break;
    if (!chain.link()) return nullptr;
    next();
    ExpressionPtr right = parse_binary(level + 1);
    if (failed_) return nullptr;
    SourceRange place = between(left->range, right->range);
    left = std::make_unique<Binary>(place, operation, std::move(left), std::move(right));
  }
  return failed_ ? nullptr : std::move(left);
}

ExpressionPtr Parser::parse_unary() {
  const Token& token = peek();
  if (token.type != T::kMinus && token.type != T::kBang) return parse_postfix();
  Token sign = next();
  Depth depth(*this);
  if (depth_ > kDeepestNesting) {
    too_deep(range_of(sign));
    return nullptr;
  }
  ExpressionPtr operand = parse_unary();
  if (failed_) return nullptr;
  SourceRange place = between(range_of(sign), operand->range);
  return std::make_unique<Unary>(place, sign.type == T::kMinus ? Operator::kNegate : Operator::kNot,
                                 std::move(operand));
}

ExpressionPtr Parser::parse_postfix() {
  Chain chain(*this);
  ExpressionPtr expression = parse_term();
  if (failed_) return nullptr;
  return parse_traversals(std::move(expression), false, &chain);
}

ExpressionPtr Parser::parse_traversals(ExpressionPtr from, bool attributes_only, Chain* chain) {
  while (!failed_) {
    const Token& token = peek();
    if (token.type == T::kDot) {
      from = parse_dot(std::move(from), attributes_only);
    } else if (token.type == T::kOpenBracket && !attributes_only) {
      from = parse_bracket(std::move(from));
    } else {
      break;
    }
    bool nested = from && (from->kind == ExpressionKind::kIndex || from->kind == ExpressionKind::kSplat);
    if (nested && chain != nullptr && !chain->link()) return nullptr;
  }
  return failed_ ? nullptr : std::move(from);
}

ExpressionPtr Parser::parse_dot(ExpressionPtr from, bool in_attribute_splat) {
  SourceRange dot = range_of(next());
  const Token& token = peek();
  switch (token.type) {
    case T::kIdentifier: {
      Token name = next();
      return with_step(std::move(from), {TraversalStep::Kind::kAttribute, text_of(name), between(dot, range_of(name))});
    }
    case T::kNumber: {
      Token number = next();
      std::string text = text_of(number);
      if (!std::all_of(text.begin(), text.end(), [](char c) { return c >= '0' && c <= '9'; })) {
        std::size_t point = text.find('.');
        error("Invalid legacy index syntax",
              point == std::string::npos
                  ? "An index after a dot must be a whole number. Use the proper index syntax instead, like [0]."
                  : fmt::format("When using the legacy index syntax, chaining two indexes together is not permitted. "
                                "Use the proper index syntax{} instead, like [{}][{}].",
                                in_attribute_splat ? " with a full splat expression [*]" : "", text.substr(0, point),
                                text.substr(point + 1)),
              range_of(number));
        return nullptr;
      }
      return with_step(std::move(from), {TraversalStep::Kind::kNumberKey, text, between(dot, range_of(number))});
    }
    case T::kStar: {
      SourceRange marker = range_of(next());
      if (in_attribute_splat) {
        error("Nested splat expression not allowed",
              "A splat expression (*) cannot be used inside another attribute-only splat expression.", marker,
              between(from->range, marker));
        return nullptr;
      }
      auto symbol = std::make_unique<AnonymousSymbol>(marker);
      const AnonymousSymbol* item = symbol.get();
      ExpressionPtr each = parse_traversals(std::move(symbol), true);
      if (failed_) return nullptr;
      SourceRange place = between(from->range, each->range);
      return std::make_unique<Splat>(place, std::move(from), std::move(each), item, between(dot, marker));
    }
    default:
      if (!invalid_token(token)) {
        error("Invalid attribute name", "An attribute name is required after a dot.", range_of(token),
              between(from->range, range_of(token)));
      }
      return nullptr;
  }
}

ExpressionPtr Parser::parse_bracket(ExpressionPtr from) {
  SourceRange open = range_of(next());
  bool outer = skip_newlines_;
  NewlineScope skip(*this, true);
  if (peek().type == T::kStar) {
    next();
    if (peek().type != T::kCloseBracket) {
      if (!invalid_token(peek())) {
        error("Missing close bracket on splat index",
              "The star for a full splat operator must be immediately followed by a closing bracket (\"]\").",
              range_of(peek()), between(open, range_of(peek())));
      }
      return nullptr;
    }
    SourceRange marker = between(open, range_of(next()));
    auto symbol = std::make_unique<AnonymousSymbol>(marker);
    const AnonymousSymbol* item = symbol.get();
    ExpressionPtr each;
    Depth depth(*this);
    if (depth_ > kDeepestNesting) {
      too_deep(marker);
      return nullptr;
    }
    {
      NewlineScope restore(*this, outer);
      Chain chain(*this);
      each = parse_traversals(std::move(symbol), false, &chain);
    }
    if (failed_) return nullptr;
    SourceRange place = between(from->range, each->range);
    return std::make_unique<Splat>(place, std::move(from), std::move(each), item, marker);
  }
  ExpressionPtr key = parse_expression();
  if (failed_) return nullptr;
  const Token& close = peek();
  if (close.type != T::kCloseBracket) {
    if (!invalid_token(close)) {
      error("Missing close bracket on index", "The index operator must end with a closing bracket (\"]\").",
            range_of(close), between(open, range_of(close)));
    }
    return nullptr;
  }
  SourceRange step = between(open, range_of(next()));
  if (const std::string* text = as_literal_string(*key)) {
    return with_step(std::move(from), {TraversalStep::Kind::kStringKey, *text, step});
  }
  if (key->kind == ExpressionKind::kLiteral) {
    const auto& literal = static_cast<const Literal&>(*key);
    if (literal.literal == Literal::Kind::kNumber) {
      return with_step(std::move(from), {TraversalStep::Kind::kNumberKey, literal.text, step});
    }
  }
  SourceRange place = between(from->range, step);
  return std::make_unique<Index>(place, std::move(from), std::move(key));
}

}  // namespace terrace::hcl
