// The client of this node's Docker engine: its HTTP API on a Unix socket, and the `docker` command.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "base/network.h"
#include "base/processes.h"
#include "base/result.h"
#include "base/task.h"

namespace terrace::node {

struct DockerError {
  enum Kind : uint8_t {
    kRejected,    // the API returned an error, or the command failed
    kNoResponse,  // no valid response arrived
    kTimeout,     // the command was stopped
  };
  Kind kind = kRejected;
  std::string message;  // Docker's own, if it sent one
  int status = 0;       // of the API's response

  // Returns the line with the cause. A command prints its progress before it, and may refer to `--help` after it.
  std::string last_line() const;
};

class DockerEngine {
 public:
  using Json = nlohmann::json;
  using Response = Result<Json, DockerError>;

  // `socket` is a path, such as "/run/docker.sock".
  DockerEngine(Network& network, Processes& processes, std::string socket)
      : network_(network), processes_(processes), socket_(std::move(socket)) {}

  // Returns the engine's state in the swarm, such as "inactive" or "active/worker". Before Docker 23 it is empty.
  Task<Result<std::string, DockerError>> ping();

  // A path has no API version, and its query is escaped: see docker_path(). An empty response is returned as null.
  // `registry_auth` is sent as X-Registry-Auth, unless it is empty.
  Task<Response> get(std::string path, std::string registry_auth);
  Task<Response> get(std::string path) { return get(std::move(path), ""); }
  Task<Response> post(std::string path, Json body, std::string registry_auth);
  Task<Response> post(std::string path, Json body) { return post(std::move(path), std::move(body), ""); }
  Task<Response> erase(std::string path);
  // Returns the first `limit` bytes of a response that is not JSON, such as logs.
  Task<Result<std::string, DockerError>> read(std::string path, size_t limit);

  // Runs `docker ARGUMENTS...` against this engine. Returns its standard output and error together. If the command
  // fails, that output is the error's message.
  Task<Result<std::string, DockerError>> run(std::vector<std::string> arguments, Duration timeout);
  // Runs a command that has no end for `time`. Returns the first `limit` bytes of its output, errors included.
  Task<std::string> follow(std::vector<std::string> arguments, Duration time, size_t limit);

 private:
  HttpRequest request_for(const std::string& method, const std::string& path) const;
  Task<Result<std::string, DockerError>> send(std::string method, std::string path, std::string body, size_t limit,
                                              std::string registry_auth);
  Task<Response> call(std::string method, std::string path, Json body, std::string registry_auth);

  Network& network_;
  Processes& processes_;
  std::string socket_;
  std::optional<std::string> version_prefix_;  // such as "/v1.48"; nullopt until the engine has responded
};

// Returns the path of a filtered list: "/tasks?filters=..." for the filters {{"service", {"web"}}}.
std::string docker_path(const std::string& path, const std::map<std::string, std::vector<std::string>>& filters);

}  // namespace terrace::node
