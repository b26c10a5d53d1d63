#include "cluster/fixed_values.h"

#include "base/json_fields.h"
#include "base/text.h"
#include "cluster/state_values.h"
#include "node/boot/ignition.h"

namespace terrace::cluster {

void Identity::add(const state::State& state) {
  const auto insert = [](std::set<std::string>& set, const std::string& text) {
    if (!text.empty()) set.insert(text);
  };
  bool has_objects = false;
  std::set<std::string> callers;
  for (const auto& [address, resource] : state.resources) {
    for (const auto& [key, instance] : resource.instances) {
      if (!instance.current) continue;
      const nlohmann::json attributes = checked_json(instance.current->attributes);
      if (address.type == "aws_caller_identity") insert(callers, text_at(attributes, "account_id"));
      const std::string name = text_at(object_at(attributes, "tags_all"), "Cluster");
      if (address.mode != state::Mode::kManaged || name.empty()) continue;
      has_objects = true;
      names.insert(name);
      // The backups may be in another region, and outlive the other stacks.
      if (text_at(object_at(attributes, "tags_all"), "Stack") != "backups")
        insert(regions, text_at(attributes, "region"));
      const std::vector<std::string> arn = split(text_at(attributes, "arn"), ':');  // arn:aws:SERVICE:REGION:ACCOUNT:
      if (arn.size() < 6) continue;
      insert(regions, arn[3]);
      insert(accounts, arn[4]);
    }
  }
  if (has_objects) accounts.merge(callers);  // the ARN of a bucket has no account
}

std::string node_setting(const state::State& state, const char* name) {
  if (objects_of_type(state, "aws_autoscaling_group").empty()) return {};
  for (const auto& [address, object] : objects_of_type(state, "aws_s3_object")) {
    const auto configuration = node::parse_ignition(text_at(object, "content"));
    if (!configuration) continue;
    for (const node::ConfiguredFile& file : configuration->files) {
      if (file.path != "/etc/terrace/node.json") continue;
      if (const auto text = node::data_of(file.source)) return text_at(checked_json(*text), name);
    }
  }
  return {};
}

}  // namespace terrace::cluster
