// Docker's official images, such as postgres and redis. A team can't push to them, and their tags move with releases.
#pragma once

#include <string_view>

namespace terrace::compose {

// Takes any spelling of Docker Hub's library, and of its copy on ECR, with or without a tag and a digest.
inline bool is_official_image(std::string_view image) {
  const auto skip = [&](std::string_view prefix) {
    if (!image.starts_with(prefix)) return false;
    image.remove_prefix(prefix.size());
    return true;
  };
  if (!skip("public.ecr.aws/docker/library/")) {
    for (const std::string_view hub :
         {"docker.io/", "index.docker.io/", "registry-1.docker.io/", "registry.hub.docker.com/"}) {
      if (skip(hub)) break;
    }
    skip("library/");
  }
  return !image.empty() && image.find('/') == std::string_view::npos;
}

}  // namespace terrace::compose
