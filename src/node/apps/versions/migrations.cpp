#include "node/apps/versions/migrations.h"

#include <algorithm>
#include <set>

#include "base/json_fields.h"
#include "base/text.h"
#include "compose/cron.h"
#include "node/apps/versions/waves.h"

namespace terrace::node {

namespace {

const nlohmann::json& labels_of(const Composition& composition, const std::string& service) {
  return object_at(object_at(composition.document.at("services").at(service), "deploy"), "labels");
}

}  // namespace

std::vector<std::string> migrations_of(const Composition& composition) {
  std::vector<std::string> names;
  for (const auto& [name, service] : composition.document.at("services").items()) {
    if (labels_of(composition, name).contains(compose::kMigrationLabel)) names.push_back(name);
  }
  std::ranges::stable_sort(names, {}, [&](const std::string& name) {
    return number_at(labels_of(composition, name), compose::kMigrationLabel);
  });
  return names;
}

Composition only_for_migrations(Composition composition) {
  std::set<std::string> needed;
  for (const std::string& name : migrations_of(composition)) {
    needed.insert(name);
    for (const std::string& other : split(text_at(labels_of(composition, name), compose::kNeedsLabel), ','))
      needed.insert(other);
  }
  return with_services(std::move(composition), needed);
}

}  // namespace terrace::node
