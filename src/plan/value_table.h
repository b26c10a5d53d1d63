// The resource values that expressions refer to.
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
  // Marks the resource as expanded: it has exactly the instances passed to set().
  void begin(uint32_t resource) { resources_[resource].begun = true; }
  void set(uint32_t resource, const schema::TypeSchema& type, const std::string& module, const state::InstanceKey& key,
           lang::Value value);
  // Makes the whole resource unknown, because it could not be planned.
  void fail(uint32_t resource) { resources_[resource].failed = true; }
  // Frees all values. No lookup may follow.
  void release() { resources_ = std::vector<Resource>(); }
  lang::Value resource_value(uint32_t resource, const std::string& module) override;

 private:
  struct Entry {
    std::optional<lang::Value> single;
    std::vector<lang::Value> counted;  // unknown for configured instances that the state lacks
    std::map<std::string, lang::Value> named;
    std::optional<lang::Value> assembled;
  };
  struct Resource {
    bool begun = false;
    bool failed = false;
    std::optional<lang::Value> only;  // the root module's instance without a key, which is the common case
    RarelySet<std::map<std::string, Entry>> modules;
  };
  const Desired& desired_;
  std::vector<Resource> resources_;
};

// Returns the values that expressions see after planning: those of `applied` if it is set, else the planned ones.
std::unique_ptr<ValueTable> values_after(const Plan& plan, const state::State* applied, const Desired& desired,
                                         schema::ProviderRegistry& providers);

}  // namespace terrace::plan
