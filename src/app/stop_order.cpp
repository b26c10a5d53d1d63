#include "app/stop_order.h"

#include <map>

#include <re2/re2.h>

#include "base/age.h"
#include "base/json_fields.h"
#include "base/reachable.h"
#include "compose/https_label.h"
#include "compose/warnings.h"

namespace terrace::inline app {

namespace {

using ServiceNeeds = std::map<std::string, std::set<std::string>>;

constexpr Duration kSpotNotice = std::chrono::minutes(2);

// Returns the settings and the files in which a service may name another.
std::string text_with_hosts(const Composition& composition, const std::string& name) {
  const nlohmann::json& service = object_at(object_at(composition.document, "services"), name.c_str());
  std::string text;
  for (const char* key : {"environment", "command", "entrypoint"}) {
    if (service.contains(key)) text += json_text(service[key]);
  }
  for (const nlohmann::json& entry : list_at(service, "configs")) {
    const auto config = composition.configs.find(text_at(entry, "source"));
    if (config != composition.configs.end()) text += " " + config->second;
  }
  return text;
}

// Many files have no depends_on for a database or a cache.
ServiceNeeds needs_in(const Composition& composition, const AppServices& services) {
  static const RE2 kHost(R"re((?:://|@|(?i:host|server|addr)\w*"?[:=]"?)([\w-]+)[^\w:@-]|([\w-]+):\d)re", RE2::Latin1);
  ServiceNeeds needs;
  for (const auto& [name, service] : services) {
    std::set<std::string>& own = needs[name];
    for (const auto& [other, condition] : service.dependencies) own.insert(other);
    const std::string text = text_with_hosts(composition, name);
    re2::StringPiece rest(text);
    for (std::string bare, with_port; RE2::FindAndConsume(&rest, kHost, &bare, &with_port);)
      own.insert(bare + with_port);
    std::erase_if(own, [&, &self = name](const std::string& each) { return each == self || !services.contains(each); });
  }
  return needs;
}

}  // namespace

std::set<std::string> services_that_finish(const Composition& composition) {
  const AppServices services = read_services(composition);
  std::set<std::string> slow, needed;
  std::vector<std::string> roots;
  for (const auto& [name, service] : services) {
    const bool is_slow = service.stop_grace > kUsualStopGrace && service.mode == ServiceMode::kReplicated &&
                         !service.is_idle() && !service.is_public();
    if (is_slow) slow.insert(name);
    if (is_slow || service.is_public()) roots.push_back(name);
  }
  if (slow.empty()) return slow;
  const ServiceNeeds needs = needs_in(composition, services);
  for (const std::string& name : roots) needed.insert(needs.at(name).begin(), needs.at(name).end());
  needed = reached_from(std::move(needed), needs);
  std::erase_if(slow, [&](const std::string& name) { return needed.contains(name); });
  return slow;
}

std::vector<std::string> cut_grace_warnings(const Composition& composition, bool has_spot) {
  compose::Warnings warnings;
  const char* limit =
      has_spot ? "AWS ends a Spot worker two minutes after its notice" : "a roll or a reboot waits only for an hour";
  for (const auto& [name, service] : read_services(composition)) {
    if (service.stop_grace <= (has_spot ? kSpotNotice : kLongestDrain)) continue;
    warnings.add(
        {compose::Weight::kDiffers,
         "[{who} {has|have} a stop_grace_period of {what}], but {also}. Make {its|their} work safe to repeat."},
        {name, {elapsed_text(service.stop_grace)}, "", {limit}});
  }
  return warnings.texts();
}

std::vector<std::string> behind_proxy_warnings(const Composition& composition) {
  static const RE2 kProxy("nginx|openresty|caddy|haproxy|httpd:|httpd$|envoy");
  // A proxy passes no request to these, and two copies of them must not run at once.
  static const RE2 kStore(R"((?:.*/)?(?:postgres(?:ql)?|postgis|mysql|mariadb|mongo|redis|)"
                          R"(valkey|memcached|elasticsearch|rabbitmq)(?:[:@].*)?)");
  const AppServices services = read_services(composition);
  const ServiceNeeds needs = needs_in(composition, services);
  std::map<std::string, std::string> proxies;  // by the program behind them
  for (const auto& [name, service] : services) {
    if (!service.is_public() || !RE2::PartialMatch(name + " " + service.image, kProxy)) continue;
    for (const std::string& other : needs.at(name)) proxies.emplace(other, name);
  }
  compose::Warnings warnings;
  for (const auto& [name, proxy] : proxies) {
    const AppService& service = services.at(name);
    if (service.starts_first || service.is_idle() || service.is_job() || RE2::FullMatch(service.image, kStore))
      continue;
    warnings.add({compose::Weight::kAdvice,
                  "{who} {stops before its new task starts|stop before their new tasks start}, so requests through "
                  "{what} fail in each deploy of {it|them}. If two copies of {it|one} may run at once, give it a "
                  "healthcheck and deploy.update_config.order: start-first."},
                 {name, {proxy}});
  }
  return warnings.texts();
}

}  // namespace terrace::inline app
