// Runs the operator's own `docker buildx`.
#pragma once

#include <map>
#include <set>
#include <string>

#include "base/processes.h"
#include "cluster/host.h"
#include "compose/project.h"

namespace terrace::cluster {

struct RegistryLogin {
  std::string registry;
  std::string credentials;  // "USER:PASSWORD"
};

struct BakeTarget {
  std::string tag;
  std::string cache;  // an earlier image; may be empty
};

struct Bake {
  std::string app;
  std::string folder;
  compose::Builds builds;
  std::map<std::string, BakeTarget> targets;  // the services to build and push
  std::set<std::string> platforms;
  RegistryLogin login;
};

class Buildx {
 public:
  Buildx(const Host& host, Processes& processes) : host_(host), processes_(processes) {}

  enum class Presence : uint8_t { kPresent, kMissing, kDenied, kUnknown };
  // Asks an image's registry, with the operator's logins and this one.
  Result<Presence> look_up(const std::string& image, const std::optional<RegistryLogin>& login) const;

  // Reports the output as it comes. Returns the digest of each target.
  Result<std::map<std::string, std::string>> bake(const Bake& bake) const;

 private:
  struct Outcome {
    std::string failure;  // empty on success
    bool has_run = false;
    std::string output = {};  // its end
  };
  Result<Outcome> run(Command command, bool shows_output) const;

  const Host& host_;
  Processes& processes_;
};

}  // namespace terrace::cluster
