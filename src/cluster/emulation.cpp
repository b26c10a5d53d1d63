#include "cluster/emulation.h"

#include "base/url.h"

namespace terrace::cluster {

bool is_emulated(aws::Backend& backend) {
  // VPC endpoints and FIPS endpoints are custom endpoints, too, but are in AWS's own domains.
  const std::string origin = origin_of(aws::custom_endpoint(backend.client().config(), "autoscaling", "auto_scaling"));
  const std::string host = origin.substr(0, origin.rfind(':'));
  return !origin.empty() && !host.ends_with("." + backend.partition().dns_suffix) && !host.ends_with(".api.aws");
}

}  // namespace terrace::cluster
