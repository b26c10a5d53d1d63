// The sources of provider packages: a filesystem mirror, a network mirror, or the provider's registry.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "base/network.h"
#include "base/processes.h"
#include "modules/registry.h"
#include "plugins/cli_config.h"

namespace terrace::plugins {

// One version of a provider for this platform.
struct Package {
  std::string folder;               // an unpacked package, which is linked instead of copied
  std::string archive;              // a path or a URL
  std::vector<std::string> hashes;  // one must match the archive; empty if the origin has none
  std::vector<std::string> others;  // hashes for other platforms that the same signature covers
  std::string signer;               // "signed by HashiCorp"; empty if unsigned
};

class Origin {
 public:
  virtual ~Origin() = default;
  // Lists the versions for this platform; none if the origin lacks the provider.
  virtual Task<Result<std::vector<std::string>, std::string>> versions(std::string source) = 0;
  virtual Task<Result<Package, std::string>> package(std::string source, std::string version) = 0;
};

// All members outlive the origins.
struct OriginEffects {
  FileSystem& files;
  Network& network;
  Processes& processes;
  modules::Registry& registry;
  std::string temporary;  // a folder for the files of the signature check
};

std::unique_ptr<Origin> make_filesystem_mirror(FileSystem& files, std::string folder);
std::unique_ptr<Origin> make_network_mirror(const OriginEffects& effects, std::string address);
// `system` is the platform to fetch packages for.
std::unique_ptr<Origin> make_registry_origin(const OriginEffects& effects, std::string system);

// Runs `work`, and turns a JSON exception from a malformed response into an error.
template <typename Answer>
Task<Answer> read_safely(Task<Answer> work) {
  try {
    co_return co_await work;
  } catch (const nlohmann::json::exception& error) {
    co_return Failure{std::string("invalid response: ") + error.what()};
  }
}

}  // namespace terrace::plugins
