#include "state/address.h"

#include <algorithm>
#include <array>
#include <charconv>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/json_fields.h"

namespace terrace::state {

namespace {

// "$${" and "%%{" of a quoted text stand for "${" and "%{".
std::string without_doubled(std::string text) {
  for (const char* doubled : {"$${", "%%{"}) {
    for (std::size_t at = text.find(doubled); at != std::string::npos; at = text.find(doubled, at + 2))
      text.erase(at, 1);
  }
  return text;
}

class AddressReader {
 public:
  explicit AddressReader(std::string_view text) : text_(text) {}

  Result<Address, std::string> read() {
    Address address;
    std::string word;
    while (true) {
      if (!name(word)) return bad("a name of letters, digits, underscores and hyphens is missing");
      if (word != "module") break;
      if (!take('.') || !name(word)) return bad("\"module.\" must be followed by the module's name");
      std::string& module = address.resource.module;
      module += (module.empty() ? "module." : ".module.") + word;
      InstanceKey module_key;
      if (at('[') && !key(module_key)) return bad("the key in brackets is neither a number nor a quoted string");
      module += key_text(module_key);
      if (at_ == text_.size()) return address;
      if (!take('.')) return bad("a dot is missing");
    }
    static constexpr std::array<std::string_view, 10> kReserved = {"arg",  "count", "each",     "lazy",      "local",
                                                                   "path", "self",  "template", "terraform", "var"};
    if (std::find(kReserved.begin(), kReserved.end(), word) != kReserved.end())
      return bad(
          fmt::format("\"{}\" is a reserved word; put \"resource.\" before a resource type with that name", word));
    if (word == "resource") {
      if (!take('.') || !name(word)) return bad("\"resource.\" must be followed by a type and a name");
    } else if (lang::mode_of(word) != Mode::kManaged) {
      address.resource.mode = lang::mode_of(word);
      if (!take('.') || !name(word))
        return bad(fmt::format("\"{}\" must be followed by a type and a name", mode_prefix(address.resource.mode)));
    }
    address.resource.type = word;
    if (!take('.') || !name(address.resource.name)) return bad("a resource must be written as TYPE.NAME");
    if (at('[')) {
      address.has_key = true;
      if (!key(address.key)) return bad("the key in brackets is neither a number nor a quoted string");
    }
    if (at_ != text_.size()) return bad("nothing may follow the resource and its key");
    return address;
  }

  std::vector<ModuleStep> modules() {
    std::vector<ModuleStep> steps;
    std::string word;
    while (name(word) && word == "module" && take('.')) {
      ModuleStep step;
      if (!name(step.name) || (at('[') && !key(step.key))) break;
      steps.push_back(std::move(step));
      if (!take('.')) break;
    }
    return steps;
  }

 private:
  bool at(char c) const { return at_ < text_.size() && text_[at_] == c; }
  bool take(char c) {
    if (!at(c)) return false;
    ++at_;
    return true;
  }

  bool name(std::string& word) {
    std::size_t from = at_;
    auto letter = [](unsigned char c) { return std::isalpha(c) != 0 || c == '_' || c >= 0x80; };
    if (at_ < text_.size() && letter(static_cast<unsigned char>(text_[at_]))) {
      while (at_ < text_.size()) {
        auto c = static_cast<unsigned char>(text_[at_]);
        if (!letter(c) && std::isdigit(c) == 0 && c != '-') break;
        ++at_;
      }
    }
    word = std::string(text_.substr(from, at_ - from));
    return !word.empty();
  }

  bool key(InstanceKey& key) {
    take('[');
    if (at('"')) {
      std::size_t end = at_ + 1;
      while (end < text_.size() && text_[end] != '"') end += text_[end] == '\\' ? 2 : 1;
      if (end >= text_.size()) return false;
      nlohmann::json string = checked_json(text_.substr(at_, end + 1 - at_));
      if (!string.is_string()) return false;
      key = without_doubled(string.get<std::string>());
      at_ = end + 1;
    } else {
      int64_t number = 0;
      auto [end, error] = std::from_chars(text_.data() + at_, text_.data() + text_.size(), number);
      if (error != std::errc() || number < 0) return false;
      key = number;
      at_ = static_cast<std::size_t>(end - text_.data());
    }
    return take(']');
  }

  Result<Address, std::string> bad(std::string_view why) const {
    return Failure<std::string>{fmt::format(
        "\"{}\" is not a valid resource address: {}{}. Valid addresses look like aws_vpc.main, aws_subnet.etcd[0], "
        "aws_subnet.etcd[\"a\"] or module.network.aws_vpc.main. In a shell, put quotes around addresses with brackets.",
        text_, why, at_ < text_.size() ? fmt::format(", at \"{}\"", text_.substr(at_)) : "")};
  }

  std::string_view text_;
  std::size_t at_ = 0;
};

}  // namespace

std::string Address::text() const {
  return is_module() ? resource.module : resource.instance_text(key);
}

bool Address::contains(const ResourceAddress& address, const InstanceKey& instance) const {
  if (is_module()) {
    const std::string& module = resource.module;
    return address.module.starts_with(module) &&
           (address.module.size() == module.size() || address.module[module.size()] == '.' ||
            address.module[module.size()] == '[');
  }
  return address == resource && (!has_key || key == instance);
}

Result<Address, std::string> parse_address(std::string_view text) {
  return AddressReader(text).read();
}

Result<Address, std::string> parse_instance_address(std::string_view text) {
  Result<Address, std::string> address = parse_address(text);
  if (address && address->is_module())
    return Failure<std::string>{fmt::format("\"{}\" is a module. Give the address of one resource instance.", text)};
  return address;
}

std::vector<ModuleStep> module_steps(std::string_view module) {
  return AddressReader(module).modules();
}

std::string module_text(const std::vector<ModuleStep>& steps) {
  std::string text;
  for (const ModuleStep& step : steps) text += (text.empty() ? "module." : ".module.") + step.name + key_text(step.key);
  return text;
}

}  // namespace terrace::state
