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

Scales scales_in_effect(const AppRecord& record, const Composition& composition) {
  Scales scales = record.target.scales;
  for (const auto& [name, service] : read_services(composition)) {
    if (record.stopped.contains(name) && !service.is_idle()) scales[name] = 0;
  }
  return scales;
}

}  // namespace terrace::node
