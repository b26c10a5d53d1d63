#include "aws/endpoint_rules.h"

#include <algorithm>
#include <charconv>
#include <functional>
#include <optional>
#include <unordered_map>
#include <vector>

#include <fmt/format.h>
#include <re2/re2.h>
#include <nlohmann/json.hpp>

#include "aws/endpoint.h"
#include "base/encoding.h"
#include "base/json_fields.h"
#include "base/text.h"

namespace terrace::aws {

namespace {

using OrderedJson = nlohmann::ordered_json;

bool is_host_label(std::string_view text) {
  constexpr std::size_t kLongest = 63;
  return !text.empty() && text.size() <= kLongest && text.front() != '-' && text.back() != '-' &&
         std::all_of(text.begin(), text.end(), [](char c) {
           return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-';
         });
}

// `subdomains`: labels with dots between them pass, too.
bool is_host(std::string_view text, bool subdomains) {
  while (subdomains) {
    std::size_t dot = text.find('.');
    if (dot == std::string_view::npos) break;
    if (!is_host_label(text.substr(0, dot))) return false;
    text.remove_prefix(dot + 1);
  }
  return is_host_label(text);
}

bool is_ipv4(std::string_view text) {
  static const RE2 kAddress(R"([0-9]{1,3}\.[0-9]{1,3}\.[0-9]{1,3}\.[0-9]{1,3})");
  return RE2::FullMatch(text, kAddress);
}

// A bucket that can stand in a host name.
bool is_bucket_label(const std::string& text, bool subdomains) {
  constexpr std::size_t kShortest = 3;
  return text.size() >= kShortest && ascii_lower(text) == text && !is_ipv4(text) && is_host(text, subdomains);
}

OrderedJson parse_arn(std::string_view text) {
  std::vector<std::string> parts;
  constexpr std::size_t kParts = 6;  // arn:partition:service:region:account:resource
  while (parts.size() + 1 < kParts) {
    std::size_t colon = text.find(':');
    if (colon == std::string_view::npos) return nullptr;
    parts.emplace_back(text.substr(0, colon));
    text.remove_prefix(colon + 1);
  }
  if (parts[0] != "arn" || parts[1].empty() || parts[2].empty() || text.empty()) return nullptr;
  OrderedJson resource = OrderedJson::array();
  while (true) {
    std::size_t end = text.find_first_of(":/");
    resource.push_back(std::string(text.substr(0, end)));
    if (end == std::string_view::npos) break;
    text.remove_prefix(end + 1);
  }
  return {{"partition", parts[1]},
          {"service", parts[2]},
          {"region", parts[3]},
          {"accountId", parts[4]},
          {"resourceId", resource}};
}

// Null for what is no http or https URL, or has a query.
OrderedJson parse_url(const std::string& text) {
  static const RE2 kUrl(R"((https?)://([^/?#]*)([^?#]*)\??(?:#.*)?)");
  static const RE2 kAuthority(R"((?:[^@]*@)?(\[[0-9A-Fa-f:.]+\]|[^:\[\]]*)(?::([0-9]{0,5}))?)");
  std::string scheme;
  std::string authority;
  std::string path;
  std::string host;
  std::string port;
  if (!RE2::FullMatch(text, kUrl, &scheme, &authority, &path)) return nullptr;
  if (!RE2::FullMatch(authority, kAuthority, &host, &port)) return nullptr;
  constexpr int kPorts = 65536;
  if (!port.empty() && std::stoi(port) >= kPorts) return nullptr;
  std::string normal = percent_encode(path, true);
  if (!normal.ends_with('/')) normal += '/';
  return {{"scheme", scheme},
          {"authority", authority},
          {"path", path},
          {"normalizedPath", normal},
          {"isIp", is_ipv4(host) || host.starts_with('[')}};
}

OrderedJson partition_of(const Partitions& partitions, const std::string& region) {
  const Partition& partition = partitions.of_region(region);
  return {{"name", partition.id},
          {"dnsSuffix", partition.dns_suffix},
          {"dualStackDnsSuffix", partition.dual_stack_dns_suffix},
          {"implicitGlobalRegion", partition.global_region},
          {"supportsFIPS", partition.supports_fips},
          {"supportsDualStack", partition.supports_dual_stack}};
}

OrderedJson substring(const std::string& text, std::size_t start, std::size_t stop, bool from_end) {
  bool is_ascii = std::all_of(text.begin(), text.end(), [](char c) { return static_cast<unsigned char>(c) < 0x80; });
  if (start >= stop || text.size() < stop || !is_ascii) return nullptr;
  return text.substr(from_end ? text.size() - stop : start, stop - start);
}

// `path` is "name", "name[1]" or "[1]", with dots between steps. Null where something on it is not there.
OrderedJson attribute(const OrderedJson& value, std::string_view path) {
  const OrderedJson* at = &value;
  while (!path.empty()) {
    std::size_t end = path.find('.');
    std::string_view step = path.substr(0, end);
    path = end == std::string_view::npos ? std::string_view() : path.substr(end + 1);
    std::size_t bracket = step.find('[');
    if (std::string name(step.substr(0, bracket)); !name.empty()) {
      auto found = at->find(name);
      if (found == at->end()) return nullptr;
      at = &*found;
    }
    if (bracket != std::string_view::npos) {
      std::size_t index = 0;
      std::from_chars(step.data() + bracket + 1, step.data() + step.size(), index);
      if (!at->is_array() || index >= at->size()) return nullptr;
      at = &(*at)[index];
    }
  }
  return *at;
}

// One evaluation. Values are JSON; null is a value that is not set.
class Evaluation {
 public:
  Evaluation(const OrderedJson& parameters, const Partitions& partitions) : partitions_(partitions) {
    for (const auto& [name, value] : parameters.items()) scope_.emplace_back(name, value);
  }

  // The endpoint or error of the first rule that holds, as the rule set words it and with its values filled in; null
  // where none does.
  OrderedJson first(const OrderedJson& rules) {
    for (const OrderedJson& rule : rules) {
      // What a rule's conditions assign is seen by the rules inside it only.
      std::size_t outer = scope_.size();
      OrderedJson outcome;
      if (holds(rule)) {
        auto nested = rule.find("rules");
        outcome = nested != rule.end()     ? first(*nested)
                  : rule.contains("error") ? OrderedJson::object({{"error", filled(rule.at("error"))}})
                                           : filled(rule.at("endpoint"));
      }
      scope_.resize(outer);
      if (!outcome.is_null() || !problem_.empty()) return outcome;
    }
    return nullptr;
  }

  const std::string& problem() const { return problem_; }

 private:
  bool holds(const OrderedJson& rule) {
    auto conditions = rule.find("conditions");
    if (conditions == rule.end()) return true;
    return std::all_of(conditions->begin(), conditions->end(), [this](const OrderedJson& condition) {
      OrderedJson result = call(condition);
      bool is_true = !result.is_null() && result != OrderedJson(false);
      auto name = condition.find("assign");
      if (name != condition.end()) scope_.emplace_back(name->get<std::string>(), std::move(result));
      return is_true;
    });
  }

  OrderedJson variable(std::string_view name) const {
    auto found =
        std::find_if(scope_.rbegin(), scope_.rend(), [name](const auto& entry) { return entry.first == name; });
    return found == scope_.rend() ? OrderedJson() : found->second;
  }

  // "{Region}", "{url#authority}"; doubled braces stand for themselves.
  std::string text(std::string_view pattern) {
    std::string out;
    while (!pattern.empty()) {
      std::size_t brace = pattern.find_first_of("{}");
      out += pattern.substr(0, brace);
      if (brace == std::string_view::npos) break;
      pattern.remove_prefix(brace + 1);
      std::size_t end = pattern.find('}');
      if (pattern.starts_with('{') || end == std::string_view::npos) {
        out += '{';
        pattern.remove_prefix(std::min<std::size_t>(1, pattern.size()));
        continue;
      }
      std::string_view name = pattern.substr(0, end);
      pattern.remove_prefix(end + 1);
      std::size_t hash = name.find('#');
      OrderedJson value = variable(name.substr(0, hash));
      if (hash != std::string_view::npos) value = attribute(value, name.substr(hash + 1));
      out += value.is_string() ? value.get<std::string>() : json_text(value);
    }
    return out;
  }

  // An endpoint or a part of one with its templates filled in.
  OrderedJson filled(const OrderedJson& part) {
    if (part.is_string()) return text(part.get_ref<const std::string&>());
    if (part.is_object() && (part.contains("ref") || part.contains("fn"))) return argument(part);
    OrderedJson out = part;
    if (out.is_structured()) {
      for (OrderedJson& inner : out) inner = filled(inner);
    }
    return out;
  }

  OrderedJson argument(const OrderedJson& given) {
    if (given.is_string()) return text(given.get_ref<const std::string&>());
    if (!given.is_object()) return given;
    if (auto name = given.find("ref"); name != given.end()) return variable(name->get_ref<const std::string&>());
    return call(given);
  }

  OrderedJson call(const OrderedJson& function) {
    using Arguments = std::vector<OrderedJson>;
    using Function = std::function<OrderedJson(const Partitions&, const Arguments&)>;
    // Functions on text give null for what is not set.
    auto of_text = [](auto body) -> Function {
      return [body](const Partitions& partitions, const Arguments& given) -> OrderedJson {
        if (!given.at(0).is_string()) return nullptr;
        return body(partitions, given[0].get_ref<const std::string&>(), given);
      };
    };
    static const std::unordered_map<std::string, Function> kFunctions = {
        {"isSet", [](const Partitions&, const Arguments& given) -> OrderedJson { return !given.at(0).is_null(); }},
        {"not",
         [](const Partitions&, const Arguments& given) -> OrderedJson {
           return given.at(0).is_null() || given[0] == OrderedJson(false);
         }},
        {"booleanEquals",
         [](const Partitions&, const Arguments& given) -> OrderedJson { return given.at(0) == given.at(1); }},
        {"stringEquals",
         [](const Partitions&, const Arguments& given) -> OrderedJson { return given.at(0) == given.at(1); }},
        {"getAttr",
         [](const Partitions&, const Arguments& given) -> OrderedJson {
           return attribute(given.at(0), given.at(1).get_ref<const std::string&>());
         }},
        {"aws.partition", of_text([](const Partitions& partitions, const std::string& text, const Arguments&) {
           return partition_of(partitions, text);
         })},
        {"aws.parseArn",
         of_text([](const Partitions&, const std::string& text, const Arguments&) { return parse_arn(text); })},
        {"aws.isVirtualHostableS3Bucket",
         of_text([](const Partitions&, const std::string& text, const Arguments& given) -> OrderedJson {
           return is_bucket_label(text, given.at(1).get<bool>());
         })},
        {"isValidHostLabel",
         of_text([](const Partitions&, const std::string& text, const Arguments& given) -> OrderedJson {
           return is_host(text, given.at(1).get<bool>());
         })},
        {"parseURL",
         of_text([](const Partitions&, const std::string& text, const Arguments&) { return parse_url(text); })},
        {"uriEncode", of_text([](const Partitions&, const std::string& text, const Arguments&) -> OrderedJson {
           return percent_encode(text);
         })},
        {"substring", of_text([](const Partitions&, const std::string& text, const Arguments& given) {
           return substring(text, given.at(1).get<std::size_t>(), given.at(2).get<std::size_t>(),
                            given.at(3).get<bool>());
         })},
    };
    const std::string& name = function.at("fn").get_ref<const std::string&>();
    auto found = kFunctions.find(name);
    if (found == kFunctions.end()) {
      problem_ = fmt::format("the endpoint rules call {}, which terrace does not know", name);
      return nullptr;
    }
    Arguments given;
    for (const OrderedJson& part : function.at("argv")) given.push_back(argument(part));
    return found->second(partitions_, given);
  }

  const Partitions& partitions_;
  std::vector<std::pair<std::string, OrderedJson>> scope_;
  std::string problem_;
};

}  // namespace

Result<OrderedJson, std::string> evaluate_endpoint_rules(const OrderedJson& rules, const OrderedJson& parameters,
                                                         const Partitions& partitions) {
  OrderedJson settled = OrderedJson::object();
  for (const auto& [name, definition] : rules.at("parameters").items()) {
    auto given = parameters.find(name);
    if (given != parameters.end() && !given->is_null()) {
      settled[name] = *given;
    } else if (auto fallback = definition.find("default"); fallback != definition.end()) {
      settled[name] = *fallback;
    }
  }
  Evaluation evaluation(settled, partitions);
  OrderedJson outcome = evaluation.first(rules.at("rules"));
  if (!evaluation.problem().empty()) return Failure(evaluation.problem());
  if (outcome.is_null()) return Failure("no endpoint rule matches " + json_text(settled));
  if (auto error = outcome.find("error"); error != outcome.end()) return Failure(error->get<std::string>());
  for (const char* part : {"headers", "properties"}) {
    auto found = outcome.find(part);
    if (found != outcome.end() && found->empty()) outcome.erase(found);
  }
  return outcome;
}

}  // namespace terrace::aws
