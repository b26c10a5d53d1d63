#include "cluster/node_config/toml.h"

#include <algorithm>
#include <set>

#include <re2/re2.h>

namespace terrace::cluster::node_config {

namespace {

constexpr int kDeepestValue = 32;
constexpr const char* kBlankLines = R"((?:\s|#[^\n]*)*)";

class TomlReader {
 public:
  TomlReader(const NodeFile& file, GivenValues& values) : file_(file), rest_(file.text), values_(values) {}

  size_t read() {
    while (take(kBlankLines) && !rest_.empty()) {
      const size_t start = line();
      if (!(take(R"(\[)") ? read_header() : read_pair(table_, 0)) || !take(R"((?:#[^\n]*)?(?:\n|$))")) return start;
    }
    return 0;
  }

 private:
  size_t line() const { return 1 + static_cast<size_t>(std::count(file_.text.data(), rest_.data(), '\n')); }

  // Skips spaces first. `text` gets what the pattern's group matches.
  bool take(const std::string& pattern, std::string* text = nullptr) {
    const RE2 expression("[ \t]*(?:" + pattern + ")");
    return text == nullptr ? RE2::Consume(&rest_, expression) : RE2::Consume(&rest_, expression, text);
  }

  bool take_string(std::string* text) {
    return take(R"re("((?:[^"\\\n]|\\.)*)")re", text) || take(R"('([^'\n]*)')", text);
  }

  bool read_name(std::string& name) {
    do {
      std::string part;
      if (!take_string(&part) && !take(R"(([\w-]+))", &part)) return false;
      name += (name.empty() ? "" : ".") + part;
    } while (take("[.]"));
    return true;
  }

  bool read_header() {
    const bool is_array = take(R"(\[)");
    table_.clear();
    if (!read_name(table_) || !take(is_array ? R"(\]\])" : R"(\])")) return false;
    if (is_array) table_ += "." + std::to_string(line());
    return defined_.insert(table_).second;
  }

  bool read_pair(std::string name, int depth) {
    return read_name(name) && take("=") && defined_.insert(name).second && read_value(name, depth);
  }

  bool read_value(const std::string& name, int depth) {
    if (depth > kDeepestValue) return false;
    if (take(R"(\[)"))
      return read_items(R"(\])", [&] { return read_value(name + "." + std::to_string(rest_.size()), depth + 1); });
    if (take(R"(\{)")) return read_items(R"(\})", [&] { return read_pair(name, depth + 1); });
    Given& given = values_[name] = {"", {file_.path, line()}};
    given.is_quoted = take(R"re((?s)"""\n?(.*?)""")re", &given.value) || take(R"((?s)'''\n?(.*?)''')", &given.value) ||
                      take_string(&given.value);
    return given.is_quoted || take(R"((true|false|[+-]?(?:inf|nan|\d[\w.:+-]*)))", &given.value);
  }

  bool read_items(const char* end, const auto& read_item) {
    while (take(kBlankLines) && !take(end)) {
      if (!read_item() || !take(kBlankLines)) return false;
      if (!take(",")) return take(end);
    }
    return true;
  }

  const NodeFile& file_;
  re2::StringPiece rest_;
  GivenValues& values_;
  std::string table_;
  std::set<std::string> defined_;
};

}  // namespace

size_t read_toml(const NodeFile& file, GivenValues& values) {
  return TomlReader(file, values).read();
}

}  // namespace terrace::cluster::node_config
