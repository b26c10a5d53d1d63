#include "node/swarm/docker_engine.h"

#include <fmt/format.h>

#include "base/age.h"
#include "base/encoding.h"
#include "base/json_fields.h"
#include "base/text.h"

namespace terrace::node {

namespace {

using Json = nlohmann::json;

// Docker itself gives up a join after 20 s, and a call without a leader after 10 s.
constexpr Duration kSilenceTimeout = std::chrono::seconds(60);
constexpr size_t kMaxResponseBytes = 64U << 20U;

DockerError no_response(std::string message) {
  return DockerError{DockerError::kNoResponse, std::move(message)};
}

Command docker_command(const std::string& socket, const std::vector<std::string>& arguments, Duration timeout) {
  Command command;
  command.arguments = {"docker"};
  command.arguments.insert(command.arguments.end(), arguments.begin(), arguments.end());
  command.environment = {{"DOCKER_HOST", "unix://" + socket}};
  command.timeout = timeout;
  return command;
}

}  // namespace

std::string DockerError::last_line() const {
  std::string_view rest = trim(message);
  for (const char* hint : {"\nRun 'docker ", "\nSee 'docker "}) rest = trim(rest.substr(0, rest.rfind(hint)));
  return std::string(rest.substr(rest.rfind('\n') + 1));
}

std::string docker_path(const std::string& path, const std::map<std::string, std::vector<std::string>>& filters) {
  return path + "?filters=" + percent_encode(json_text(Json(filters)));
}

HttpRequest DockerEngine::request_for(const std::string& method, const std::string& path) const {
  HttpRequest request;
  request.method = method;
  request.url = "http://docker" + path;
  request.unix_socket = socket_;
  request.timeout = kSilenceTimeout;
  return request;
}

// Also learns the API version: paths without one are deprecated, and engines refuse those much older than their own.
Task<Result<std::string, DockerError>> DockerEngine::ping() {
  HttpRequest request = request_for("GET", "/_ping");
  request.on_body = [](std::string_view) {};
  const HttpResult response = co_await network_.send(std::move(request));
  if (!response.ok()) co_return Failure{no_response(response.error().message)};
  const std::string* version = find_header(response->headers, "Api-Version");
  version_prefix_ = version == nullptr ? "" : "/v" + percent_encode(*version);
  const std::string* swarm = find_header(response->headers, "Swarm");
  co_return swarm == nullptr ? std::string() : *swarm;
}

Task<Result<std::string, DockerError>> DockerEngine::send(std::string method, std::string path, std::string body,
                                                          size_t limit, std::string registry_auth) {
  if (!version_prefix_) {
    const Result<std::string, DockerError> pinged = co_await ping();
    if (!pinged.ok()) co_return Failure{pinged.error()};
  }
  HttpRequest request = request_for(method, version_prefix_.value_or("") + path);
  request.headers.emplace_back("Content-Type", "application/json");
  if (!registry_auth.empty()) request.headers.emplace_back("X-Registry-Auth", std::move(registry_auth));
  request.body = std::move(body);
  request.max_body_bytes = limit;
  std::string content;
  request.on_body = [&content](std::string_view bytes) { content += bytes; };
  const HttpResult response = co_await network_.send(std::move(request));
  // The engine may have been replaced by another version, which responds with 400 to one that it lacks.
  if (!response.ok() || response->status == 400) version_prefix_.reset();
  if (!response.ok()) co_return Failure{no_response(response.error().message)};
  if (response->status / 100 == 2) co_return content;
  std::string message = text_at(checked_json(response->body), "message");
  if (message.empty()) message = fmt::format("status {} to {} {}", response->status, method, path);
  co_return Failure{DockerError{DockerError::kRejected, std::move(message), response->status}};
}

Task<DockerEngine::Response> DockerEngine::call(std::string method, std::string path, Json body,
                                                std::string registry_auth) {
  const std::string text = body.is_null() ? "" : json_text(body);
  const Result<std::string, DockerError> response =
      co_await send(std::move(method), path, text, kMaxResponseBytes, std::move(registry_auth));
  if (!response.ok()) co_return Response(Failure{response.error()});
  if (response->empty()) co_return Response(Json());
  Json document = checked_json(*response);
  if (document.is_discarded())
    co_return Response(Failure{no_response("Docker's response to " + path + " is not JSON")});
  co_return Response(std::move(document));
}

Task<DockerEngine::Response> DockerEngine::get(std::string path, std::string registry_auth) {
  return call("GET", std::move(path), Json(), std::move(registry_auth));
}

Task<DockerEngine::Response> DockerEngine::post(std::string path, Json body, std::string registry_auth) {
  return call("POST", std::move(path), std::move(body), std::move(registry_auth));
}

Task<DockerEngine::Response> DockerEngine::erase(std::string path) {
  return call("DELETE", std::move(path), Json(), "");
}

Task<Result<std::string, DockerError>> DockerEngine::read(std::string path, size_t limit) {
  return send("GET", std::move(path), "", limit, "");
}

Task<Result<std::string, DockerError>> DockerEngine::run(std::vector<std::string> arguments, Duration timeout) {
  const std::string name = arguments.empty() ? "docker" : "docker " + arguments.front();
  Command command = docker_command(socket_, arguments, timeout);
  std::string output;
  std::function<void(std::string_view)> append = [&output](std::string_view bytes) { output += bytes; };
  const Result<ExitStatus> status = co_await processes_.execute(std::move(command), std::move(append));
  if (!status.ok()) co_return Failure{DockerError{DockerError::kRejected, name + ": " + status.error().message}};
  if (status->success()) co_return output;
  if (status->timed_out) {
    std::string message = fmt::format("{} did not finish within {} s and was stopped", name, whole_seconds(timeout));
    co_return Failure{DockerError{DockerError::kTimeout, std::move(message)}};
  }
  if (output.empty()) output = name + ": " + status->text();
  co_return Failure{DockerError{DockerError::kRejected, std::move(output)}};
}

Task<std::string> DockerEngine::follow(std::vector<std::string> arguments, Duration time, size_t limit) {
  Command command = docker_command(socket_, arguments, time);
  std::string output;
  std::function<void(std::string_view)> append = [&output, limit](std::string_view bytes) {
    output += bytes.substr(0, limit - output.size());
  };
  (void)co_await processes_.execute(std::move(command), std::move(append));
  co_return output;
}

}  // namespace terrace::node
