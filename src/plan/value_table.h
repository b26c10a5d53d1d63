// What expressions see of resources.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "plan/desired.h"
#include "plan/plan.h"
#include "schema/provider.h"

namespace terrace::plan {

// The values of resources while planning or applying, by resource, module instance and key.
class ValueTable final : public ResourceValues {
 public:
  explicit ValueTable(const Desired& desired) : desired_(desired), resources_(desired.resources().size()) {}
  // From now on the resource has exactly the instances that are set.
  void begin(uint32_t resource) { resources_[resource].begun = true; }
  void set(uint32_t resource, const schema::TypeSchema& type, const std::string& module, const state::InstanceKey& key,
           lang::Value value);
  // Everything of the resource is unknown: it could not be planned.
  void fail(uint32_t resource) { resources_[resource].failed = true; }
  // Nothing is asked for any more.
  void release() { resources_ = std::vector<Resource>(); }
  lang::Value resource_value(uint32_t resource, const std::string& module) override;

 private:
  struct Entry {
    std::optional<lang::Value> single;
    std::vector<lang::Value> counted;  // unknown where a state has only part of what the configuration asks for
    std::map<std::string, lang::Value> named;
    std::optional<lang::Value> assembled;
  };
  struct Resource {
    bool begun = false;
    bool failed = false;
    std::optional<lang::Value> only;  // the instance without a key in the root module: most resources have no other
    RarelySet<std::map<std::string, Entry>> modules;
  };
  const Desired& desired_;
  std::vector<Resource> resources_;
};

// The values that expressions see once a plan is made: those of `applied` where there is one, else what is planned.
std::unique_ptr<ValueTable> values_after(const Plan& plan, const state::State* applied, const Desired& desired,
                                         schema::ProviderRegistry& providers);

}  // namespace terrace::plan
