// What the values of an argument must be: words of its row in a table. A rule holds as soon as what it speaks of is
// known; null is no value.
//   one_of=a|b      one of these
//   step=60         or a multiple of this
//   range=0|7..30   a number, or a text that is one, in these bounds, or one of those before them
//   length=1..255   so many characters; of bounds either may be left out
//   items=1..5      so many elements of a list or set
//   is=FORM         a form of forms.cpp: arn, json, name ...; with bars between several, one of them
//   conflicts=a|b   not together with any of these
//   with=a|b        only together with all of these
//   one_with=a|b    exactly one of this and these
//   any_with=a|b    at least one of this and these
// Those of a list or set hold for each element.
#pragma once

#include <functional>
#include <limits>
#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json.hpp>

#include "diag/diagnostic.h"
#include "lang/value.h"

namespace terrace::aws {

struct Row;

struct Bounds {
  double least = -std::numeric_limits<double>::infinity();
  double most = std::numeric_limits<double>::infinity();
  bool has(double value) const { return value >= least && value <= most; }
  bool is_set() const { return *this != Bounds(); }
  bool operator==(const Bounds&) const = default;
};

struct Rules {
  Bounds range, length, items;
  std::vector<double> others;  // numbers outside `range` that are also valid
  int step = 0;
  std::vector<std::string> forms, conflicts, with, one_with, any_with;
};

// A rule that the table's keywords cannot express. `problem` receives the resource, or each object of `block`, and
// returns an error sentence or "". It runs once the arguments in `needs` are known. For a block, that means its
// presence; with a star, its whole content.
struct Check {
  const char* block;  // "" for the resource
  std::string needs;  // "type stickiness*"
  std::function<std::string(const nlohmann::json& object)> problem;
};

// Parses a keyword such as "range=1..10". Returns false if it is not a rule or has no effect.
bool read_rule(std::string_view word, Rules& rules);

// Validates a configuration against the rules of its table. The errors do not show marked values.
Diagnostics broken_rules(const std::vector<Row>& rows, const std::vector<Check>& checks, const lang::Value& config);

}  // namespace terrace::aws
