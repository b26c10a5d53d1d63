#include "cluster/images.h"

#include <algorithm>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/text.h"
#include "records/cluster/bad_versions.h"

namespace terrace::cluster {

using Json = nlohmann::json;

namespace {

// The accounts: https://www.flatcar.org/docs/latest/installing/cloud/aws-ec2/ and
// https://fedoraproject.org/coreos/download/. Channels of Fedora CoreOS stand in the order of the number that they have
// in a release's name.
const std::vector<OperatingSystem>& operating_systems() {
  static const std::vector<OperatingSystem> kSystems = {
      {"flatcar", "Flatcar Container Linux", "075585003325", {"stable", "beta", "alpha", "lts"}},
      {"fedora-coreos", "Fedora CoreOS", "125523088429", {"next", "testing", "stable"}}};
  return kSystems;
}

std::string image_name(const OperatingSystem& system, const std::string& channel, Architecture architecture,
                       const std::string& release) {
  const bool is_arm = architecture == Architecture::kArm64;
  if (system.key == "flatcar")
    return fmt::format("Flatcar-{}-{}{}-hvm", channel, release.empty() ? "*" : release, is_arm ? "-arm64" : "");
  const auto place = std::find(system.channels.begin(), system.channels.end(), channel) - system.channels.begin();
  return fmt::format("fedora-coreos-{}-{}", release.empty() ? fmt::format("*.*.{}.*", place + 1) : release,
                     is_arm ? "aarch64" : "x86_64");
}

}  // namespace

const OperatingSystem* find_operating_system(const std::string& key) {
  for (const OperatingSystem& each : operating_systems())
    if (each.key == key) return &each;
  return nullptr;
}

std::string fault_of_image(const std::string& name) {
  const std::vector<std::string> words = split(name, '-');  // the release is the third in both systems' names
  if (words.size() < 3) return {};
  return known_fault(words[0] == "Flatcar" ? "flatcar" : words[0] + "-" + words[1], words[2]);
}

Task<Result<std::optional<Image>, aws::ApiError>> newest_image(aws::Backend& backend, const OperatingSystem& system,
                                                               std::string channel, Architecture architecture,
                                                               std::string release) {
  Json params = Json::object();
  params["Owners"] = Json::array();
  params["Owners"].push_back(system.account);
  params["Filters"] = Json::array();
  auto filter = [&](const char* name, const std::string& value) {
    Json one = Json::object();
    one["Name"] = name;
    one["Values"] = Json::array();
    one["Values"].push_back(value);
    params["Filters"].push_back(std::move(one));
  };
  filter("name", image_name(system, channel, architecture, release));
  filter("architecture", to_string(architecture));
  filter("virtualization-type", "hvm");
  aws::ApiResult answer = co_await backend.client().call_all("ec2", "DescribeImages", std::move(params));
  if (!answer) co_return Failure<aws::ApiError>{answer.error()};
  const auto rank = [](const Image& image) { return std::pair(fault_of_image(image.name).empty(), image.created); };
  std::optional<Image> newest;
  Json images = answer->value("Images", Json::array());
  for (const Json& image : images) {
    Image one{image.value("ImageId", ""), image.value("Name", ""), image.value("CreationDate", "")};
    if (!newest || rank(one) > rank(*newest)) newest = std::move(one);
  }
  co_return newest;
}

Task<Result<std::map<std::string, Image>, aws::ApiError>> published_images(aws::Backend& backend,
                                                                           std::set<std::string> ids) {
  std::map<std::string, Image> images;
  if (ids.empty()) co_return images;
  Json filter = Json::object({{"Name", "image-id"}, {"Values", ids}});
  Json params = Json::object({{"Filters", Json::array({filter})}, {"IncludeDeprecated", true}});
  aws::ApiResult answer = co_await backend.client().call_all("ec2", "DescribeImages", std::move(params));
  if (!answer) co_return Failure<aws::ApiError>{answer.error()};
  for (const Json& image : answer->value("Images", Json::array())) {
    Image one{image.value("ImageId", ""), image.value("Name", ""), image.value("CreationDate", "")};
    images.emplace(one.id, one);
  }
  co_return images;
}

}  // namespace terrace::cluster
