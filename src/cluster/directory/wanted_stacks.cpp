#include "cluster/directory/wanted_stacks.h"

#include <algorithm>

#include "cluster/directory/listed_entries.h"
#include "cluster/directory/new_cluster.h"

namespace terrace::cluster {

bool is_platform_stack(const std::string& name) {
  return std::ranges::any_of(platform_files(), [prefix = "stacks/" + name + "/"](const EmbeddedFile& file) {
    return std::string_view(file.path).starts_with(prefix);
  });
}

Plans platform_plans(Plans plans) {
  std::erase_if(plans, [](const auto& each) { return !is_platform_stack(each.first); });
  return plans;
}

bool chooses_stacks(const Values& values) {
  const auto found = values.all.find("optional_stacks");
  return found != values.all.end() && found->second.has_content();
}

bool asks_for_stack(const Values& values, const std::string& stack) {
  if (!chooses_stacks(values) || std::ranges::count(values.texts("optional_stacks"), stack) > 0) return true;
  const std::vector<std::string> balancers = values.texts("admiral_load_balancers");
  if (stack.starts_with("elb-") && std::ranges::count(balancers, stack.substr(4)) > 0) return true;
  if (stack == "admiral") return !balancers.empty();
  if (stack == "alarms") return !values.texts("alarm_emails").empty();
  if (stack == "applications") return !listed_entries(values).empty();
  if (stack == "https") return values.flag("public_https");
  if (stack == "rds") {
    // By default rds_engines has both engines, which only `up all` and `up rds` mean.
    return !values.texts("rds_engines").empty() &&
           (values.stated.contains("rds_engines") ||
            std::ranges::any_of(listed_entries(values), &ListedEntry::has_database));
  }
  if (stack == "route53") return !values.text("domain").empty();
  return stack == "worker" || !is_platform_stack(stack);
}

Result<std::vector<std::string>> wanted_stacks(Directory& directory) {
  std::vector<std::string> names;
  if (!chooses_stacks(directory.values())) return names;
  for (const std::string& stack : directory.stacks().order()) {
    const bool is_asked_for =
        asks_for_stack(directory.values(), stack) || directory.values().unreadable.contains(stack);
    if (!is_asked_for) TRY(shown_unless(directory.can_read(stack)));
    if (is_asked_for || directory.was_created(stack)) names.push_back(stack);
  }
  return names;
}

}  // namespace terrace::cluster
