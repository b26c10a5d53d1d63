#include "node/runtime/http_server.h"

#include <cstdlib>

#include <fmt/format.h>

#include "base/encoding.h"
#include "base/text.h"

namespace terrace::node {

namespace {

constexpr Duration kPatience = std::chrono::seconds(5);
constexpr Duration kAfterFailedAccept = std::chrono::milliseconds(100);
constexpr size_t kLongestRequest = 8192;

const char* reason_of(int status) {
  switch (status) {
    case 200:
      return "OK";
    case 400:
      return "Bad Request";
    case 401:
      return "Unauthorized";
    case 403:
      return "Forbidden";
    case 404:
      return "Not Found";
    case 405:
      return "Method Not Allowed";
    case 500:
      return "Internal Server Error";
    default:
      return "Service Unavailable";
  }
}

// Takes what stands before `end` off the front of `text`; all of it where there is none.
std::string_view take(std::string_view* text, std::string_view end) {
  const size_t at = text->find(end);
  const std::string_view piece = text->substr(0, at);
  text->remove_prefix(at == std::string_view::npos ? text->size() : at + end.size());
  return piece;
}

// The head of a request, up to its empty line (RFC 9112).
PageRequest parse_head(std::string_view head) {
  PageRequest request;
  std::string_view line = take(&head, "\r\n");
  request.method = take(&line, " ");
  std::string_view target = take(&line, " ");
  request.path = percent_decode(take(&target, "?"));
  while (!target.empty()) {
    std::string_view pair = take(&target, "&");
    const std::string name = percent_decode(take(&pair, "="));
    request.query[name] = percent_decode(pair);
  }
  while (!head.empty()) {
    line = take(&head, "\r\n");
    const std::string name = ascii_lower(take(&line, ":"));
    while (line.starts_with(' ')) line.remove_prefix(1);
    request.headers[name] = line;
  }
  return request;
}

Task<Page> ready_page(Page page) {
  co_return page;
}

}  // namespace

struct HttpServer::Service {
  Loop& loop;
  Readiness& readiness;
  SlowAnswer answer;
  std::unique_ptr<Listener> listener;
  bool ended = false;
};

HttpServer::HttpServer(Loop& loop, Readiness& readiness, Answer answer)
    : HttpServer(loop, readiness, SlowAnswer([answer = std::move(answer)](const PageRequest& request) {
                   return ready_page(answer(request));
                 })) {}

HttpServer::HttpServer(Loop& loop, Readiness& readiness, SlowAnswer answer)
    : service_(std::make_shared<Service>(Service{loop, readiness, std::move(answer), nullptr, false})) {}

HttpServer::~HttpServer() {
  service_->ended = true;
  if (service_->listener != nullptr) service_->listener->end();
}

Status<> HttpServer::listen(const std::string& address) {
  const std::optional<SocketAddress> parsed = parse_socket_address(address);
  if (!parsed) return Failure{"\"" + address + "\" is not an IPv4 address with a port"};
  Result<std::unique_ptr<Listener>> opened = Listener::open(service_->readiness, *parsed);
  if (!opened.ok()) return Failure{opened.error()};
  service_->listener = std::move(*opened);
  service_->loop.spawn(serve(service_));
  return {};
}

Task<void> HttpServer::serve(std::shared_ptr<Service> service) {
  while (!service->ended) {
    std::unique_ptr<Stream> stream = co_await service->listener->accept();
    if (service->ended) co_return;
    if (stream == nullptr) {
      // Out of descriptors, or the peer has gone.
      co_await service->loop.sleep(kAfterFailedAccept);
      continue;
    }
    service->loop.spawn(serve_one(service, std::move(stream)));
  }
}

Task<void> HttpServer::serve_one(std::shared_ptr<Service> service, std::unique_ptr<Stream> stream) {
  std::string request;
  while (request.find("\r\n\r\n") == std::string::npos) {
    const Result<std::string> piece = co_await stream->read(kPatience);
    if (!piece.ok() || piece->empty() || request.size() > kLongestRequest) co_return;
    request += *piece;
  }
  const size_t end = request.find("\r\n\r\n");
  const PageRequest head = parse_head(std::string_view(request).substr(0, end));
  // A peer whose body stays unread may lose the answer to it.
  const auto length = head.headers.find("content-length");
  const size_t body = length == head.headers.end() ? 0 : std::strtoul(length->second.c_str(), nullptr, 10);
  while (request.size() < end + 4 + body) {
    const Result<std::string> piece = co_await stream->read(kPatience);
    if (!piece.ok() || piece->empty() || request.size() > kLongestRequest) co_return;
    request += *piece;
  }
  if (service->ended) co_return;
  Page page{500, "text/plain", "internal error\n"};
  try {
    Task<Page> pending = service->answer(head);
    page = co_await pending;
  } catch (const std::exception& error) {
    page.body = fmt::format("unexpected error: {}\n", error.what());
  }
  std::string headers;
  for (const auto& [name, value] : page.headers) headers += fmt::format("{}: {}\r\n", name, value);
  const std::string answer = fmt::format(
      "HTTP/1.1 {} {}\r\nContent-Type: {}\r\nContent-Length: {}\r\nCache-Control: no-store\r\n"
      "Connection: close\r\n{}\r\n{}",
      page.status, reason_of(page.status), page.type, page.body.size(), headers, page.body);
  const Status<> written = co_await stream->write(answer, kPatience);
  if (written.ok()) stream->finish();
}

}  // namespace terrace::node
