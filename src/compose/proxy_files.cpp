#include "compose/proxy_files.h"

#include <algorithm>
#include <functional>
#include <map>
#include <span>
#include <utility>

#include <re2/re2.h>

#include "base/address_block.h"
#include "base/text.h"

namespace terrace::compose {

namespace {

constexpr size_t kTop = 0;
constexpr size_t kMaxWordsShown = 6;
constexpr int kDefaultPort = 80;

struct Directive {
  std::vector<std::string> words;  // at least one
  size_t block = kTop;             // the directive that it is in
  size_t server = kTop;            // and the nearest "server" around it

  const std::string& name() const { return words.front(); }
  std::string argument(size_t index) const { return index < words.size() ? words[index] : ""; }
  std::string text() const {
    return joined({words.begin(), words.begin() + static_cast<ptrdiff_t>(std::min(words.size(), kMaxWordsShown))}, " ");
  }
};

// The first one stands for the file. `token` matches a word, a comment, a brace, or the `end` of a directive.
std::vector<Directive> directives_in(const std::string& text, const RE2& token, const std::string& end) {
  std::vector<Directive> all = {{{""}}};
  std::vector<std::string> words;
  size_t block = kTop;
  std::string word;
  for (re2::StringPiece rest(text); RE2::FindAndConsume(&rest, token, &word);) {
    if (word.starts_with('#')) continue;
    if (word != end && word != "{" && word != "}") {
      const bool is_quoted = word.size() > 1 && (word[0] == '"' || word[0] == '\'') && word.back() == word[0];
      words.push_back(is_quoted ? word.substr(1, word.size() - 2) : word);
      continue;
    }
    if (word == "{" && words.empty()) words.emplace_back();
    if (!words.empty())
      all.push_back({std::exchange(words, {}), block, all[block].name() == "server" ? block : all[block].server});
    if (word == "{") block = all.size() - 1;
    if (word == "}") block = all[block].block;
  }
  if (!words.empty()) all.push_back({std::move(words), block});
  return all;
}

// The first rule that matches decides. Without one, nginx admits the request.
const Directive* admitting_rule(const std::vector<const Directive*>& rules, const std::string& proxies) {
  const Directive* missed = nullptr;  // the first that denies somebody else
  for (const Directive* rule : rules) {
    const std::string block = rule->argument(1);
    if (rule->name() == "allow" && block == "all") break;
    if (rule->name() == "allow" && blocks_overlap(block, proxies)) return rule;
    if (rule->name() != "deny") continue;
    if (block == "all" || is_in_block(proxies, block)) return nullptr;
    if (missed == nullptr && is_address_block(block)) missed = rule;
  }
  return missed;
}

// Returns 0 for a template.
int port_of_listen(const std::string& address) {
  static const RE2 kWithPort(R"((?:.*:)?(\d{1,5}))");
  int port = 0;
  return RE2::FullMatch(address, kWithPort, &port) || address.find('$') != std::string::npos ? port : kDefaultPort;
}

// "private_ranges" has each block that container_network is meant to be.
bool has_block(std::span<const std::string> ranges, const std::function<bool(const std::string&)>& counts) {
  return std::ranges::any_of(ranges, [&](const std::string& each) { return each == "private_ranges" || counts(each); });
}

// Returns the matchers, such as "@blocked", whose requests Caddy turns away.
std::set<std::string> refusing_matchers(const std::vector<Directive>& all) {
  std::set<std::string> names;
  for (const Directive& each : all) {
    const auto is_refusal = [](const std::string& word) { return word == "401" || word == "403" || word == "404"; };
    if (!has_word("abort error", each.name()) &&
        (each.name() != "respond" || std::ranges::none_of(each.words, is_refusal)))
      continue;
    names.insert(each.argument(1).starts_with('@') ? each.argument(1) : all[each.block].argument(1));
  }
  names.erase("");
  return names;
}

}  // namespace

ProxyFile read_nginx_file(const std::string& text, const std::string& proxies) {
  static const RE2 kToken(R"((#[^\n]*|"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|[;{}]|(?:\$\{\w+\}|[^\s;{}])+))",
                          RE2::Latin1);
  const std::vector<Directive> all = directives_in(text, kToken, ";");
  ProxyFile file;
  std::map<size_t, std::vector<const Directive*>> rules;  // by block
  std::map<size_t, std::set<int>> ports;                  // by server
  for (const Directive& each : all) {
    const std::string first = ascii_lower(each.argument(1));
    if (has_word("allow deny", each.name())) rules[each.block].push_back(&each);
    if (each.name() == "listen") ports[each.server].insert(port_of_listen(first));
    file.trusts_proxy |= each.name() == "set_real_ip_from" && is_in_block(proxies, first);
    file.reads_last_address |= each.name() == "real_ip_header" && first == "x-forwarded-for";
    file.overwrites_scheme |=
        each.name() == "proxy_set_header" && first == "x-forwarded-proto" && has_word("$scheme http", each.argument(2));
  }
  for (const auto& [block, own] : rules) {
    const Directive* rule = admitting_rule(own, proxies);
    if (rule == nullptr) continue;
    const std::set<int>& listened = ports[rule->server];
    file.open_rules.push_back({rule->text(), listened.contains(0) ? std::set<int>() : listened});
  }
  return file;
}

ProxyFile read_caddyfile(const std::string& text, const std::string& proxies) {
  static const RE2 kToken(R"((#[^\n]*|\n|"(?:[^"\\]|\\.)*"|\S+))", RE2::Latin1);
  const std::vector<Directive> all = directives_in(text, kToken, "\n");
  const std::set<std::string> refusing = refusing_matchers(all);
  ProxyFile file;
  bool forwards = false, keeps_scheme = false;
  for (const Directive& each : all) {
    const Directive& outer = all[each.block];
    if (each.name() == "trusted_proxies" && has_block(each.words, std::bind_front(is_in_block, proxies)))
      (outer.name() == "servers" ? file.trusts_proxy : keeps_scheme) = true;
    file.reads_last_address |= each.name() == "trusted_proxies_strict";
    forwards |= has_word("reverse_proxy php_fastcgi", each.name());
    keeps_scheme |= each.name() == "header_up" && equal_ignoring_case(each.argument(1), "X-Forwarded-Proto") &&
                    !has_word("{scheme} {http.request.scheme} http", each.argument(2));
    const auto matcher = std::ranges::find_if(each.words, std::bind_front(has_word, "remote_ip client_ip"));
    const auto is_part_of_matcher = [](const std::string& word) { return word == "not" || word.starts_with('@'); };
    if (matcher == each.words.end() || !std::all_of(each.words.begin(), matcher, is_part_of_matcher)) continue;
    const bool is_block_list = std::ranges::count(each.words, "not") == 0 &&
                               (refusing.contains(each.name()) || refusing.contains(outer.name()));
    if (has_block({matcher, each.words.end()}, std::bind_front(blocks_overlap, proxies)) != is_block_list)
      file.open_rules.push_back({.text = each.text(), .follows_header = *matcher == "client_ip"});
  }
  file.overwrites_scheme = forwards && !keeps_scheme;
  return file;
}

}  // namespace terrace::compose
