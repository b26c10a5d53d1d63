// Data source aws_ec2_instance_type_offerings: which instance types a region or its zones offer.
#include "aws/provider/table.h"
#include "aws/types/found.h"

namespace terrace::aws::types::aws_data_offerings {

namespace {

constexpr const char* kTable = R"(
  id string oc api=-
  instance_types list(string) c api=-
  location_type string o
  location_types list(string) c api=-
  locations list(string) c api=-
  region string oc api=-
  include filter
  timeouts read=20m
)";

Task<bool> read(Context& c) {
  Json params = Json::object();
  if (Json filters = given_filters(c.config); !filters.empty()) params["Filters"] = std::move(filters);
  if (std::string type = text_at(c.config, "location_type"); !type.empty()) params["LocationType"] = std::move(type);
  ApiResult answer = co_await c.backend.batches().share_all("ec2", "DescribeInstanceTypeOfferings", params, c.region);
  if (!answer) co_return c.fail(answer.error(), "reading the EC2 Instance Type Offerings");
  for (const char* list : {"instance_types", "location_types", "locations"}) c.state[list] = Json::array();
  for (const Json& offering : answer->value("InstanceTypeOfferings", Json::array())) {
    c.state["instance_types"].push_back(text_at(offering, "InstanceType"));
    c.state["location_types"].push_back(text_at(offering, "LocationType"));
    c.state["locations"].push_back(text_at(offering, "Location"));
  }
  c.state["id"] = c.region;
  co_return true;
}

}  // namespace

DataSource ec2_instance_type_offerings() {
  return {"aws_ec2_instance_type_offerings", kTable, read, "ec2:DescribeInstanceTypeOfferings", true};
}

}  // namespace terrace::aws::types::aws_data_offerings
