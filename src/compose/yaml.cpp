#include "compose/yaml.h"

#include <algorithm>
#include <charconv>
#include <map>
#include <optional>
#include <set>
#include <sstream>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <yaml-cpp/eventhandler.h>
#include <yaml-cpp/yaml.h>

#include "base/encoding.h"
#include "base/json_fields.h"

namespace terrace::compose {

namespace {

using Json = nlohmann::json;

constexpr size_t kMaxDepth = 50;
constexpr size_t kMaxValues = 100000;        // nested aliases can expand a few lines exponentially
constexpr ptrdiff_t kMaxFlowMarks = 200000;  // yaml-cpp holds 250 bytes for each before it reports the first value
constexpr size_t kMaxKeyBytes = 1024;
constexpr size_t kDocumentBytes = 4096;  // what a document costs besides its values

// While a document is built, a tagged value is the only member of an object, under one of these keys. No file has such
// a key, because it is not UTF-8.
constexpr const char* kResetTag = "\xFF!reset";
constexpr const char* kOverrideTag = "\xFF!override";

[[noreturn]] void reject(const YAML::Mark& mark, const std::string& what) {
  throw YAML::Exception(mark, what);
}

Json plain_scalar(const std::string& text) {
  int64_t number = 0;
  const bool is_number = std::from_chars(text.data(), text.data() + text.size(), number).ec == std::errc();
  return is_number && std::to_string(number) == text ? Json(number) : Json(text);
}

// Builds the document out of the parser's events.
class Builder final : public YAML::EventHandler {
 public:
  Builder(bool reads_tags, Budget& budget) : reads_tags_(reads_tags), budget_(budget) {}

  Json root;
  std::vector<SettingLine> lines;
  YAML::Mark start;
  std::optional<YAML::Mark> last_quote;  // if the last scalar may be in quotes

  void OnDocumentStart(const YAML::Mark& mark) override {
    budget_.spend(kDocumentBytes);
    start = mark;
  }
  void OnDocumentEnd() override {}
  void OnNull(const YAML::Mark& mark, YAML::anchor_t anchor) override { finish(mark, "?", anchor, nullptr, 1); }
  void OnScalar(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                const std::string& text) override {
    if (!reads_tags_) return finish(mark, tag, anchor, text, 1);
    last_quote = tag == "?" ? std::nullopt : std::optional(mark);
    // yaml-cpp writes the escapes \_ and \N as single bytes.
    if (to_utf8(text) != text) reject(mark, "the text is not UTF-8. Write \\u00A0 for \\_, and \\u0085 for \\N");
    note_line(mark, text);
    const bool is_null = tag == "tag:yaml.org,2002:null" || (tag == "!override" && (text == "null" || text == "~"));
    finish(mark, tag, anchor, is_null ? Json() : tag == "?" ? plain_scalar(text) : Json(text), 1);
  }
  void OnAlias(const YAML::Mark& mark, YAML::anchor_t anchor) override {
    const auto known = anchors_.find(anchor);
    if (known == anchors_.end()) reject(mark, "an alias refers to itself");
    budget_.spend_on(known->second.value);
    add(mark, known->second.value, known->second.count);
  }
  void OnSequenceStart(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                       YAML::EmitterStyle::value) override {
    begin(mark, tag, anchor, Json::array());
  }
  void OnMapStart(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                  YAML::EmitterStyle::value) override {
    begin(mark, tag, anchor, Json::object());
  }
  void OnSequenceEnd() override { end(); }
  void OnMapEnd() override { end(); }

 private:
  struct Frame {
    YAML::Mark mark;
    std::string tag;
    YAML::anchor_t anchor;
    Json value;
    size_t count = 1;
    std::optional<std::string> key = {};  // of a mapping, whose value comes next
    std::vector<Json> merged = {};        // values of the merge key <<
  };
  struct Anchored {
    Json value;
    size_t count;
  };

  // Only for the settings that warnings point to.
  void note_line(const YAML::Mark& mark, const std::string& text) {
    if (frames_.size() < 3 || frames_[0].key != "services") return;
    const std::string key = frames_[2].key.value_or(text);
    static const std::set<std::string> kPlaced = {"depends_on", "deploy",       "healthcheck", "ipc",
                                                  "labels",     "network_mode", "ports",       "restart",
                                                  "runtime",    "security_opt", "userns_mode", "volumes"};
    if (kPlaced.contains(key)) lines.push_back({frames_[1].key.value_or(""), key, text, mark.line + 1});
  }
  void begin(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor, Json value) {
    if (frames_.size() >= kMaxDepth) reject(mark, fmt::format("values are nested more than {} levels deep", kMaxDepth));
    frames_.push_back({mark, tag, anchor, std::move(value)});
  }
  void end() {
    Frame frame = std::move(frames_.back());
    frames_.pop_back();
    // Explicit keys override merged ones.
    for (Json& each : frame.merged) {
      Json& mapping = each.contains(kOverrideTag) ? each[kOverrideTag] : each;
      if (!mapping.is_object() || mapping.contains(kResetTag)) reject(frame.mark, "the value of << must be a mapping");
      for (auto& [key, value] : mapping.items()) {
        if (!frame.value.contains(key)) frame.value[key] = std::move(value);
      }
    }
    finish(frame.mark, frame.tag, frame.anchor, std::move(frame.value), frame.count);
  }
  void finish(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor, Json value, size_t count) {
    if (!value.is_structured()) budget_.spend_on(value);
    if (reads_tags_ && (tag == "!reset" || tag == "!override")) {
      Json tagged = Json::object();
      tagged[tag == "!reset" ? kResetTag : kOverrideTag] = std::move(value);
      value = std::move(tagged);
    } else if (reads_tags_ && ((tag.size() > 1 && tag[0] == '!') || tag == "tag:yaml.org,2002:binary")) {
      reject(mark, "the tag is neither !reset nor !override. Put quotes around a string that begins with !");
    }
    if (anchor != 0) {
      budget_.spend_on(value);
      anchors_[anchor] = {value, count};
    }
    add(mark, std::move(value), count);
  }
  void add(const YAML::Mark& mark, Json value, size_t count) {
    if (frames_.empty()) {
      root = std::move(value);
      return;
    }
    Frame& frame = frames_.back();
    frame.count += count;
    if (frame.count > kMaxValues)
      reject(mark, fmt::format("the file has more than {} values after its aliases are expanded", kMaxValues));
    if (frame.value.is_array()) {
      frame.value.push_back(std::move(value));
    } else if (!frame.key) {
      if (!value.is_string() && !value.is_number()) reject(mark, "a key must be a string");
      frame.key = value.is_string() ? value.get<std::string>() : json_text(value);
      if (frame.key->size() > kMaxKeyBytes) reject(mark, fmt::format("a key has more than {} bytes", kMaxKeyBytes));
    } else {
      const std::string key = *std::exchange(frame.key, std::nullopt);
      if (key == "<<" && value.is_array()) {
        for (Json& each : value) frame.merged.push_back(std::move(each));
      } else if (key == "<<") {
        frame.merged.push_back(std::move(value));
      } else if (frame.value.contains(key)) {
        reject(mark, fmt::format("duplicate key \"{}\"", key));
      } else {
        frame.value[key] = std::move(value);
      }
    }
  }

  bool reads_tags_;
  Budget& budget_;
  std::vector<Frame> frames_;
  std::map<YAML::anchor_t, Anchored> anchors_;
};

// Removes the tags from `value`, and the values that have !reset. Returns YamlDocument::reset.
Json take_tags(Json& value) {
  if (value.contains(kOverrideTag)) {
    value = Json(std::move(value[kOverrideTag]));
    take_tags(value);
    return true;
  }
  if (!value.is_structured()) return nullptr;
  Json reset;
  Json kept = value.is_array() ? Json::array() : Json::object();
  for (auto each = value.begin(); each != value.end(); ++each) {
    const bool is_reset = each->contains(kResetTag);
    Json inner = is_reset ? Json(true) : take_tags(*each);
    if (value.is_object() && !inner.is_null()) reset[each.key()] = std::move(inner);
    if (is_reset) continue;
    (value.is_array() ? kept.emplace_back() : kept[each.key()]) = std::move(*each);
  }
  value = std::move(kept);
  return reset;
}

// Returns a hint about invisible characters that the parser's error does not name, or an empty string.
std::string hidden_cause(const std::string& text) {
  std::istringstream lines(text);
  std::string line;
  for (int number = 1; std::getline(lines, line); ++number) {
    const std::string indent = line.substr(0, line.find_first_not_of(" \t"));
    if (indent.find('\t') != std::string::npos)
      return fmt::format("line {} is indented with a tab. Use spaces", number);
    if (line.find("\xC2\xA0") != std::string::npos)
      return fmt::format("line {} has a non-breaking space. Replace it with an ordinary space", number);
    if (line.starts_with("```"))
      return fmt::format("line {} is not YAML. Remove the lines that begin with ```", number);
  }
  return {};
}

// yaml-cpp takes the rest of a file as the text of an open quote, if the file ends with a line break.
bool ends_in_open_quote(const std::string& text) {
  using namespace std::string_literals;
  std::istringstream stream(text + (text.starts_with("\xFF\xFE")   ? "\n\0#\0"s
                                    : text.starts_with("\xFE\xFF") ? "\0\n\0#"s
                                                                   : "\n#"s));
  Budget budget;
  Builder builder(true, budget);
  try {
    YAML::Parser parser(stream);
    while (parser.HandleNextDocument(builder)) continue;
  } catch (const YAML::Exception& error) {
    return error.msg == YAML::ErrorMsg::EOF_IN_SCALAR;
  }
  return false;
}

Result<std::vector<YamlDocument>, std::string> parse_documents(const std::string& text, bool reads_tags,
                                                               Budget& budget) {
  if (text.size() > kMaxYamlBytes)
    return Failure{fmt::format("the file has {} bytes, and the limit is {}", text.size(), kMaxYamlBytes)};
  budget.spend(text.size());
  if (std::count_if(text.begin(), text.end(), [](char c) { return c == '[' || c == '{' || c == ','; }) > kMaxFlowMarks)
    return Failure{fmt::format("the file has more than the limit of {} brackets and commas", kMaxFlowMarks)};
  const bool is_wide = text.starts_with("\xFF\xFE") || text.starts_with("\xFE\xFF");  // UTF-16, which the parser reads
  if (!is_wide && to_utf8(text) != text)
    return Failure{std::string("the file is not in UTF-8. Save it with that encoding")};
  // yaml-cpp throws on errors. None of its exceptions leaves this function.
  try {
    const bool ends_by_returns = !is_wide && text.find('\n') == std::string::npos;  // as on old Macs
    std::string plain = text;
    if (ends_by_returns) std::replace(plain.begin(), plain.end(), '\r', '\n');
    std::istringstream stream(plain);
    YAML::Parser parser(stream);
    std::vector<YamlDocument> documents;
    std::optional<YAML::Mark> last_quote;
    for (int previous = -1;;) {
      Builder builder(reads_tags, budget);
      if (!parser.HandleNextDocument(builder)) break;
      last_quote = builder.last_quote;
      // At a stray comma, yaml-cpp returns empty documents for ever.
      if (std::exchange(previous, builder.start.pos) == builder.start.pos) reject(builder.start, "unexpected text");
      documents.push_back({std::move(builder.root), nullptr, std::move(builder.lines)});
    }
    if (last_quote && ends_in_open_quote(plain)) reject(*last_quote, "the quote is not closed");
    return documents;
  } catch (const YAML::Exception& error) {
    const std::string cause = hidden_cause(text);
    if (!cause.empty()) return Failure{cause};
    return Failure{fmt::format("line {}, column {}: {}", error.mark.line + 1, error.mark.column + 1, error.msg)};
  }
}

}  // namespace

Result<std::vector<YamlDocument>, std::string> read_yaml_documents(const std::string& text, Budget& budget) {
  Result<std::vector<YamlDocument>, std::string> documents = parse_documents(text, true, budget);
  if (!documents.ok()) return documents;
  std::erase_if(*documents, [](const YamlDocument& each) { return each.value.is_null(); });
  for (YamlDocument& each : *documents) each.reset = take_tags(each.value);
  return documents;
}

Result<Json, std::string> read_plain_yaml(const std::string& text, Budget& budget) {
  Result<std::vector<YamlDocument>, std::string> parsed = parse_documents(text, false, budget);
  if (!parsed.ok()) return Failure{parsed.error()};
  if (parsed->size() > 1) return Failure{std::string("there is more than one YAML document in the file")};
  return parsed->empty() ? Json() : std::move(parsed->front().value);
}

}  // namespace terrace::compose
