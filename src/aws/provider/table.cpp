#include "aws/provider/table.h"

#include <algorithm>
#include <cassert>
#include <cmath>
#include <map>

#include <fmt/format.h>

#include "aws/provider/advice.h"
#include "aws/provider/table_groups.h"
#include "aws/provider/unset.h"
#include "aws/provider/values.h"
#include "aws/to_error.h"
#include "base/duration.h"
#include "base/json_fields.h"
#include "base/text.h"
#include "hcl/parser.h"
#include "lang/type_constraint.h"

namespace terrace::aws {

namespace {

std::vector<std::string_view> words_of(std::string_view line) {
  std::vector<std::string_view> words;
  int brackets = 0;
  bool quoted = false;
  std::size_t start = std::string_view::npos;
  for (std::size_t i = 0; i <= line.size(); ++i) {
    char c = i < line.size() ? line[i] : ' ';
    if (c == '"') quoted = !quoted;
    if (c == '(' || c == '[' || (c == '{' && start != std::string_view::npos)) ++brackets;
    if (c == ')' || c == ']' || (c == '}' && brackets > 0)) --brackets;
    if (c == ' ' && brackets == 0 && !quoted) {
      if (start != std::string_view::npos) words.push_back(line.substr(start, i - start));
      start = std::string_view::npos;
    } else if (start == std::string_view::npos) {
      start = i;
    }
  }
  return words;
}

Json zero_of(const Row& row) {
  if (row.type == "string") return "";
  if (row.type == "bool") return false;
  if (row.type == "number") return 0;
  if (row.type.starts_with("map(")) return Json::object();
  if (row.type.starts_with("list(") || row.type.starts_with("set(")) return Json::array();
  return nullptr;
}

class TableReader {
 public:
  using Groups = std::map<std::string_view, std::string_view>;  // their lines by name

  TableReader(std::string_view text, Groups known) : groups(std::move(known)), text_(text) {}

  std::vector<Row> rows(bool nested) {
    std::vector<Row> found;
    while (at_ < text_.size() && problem.empty()) {
      std::vector<std::string_view> words = words_of(next());
      if (words.empty()) continue;
      if (words[0] == "}") {
        if (!nested) problem = "unmatched closing brace";
        return found;
      }
      if (words[0] == "group" && words.back() == "{") {
        define(words[1]);
        continue;
      }
      if (words[0] == "include" && words.size() == 2) {
        include(words[1], found);
        continue;
      }
      if (words[0] == "rules" && words.back() == "{") {
        members(words, found);
        continue;
      }
      found.push_back(words[0] == "block" ? block(words) : words[0] == "timeouts" ? timeouts(words) : attribute(words));
    }
    if (nested && problem.empty()) problem = "a closing brace is missing";
    return found;
  }

  std::string problem;
  Groups groups;

 private:
  void define(std::string_view name) {
    const std::size_t begin = at_;
    for (int depth = 1; depth > 0;) {
      if (at_ >= text_.size()) {
        problem = "a closing brace is missing";
        return;
      }
      groups[name] = text_.substr(begin, at_ - begin);
      const std::string_view line = trim(next());
      depth += line.ends_with(" {") ? 1 : line == "}" ? -1 : 0;
    }
  }

  void include(std::string_view name, std::vector<Row>& found) {
    if (!groups.contains(name)) {
      problem = fmt::format("include {}: no such group", name);
      return;
    }
    TableReader reader(groups[name], groups);
    reader.groups.erase(name);  // it can't include itself
    for (Row& row : reader.rows(false)) found.push_back(std::move(row));
    problem = reader.problem;
  }

  Row block(const std::vector<std::string_view>& words) {
    Row row;
    row.is_block = true;
    if (words.size() < 4 || words.back() != "{") {
      problem = "block NAME NESTING ... { is expected";
      return row;
    }
    row.name = words[1];
    row.nesting = words[2] == "set"      ? schema::Nesting::kSet
                  : words[2] == "single" ? schema::Nesting::kSingle
                                         : schema::Nesting::kList;
    row.api = camel_case(row.name);
    for (std::size_t i = 3; i + 1 < words.size(); ++i) {
      std::string_view word = words[i];
      if (word.starts_with("min=")) {
        row.min_items = std::stoi(std::string(word.substr(4)));
      } else if (word.starts_with("max=")) {
        row.max_items = std::stoi(std::string(word.substr(4)));
      } else if (word.starts_with("api=")) {
        row.api = word.substr(4);
      } else if (word == "new") {
        row.force_new = true;
      } else if (word == "exact") {
        row.exact = true;
      } else if (word == "computed") {
        row.computed = true;
      } else {
        take_rule(row, word);
      }
    }
    row.rows = rows(true);
    return row;
  }

  Row timeouts(const std::vector<std::string_view>& words) {
    Row row;
    row.name = words[0];
    row.is_block = true;
    row.nesting = schema::Nesting::kSingle;
    row.api = "-";
    for (std::size_t i = 1; i < words.size(); ++i) {
      std::size_t equals = words[i].find('=');
      Row& entry = row.rows.emplace_back();
      entry.name = words[i].substr(0, equals);
      entry.type = "string";
      entry.optional = true;
      entry.api = "-";
      auto limit = parse_duration(std::string(words[i].substr(std::min(equals, words[i].size() - 1) + 1)));
      if (!limit) problem = fmt::format("timeouts: {} is not a valid timeout", words[i]);
      if (limit) entry.limit = *limit;
    }
    return row;
  }

  Row attribute(const std::vector<std::string_view>& words) {
    Row row;
    if (words.size() < 3) {
      problem = fmt::format("{}: NAME TYPE MODES is expected", words[0]);
      return row;
    }
    row.name = words[0];
    row.type = words[1];
    row.api = camel_case(row.name);
    for (char mode : words[2]) {
      row.required = row.required || mode == 'r';
      row.optional = row.optional || mode == 'o';
      row.computed = row.computed || mode == 'c';
    }
    bool stays_null = false, zero = false;
    for (std::size_t i = 3; i < words.size(); ++i) {
      std::string_view word = words[i];
      if (word == "new") {
        row.force_new = true;
      } else if (word == "null") {
        stays_null = true;
      } else if (word == "zero") {
        zero = true;
      } else if (word == "secret") {
        row.secret = true;
      } else if (word == "wo") {
        row.write_only = true;
      } else if (word == "policy") {
        row.policy = true;
      } else if (word == "upper") {
        row.letters = Letters::kUpper;
      } else if (word == "lower") {
        row.letters = Letters::kLower;
      } else if (word.starts_with("api=")) {
        row.api = word.substr(4);
      } else if (word.starts_with("prefix_of=")) {
        row.prefix_of = word.substr(10);
      } else if (word.starts_with("default=")) {
        row.default_value = checked_json(word.substr(8));
      } else {
        take_rule(row, word);
      }
    }
    if (!row.required && !row.optional && !row.computed) problem = fmt::format("{}: no mode", row.name);
    bool settable = row.optional && !row.computed && !row.default_value && !row.secret && !row.write_only;
    const Json nothing = zero_of(row);
    if (!nothing.is_null() && (zero || (settable && !stays_null && row.api != "-"))) row.left_out = nothing;
    return row;
  }

  // The members of an attribute's objects that have rules: NAME RULES.
  void members(const std::vector<std::string_view>& words, std::vector<Row>& found) {
    auto row = std::find_if(found.begin(), found.end(), [&](const Row& each) { return each.name == words[1]; });
    if (row == found.end()) {
      problem = fmt::format("rules {}: no such attribute is declared above", words[1]);
      return;
    }
    for (std::string_view line = next(); line.find('}') == std::string_view::npos && at_ < text_.size();
         line = next()) {
      const std::vector<std::string_view> rules = words_of(line);
      Row& member = row->rows.emplace_back();
      member.name = rules[0];
      for (std::size_t i = 1; i < rules.size(); ++i) take_rule(member, rules[i]);
    }
  }

  void take_rule(Row& row, std::string_view word) {
    if (word.starts_with("one_of=")) {
      row.one_of = split(word.substr(7), '|');
      return;
    }
    auto rules = row.rules ? std::make_shared<Rules>(*row.rules) : std::make_shared<Rules>();
    if (!read_rule(word, *rules)) problem = fmt::format("{}: unknown option {}", row.name, word);
    row.rules = std::move(rules);
  }

  std::string_view next() {
    const std::size_t end = std::min(text_.find('\n', at_), text_.size());
    const std::string_view line = text_.substr(at_, end - at_);
    at_ = end + 1;
    return line;
  }

  std::string_view text_;
  std::size_t at_ = 0;
};

lang::Type type_of(const std::string& text) {
  if (text == "string") return lang::Type::string();
  if (text == "number") return lang::Type::number();
  if (text == "bool") return lang::Type::boolean();
  auto source = std::make_shared<SourceFile>(SourceFile{"table", text});
  Checked<hcl::ExpressionPtr> expression = hcl::parse_expression(*source);
  assert(expression.value);
  Checked<lang::TypeConstraint> constraint = lang::parse_type_constraint(*expression.value);
  assert(!constraint.diagnostics.has_errors());
  return constraint.value.type;
}

bool is_empty(const Json& value) {
  return value.is_null() || (value.is_string() && value.get_ref<const std::string&>().empty()) ||
         ((value.is_array() || value.is_object()) && value.empty());
}

// A value as the shape has it: the provider keeps some booleans and numbers as strings.
Json coerced(const Json& value, const Shape& shape) {
  switch (shape.type) {
    case ShapeType::kBoolean:
      if (value.is_string()) return value == "true" || value == "1";
      return value;
    case ShapeType::kInteger:
      if (value.is_string()) return std::strtoll(value.get_ref<const std::string&>().c_str(), nullptr, 10);
      if (value.is_number_float()) return static_cast<int64_t>(value.get<double>());
      return value;
    case ShapeType::kFloat:
      if (value.is_string()) return std::strtod(value.get_ref<const std::string&>().c_str(), nullptr);
      return value;
    case ShapeType::kString:
    case ShapeType::kTimestamp:
      if (value.is_boolean()) return value.get<bool>() ? "true" : "false";
      if (value.is_number()) return json_text(value);
      return value;
    case ShapeType::kList: {
      if (value.is_object()) {
        Json tags = Json::array();
        for (const auto& [key, text] : value.items()) {
          Json tag = Json::object();
          tag["Key"] = key;
          tag["Value"] = text;
          tags.push_back(std::move(tag));
        }
        return tags;
      }
      Json list = Json::array();
      for (const Json& element : value) list.push_back(coerced(element, *shape.element.shape));
      return list;
    }
    case ShapeType::kStructure:  // of one member, which the provider has by itself
      return value.is_string() && shape.members.size() == 1 ? Json{{shape.members[0].name, value}} : value;
    default:
      return value;
  }
}

// A value of the API as the row's type has it.
Json adapted(const Row& row, const Json& value) {
  if (row.type == "string" && row.computed && !row.optional && value.is_string())
    return whole_seconds(value.get<std::string>());
  if (row.type == "string" && value.is_number_float() && value.get<double>() == std::floor(value.get<double>()))
    return std::to_string(static_cast<int64_t>(value.get<double>()));
  if (row.type == "string" && !value.is_string() && !value.is_null())
    return value.is_boolean() ? Json(value.get<bool>() ? "true" : "false") : Json(json_text(value));
  if ((row.type == "list(string)" || row.type == "set(string)") && value.is_array()) {
    Json texts = Json::array();
    for (const Json& each : value) texts.push_back(each.is_object() && each.size() == 1 ? each.front() : each);
    return texts;
  }
  if (row.type == "map(string)" && value.is_array()) {
    Json map = Json::object();
    for (const Json& tag : value) {
      if (tag.contains("Key")) map[tag["Key"].get<std::string>()] = tag.value("Value", std::string());
    }
    return map;
  }
  return value;
}

// The place of the block in `blocks` that shares the most values with the API's `object`: sets come in any order.
std::size_t most_alike(const std::vector<Row>& rows, const Json& object, const Json& blocks) {
  std::size_t best = blocks.size();
  int most = -1;
  for (std::size_t i = 0; i < blocks.size(); ++i) {
    int same = 0;
    for (const Row& row : rows) {
      auto given = object.find(row.api);
      if (row.is_block || given == object.end()) continue;
      same += blocks[i].is_object() && blocks[i].value(row.name, Json()) == adapted(row, *given) ? 1 : 0;
    }
    if (same > most) {
      most = same;
      best = i;
    }
  }
  return best;
}

}  // namespace

const Row* Row::find(std::string_view wanted) const {
  for (const Row& row : rows) {
    if (row.name == wanted) return &row;
  }
  return nullptr;
}

Result<std::vector<Row>, std::string> parse_rows(std::string_view text) {
  static const TableReader::Groups kShared = [] {
    TableReader shared(kTableGroups, {});
    shared.rows(false);
    return shared.groups;
  }();
  TableReader reader(text, kShared);
  std::vector<Row> rows = reader.rows(false);
  if (!reader.problem.empty()) return Failure<std::string>{reader.problem};
  return rows;
}

schema::Block block_of(const std::vector<Row>& rows) {
  schema::Block block;
  for (const Row& row : rows) {
    if (row.is_block) {
      schema::NestedBlock nested;
      nested.name = row.name;
      nested.nesting = row.nesting;
      nested.min_items = row.min_items;
      nested.max_items = row.max_items;
      nested.computed = row.computed;
      nested.block = block_of(row.rows);
      block.blocks.push_back(std::move(nested));
      continue;
    }
    schema::Attribute attribute;
    attribute.name = row.name;
    attribute.type = type_of(row.type);
    attribute.required = row.required;
    attribute.optional = row.optional;
    attribute.computed = row.computed;
    attribute.sensitive = row.secret;
    attribute.write_only = row.write_only;
    block.attributes.push_back(std::move(attribute));
  }
  auto by_name = [](const auto& a, const auto& b) { return a.name < b.name; };
  std::sort(block.attributes.begin(), block.attributes.end(), by_name);
  std::sort(block.blocks.begin(), block.blocks.end(), by_name);
  return block;
}

std::string camel_case(std::string_view name) {
  std::string camel;
  bool upper = true;
  for (char c : name) {
    if (c == '_') {
      upper = true;
    } else {
      camel += upper ? static_cast<char>(std::toupper(c)) : c;
      upper = false;
    }
  }
  return camel;
}

Json to_api(const std::vector<Row>& rows, const Json& attributes, const Shape& shape) {
  Json params = Json::object();
  for (const Row& row : rows) {
    if (row.api == "-" || (!row.is_block && !row.required && !row.optional)) continue;
    const Member* member = shape.member(row.api);
    auto given = attributes.find(row.name);
    if (member == nullptr || given == attributes.end() || is_empty(*given)) continue;
    const Shape& target = *member->reference.shape;
    if (!row.is_block) {
      params[row.api] = coerced(*given, target);
      continue;
    }
    // A block that occurs once may be a structure in the API, one that repeats a list.
    if (target.type == ShapeType::kList) {
      Json list = Json::array();
      for (const Json& each : given->is_array() ? *given : Json::array({*given}))
        list.push_back(to_api(row.rows, each, *target.element.shape));
      params[row.api] = std::move(list);
    } else if (target.type == ShapeType::kStructure) {
      const Json& one = given->is_array() ? given->at(0) : *given;
      if (!one.is_object()) continue;
      Json inner = to_api(row.rows, one, target);
      // A block whose arguments are all null says nothing, which the API refuses where it wants something.
      bool wants =
          std::any_of(target.members.begin(), target.members.end(), [](const Member& m) { return m.required; });
      if (!inner.empty() || !wants) params[row.api] = std::move(inner);
    }
  }
  return params;
}

Json from_api(const std::vector<Row>& rows, const Json& object, const Json& current, Blocks blocks) {
  Json state = current.is_object() ? current : Json::object();
  for (const Row& row : rows) {
    if (row.api == "-") continue;
    auto given = object.find(row.api);
    const Json before = state.contains(row.name) ? state[row.name] : Json(nullptr);
    if (row.is_block) {
      bool configured = before.is_array() && !before.empty();
      const bool all = blocks == Blocks::kAll && row.nesting != schema::Nesting::kSingle;
      if (!all && (given == object.end() || !(configured || row.computed))) continue;
      // A block in which nothing is set is not sent, so its absence is no change.
      const auto is_blank = [](const Json& block) {
        return std::all_of(block.begin(), block.end(), [](const Json& one) { return one.empty() || one == ""; });
      };
      if (configured && given == object.end() && std::all_of(before.begin(), before.end(), is_blank)) continue;
      std::vector<Json> objects;
      if (given != object.end() && given->is_array()) {
        objects.assign(given->begin(), given->end());
      } else if (given != object.end() && given->is_object() && (configured || !given->empty())) {
        objects.push_back(*given);
      }
      Json old = configured ? before : Json::array();
      Json list = Json::array();
      for (const Json& each : objects) {
        std::size_t like = row.nesting == schema::Nesting::kSet ? most_alike(row.rows, each, old) : 0;
        Json one = like < old.size() ? old[like] : Json::object();
        if (like < old.size()) old.erase(like);
        list.push_back(from_api(row.rows, each, one, configured ? blocks : Blocks::kAll));
      }
      state[row.name] = std::move(list);
      continue;
    }
    // AWS leaves out a number that has been unset.
    if (given == object.end() && row.type == "number" && row.optional && !row.computed && !row.force_new &&
        !row.default_value && !is_unset(before))
      state[row.name] = nullptr;
    if (given == object.end()) continue;
    Json value = adapted(row, *given);
    if (!row.computed && !row.required && !row.default_value && before.is_null() && is_unset(value)) continue;
    state[row.name] = std::move(value);
  }
  return state;
}

bool is_unset(const Json& value) {
  return is_empty(value) || value == Json(false) || (value.is_number() && value == Json(0));
}

void fill_prefixes(const std::vector<Row>& rows, Json& state) {
  constexpr std::size_t kDigits = 26;
  constexpr std::string_view kFifo = ".fifo";
  for (const Row& row : rows) {
    if (row.prefix_of.empty() || (state[row.name].is_string() && state[row.name] != Json(""))) continue;
    std::string name = state[row.prefix_of].is_string() ? state[row.prefix_of].get<std::string>() : "";
    if (name.ends_with(kFifo)) name.resize(name.size() - kFifo.size());
    const bool made_up =
        name.size() > kDigits &&
        std::all_of(name.end() - kDigits, name.end(), [](unsigned char digit) { return std::isxdigit(digit) != 0; });
    state[row.name] = made_up ? name.substr(0, name.size() - kDigits) : "";
  }
}

bool Context::changed(std::string_view attribute) const {
  std::string name(attribute);
  Json before = prior.is_object() && prior.contains(name) ? prior[name] : Json(nullptr);
  Json after = planned.is_object() && planned.contains(name) ? planned[name] : Json(nullptr);
  return before != after || (first_prior.is_object() && first_prior.value(name, Json()) != after);
}

std::string Context::text(std::string_view attribute) const {
  std::string name(attribute);
  for (const Json* from : {&state, &planned, &prior}) {
    if (from->is_object() && from->contains(name) && (*from)[name].is_string()) return (*from)[name].get<std::string>();
  }
  return {};
}

std::string Context::described() const {
  std::string words = type.title[0] == '\0' ? "" : std::string(" ") + type.title;
  std::string id = text("id");
  return id.empty() ? words : words + " (" + id + ")";
}

bool Context::fail(const ApiError& error, std::string what) {
  diagnostics.error(
      fmt::format("{}{}: {}", what, described(), error.describe()),
      error.maybe_done
          ? "The response was lost, but AWS may have carried out the request. The next plan reads what exists."
          : advice(error));
  diagnostics.items().back().code = Code::kRequestFailed;
  diagnostics.items().back().brief =
      fmt::format("{}{}: {}", what, described(), error.code.empty() ? error.message : error.code);
  is_denied = code_of(error) == Error::kDenied;
  if (prior.is_null() && is_interrupted() && is_not_found(error)) is_resumable = true;
  return false;
}

bool Context::fail(std::string what, std::string why) {
  diagnostics.error(fmt::format("{}{}: {}", what, described(), why), "");
  return false;
}

}  // namespace terrace::aws
