#include "cli/run/edit_checks.h"

namespace terrace::cli {

Diagnostics check_fixed_values(ClusterAccess&, const std::map<std::string, lang::Value>&, bool) {
  return {};
}

Checked<cluster::StackOrders> order_edits(Context&, ClusterAccess&, const cluster::Plans&,
                                          const std::vector<std::string>&) {
  return {};
}

bool approve_stack_edit(Context&, const plan::Plan&, const RunFlags&, Diagnostics&) {
  return true;
}

}  // namespace terrace::cli
