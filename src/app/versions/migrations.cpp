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

AppServices with_dependencies(const Composition& composition) {
  AppServices services = read_services(composition);
  const std::vector<std::string> migrations = migrations_of(composition);
  if (!composition.order.empty() || migrations.empty()) return services;
  std::set<std::string> needed;
  std::string previous;
  for (const std::string& name : migrations) {
    AppService& migration = services.at(name);
    needed.insert(name);
    for (const std::string& other : split(label_text(migration.labels, compose::kNeedsLabel), ',')) {
      if (services.contains(other)) migration.dependencies[*needed.insert(other).first] = Condition::kHealthy;
    }
    if (!previous.empty()) migration.dependencies[previous] = Condition::kCompleted;
    previous = name;
  }
  for (auto& [name, service] : services) {
    if (!needed.contains(name)) service.dependencies[previous] = Condition::kCompleted;
  }
  return services;
}

}  // namespace terrace::inline app
