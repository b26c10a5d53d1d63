// The dependencies of planning, and the observer of its progress.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "base/loop.h"
#include "schema/provider.h"
#include "state/state.h"

namespace terrace::plan {

enum class LeaseStep : uint8_t { kOpen, kRenew, kClose };

// Receives progress events, in order.
class PlanObserver {
 public:
  virtual ~PlanObserver() = default;
  virtual void refresh_started(const std::string& /*address*/, const std::string& /*id*/) {}
  virtual void refresh_completed(const std::string& /*address*/, const std::string& /*id*/) {}
  virtual void import_started(const std::string& /*address*/, const std::string& /*id*/) {}
  virtual void read_started(const std::string& /*address*/) {}  // of a data source
  virtual void read_completed(const std::string& /*address*/, const std::string& /*id*/, Duration /*elapsed*/) {}
  // Reports on an ephemeral resource, also during an apply.
  virtual void lease_started(const std::string& /*address*/, LeaseStep /*step*/) {}
  virtual void lease_completed(const std::string& /*address*/, LeaseStep /*step*/, Duration /*elapsed*/) {}
};

// The dependencies of a run. All of them outlive it.
struct Environment {
  Loop& loop;
  schema::ProviderRegistry& providers;
  PlanObserver* observer = nullptr;  // may be null
  // Returns a mock for the provider with this state address, or null to use the real one. `terrace test` sets it.
  std::function<std::unique_ptr<schema::Provider>(const std::string& address)> mock_for = {};
  // Returns the mock that stands in for the provider with this address for one instance, or null. The mock outlives the
  // run. `terrace test` sets it.
  std::function<schema::Provider*(const std::string& provider, const state::ResourceAddress&,
                                  const state::InstanceKey&)>
      override_for = {};
};

}  // namespace terrace::plan
