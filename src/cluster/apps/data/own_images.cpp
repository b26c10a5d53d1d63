#include "cluster/apps/data/own_images.h"

#include <algorithm>

#include <fmt/format.h>
#include <re2/re2.h>

#include "aws/to_error.h"

namespace terrace::cluster {

Result<std::string> missing_own_image(const Apps& apps, const std::set<std::string>& images) {
  static const RE2 kImage(R"(([^/]+/([^:@]+))(?::([^@]+))?(?:@(.+))?)");
  const auto listed = apps.settings().value_or(app::StackSettings()).applications;
  for (const std::string& image : images) {
    std::string repository, name, tag, digest;
    const auto has_it = [&](const auto& each) { return each.second.repository == repository; };
    if (!RE2::FullMatch(image, kImage, &repository, &name, &tag, &digest) || std::ranges::none_of(listed, has_it))
      continue;
    nlohmann::json id{{"imageDigest", digest}};
    if (digest.empty()) id = {{"imageTag", tag.empty() ? "latest" : tag}};
    nlohmann::json params{{"repositoryName", name}, {"imageIds", nlohmann::json::array({id})}};
    const aws::ApiResult found =
        apps.cluster.loop.run(apps.cluster.aws().client().call("ecr", "DescribeImages", std::move(params)));
    if (found.ok()) continue;
    if (found.error().code.ends_with("NotFoundException")) return image;
    if (aws::to_error(found.error()).code != Error::kDenied)
      return Failure{request_failed("Looking for " + image, found.error())};
    apps.reporter.caution("It is unknown whether the images exist, because these credentials lack ecr:DescribeImages.");
    break;
  }
  return std::string();
}

Status<> require_running_images(const Apps& apps, const AppReport& app) {
  std::set<std::string> images;
  for (const ServiceView& service : app.services) {
    const std::string digest = service.digest.value_or("");
    images.insert(digest.empty() || service.image.find('@') != std::string::npos ? service.image
                                                                                 : service.image + "@" + digest);
  }
  const std::string missing = TRY(missing_own_image(apps, images));
  if (missing.empty()) return {};
  return refuse(
      fmt::format("{} might not start again, because an image is gone", app.name),
      fmt::format("ECR does not have {}. Nothing was changed.\n\nDeploy {} from its source with \"terrace apps "
                  "deploy\", and run this command again.",
                  missing, app.name));
}

}  // namespace terrace::cluster
