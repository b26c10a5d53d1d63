#include "app/versions/migrations.h"

#include <algorithm>
#include <set>

#include "base/text.h"
#include "compose/cron.h"

namespace terrace::inline app {

std::vector<std::string> migrations_of(const Composition& composition) {
  const AppServices services = read_services(composition);
  std::vector<std::string> names;
  for (const auto& [name, service] : services) {
    if (service.labels.contains(compose::kMigrationLabel)) names.push_back(name);
  }
  std::ranges::stable_sort(names, {}, [&](const std::string& name) {
    return label_number(services.at(name).labels, compose::kMigrationLabel);
  });
  return names;
}

Composition only_for_migrations(Composition composition) {
  std::set<std::string> needed;
  for (const auto& [name, service] : read_services(composition)) {
    if (!service.labels.contains(compose::kMigrationLabel)) continue;
    needed.insert(name);
    for (const std::string& other : split(label_text(service.labels, compose::kNeedsLabel), ',')) needed.insert(other);
  }
  return with_services(std::move(composition), needed);
}

}  // namespace terrace::inline app
