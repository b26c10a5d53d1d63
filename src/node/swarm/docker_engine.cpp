#include "node/swarm/docker_engine.h"

#include <cerrno>
#include <charconv>
#include <cstring>

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/encoding.h"
#include "base/json_fields.h"
#include "base/processes.h"
#include "base/stream.h"

namespace terrace::node {

namespace {

using Json = nlohmann::json;

// A join at an address where nobody answers ends after 20 s, a call without a leader after 10 s.
constexpr Duration kPatience = std::chrono::seconds(60);
constexpr size_t kLargestAnswer = 64U << 20U;
constexpr int kEndedByTimeout = 124;

DockerError no_answer(std::string why) {
  return DockerError{0, std::move(why)};
}

// A connected socket, or -1 and errno.
int connect_to(const std::string& path) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if (path.size() >= sizeof(address.sun_path)) {
    errno = ENAMETOOLONG;
    return -1;
  }
  std::memcpy(address.sun_path, path.data(), path.size());
  const int fd = ::socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (fd < 0) return -1;
  if (::connect(fd, reinterpret_cast<const sockaddr*>(&address), sizeof(address)) == 0) return fd;
  const int code = errno;
  ::close(fd);
  errno = code;
  return -1;
}

}  // namespace

std::string docker_path(const std::string& path, const std::map<std::string, std::vector<std::string>>& filters) {
  return path + "?filters=" + percent_encode(json_text(Json(filters)));
}

// In HTTP/1.0 an answer ends with its connection.
Task<Result<std::string, DockerError>> DockerEngine::send(std::string method, std::string path, std::string body,
                                                          size_t limit) {
  const int fd = connect_to(socket_);
  if (fd < 0) co_return Failure{no_answer(socket_ + ": " + std::strerror(errno))};
  Stream stream(readiness_, fd);
  const std::string request =
      fmt::format("{} {} HTTP/1.0\r\nHost: docker\r\nContent-Type: application/json\r\nContent-Length: {}\r\n\r\n{}",
                  method, path, body.size(), body);
  const Status<std::string> written = co_await stream.write(request, kPatience);
  if (!written.ok()) co_return Failure{no_answer("Docker: " + written.error())};
  std::string response;
  size_t head = std::string::npos;
  while (head == std::string::npos || response.size() - head < limit + 4) {
    const Result<std::string, std::string> piece = co_await stream.read(kPatience);
    if (!piece.ok()) co_return Failure{no_answer("Docker: " + piece.error())};
    if (piece->empty()) break;
    response += *piece;
    if (head == std::string::npos) head = response.find("\r\n\r\n");
  }
  const size_t space = response.find(' ');
  int status = 0;
  if (head != std::string::npos && response.starts_with("HTTP/") && space < head)
    std::from_chars(response.data() + space + 1, response.data() + head, status);
  if (status == 0) co_return Failure{no_answer("Docker closed the connection without an answer")};
  std::string content = response.substr(head + 4, limit);
  if (status >= 200 && status < 300) co_return content;
  const Json document = checked_json(content);
  std::string message = text_at(document, "message");
  if (message.empty()) message = fmt::format("status {} to {} {}", status, method, path);
  co_return Failure{DockerError{status, std::move(message)}};
}

Task<DockerEngine::Response> DockerEngine::call(std::string method, std::string path, Json body) {
  const std::string text = body.is_null() ? "" : json_text(body);
  const Result<std::string, DockerError> response = co_await send(std::move(method), path, text, kLargestAnswer);
  if (!response.ok()) co_return Response(Failure{response.error()});
  if (response->empty()) co_return Response(Json());
  Json document = checked_json(*response);
  if (document.is_discarded()) co_return Response(Failure{no_answer("Docker's answer to " + path + " is not JSON")});
  co_return Response(std::move(document));
}

Task<DockerEngine::Response> DockerEngine::get(std::string path) {
  return call("GET", std::move(path), Json());
}

Task<DockerEngine::Response> DockerEngine::post(std::string path, Json body) {
  return call("POST", std::move(path), std::move(body));
}

Task<DockerEngine::Response> DockerEngine::erase(std::string path) {
  return call("DELETE", std::move(path), Json());
}

Task<Result<std::string, DockerError>> DockerEngine::read(std::string path, size_t limit) {
  return send("GET", std::move(path), "", limit);
}

Task<Result<std::string, std::string>> DockerEngine::run(std::vector<std::string> arguments, Duration limit) {
  const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(limit).count();
  const std::string name = arguments.empty() ? "docker" : "docker " + arguments.front();
  Command command;
  command.arguments = {"timeout", "--kill-after=5", std::to_string(seconds), "docker"};
  command.arguments.insert(command.arguments.end(), arguments.begin(), arguments.end());
  command.environment = {{"DOCKER_HOST", "unix://" + socket_}};
  SystemProcesses processes(readiness_);
  std::string output;
  std::function<void(std::string_view)> take = [&output](std::string_view piece) { output += piece; };
  const Status<std::string> ended = co_await processes.run(std::move(command), std::move(take));
  if (ended.ok()) co_return output;
  if (ended.error() == fmt::format("exit status {}", kEndedByTimeout))
    co_return Failure{fmt::format("{} did not finish within {} s and was stopped", name, seconds)};
  co_return Failure{output.empty() ? name + ": " + ended.error() : output};
}

}  // namespace terrace::node
