#include "base/curl_network.h"

#include <algorithm>
#include <cassert>
#include <cerrno>
#include <coroutine>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <mutex>
#include <utility>

#include <curl/curl.h>
#include <sys/stat.h>
#include <unistd.h>

namespace terrace {

namespace {

constexpr long kIdleConnectionSeconds = 15;  // AWS closes idle connections after about 20
constexpr std::size_t kMaxErrorBytes = 1 << 20;
constexpr std::size_t kMaxHeaderBytes = 1 << 20;

// One exchange under way. The coroutine that waits for it owns it.
struct Transfer {
  HttpRequest request;
  HttpResponse response;
  std::unique_ptr<std::FILE, int (*)(std::FILE*)> body_file{nullptr, &std::fclose};
  std::coroutine_handle<> waiting;
  CURL* easy = nullptr;
  curl_slist* headers = nullptr;
  CURLcode code = CURLE_OK;
  int sent = 0;              // how often
  std::size_t received = 0;  // bytes of the body
  std::size_t header_bytes = 0;
  bool done = false;
  char error[CURL_ERROR_SIZE] = {};

  ~Transfer() { curl_slist_free_all(headers); }
};

// A coroutine that waits for a descriptor; it owns this.
struct Watch {
  int fd;
  short events;
  Duration end;  // monotonic
  std::coroutine_handle<> waiting;
  bool is_ready = false;
};

std::size_t take_body(char* data, std::size_t size, std::size_t count, void* user) {
  auto& transfer = *static_cast<Transfer*>(user);
  long status = 0;
  if (transfer.request.on_body) curl_easy_getinfo(transfer.easy, CURLINFO_RESPONSE_CODE, &status);
  std::string_view bytes(data, size * count);
  std::size_t limit = transfer.request.max_body_bytes;
  // The limit of a streamed body may be more than memory holds, and the body of an error is not streamed.
  if (transfer.request.on_body && status / 100 != 2 && (limit == 0 || limit > kMaxErrorBytes)) limit = kMaxErrorBytes;
  if (limit != 0) {
    transfer.response.truncated = bytes.size() > limit - transfer.received;
    bytes = bytes.substr(0, limit - transfer.received);
  }
  transfer.received += bytes.size();
  if (status / 100 == 2) {
    transfer.request.on_body(bytes);
  } else {
    transfer.response.body += bytes;
  }
  return bytes.size();  // a short count ends the transfer
}

curl_socket_t open_callers_socket(void* user, curlsocktype, curl_sockaddr*) {
  return static_cast<Transfer*>(user)->request.open_socket();
}

std::size_t take_header(char* data, std::size_t size, std::size_t count, void* user) {
  auto& transfer = *static_cast<Transfer*>(user);
  HttpResponse& response = transfer.response;
  transfer.header_bytes += size * count;
  if (transfer.header_bytes > kMaxHeaderBytes) return 0;  // ends the transfer
  std::string_view line(data, size * count);
  while (!line.empty() && (line.back() == '\r' || line.back() == '\n')) line.remove_suffix(1);
  if (line.starts_with("HTTP/")) {
    // A new status line: what came before was a proxy's answer or an interim one.
    response.headers.clear();
    return size * count;
  }
  std::size_t colon = line.find(':');
  if (colon != std::string_view::npos) {
    std::string_view value = line.substr(colon + 1);
    while (!value.empty() && (value.front() == ' ' || value.front() == '\t')) value.remove_prefix(1);
    while (!value.empty() && (value.back() == ' ' || value.back() == '\t')) value.remove_suffix(1);
    response.headers.emplace_back(line.substr(0, colon), value);
  }
  return size * count;
}

// Called before each request that is sent. libcurl sends one again by itself where a kept connection closes without an
// answer; the peer may have carried the first one out all the same. Who signs changes wants to know that.
int before_request(void* user, char*, char*, int, int) {
  auto& transfer = *static_cast<Transfer*>(user);
  const HttpRequest& request = transfer.request;
  const bool is_change = request.method != "GET" && request.method != "HEAD";
  const bool is_signed = find_header(request.headers, "Authorization") != nullptr;
  return ++transfer.sent > 1 && is_change && is_signed ? CURL_PREREQFUNC_ABORT : CURL_PREREQFUNC_OK;
}

long milliseconds(Duration length) {
  return static_cast<long>(std::chrono::ceil<std::chrono::milliseconds>(length).count());
}

std::string host_of(const std::string& url) {
  std::size_t start = url.find("://");
  start = start == std::string::npos ? 0 : start + 3;
  return url.substr(start, url.find_first_of("/?", start) - start);
}

// This machine is never spoken to through a proxy, as in Go's net/http and so in Terraform.
bool is_loopback(const std::string& url) {
  std::string host = host_of(url);
  if (host.starts_with("[::1]")) return true;
  host = host.substr(0, host.find(':'));
  return host == "localhost" || host.ends_with(".localhost") || host.starts_with("127.");
}

// Nothing reached the peer when the connection could not be made.
bool never_connected(CURLcode code, CURL* easy) {
  switch (code) {
    case CURLE_COULDNT_RESOLVE_HOST:
    case CURLE_COULDNT_RESOLVE_PROXY:
    case CURLE_COULDNT_CONNECT:
    case CURLE_SSL_CONNECT_ERROR:
    case CURLE_PEER_FAILED_VERIFICATION:
    case CURLE_SSL_CACERT_BADFILE:
    case CURLE_URL_MALFORMAT:
    case CURLE_UNSUPPORTED_PROTOCOL:
      return true;
    case CURLE_OPERATION_TIMEDOUT: {
      curl_off_t sent = 0;
      curl_off_t pretransfer = 0;
      curl_easy_getinfo(easy, CURLINFO_SIZE_UPLOAD_T, &sent);
      curl_easy_getinfo(easy, CURLINFO_PRETRANSFER_TIME_T, &pretransfer);
      return sent == 0 && pretransfer == 0;
    }
    default:
      return false;
  }
}

bool worth_retrying(CURLcode code) {
  switch (code) {
    case CURLE_URL_MALFORMAT:
    case CURLE_UNSUPPORTED_PROTOCOL:
    case CURLE_PEER_FAILED_VERIFICATION:
    case CURLE_SSL_CACERT_BADFILE:
    case CURLE_SSL_CERTPROBLEM:
    case CURLE_OUT_OF_MEMORY:
      return false;
    default:
      return true;
  }
}

}  // namespace

struct CurlNetwork::Impl {
  Loop& loop;
  CurlOptions options;
  std::optional<TrustedCas> cas;
  CURLM* multi = nullptr;
  std::vector<CURL*> spare;  // handles for the next requests
  int wakeup_fd = -1;
  std::function<void()> on_wakeup;
  std::vector<Watch*> watches;
  int in_flight = 0;

  Impl(Loop& used_loop, CurlOptions used_options) : loop(used_loop), options(std::move(used_options)) {}
  ~Impl() {
    for (CURL* easy : spare) curl_easy_cleanup(easy);
    if (multi != nullptr) curl_multi_cleanup(multi);
  }

  void start_up() {
    if (multi != nullptr) return;
    static std::once_flag once;
    std::call_once(once, [] { curl_global_init(CURL_GLOBAL_DEFAULT); });
    multi = curl_multi_init();
    curl_multi_setopt(multi, CURLMOPT_MAX_HOST_CONNECTIONS, static_cast<long>(options.max_connections_per_host));
    curl_multi_setopt(multi, CURLMOPT_MAXCONNECTS, 4L * options.max_connections_per_host);
    curl_multi_setopt(multi, CURLMOPT_PIPELINING, static_cast<long>(CURLPIPE_MULTIPLEX));
  }

  void configure(Transfer& transfer) {
    CURL* easy = transfer.easy;
    const HttpRequest& request = transfer.request;
    bool plain = request.url.starts_with("http://");
    curl_easy_setopt(easy, CURLOPT_PRIVATE, &transfer);
    curl_easy_setopt(easy, CURLOPT_ERRORBUFFER, transfer.error);
    curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(easy, CURLOPT_URL, request.url.c_str());
    curl_easy_setopt(easy, CURLOPT_PROTOCOLS_STR, "http,https");
    // The path is signed as it stands.
    curl_easy_setopt(easy, CURLOPT_PATH_AS_IS, 1L);
    curl_easy_setopt(easy, CURLOPT_HTTP_VERSION, plain ? CURL_HTTP_VERSION_1_1 : CURL_HTTP_VERSION_2TLS);
    curl_easy_setopt(easy, CURLOPT_CONNECTTIMEOUT_MS, milliseconds(request.connect_timeout));
    // A slow line may take its time for a large body; silence is what it is not given.
    constexpr std::size_t kLarge = 64 * 1024;
    if (transfer.body_file || request.on_body || request.body.size() > kLarge) {
      // Less than a byte a second.
      curl_easy_setopt(easy, CURLOPT_LOW_SPEED_LIMIT, 1L);
      curl_easy_setopt(easy, CURLOPT_LOW_SPEED_TIME, (milliseconds(request.timeout) + 999) / 1000);
    } else {
      curl_easy_setopt(easy, CURLOPT_TIMEOUT_MS, milliseconds(request.timeout));
    }
    curl_easy_setopt(easy, CURLOPT_MAXAGE_CONN, kIdleConnectionSeconds);
    curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, take_body);
    curl_easy_setopt(easy, CURLOPT_WRITEDATA, &transfer);
    curl_easy_setopt(easy, CURLOPT_HEADERFUNCTION, take_header);
    curl_easy_setopt(easy, CURLOPT_HEADERDATA, &transfer);
    curl_easy_setopt(easy, CURLOPT_PREREQFUNCTION, before_request);
    curl_easy_setopt(easy, CURLOPT_PREREQDATA, &transfer);
    if (!options.user_agent.empty()) curl_easy_setopt(easy, CURLOPT_USERAGENT, options.user_agent.c_str());
    if (!request.proxy.empty()) curl_easy_setopt(easy, CURLOPT_PROXY, request.proxy.c_str());
    if (!request.no_proxy.empty()) curl_easy_setopt(easy, CURLOPT_NOPROXY, request.no_proxy.c_str());
    if (!request.unix_socket.empty()) curl_easy_setopt(easy, CURLOPT_UNIX_SOCKET_PATH, request.unix_socket.c_str());
    if (request.open_socket) {
      curl_easy_setopt(easy, CURLOPT_OPENSOCKETFUNCTION, open_callers_socket);
      curl_easy_setopt(easy, CURLOPT_OPENSOCKETDATA, &transfer);
    }
    // The URL does not identify such a peer, so its connection stays out of the pool.
    const bool own_socket = !request.unix_socket.empty() || request.open_socket;
    if (own_socket) {
      curl_easy_setopt(easy, CURLOPT_FRESH_CONNECT, 1L);
      curl_easy_setopt(easy, CURLOPT_FORBID_REUSE, 1L);
    }
    const bool is_direct = !request.use_proxy || own_socket || is_loopback(request.url);
    if (is_direct) {
      curl_easy_setopt(easy, CURLOPT_PROXY, "");
      curl_easy_setopt(easy, CURLOPT_NOPROXY, "*");
    }
    // A proxy may speak TLS, too.
    if (options.load_cas && (!plain || !is_direct)) {
      if (!cas) cas = options.load_cas();
      cas->apply_to(easy);
    }
    set_tls(easy, request.tls);
    if (!request.verify_peer) {
      curl_easy_setopt(easy, CURLOPT_SSL_VERIFYPEER, 0L);
      curl_easy_setopt(easy, CURLOPT_SSL_VERIFYHOST, 0L);
    }
    set_method(easy, request);
    if (transfer.body_file) set_body_file(easy, transfer.body_file.get());
    set_headers(transfer);
  }

  static void set_tls(CURL* easy, const TlsFiles& files) {
    if (!files.ca.empty()) {
      curl_easy_setopt(easy, CURLOPT_CAINFO, files.ca.c_str());
      curl_easy_setopt(easy, CURLOPT_CAPATH, nullptr);
      curl_easy_setopt(easy, CURLOPT_CA_CACHE_TIMEOUT, 0L);  // the file may change
    }
    if (files.certificate.empty()) return;
    curl_easy_setopt(easy, CURLOPT_SSLCERT, files.certificate.c_str());
    curl_easy_setopt(easy, CURLOPT_SSLKEY, files.key.c_str());
  }

  static void set_method(CURL* easy, const HttpRequest& request) {
    if (request.method == "HEAD") {
      curl_easy_setopt(easy, CURLOPT_NOBODY, 1L);
      return;
    }
    bool has_body = !request.body.empty() || request.method == "POST" || request.method == "PUT";
    if (has_body) {
      curl_easy_setopt(easy, CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(request.body.size()));
      curl_easy_setopt(easy, CURLOPT_POSTFIELDS, request.body.data());
    }
    curl_easy_setopt(easy, CURLOPT_CUSTOMREQUEST, request.method.c_str());
  }

  static void set_body_file(CURL* easy, std::FILE* file) {
    struct stat info {};
    ::fstat(::fileno(file), &info);
    curl_easy_setopt(easy, CURLOPT_UPLOAD, 1L);
    curl_easy_setopt(easy, CURLOPT_INFILESIZE_LARGE, static_cast<curl_off_t>(info.st_size));
    curl_easy_setopt(easy, CURLOPT_READDATA, file);
  }

  static void set_headers(Transfer& transfer) {
    auto add = [&transfer](const std::string& line) {
      transfer.headers = curl_slist_append(transfer.headers, line.c_str());
    };
    // What curl would add by itself.
    add("Expect:");
    if (find_header(transfer.request.headers, "Content-Type") == nullptr) add("Content-Type:");
    if (find_header(transfer.request.headers, "Accept") == nullptr) add("Accept:");
    for (const auto& [name, value] : transfer.request.headers) {
      // curl writes the length itself. A header without a value is written "Name;".
      if (name.size() == 14 && curl_strequal(name.c_str(), "Content-Length")) continue;
      add(value.empty() ? name + ";" : name + ": " + value);
    }
    curl_easy_setopt(transfer.easy, CURLOPT_HTTPHEADER, transfer.headers);
  }

  void start(Transfer& transfer) {
    start_up();
    if (spare.empty()) {
      transfer.easy = curl_easy_init();
    } else {
      transfer.easy = spare.back();
      spare.pop_back();
    }
    configure(transfer);
    ++in_flight;
    curl_multi_add_handle(multi, transfer.easy);
  }

  // Lets curl work and posts who waits for what ended.
  void perform() {
    if (multi == nullptr) return;
    int running = 0;
    curl_multi_perform(multi, &running);
    int left = 0;
    while (CURLMsg* message = curl_multi_info_read(multi, &left)) {
      if (message->msg != CURLMSG_DONE) continue;
      Transfer* transfer = nullptr;
      curl_easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, &transfer);
      transfer->code = message->data.result;
      transfer->done = true;
      loop.post(transfer->waiting);
    }
  }

  void finish(Transfer& transfer) {
    curl_multi_remove_handle(multi, transfer.easy);
    curl_easy_reset(transfer.easy);
    constexpr std::size_t kKept = 64;
    if (spare.size() < kKept) {
      spare.push_back(transfer.easy);
    } else {
      curl_easy_cleanup(transfer.easy);
    }
    transfer.easy = nullptr;
    --in_flight;
  }

  NetworkError error_of(const Transfer& transfer) {
    NetworkError error;
    if (transfer.code == CURLE_ABORTED_BY_CALLBACK) {
      error.message = host_of(transfer.request.url) + ": the connection closed without a response";
      return error;
    }
    if (transfer.header_bytes > kMaxHeaderBytes) {
      error.message = host_of(transfer.request.url) + ": the response's headers are over the limit of 1 MiB";
      return error;
    }
    const std::string& socket = transfer.request.unix_socket;
    error.message = (socket.empty() ? host_of(transfer.request.url) : socket) + ": " +
                    (transfer.error[0] != '\0' ? transfer.error : curl_easy_strerror(transfer.code));
    error.retryable = worth_retrying(transfer.code);
    error.maybe_received = !never_connected(transfer.code, transfer.easy);
    return error;
  }

  struct Exchange {
    Impl& impl;
    Transfer& transfer;
    bool await_ready() const noexcept { return false; }
    void await_suspend(std::coroutine_handle<> handle) {
      transfer.waiting = handle;
      impl.start(transfer);
    }
    void await_resume() const noexcept {}
  };

  struct Watching {
    std::shared_ptr<Impl> impl;
    Watch& watch;
    bool await_ready() const noexcept { return false; }
    void await_suspend(std::coroutine_handle<> handle) {
      watch.waiting = handle;
      impl->watches.push_back(&watch);
    }
    void await_resume() const noexcept {}
    // Takes back a watch whose coroutine is dropped while it waits, too.
    ~Watching() { std::erase(impl->watches, &watch); }
  };

  // Posts who waits for a descriptor that is ready now, or has waited long enough. `polled` are those of the watches,
  // in their order.
  void wake_watchers(const curl_waitfd* polled) {
    const Duration now = loop.clock().monotonic();
    std::vector<Watch*> rest;
    for (std::size_t i = 0; i < watches.size(); ++i) {
      Watch* watch = watches[i];
      watch->is_ready = (polled[i].revents & watch->events) != 0;
      if (watch->is_ready || watch->end <= now) {
        loop.post(watch->waiting);
      } else {
        rest.push_back(watch);
      }
    }
    watches = std::move(rest);
  }

  // Ends a transfer whose coroutine is dropped in mid-flight, too.
  struct Guard {
    std::shared_ptr<Impl> impl;  // tasks may outlive the network: the loop drops its own last
    Transfer& transfer;
    ~Guard() {
      if (transfer.easy != nullptr) impl->finish(transfer);
    }
  };
};

CurlNetwork::CurlNetwork(Loop& loop, CurlOptions options) : impl_(std::make_shared<Impl>(loop, std::move(options))) {}
CurlNetwork::~CurlNetwork() = default;

Task<HttpResult> CurlNetwork::send(HttpRequest request) {
  Transfer transfer;
  transfer.request = std::move(request);
  // It would end the header and begin another.
  for (const auto& [name, value] : transfer.request.headers) {
    if ((name + value).find_first_of("\r\n") != std::string::npos)
      co_return Failure(NetworkError{host_of(transfer.request.url) + ": a header has a line break", false, false});
  }
  if (const std::string& path = transfer.request.body_file; !path.empty()) {
    transfer.body_file.reset(std::fopen(path.c_str(), "rbe"));
    if (!transfer.body_file)
      co_return Failure(NetworkError{"open " + path + ": " + std::strerror(errno), false, false});
  }
  Impl::Guard guard{impl_, transfer};
  Impl::Exchange exchange{*guard.impl, transfer};
  co_await exchange;
  if (transfer.code != CURLE_OK && !transfer.response.truncated) co_return Failure(guard.impl->error_of(transfer));
  long status = 0;
  curl_easy_getinfo(transfer.easy, CURLINFO_RESPONSE_CODE, &status);
  transfer.response.status = static_cast<int>(status);
  co_return std::move(transfer.response);
}

Task<bool> CurlNetwork::ready(int fd, Want want, Duration timeout) {
  const short events = want == Want::kRead ? CURL_WAIT_POLLIN : CURL_WAIT_POLLOUT;
  Watch watch{fd, events, impl_->loop.clock().monotonic() + timeout, {}};
  Impl::Watching watching{impl_, watch};
  co_await watching;
  co_return watch.is_ready;
}

void CurlNetwork::wait(std::optional<Duration> timeout) {
  impl_->start_up();
  const std::vector<Watch*>& watches = impl_->watches;
  // Otherwise nothing could ever end the wait.
  assert(timeout || impl_->in_flight > 0 || impl_->wakeup_fd >= 0 || !watches.empty());
  constexpr Duration kLongest = std::chrono::minutes(1);
  const Duration now = impl_->loop.clock().monotonic();
  Duration limit = std::min(timeout.value_or(kLongest), kLongest);
  for (const Watch* watch : watches) limit = std::clamp(watch->end - now, Duration{0}, limit);
  std::vector<curl_waitfd> polled;
  for (const Watch* watch : watches) polled.push_back(curl_waitfd{watch->fd, watch->events, 0});
  const bool wakes = impl_->wakeup_fd >= 0;
  if (wakes) polled.push_back(curl_waitfd{impl_->wakeup_fd, CURL_WAIT_POLLIN, 0});
  // It returns at once if a transfer is new.
  curl_multi_poll(impl_->multi, polled.empty() ? nullptr : polled.data(), static_cast<unsigned>(polled.size()),
                  static_cast<int>(milliseconds(limit)), nullptr);
  impl_->perform();
  impl_->wake_watchers(polled.data());
  if (wakes && (polled.back().revents & CURL_WAIT_POLLIN) != 0 && impl_->on_wakeup) impl_->on_wakeup();
}

void CurlNetwork::set_wakeup(int fd, std::function<void()> on_readable) {
  impl_->wakeup_fd = fd;
  impl_->on_wakeup = std::move(on_readable);
}

}  // namespace terrace
