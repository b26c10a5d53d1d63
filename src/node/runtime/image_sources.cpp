#include "node/runtime/image_sources.h"

#include <array>
#include <string_view>
#include <utility>

#include <re2/re2.h>

namespace terrace::node {

namespace {

// The beginnings of the names, as Docker prints them. ECR's gallery mirrors Docker's official images.
constexpr std::array<std::pair<std::string_view, std::string_view>, 3> kImageSources = {
    {{"public.ecr.aws/docker/library/postgres:", "postgres:"},
     {"public.ecr.aws/docker/library/haproxy:", "haproxy:"},
     {"ghcr.io/restic/restic:", "restic/restic:"}}};

std::string without_docker_hub(std::string image) {
  static const RE2 kDockerHub("^docker[.]io/(library/)?");
  RE2::Replace(&image, kDockerHub, "");
  return image;
}

}  // namespace

std::string second_source(const std::string& image) {
  const std::string name = without_docker_hub(image);
  for (const auto& [elsewhere, on_hub] : kImageSources) {
    const std::string hub = on_hub.find('/') == std::string_view::npos ? "docker.io/library/" : "docker.io/";
    if (name.starts_with(elsewhere)) return hub + std::string(on_hub) + name.substr(elsewhere.size());
    if (name.starts_with(on_hub)) return std::string(elsewhere) + name.substr(on_hub.size());
  }
  return {};
}

}  // namespace terrace::node
