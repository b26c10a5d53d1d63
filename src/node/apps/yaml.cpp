#include "node/apps/yaml.h"

#include <algorithm>
#include <map>
#include <optional>
#include <sstream>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <yaml-cpp/eventhandler.h>
#include <yaml-cpp/yaml.h>

#include "base/encoding.h"

namespace terrace::node {

namespace {

using Json = nlohmann::json;

constexpr size_t kLargestFile = 1U << 20U;
constexpr size_t kMaxDepth = 50;
constexpr size_t kMaxValues = 100000;  // nested aliases can expand a few lines exponentially

[[noreturn]] void reject(const YAML::Mark& mark, const std::string& what) {
  throw YAML::Exception(mark, what);
}

// Builds the document out of the parser's events.
class Builder final : public YAML::EventHandler {
 public:
  Json root;

  void OnDocumentStart(const YAML::Mark&) override {}
  void OnDocumentEnd() override {}
  void OnNull(const YAML::Mark& mark, YAML::anchor_t anchor) override { finish(mark, anchor, nullptr, 1); }
  void OnScalar(const YAML::Mark& mark, const std::string&, YAML::anchor_t anchor, const std::string& text) override {
    finish(mark, anchor, text, 1);
  }
  void OnAlias(const YAML::Mark& mark, YAML::anchor_t anchor) override {
    const auto known = anchors_.find(anchor);
    if (known == anchors_.end()) reject(mark, "an alias of itself");
    add(mark, known->second.value, known->second.count);
  }
  void OnSequenceStart(const YAML::Mark& mark, const std::string&, YAML::anchor_t anchor,
                       YAML::EmitterStyle::value) override {
    begin(mark, anchor, Json::array());
  }
  void OnMapStart(const YAML::Mark& mark, const std::string&, YAML::anchor_t anchor,
                  YAML::EmitterStyle::value) override {
    begin(mark, anchor, Json::object());
  }
  void OnSequenceEnd() override { end(); }
  void OnMapEnd() override { end(); }

 private:
  struct Frame {
    YAML::Mark mark;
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

  void begin(const YAML::Mark& mark, YAML::anchor_t anchor, Json value) {
    if (frames_.size() >= kMaxDepth) reject(mark, fmt::format("values are nested more than {} levels deep", kMaxDepth));
    frames_.push_back({mark, anchor, std::move(value)});
  }
  void end() {
    Frame frame = std::move(frames_.back());
    frames_.pop_back();
    // Explicit keys override merged ones.
    for (const Json& each : frame.merged) {
      if (!each.is_object()) reject(frame.mark, "<< takes a mapping");
      for (const auto& [key, value] : each.items()) {
        if (!frame.value.contains(key)) frame.value[key] = value;
      }
    }
    finish(frame.mark, frame.anchor, std::move(frame.value), frame.count);
  }
  void finish(const YAML::Mark& mark, YAML::anchor_t anchor, Json value, size_t count) {
    if (anchor != 0) anchors_[anchor] = {value, count};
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
      reject(mark, fmt::format("the file has more than {} values with its aliases written out", kMaxValues));
    if (frame.value.is_array()) {
      frame.value.push_back(std::move(value));
    } else if (!frame.key) {
      if (!value.is_string()) reject(mark, "a key must be text");
      frame.key = value.get<std::string>();
    } else {
      const std::string key = *std::exchange(frame.key, std::nullopt);
      if (key == "<<") {
        if (!value.is_array()) value = Json::array({std::move(value)});
        for (Json& each : value) frame.merged.push_back(std::move(each));
      } else if (frame.value.contains(key)) {
        reject(mark, fmt::format("duplicate key \"{}\"", key));
      } else {
        frame.value[key] = std::move(value);
      }
    }
  }

  std::vector<Frame> frames_;
  std::map<YAML::anchor_t, Anchored> anchors_;
};

// Returns a hint about invisible characters that the parser's error does not name, or an empty string.
std::string hidden_cause(const std::string& text) {
  std::istringstream lines(text);
  std::string line;
  for (int number = 1; std::getline(lines, line); ++number) {
    const std::string indent = line.substr(0, line.find_first_not_of(" \t"));
    if (indent.find('\t') != std::string::npos)
      return fmt::format("line {} is indented with a tab. Use spaces", number);
    if (line.find("\xC2\xA0") != std::string::npos)
      return fmt::format("line {} has a non-breaking space. Type an ordinary one", number);
    if (line.starts_with("```"))
      return fmt::format("line {} is not YAML. Remove the lines that begin with ```", number);
  }
  return {};
}

}  // namespace

Result<Json, std::string> read_yaml(const std::string& text) {
  if (text.size() > kLargestFile)
    return Failure{fmt::format("the file has {} bytes, and the limit is {}", text.size(), kLargestFile)};
  const bool is_wide = text.starts_with("\xFF\xFE") || text.starts_with("\xFE\xFF");  // UTF-16, which the parser reads
  if (!is_wide && to_utf8(text) != text)
    return Failure{std::string("the file is not in UTF-8. Save it with that encoding")};
  // yaml-cpp throws on errors. No exception leaves this function.
  try {
    const bool ends_by_returns = !is_wide && text.find('\n') == std::string::npos;  // as on old Macs
    std::string plain = text;
    if (ends_by_returns) std::replace(plain.begin(), plain.end(), '\r', '\n');
    std::istringstream stream(plain);
    YAML::Parser parser(stream);
    Builder builder;
    if (!parser.HandleNextDocument(builder)) return Json();
    Builder rest;
    if (parser.HandleNextDocument(rest))
      return Failure{std::string("there is more than one YAML document in the file")};
    return std::move(builder.root);
  } catch (const YAML::Exception& error) {
    const std::string cause = hidden_cause(text);
    if (!cause.empty()) return Failure{cause};
    return Failure{fmt::format("line {}, column {}: {}", error.mark.line + 1, error.mark.column + 1, error.msg)};
  }
}

}  // namespace terrace::node
