#include "app/render/masking.h"

#include <algorithm>
#include <functional>
#include <map>
#include <string_view>

#include <fmt/format.h>
#include <re2/re2.h>

#include "app/render/description.h"
#include "base/encoding.h"
#include "base/text.h"
#include "compose/passwords.h"

namespace terrace::inline app {

namespace {

using Json = nlohmann::json;
using Spans = std::map<size_t, size_t>;  // lengths by their start
// `name` is that of the variable or the flag whose value the text is.
using TextVisitor = std::function<void(const std::string& name, std::string& text)>;

constexpr size_t kShortestKnown = 4;  // a shorter one is a part of too many words
constexpr const char* kFileText = "content";

// The other settings have names, numbers and paths.
void visit_texts(Json& value, const std::string& name, bool is_free, const TextVisitor& visit) {
  constexpr std::string_view kFree =
      "command entrypoint test environment labels options driver_opts args context dockerfile_inline content";
  if (value.is_string() && is_free) visit(name, value.get_ref<std::string&>());
  if (!value.is_structured()) return;
  std::string flag;
  for (const auto& [key, each] : value.items()) {
    const bool is_flag = each.is_string() && each.get_ref<const std::string&>().starts_with('-');
    visit_texts(each, value.is_array() ? (is_flag ? "" : flag) : key, is_free || has_word(kFree, key), visit);
    flag = is_flag && each.get<std::string>().find('=') == std::string::npos ? each.get<std::string>() : "";
  }
}

// Skips the names of the parts and of their entries: a service may be called "test".
void visit_entries(const std::vector<Json*>& documents, const TextVisitor& visit) {
  for (Json* document : documents) {
    for (Json& part : *document) {
      for (Json& entry : part) visit_texts(entry, "", false, visit);
    }
  }
}

Spans passwords_in(const std::string& name, const std::string& text) {
  // What begins with digits and a slash is a port.
  static const RE2 kOfUrl(R"(://[^\s:/"']*:(\d*[^\s\d/"'$][^\s"']*|\d+)@)", RE2::Latin1);
  static const std::string kName = R"([\w.-]*(?:pass|secret|token|key|salt|pwd)[\w.-]*)";
  static const std::string kValue = R"re([ \t]*(?:"([^"\n]+)"|'([^'\n]+)'|([^\s"',;&-][^\s"',;&]*)))re";
  static const RE2 kSetting("(?i)(" + kName + R"()["']?[ \t]*(?:=>?|:))" + kValue, RE2::Latin1);
  static const RE2 kFlag("(?i)(--" + kName + R"(|requirepass|masterauth)[ \t])" + kValue, RE2::Latin1);
  if (compose::may_be_password(name, text)) return {{0, text.size()}};
  if (const size_t equals = text.find('='); text.starts_with("--") && equals != std::string::npos &&
                                            text.find(' ') > equals &&
                                            compose::may_be_password(text.substr(0, equals), text.substr(equals + 1)))
    return {{equals + 1, text.size() - equals - 1}};
  Spans spans;
  const auto add = [&](re2::StringPiece value) { spans.emplace(value.data() - text.data(), value.size()); };
  re2::StringPiece key, value, quoted, single;
  for (re2::StringPiece rest(text); RE2::FindAndConsume(&rest, kOfUrl, &value);) add(value);
  for (const RE2* form : {&kSetting, &kFlag}) {
    for (re2::StringPiece rest(text); RE2::FindAndConsume(&rest, *form, &key, &quoted, &single, &value);) {
      value = !quoted.empty() ? quoted : !single.empty() ? single : value;
      const std::string_view word(value.data(), value.size());
      const bool is_filled_in_later = word.starts_with('$') || word.starts_with('{') || word.starts_with("//");
      if (!is_filled_in_later && compose::may_be_password({key.data(), key.size()}, word)) add(value);
    }
  }
  return spans;
}

class PasswordMask {
 public:
  void learn(std::string_view password) {
    if (password.size() >= kShortestKnown) known_.emplace(password);
  }

  void apply(const std::string& name, std::string& text) {
    const Spans spans = passwords_in(name, text);
    std::string masked;
    for (size_t at = 0; at < text.size();) {
      const size_t length =
          std::max(spans.contains(at) ? spans.at(at) : 0, known_at(std::string_view(text).substr(at)));
      if (length == 0) {
        masked += text[at++];
        continue;
      }
      masked +=
          fmt::format("<secret {}>", numbers_.emplace(text.substr(at, length), numbers_.size() + 1).first->second);
      at += length;
    }
    text = std::move(masked);
  }

  bool has_masked(const std::string& password) const { return numbers_.contains(password); }

 private:
  // Returns the length of the longest known password that the text begins with.
  size_t known_at(std::string_view text) const {
    for (auto after = known_.upper_bound(text); after != known_.begin(); after = known_.upper_bound(text)) {
      const std::string& nearest = *std::prev(after);
      if (text.starts_with(nearest)) return nearest.size();
      text = text.substr(0, static_cast<size_t>(std::ranges::mismatch(text, nearest).in1 - text.begin()));
    }
    return 0;
  }

  std::set<std::string, std::less<>> known_;
  std::map<std::string, size_t> numbers_;
};

PasswordMask masked(const std::vector<Json*>& documents, const std::set<std::string>& known) {
  PasswordMask mask;
  for (const std::string& each : known) mask.learn(each);
  // A file may be a program, whose "token = next" must not hide that word everywhere.
  const auto learn = [&](const std::string& name, const std::string& text) {
    for (const auto& [start, length] : name == kFileText ? Spans() : passwords_in(name, text))
      mask.learn(std::string_view(text).substr(start, length));
  };
  visit_entries(documents, learn);
  visit_entries(documents, std::bind_front(&PasswordMask::apply, &mask));
  return mask;
}

}  // namespace

void mask_passwords(const std::vector<Json*>& documents, const std::set<std::string>& known) {
  masked(documents, known);
}

std::set<std::string> passwords_to_store(const Composition& composition, const std::set<std::string>& known) {
  std::set<std::string> encoded;
  if (known.empty()) return encoded;
  Json description = describe_version(composition);
  const PasswordMask mask = masked({&description}, known);
  for (const std::string& each : known) {
    if (mask.has_masked(each)) encoded.insert(base64_encode(each));
  }
  return encoded;
}

std::set<std::string> stored_passwords(const AppVersion& version) {
  std::set<std::string> passwords;
  for (const std::string& each : version.passwords) passwords.insert(base64_decode(each).value_or(""));
  return passwords;
}

}  // namespace terrace::inline app
