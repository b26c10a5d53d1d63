#include <algorithm>
#include <map>
#include <vector>

#include <re2/re2.h>

#include "base/address_block.h"
#include "base/text.h"
#include "compose/directives.h"
#include "compose/proxy_files.h"

namespace terrace::compose {

namespace {

// A block inherits each of these, unless it has its own directive for it.
struct NginxBlock {
  std::optional<bool> trusts_proxy;
  std::optional<bool> reads_header;  // X-Forwarded-For
  std::optional<bool> is_reached;    // it listens on a port of the label
  std::vector<const Directive*> rules;
};

// The first rule that matches decides. Without one, nginx admits the request.
const Directive* admitting_rule(const std::vector<const Directive*>& rules, const std::string& proxies) {
  const Directive* missed = nullptr;  // the first that denies somebody else
  for (const Directive* rule : rules) {
    const std::string block = rule->argument(1);
    const bool is_template = block.find('$') != std::string::npos;
    if (rule->name() == "allow" && block == "all") break;
    if (rule->name() == "allow" && (is_template || blocks_overlap(block, proxies))) return rule;
    if (rule->name() != "deny") continue;
    if (block == "all" || is_in_block(proxies, block)) return nullptr;
    if (missed == nullptr && (is_template || is_address_block(block))) missed = rule;
  }
  return missed;
}

bool may_listen_on(const std::string& address, const std::set<int>& ports) {
  static const RE2 kWithPort(R"((?:.*:)?(\d{1,5}))");
  int port = 80;
  RE2::FullMatch(address, kWithPort, &port);
  return ports.contains(port) || address.find('$') != std::string::npos;
}

}  // namespace

ProxyFaults read_nginx_files(const ProxyFiles& files, const ProxySetting& setting, Budget& budget) {
  const std::vector<Directive> all = read_directives(files, Dialect::kNginx, budget);
  ProxyFaults faults;
  std::vector<NginxBlock> blocks(all.size());
  for (const Directive& each : all) {
    NginxBlock& block = blocks[each.block];
    const std::string first = ascii_lower(each.argument(1));
    if (each.name() == "allow" || each.name() == "deny") block.rules.push_back(&each);
    if (each.name() == "listen") block.is_reached = block.is_reached == true || may_listen_on(first, setting.ports);
    if (each.name() == "set_real_ip_from")
      block.trusts_proxy = block.trusts_proxy == true || is_in_block(setting.proxies, first);
    if (each.name() == "real_ip_header") block.reads_header = first == "x-forwarded-for" && block.reads_header != false;
    faults.drops_scheme |= each.name() == "proxy_set_header" && first == "x-forwarded-proto" &&
                           has_word("$scheme ${scheme} http", each.argument(2));
  }
  // A block comes after the one that it is in. Rules are inherited, too, by a block that trusts less.
  std::vector<const Directive*> admitting(all.size());
  for (size_t at = 0; at < all.size() && !faults.open_rule; ++at) {
    NginxBlock& block = blocks[at];
    const NginxBlock& outer = blocks[all[at].block];
    for (const auto member : {&NginxBlock::trusts_proxy, &NginxBlock::reads_header, &NginxBlock::is_reached}) {
      if (!(block.*member)) block.*member = outer.*member;
    }
    admitting[at] = block.rules.empty() ? admitting[all[at].block] : admitting_rule(block.rules, setting.proxies);
    const bool has_servers = at == kTopBlock && std::ranges::count(all, "server", &Directive::name) > 0;
    const bool takes_requests = at == kTopBlock ? !has_servers
                                                : has_word("server location limit_except", all[at].name()) &&
                                                      all[all[at].block].name() != "upstream";
    const bool sees_client = block.trusts_proxy == true && block.reads_header == true;
    if (admitting[at] != nullptr && takes_requests && block.is_reached != false && !sees_client)
      faults.open_rule = admitting[at]->as_open_rule();
  }
  return faults;
}

}  // namespace terrace::compose
