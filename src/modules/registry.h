// Registries of modules, by the protocol of
// https://developer.hashicorp.com/terraform/internals/module-registry-protocol, and where a host has which service. The
// installers of modules and providers ask them.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/file_system.h"
#include "base/network.h"
#include "modules/cli_file.h"

namespace terrace::modules {

inline constexpr uint64_t kMaxDocumentBytes = uint64_t{16} << 20;

// GET, following redirects. `headers` go to the first origin alone. Any answer but 200 and 204 is an error. `on_body`,
// where there is one, takes the body as it arrives. A body over `max_bytes` ends the transfer with an error.
Task<Result<HttpResponse, std::string>> get(Network& network, std::string url, Headers headers, std::string* final_url,
                                            std::function<void(std::string_view)> on_body = nullptr,
                                            uint64_t max_bytes = kMaxDocumentBytes);

class Registry {
 public:
  // `environment` has TF_TOKEN_HOST; `files` the CLI configuration and the credentials of `terraform login`.
  Registry(Network& network, FileSystem& files, Processes& processes, Environment environment)
      : network_(network), files_(files), processes_(processes), environment_(std::move(environment)) {}

  // The newest version of HOST/NAMESPACE/NAME/PROVIDER that the constraints allow.
  Task<Result<std::string, std::string>> newest(std::string package, std::string constraints);
  // Where that version is fetched from: a module source.
  Task<Result<std::string, std::string>> location(std::string package, std::string version);

  // The address of a host's service: "modules.v1", "providers.v1".
  Task<Result<std::string, std::string>> service(std::string host, std::string name);
  // Like get(), with the token of `host`.
  Task<Result<HttpResponse, std::string>> get_as_user(std::string host, std::string url, std::string* final_url);

 private:
  Result<Setting, std::string> settings() const;
  Task<Result<std::string, std::string>> discover(std::string host, std::string name);

  Network& network_;
  FileSystem& files_;
  Processes& processes_;
  Environment environment_;
  std::map<std::string, std::string> tokens_;    // by host
  std::map<std::string, std::string> services_;  // by "HOST NAME"
};

}  // namespace terrace::modules
