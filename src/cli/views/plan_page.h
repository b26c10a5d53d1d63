// Renders plans as an HTML page for `plan -html`, for example to attach to a pull request.
#pragma once

#include <string>
#include <vector>

#include "cli/context.h"
#include "diag/diagnostic.h"
#include "plan/plan.h"
#include "schema/provider.h"

namespace terrace::cli {

struct PagePlan {
  std::string name;  // of the stack, or of a root module's directory
  std::vector<std::string> needs;
  const plan::Plan* plan = nullptr;              // null if the stack was not planned
  schema::ProviderRegistry* registry = nullptr;  // of its providers
  Diagnostics diagnostics;
  std::string directory;  // the base of the paths in the diagnostics
};

// What the page says about a cluster as a whole. Empty parts are left out.
struct PageSummary {
  std::string account;
  std::string region;
  Diagnostics diagnostics;  // refused edits, and the warning that data is deleted
  std::string cost_change;
  std::string costs;
  std::string nodes;  // the running nodes that are affected
};

// Writes the plans of `subject`, a cluster or a directory. Prints the error and returns false on failure.
bool write_plan_page(Context& context, const std::string& path, const std::string& subject,
                     const std::vector<PagePlan>& plans, const PageSummary& summary = {});

}  // namespace terrace::cli
