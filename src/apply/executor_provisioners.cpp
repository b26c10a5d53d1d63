// Runs the provisioners of an object after it is created or before it is destroyed.
#include <algorithm>

#include "apply/executor.h"
#include "apply/local_exec.h"
#include "apply/remote_provisioner.h"

namespace terrace::apply {

bool Executor::has_provisioners(const ResourceChange& change, bool at_destroy) const {
  const PlannedResource& resource = resource_of(change);
  if (!resource.in_config) return false;
  const std::vector<plan::DesiredProvisioner>& all = run_.desired().resources()[resource.unit].meta->provisioners;
  return std::any_of(all.begin(), all.end(), [at_destroy](const auto& one) { return one.at_destroy == at_destroy; });
}

// Runs the provisioners in order. Returns false at the first failure that is not tolerated.
Task<bool> Executor::provision(const ResourceChange& change, Value self, bool at_destroy) {
  const PlannedResource& resource = resource_of(change);
  const std::string address = plan_.address_of(change);
  const std::vector<plan::DesiredProvisioner>& all = run_.desired().resources()[resource.unit].meta->provisioners;
  for (size_t i = 0; i < all.size(); ++i) {
    const plan::DesiredProvisioner& one = all[i];
    if (one.at_destroy != at_destroy) continue;
    if (options_.observer) options_.observer->provisioning(address, one.type);
    Diagnostics diagnostics;
    plan::DesiredInstance instance{0, change.key};
    if (!at_destroy) {
      if (const plan::DesiredInstance* known = instance_of(change, diagnostics)) instance = *known;
    }
    Checked<Value> config = run_.desired().evaluate_provisioner(resource.unit, i, instance, self);
    diagnostics.append(std::move(config.diagnostics));
    if (!diagnostics.has_errors()) {
      std::function<void(const std::string&)> print = [this, &address, &one](const std::string& line) {
        if (options_.observer) options_.observer->provisioner_said(address, one.type, line);
      };
      Task<Diagnostics> running =
          one.type == "local-exec"
              ? local_exec(*options_.processes, config.value, options_.directory, print)
              : remote_provisioner({*options_.processes, loop_, random_, [this] { return stopping(); }}, one.type,
                                   config.value, options_.directory, print);
      diagnostics.append(co_await running);
    }
    const bool failed = diagnostics.has_errors();
    if (options_.observer) options_.observer->provisioned(address, one.type, failed);
    if (failed && one.continues) continue;
    for (Diagnostic& diagnostic : diagnostics.items()) {
      if (!diagnostic.subject.valid()) diagnostic.subject = one.range;
    }
    add_diagnostics(std::move(diagnostics), change);
    if (failed) co_return false;
  }
  co_return true;
}

}  // namespace terrace::apply
