// HTTP as an effect: one request, one answer. The AWS client and everything else that talks goes through it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "base/task.h"

namespace terrace {

using Headers = std::vector<std::pair<std::string, std::string>>;

// The value of the first header called `name` (compared without case), or nullptr.
const std::string* find_header(const Headers& headers, std::string_view name);

// PEM files of an exchange between machines that know each other by a CA of their own.
struct TlsFiles {
  std::string ca;           // who signed the peer's certificate; empty means whom this machine trusts
  std::string certificate;  // what to show the peer; empty for nothing
  std::string key;
};

struct HttpRequest {
  std::string method = "GET";
  std::string url;  // absolute: scheme://host[:port]/path?query, already escaped
  Headers headers;
  std::string body;
  Duration connect_timeout = std::chrono::seconds(10);
  // Of the whole exchange; where a body is streamed (body_file, on_body), of a silence within it.
  Duration timeout = std::chrono::seconds(120);
  bool use_proxy = true;  // never for the instance metadata service
  std::string proxy;      // "http://proxy:3128"; empty means what HTTPS_PROXY and friends say
  std::string no_proxy;   // hosts to reach without one, with commas; empty means what NO_PROXY says
  TlsFiles tls;
  bool verify_peer = true;  // false: no certificate is checked
  // The path of a file that is the body, in place of `body`: it is read while it is sent.
  std::string body_file;
  // Takes the body of a successful answer as it arrives, in place of HttpResponse::body.
  std::function<void(std::string_view)> on_body;
  // Ends the exchange after this many bytes of the response's body, and sets HttpResponse::truncated. 0: no limit.
  std::size_t max_body_bytes = 0;
  // Connects to this Unix socket instead of the URL's host, without a proxy. The connection is not reused.
  std::string unix_socket;
  // Creates the IPv4 socket to connect with, for example in another network namespace; returns -1 on failure. No proxy
  // is used, and the connection is not reused.
  std::function<int()> open_socket;
};

struct HttpResponse {
  int status = 0;
  Headers headers;
  std::string body;
  bool truncated = false;  // the body was longer than HttpRequest::max_body_bytes
};

// No answer came: the name did not resolve, the connection was refused or broke, time ran out, TLS failed.
struct NetworkError {
  std::string message;         // as libcurl words it, with the host
  bool retryable = true;       // false for a malformed URL or a refused certificate
  bool maybe_received = true;  // false where the request cannot have reached the peer
};

using HttpResult = Result<HttpResponse, NetworkError>;

class Network {
 public:
  virtual ~Network() = default;
  virtual Task<HttpResult> send(HttpRequest request) = 0;
};

}  // namespace terrace
