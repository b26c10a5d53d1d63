#include "cluster/states/strays.h"

#include <algorithm>
#include <tuple>

#include <nlohmann/json.hpp>

#include "aws/provider/advice.h"
#include "aws/provider/provider.h"
#include "aws/provider/tags.h"
#include "aws/provider/values.h"
#include "base/json_fields.h"
#include "base/text.h"
#include "plan/provider_table.h"

namespace terrace::cluster {

namespace {

using Json = nlohmann::json;

// What AWS makes a second time without a word, and how it is listed. A plan that creates one may ask for them.
struct Nameless {
  const char* type;
  const char* operation;
  const char* list;  // member of the answer
  const char* id;    // member of an object
  const char* filters = "Filters";
};
constexpr Nameless kNameless[] = {
    {"aws_ec2_instance_connect_endpoint", "DescribeInstanceConnectEndpoints", "InstanceConnectEndpoints",
     "InstanceConnectEndpointId"},
    {"aws_eip", "DescribeAddresses", "Addresses", "AllocationId"},
    {"aws_internet_gateway", "DescribeInternetGateways", "InternetGateways", "InternetGatewayId"},
    {"aws_nat_gateway", "DescribeNatGateways", "NatGateways", "NatGatewayId", "Filter"},
    {"aws_route_table", "DescribeRouteTables", "RouteTables", "RouteTableId"},
    {"aws_subnet", "DescribeSubnets", "Subnets", "SubnetId"},
    {"aws_vpc", "DescribeVpcs", "Vpcs", "VpcId"},
    {"aws_vpc_endpoint", "DescribeVpcEndpoints", "VpcEndpoints", "VpcEndpointId"},
};

// Gateways and endpoints are told of for a while after their end.
bool is_gone(const Json& object) {
  const std::string state = ascii_lower(object.value("State", ""));
  return state.starts_with("delet") || state.ends_with("failed");
}

// Returns the tags that tell whose object it is. The operator's own tags may have changed since it was created.
Json owner_tags(const Json& attributes) {
  const Json& all = object_at(attributes, "tags_all");
  Json tags = Json::object();
  for (const char* name : {"Cluster", "Stack", "Name"}) {
    if (!text_at(all, name).empty()) tags[name] = all[name];
  }
  return tags;
}

// Returns the ID by which the object is imported.
std::string import_id(const Json& attributes) {
  const std::string database = text_at(attributes, "identifier");
  const std::string group = text_at(attributes, "autoscaling_group_name");  // its hooks have IDs only within it
  if (!database.empty()) return database;
  return (group.empty() ? "" : group + "/") + text_at(attributes, "id");
}

Json planned_attributes(const Creation& creation) {
  return aws::to_json(creation.change->after.without_marks_deep());
}

bool has_all(const Json& tags, const Json& wanted) {
  const auto items = wanted.items();
  return std::all_of(items.begin(), items.end(),
                     [&](const auto& tag) { return tags.value(tag.key(), Json()) == tag.value(); });
}

// Returns whether an object from a list of EC2's is the one that `planned` describes.
bool is_described_by(const Json& object, const Json& planned) {
  // Without a name, all of its tags have to tell it from the others.
  const Json owner = owner_tags(planned);
  const Json& wanted = owner.contains("Name") ? owner : object_at(planned, "tags_all");
  const std::string vpc = text_at(planned, "vpc_id");
  return has_all(aws::tag_map(list_at(object, "Tags")), wanted) &&
         (vpc.empty() || !object.contains("VpcId") || text_at(object, "VpcId") == vpc);
}

struct StraySearch {
  aws::Backend& backend;
  std::vector<Creation> creations;
  const KnownObjects& known;
  Checked<std::vector<Stray>> result;
};

Task<void> find_by_tags(StraySearch& search, const Nameless& kind, std::string cluster) {
  Json filter = Json::object();
  filter["Name"] = "tag:Cluster";
  filter["Values"] = Json::array();
  filter["Values"].push_back(cluster);
  Json params = Json::object();
  params[kind.filters] = Json::array();
  params[kind.filters].push_back(std::move(filter));
  aws::ApiResult answer = co_await search.backend.client().call_all("ec2", kind.operation, std::move(params));
  if (!answer) {
    search.result.diagnostics.error("Failed to search for untracked resources", aws::with_advice(answer.error()));
    co_return;
  }
  for (const Json& object : list_at(*answer, kind.list)) {
    const std::string id = text_at(object, kind.id);
    if (search.known.contains(kind.type, id) || is_gone(object)) continue;
    for (const Creation& creation : search.creations) {
      if (creation.type == kind.type && creation.is_tagged() && is_described_by(object, planned_attributes(creation)))
        search.result.value.push_back({creation, id, {}});
    }
  }
}

// A provider finds the object of an interrupted create by its name or its parent. Without the token of such a create,
// it finds any object that fits, and neither changes it nor waits for it.
Task<void> find_by_name(StraySearch& search, const Creation& creation) {
  Json planned = planned_attributes(creation);
  Json owner = owner_tags(planned);
  owner.erase("Name");
  if (planned.contains("tags_all")) planned["tags_all"] = owner;
  schema::RecoverRequest request;
  request.type = creation.type;
  request.planned = aws::from_json(planned, creation.change->after.type());
  Task<schema::ReadResponse> finding = creation.provider->recover_create(std::move(request));
  schema::ReadResponse found = co_await finding;
  if (found.diagnostics.has_errors()) search.result.diagnostics.append(std::move(found.diagnostics));
  if (!found.new_state.has_content()) co_return;
  const Json object = aws::to_json(found.new_state);
  const std::string id = import_id(object);
  if (!search.known.contains(creation.type, id) && has_all(owner_tags(object), owner))
    search.result.value.push_back({creation, id, std::move(found.new_state)});
}

}  // namespace

bool Creation::is_tagged() const {
  return owner_tags(planned_attributes(*this)).contains("Cluster");
}

bool Creation::is_nameless() const {
  return std::ranges::any_of(kNameless, [this](const Nameless& kind) { return type == kind.type; });
}

bool Creation::is_identified() const {
  if (is_wholly_known()) return true;
  const std::vector<aws::Row> rows = aws::parse_rows(aws::resource_type(type).table).value();
  return std::ranges::none_of(rows, [this](const aws::Row& row) {
    const lang::Value* argument = change->config.find_attribute(row.name);
    return row.force_new && argument != nullptr && !argument->is_wholly_known();
  });
}

std::vector<Creation> creations_of(const std::string& stack, const plan::Plan& plan) {
  std::vector<Creation> creations;
  for (const plan::ResourceChange& change : plan.changes) {
    if (change.action != plan::Action::kCreate) continue;
    const plan::PlannedResource& resource = plan.resource_of(change);
    const bool is_built_in = std::ranges::any_of(
        aws::resource_types(), [&](const aws::ResourceType& type) { return type.name == resource.address.type; });
    if (is_built_in && plan::provider_source(*resource.provider) == aws::kAwsSource)
      creations.push_back({stack, plan.address_of(change), resource.address.type, &change});
  }
  return creations;
}

void KnownObjects::add(const state::State& state) {
  for (const auto& [address, resource] : state.resources) {
    if (address.mode != state::Mode::kManaged) continue;
    for (const auto& [key, instance] : resource.instances) {
      if (instance.current) objects_.emplace(address.type, import_id(checked_json(instance.current->attributes)));
      for (const auto& [deposed, object] : instance.deposed)
        objects_.emplace(address.type, import_id(checked_json(object->attributes)));
    }
  }
}

Task<Checked<std::vector<Stray>>> find_strays(aws::Backend& backend, std::vector<Creation> creations,
                                              const KnownObjects& known) {
  StraySearch search{backend, std::move(creations), known, {}};
  TaskGroup group(backend.loop());
  for (const Nameless& kind : kNameless) {
    const auto wanted = std::ranges::find_if(
        search.creations, [&kind](const Creation& each) { return each.type == kind.type && each.is_tagged(); });
    if (wanted != search.creations.end())
      group.add(find_by_tags(search, kind, text_at(owner_tags(planned_attributes(*wanted)), "Cluster")));
  }
  for (const Creation& creation : search.creations) {
    if (!creation.is_nameless()) group.add(find_by_name(search, creation));
  }
  co_await group.join();
  std::ranges::sort(search.result.value, [](const Stray& a, const Stray& b) {
    return std::tie(a.as.stack, a.as.address, a.id) < std::tie(b.as.stack, b.as.address, b.id);
  });
  co_return std::move(search.result);
}

}  // namespace terrace::cluster
