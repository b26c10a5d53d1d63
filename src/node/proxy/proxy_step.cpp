#include "node/proxy/proxy_step.h"

#include <algorithm>

namespace terrace::node {

namespace {

using ProxyMove = ProxyStep::Kind;

ProxyStep load(const ProxyPolicy& policy, const ProxyView& view, const ProxyConfig& config) {
  if (!view.reload) return {ProxyMove::kLoad, config};
  const bool has_effect = view.health && view.health->config == view.reload->config;
  if (view.reload->age < (has_effect ? policy.reload_pause : policy.reload_timeout)) return {};
  return {ProxyMove::kLoad, config};
}

ProxyStep withdraw(const ProxyPolicy& policy, const ProxyView& view) {
  if (!view.exists) return {};
  if (!view.is_running || !policy.fail_health_check_first) return {ProxyMove::kStop};
  if (view.health && view.health->is_ready) return load(policy, view, {*view.routes, false});
  return view.unchanged >= policy.balancer_delay ? ProxyStep{ProxyMove::kStop} : ProxyStep{};
}

// After Docker's start, the proxy waits until it can serve every host. But one broken application must not take the
// node from the others.
bool may_be_ready(const ProxyPolicy& policy, const ProxyView& view, const std::set<std::string>& wanted) {
  const auto has_joined = [&](const std::string& each) { return view.networks.contains(each); };
  if (!view.has_served && view.is_held_back) return false;
  if (!view.has_served && view.unchanged < policy.join_timeout)
    return std::ranges::all_of(wanted, has_joined) && !view.lacks_servers;
  return wanted.empty() || std::ranges::any_of(wanted, has_joined);
}

}  // namespace

ProxyStep next_proxy_step(const ProxyPolicy& policy, const ProxyView& view) {
  if (!view.routes) return view.exists ? ProxyStep{ProxyMove::kStop} : ProxyStep{};
  if (view.is_leaving) return withdraw(policy, view);
  const bool hangs = !view.health && view.unchanged >= policy.silence_timeout;
  if (!view.is_running || hangs) return {ProxyMove::kStart, {*view.routes, false}};
  if (view.is_half_connected) {
    // It serves the other applications until Docker can start its replacement.
    if (!policy.try_before_replacing || (view.trial && view.trial->has_succeeded)) return withdraw(policy, view);
    if (!view.trial || view.trial->age >= policy.trial_pause) return {ProxyMove::kTry, {*view.routes, true}};
  }
  if (!view.health) return {};
  const std::set<std::string> wanted = proxy_networks(*view.routes);
  const ProxyConfig config{*view.routes, may_be_ready(policy, view, wanted)};
  const bool is_loaded = view.health->config == config.id();
  if (!is_loaded && !policy.connect_first) return load(policy, view, config);
  for (const std::string& each : wanted) {
    if (!view.networks.contains(each) && !view.failed_networks.contains(each)) return {ProxyMove::kConnect, {}, each};
  }
  if (!is_loaded) return load(policy, view, config);
  for (const std::string& each : view.networks) {
    if (!wanted.contains(each)) return {ProxyMove::kDisconnect, {}, each};
  }
  return {};
}

bool is_in_service(const ProxyPolicy& policy, const ProxyView& view) {
  return !view.routes || (view.health && view.health->is_ready && view.unchanged >= policy.balancer_delay);
}

}  // namespace terrace::node
