#include "node/apps/deploy/stops.h"

namespace terrace::node {

StoppedServices due_stops(const AppView& view, const StoppedServices& present) {
  const StoppedServices& wanted = view.desired.value().stopped;
  if (present == wanted) return wanted;
  StoppedServices first;
  bool is_finishing = false;
  for (const ServiceView& each : view.services) {
    if (!wanted.contains(each.name)) continue;
    if (each.finishes || present.contains(each.name)) first.names.insert(each.name);
    is_finishing = is_finishing || (each.finishes && (each.running > 0 || view.has_stopping_tasks));
  }
  return is_finishing ? first : wanted;
}

}  // namespace terrace::node
