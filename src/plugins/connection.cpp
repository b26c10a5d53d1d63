#include "plugins/connection.h"

#include <sys/epoll.h>

#include <cstdlib>

namespace terrace::plugins {

namespace {

constexpr size_t kFrameHeader = 5;  // a byte for compression, four for the length

std::string frame_of(std::string_view message) {
  std::string frame(1, '\0');
  for (int shift = 24; shift >= 0; shift -= 8) frame += static_cast<char>(message.size() >> shift);
  return frame.append(message);
}

// Removes the first complete frame from `received`.
bool take_frame(std::string& received, std::string& message) {
  if (received.size() < kFrameHeader) return false;
  size_t length = 0;
  for (size_t i = 1; i < kFrameHeader; ++i) length = length << 8 | static_cast<uint8_t>(received[i]);
  if (received.size() - kFrameHeader < length) return false;
  message = received.substr(kFrameHeader, length);
  received.erase(0, kFrameHeader + length);
  return true;
}

size_t take_body(char* data, size_t size, size_t count, void* user) {
  Call& call = *static_cast<Call*>(user);
  call.transfer.received.append(data, size * count);
  std::string message;
  while (call.on_message && take_frame(call.transfer.received, message)) call.on_message(message);
  return size * count;
}

std::string without_percents(std::string_view text) {
  int length = 0;
  char* decoded = curl_easy_unescape(nullptr, text.data(), static_cast<int>(text.size()), &length);
  if (decoded == nullptr) return std::string(text);
  std::string plain(decoded, static_cast<size_t>(length));
  curl_free(decoded);
  return plain;
}

// Receives headers and trailers.
size_t take_header(char* data, size_t size, size_t count, void* user) {
  Call& call = *static_cast<Call*>(user);
  std::string_view line(data, size * count);
  while (!line.empty() && (line.back() == '\r' || line.back() == '\n')) line.remove_suffix(1);
  constexpr std::string_view kStatus = "grpc-status: ";
  constexpr std::string_view kMessage = "grpc-message: ";
  if (line.starts_with(kStatus)) call.status = std::atoi(std::string(line.substr(kStatus.size())).c_str());
  if (line.starts_with(kMessage)) call.message = without_percents(line.substr(kMessage.size()));
  return size * count;
}

void set_blob(CURL* easy, CURLoption option, std::string& text) {
  curl_blob blob{text.data(), text.size(), CURL_BLOB_NOCOPY};
  curl_easy_setopt(easy, option, &blob);
}

}  // namespace

Call::~Call() {
  if (transfer.easy != nullptr) {
    curl_multi_remove_handle(transfer.multi.get(), transfer.easy);
    curl_easy_cleanup(transfer.easy);
  }
  curl_slist_free_all(transfer.headers);
}

Connection::Connection(Poller& poller, ConnectionSettings settings)
    : poller_(poller), settings_(std::move(settings)), multi_(curl_multi_init(), curl_multi_cleanup) {
  CURLM* multi = multi_.get();
  curl_multi_setopt(multi, CURLMOPT_PIPELINING, static_cast<long>(CURLPIPE_MULTIPLEX));
  curl_multi_setopt(multi, CURLMOPT_MAX_HOST_CONNECTIONS, settings_.server_certificate.empty() ? 0L : 1L);
  curl_multi_setopt(multi, CURLMOPT_MAX_CONCURRENT_STREAMS, 1000L);
  curl_multi_setopt(multi, CURLMOPT_SOCKETFUNCTION, on_socket);
  curl_multi_setopt(multi, CURLMOPT_SOCKETDATA, this);
  curl_multi_setopt(multi, CURLMOPT_TIMERFUNCTION, on_timer);
  curl_multi_setopt(multi, CURLMOPT_TIMERDATA, this);
}

Connection::~Connection() {
  // Calls keep the multi handle alive until they are destroyed.
  curl_multi_setopt(multi_.get(), CURLMOPT_SOCKETFUNCTION, nullptr);
  curl_multi_setopt(multi_.get(), CURLMOPT_TIMERFUNCTION, nullptr);
  poller_.set_timer(Duration{-1}, {});
}

void Connection::begin(Call& call) {
  const bool is_plain = settings_.server_certificate.empty();
  call.transfer.frame = frame_of(call.request);
  call.transfer.multi = multi_;
  CURL* easy = call.transfer.easy = curl_easy_init();
  curl_easy_setopt(easy, CURLOPT_PRIVATE, &call);
  curl_easy_setopt(easy, CURLOPT_ERRORBUFFER, call.transfer.error.data());
  curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
  curl_easy_setopt(easy, CURLOPT_URL, ((is_plain ? "http://localhost/" : "https://localhost/") + call.path).c_str());
  curl_easy_setopt(easy, CURLOPT_UNIX_SOCKET_PATH, settings_.socket.c_str());
  curl_easy_setopt(easy, CURLOPT_PROXY, "");
  // Keep the connection: the socket file may be deleted by the time another one is needed.
  curl_easy_setopt(easy, CURLOPT_MAXAGE_CONN, 365L * 24 * 3600);
  curl_easy_setopt(easy, CURLOPT_PIPEWAIT, 1L);
  if (is_plain) {
    curl_easy_setopt(easy, CURLOPT_HTTP_VERSION, static_cast<long>(CURL_HTTP_VERSION_2_PRIOR_KNOWLEDGE));
    curl_easy_setopt(easy, CURLOPT_FORBID_REUSE, 1L);  // libcurl 7.88 fails on a second request without TLS
  } else {
    curl_easy_setopt(easy, CURLOPT_HTTP_VERSION, static_cast<long>(CURL_HTTP_VERSION_2TLS));
    set_blob(easy, CURLOPT_CAINFO_BLOB, settings_.server_certificate);
    set_blob(easy, CURLOPT_SSLCERT_BLOB, settings_.certificate);
    set_blob(easy, CURLOPT_SSLKEY_BLOB, settings_.key);
  }
  for (const char* header : {"content-type: application/grpc", "te: trailers", "Expect:", "Accept:"})
    call.transfer.headers = curl_slist_append(call.transfer.headers, header);
  curl_easy_setopt(easy, CURLOPT_HTTPHEADER, call.transfer.headers);
  curl_easy_setopt(easy, CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(call.transfer.frame.size()));
  curl_easy_setopt(easy, CURLOPT_POSTFIELDS, call.transfer.frame.data());
  curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, take_body);
  curl_easy_setopt(easy, CURLOPT_WRITEDATA, &call);
  curl_easy_setopt(easy, CURLOPT_HEADERFUNCTION, take_header);
  curl_easy_setopt(easy, CURLOPT_HEADERDATA, &call);
  curl_multi_add_handle(multi_.get(), easy);
}

int Connection::on_socket(CURL*, curl_socket_t fd, int what, void* user, void*) {
  auto* connection = static_cast<Connection*>(user);
  if (what == CURL_POLL_REMOVE) {
    connection->poller_.forget(fd);
    return 0;
  }
  const uint32_t events = ((what & CURL_POLL_IN) != 0 ? EPOLLIN : 0U) | ((what & CURL_POLL_OUT) != 0 ? EPOLLOUT : 0U);
  connection->poller_.watch(fd, events, [connection](uint32_t) { connection->act(); });
  return 0;
}

int Connection::on_timer(CURLM*, long milliseconds, void* user) {
  auto* connection = static_cast<Connection*>(user);
  connection->poller_.set_timer(std::chrono::milliseconds(milliseconds), [connection] { connection->act(); });
  return 0;
}

// Drives every call. All calls share one socket, and libcurl 7.88 misses some of them if it is only told that the
// socket is ready.
void Connection::act() {
  int running = 0;
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
  curl_multi_socket_all(multi_.get(), &running);
#pragma GCC diagnostic pop
  int left = 0;
  while (CURLMsg* message = curl_multi_info_read(multi_.get(), &left)) {
    if (message->msg != CURLMSG_DONE) continue;
    Call* call = nullptr;
    curl_easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, &call);
    finish(*call, message->data.result);
  }
}

void Connection::finish(Call& call, CURLcode code) {
  curl_multi_remove_handle(multi_.get(), call.transfer.easy);
  curl_easy_cleanup(call.transfer.easy);
  call.transfer.easy = nullptr;
  const bool has_response = call.status == 0 && (call.on_message || take_frame(call.transfer.received, call.response));
  if (call.status == 0 && !has_response) {
    call.status = -1;
    call.message = "the answer has no message";
  } else if (call.status < 0) {
    call.message = call.transfer.error[0] != '\0' ? call.transfer.error.data() : curl_easy_strerror(code);
  }
  call.done = true;
  // The callback may destroy the call.
  const std::function<void()> on_done = call.on_done;
  if (on_done) on_done();
}

}  // namespace terrace::plugins
