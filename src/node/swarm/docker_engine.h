// Docker's engine on this node: its API over its socket, and its command line. What the agent does about the swarm, and
// what runs on it, goes through here; a test puts a scripted engine behind a socket of its own.
#pragma once

#include <map>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "base/readiness.h"
#include "base/result.h"
#include "base/task.h"

namespace terrace::node {

struct DockerError {
  int status = 0;       // of the answer; 0: none came
  std::string message;  // in Docker's words
};

class DockerEngine {
 public:
  using Json = nlohmann::json;
  using Response = Result<Json, DockerError>;

  // `socket` is a path, as in "/run/docker.sock".
  DockerEngine(Readiness& readiness, std::string socket) : readiness_(readiness), socket_(std::move(socket)) {}

  // A path has no version, and its query is escaped: docker_path() makes one. What answers nothing gives null.
  Task<Response> get(std::string path);
  Task<Response> post(std::string path, Json body);
  Task<Response> erase(std::string path);
  // An answer that is not JSON, as it came: logs. What is beyond `limit` bytes is left out.
  Task<Result<std::string, DockerError>> read(std::string path, size_t limit);

  // Runs `docker ARGUMENTS...` against this engine: what it wrote, both streams together. The error is what it wrote
  // where it failed, or why it could not be run or was ended after `limit`.
  Task<Result<std::string, std::string>> run(std::vector<std::string> arguments, Duration limit);

 private:
  Task<Result<std::string, DockerError>> send(std::string method, std::string path, std::string body, size_t limit);
  Task<Response> call(std::string method, std::string path, Json body);

  Readiness& readiness_;
  std::string socket_;
};

// "/tasks?filters=...": a list's path, of what has one of the values of each filter, as in {{"service", {"web"}}}.
std::string docker_path(const std::string& path, const std::map<std::string, std::vector<std::string>>& filters);

}  // namespace terrace::node
