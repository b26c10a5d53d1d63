#include <algorithm>
#include <map>
#include <span>
#include <vector>

#include <fmt/format.h>
#include <re2/re2.h>

#include "base/address_block.h"
#include "base/text.h"
#include "compose/directives.h"
#include "compose/proxy_files.h"

namespace terrace::compose {

namespace {

// It has each block that container_network is meant to be.
constexpr const char* kPrivateRanges = "private_ranges";

class CaddyRules {
 public:
  CaddyRules(std::vector<Directive> all, const ProxySetting& setting) : all_(std::move(all)), setting_(setting) {
    for (const Directive& each : all_) {
      note_trust(each);
      note_use(each);
    }
  }

  ProxyFaults faults() const {
    ProxyFaults found{.open_rule = {}, .drops_scheme = forwards_ && !keeps_scheme_ && !trusts_proxy_};
    for (const Directive& each : all_) {
      if (!found.open_rule) found.open_rule = open_rule_in(each);
    }
    return found;
  }

 private:
  struct Uses {
    bool refuses = false;  // the requests that the matcher has
    bool routes = false;
  };

  bool covers_proxies(const Directive& list) const {
    return std::ranges::any_of(list.words, [&](const std::string& each) {
      return each == kPrivateRanges || is_in_block(setting_.proxies, each);
    });
  }

  void note_trust(const Directive& each) {
    const Directive& outer = all_[each.block];
    const auto is_its_port = [&](int port) { return outer.argument(1).ends_with(fmt::format(":{}", port)); };
    const bool is_global =
        outer.name() == "servers" && (outer.words.size() == 1 || std::ranges::all_of(setting_.ports, is_its_port));
    if (each.name() == "trusted_proxies" && covers_proxies(each)) {
      trusts_proxy_ |= is_global;
      keeps_scheme_ |= outer.name() != "servers";
    }
    is_strict_ |= is_global && each.name() == "trusted_proxies_strict";
    has_other_header_ |=
        each.name() == "client_ip_headers" && !equal_ignoring_case(each.argument(1), "X-Forwarded-For");
    forwards_ |= has_word("reverse_proxy php_fastcgi", each.name());
    keeps_scheme_ |= each.name() == "header_up" && equal_ignoring_case(each.argument(1), "X-Forwarded-Proto") &&
                     !has_word("{scheme} {http.request.scheme} http", each.argument(2));
  }

  void note_use(const Directive& each) {
    const std::string matcher = each.argument(1).starts_with('@') ? each.argument(1) : all_[each.block].argument(1);
    if (!matcher.starts_with('@')) return;
    const auto is_refusal = [](const std::string& word) { return has_word("401 403 404", word); };
    Uses& uses = uses_[matcher];
    uses.refuses |= has_word("abort error", each.name()) ||
                    (each.name() == "respond" && std::ranges::any_of(each.words, is_refusal));
    uses.routes |= !has_word("log_skip skip_log header encode", each.name());
  }

  // A placeholder may stand for any range.
  bool may_pass(const Directive& matcher, std::span<const std::string> ranges, bool refuses) const {
    if (std::ranges::any_of(ranges, [](const std::string& each) { return each.starts_with('{'); })) return true;
    const bool has_proxies = std::ranges::any_of(ranges, [&](const std::string& each) {
      return each == kPrivateRanges || blocks_overlap(each, setting_.proxies);
    });
    const bool is_block_list = refuses && std::ranges::count(matcher.words, "not") == 0;
    return has_proxies != is_block_list;
  }

  std::optional<OpenRule> open_rule_in(const Directive& each) const {
    static const RE2 kInExpression(R"(\b(remote_ip|client_ip)\()");
    const auto is_prefix = [](const std::string& word) {
      return has_word("not expression", word) || word.starts_with('@');
    };
    const auto first = std::ranges::find_if_not(each.words, is_prefix);
    if (first == each.words.end()) return std::nullopt;
    const auto uses = uses_.find(each.name().starts_with('@') ? each.name() : all_[each.block].name());
    if (uses != uses_.end() && !uses->second.routes) return std::nullopt;
    std::string kind = *first;
    const bool is_open = has_word("remote_ip client_ip", kind)
                             ? may_pass(each, {first, each.words.end()}, uses != uses_.end() && uses->second.refuses)
                             : RE2::PartialMatch(*first, kInExpression, &kind);
    if (!is_open || (kind == "client_ip" && trusts_proxy_ && is_strict_ && !has_other_header_)) return std::nullopt;
    OpenRule rule = each.as_open_rule();
    rule.asks_for_peer = kind == "remote_ip";
    return rule;
  }

  const std::vector<Directive> all_;
  const ProxySetting& setting_;
  std::map<std::string, Uses> uses_;  // by matcher, such as "@blocked"
  bool trusts_proxy_ = false;
  bool is_strict_ = false;  // it takes the last address of X-Forwarded-For. The client can write the others
  bool has_other_header_ = false;
  bool forwards_ = false;
  bool keeps_scheme_ = false;
};

}  // namespace

ProxyFaults read_caddy_files(const ProxyFiles& files, const ProxySetting& setting, Budget& budget) {
  return CaddyRules(read_directives(files, Dialect::kCaddy, budget), setting).faults();
}

}  // namespace terrace::compose
