// The ephemeral resources of one plan or one apply: opened on demand, renewed before they expire, closed at the end.
// Their values reach neither the plan nor the state.
#pragma once

#include <map>
#include <memory>
#include <vector>

#include "plan/provider_table.h"
#include "plan/value_table.h"

namespace terrace::plan {

class Ephemerals {
 public:
  Ephemerals(Environment& environment, Desired& desired, ProviderTable& providers);
  ~Ephemerals();
  Ephemerals(const Ephemerals&) = delete;
  Ephemerals& operator=(const Ephemerals&) = delete;

  // Returns true if the configuration has ephemeral resources.
  bool exist() const { return exist_; }
  // Opens the instances of a resource and stores them in `values`. An instance with unknown arguments stays unknown,
  // and the next call retries it.
  Task<Diagnostics> open(uint32_t unit, ValueTable& values);
  // Opens the ephemeral resources among `needs`, each after its own dependencies.
  Task<Diagnostics> open_needed(std::vector<uint32_t> needs, ValueTable& values);
  // Closes all in reverse order, and reports failed renewals. They can be opened again afterwards.
  Task<Diagnostics> close();

 private:
  struct Opened;
  struct Attempt {
    std::shared_ptr<Event> running;
    bool is_settled = false;  // all instances are open, or one has failed
    Diagnostics errors;
  };

  Task<Checked<lang::Value>> open_instance(uint32_t unit, DesiredInstance instance, std::string address,
                                           schema::Provider& provider);
  Task<Diagnostics> open_instances(uint32_t unit, ValueTable& values);
  static Task<void> keep_renewing(Loop& loop, PlanObserver* observer, std::shared_ptr<Opened> opened);

  Environment& environment_;
  Desired& desired_;
  ProviderTable& providers_;
  bool exist_;
  std::map<uint32_t, Attempt> attempts_;
  std::vector<std::shared_ptr<Opened>> opened_;
};

}  // namespace terrace::plan
