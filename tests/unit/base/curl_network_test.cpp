#include "base/curl_network.h"

#include <arpa/inet.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <thread>

#include "base/file_system.h"

namespace terrace {
namespace {

using testing::HasSubstr;
using testing::Not;

// Takes one connection after another on a free loopback port, keeps each request, and sends the answers in order, with
// `pace` before each byte of their bodies; an empty answer closes the connection without one, and one that says
// "keep-alive" leaves it open for the next.
class TinyServer {
 public:
  explicit TinyServer(std::vector<std::string> answers, std::chrono::milliseconds pace = {})
      : answers_(std::move(answers)), pace_(pace) {
    socket_ = ::socket(AF_INET, SOCK_STREAM, 0);
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof address;
    ::bind(socket_, reinterpret_cast<sockaddr*>(&address), size);
    ::getsockname(socket_, reinterpret_cast<sockaddr*>(&address), &size);
    ::listen(socket_, 16);
    port_ = ntohs(address.sin_port);
    thread_ = std::thread([this] { serve(); });
  }
  // Listens on a Unix socket instead.
  TinyServer(const std::string& path, std::vector<std::string> answers) : answers_(std::move(answers)), pace_(0) {
    socket_ = ::socket(AF_UNIX, SOCK_STREAM, 0);
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    path.copy(address.sun_path, sizeof address.sun_path - 1);
    ::bind(socket_, reinterpret_cast<sockaddr*>(&address), sizeof address);
    ::listen(socket_, 16);
    thread_ = std::thread([this] { serve(); });
  }
  ~TinyServer() {
    ::shutdown(socket_, SHUT_RDWR);
    thread_.join();
    ::close(socket_);
  }
  std::string url() const { return "http://127.0.0.1:" + std::to_string(port_); }
  const std::vector<std::string>& requests() const { return requests_; }

 private:
  void serve() {
    int connection = -1;
    for (const std::string& answer : answers_) {
      if (connection < 0) connection = ::accept(socket_, nullptr, nullptr);
      if (connection < 0) return;
      std::string request;
      char buffer[4096];
      while (request.find("\r\n\r\n") == std::string::npos || !body_is_whole(request)) {
        ssize_t got = ::read(connection, buffer, sizeof buffer);
        if (got <= 0) break;
        request.append(buffer, static_cast<std::size_t>(got));
      }
      requests_.push_back(request);
      const std::size_t at_once = pace_.count() == 0 ? answer.size() : answer.find("\r\n\r\n") + 4;
      if (!answer.empty()) (void)!::write(connection, answer.data(), at_once);
      for (std::size_t at = at_once; at < answer.size(); ++at) {
        std::this_thread::sleep_for(pace_);
        (void)!::write(connection, answer.data() + at, 1);
      }
      if (answer.find("keep-alive") != std::string::npos) continue;
      ::close(connection);
      connection = -1;
    }
    if (connection >= 0) ::close(connection);
  }
  static bool body_is_whole(const std::string& request) {
    std::size_t at = request.find("Content-Length: ");
    if (at == std::string::npos) return true;
    std::size_t length = std::stoul(request.substr(at + 16));
    return request.size() >= request.find("\r\n\r\n") + 4 + length;
  }

  std::vector<std::string> answers_;
  std::chrono::milliseconds pace_;
  std::vector<std::string> requests_;
  int socket_ = -1;
  int port_ = 0;
  std::thread thread_;
};

struct CurlTest : testing::Test {
  SystemClock clock;
  Loop loop{clock, nullptr};
  CurlNetwork network{loop, CurlOptions{}};
  CurlTest() { loop.set_waiter(&network); }

  HttpResult send(HttpRequest request) { return loop.run(network.send(std::move(request))); }
};

TEST_F(CurlTest, SendsWhatItIsGivenAndNothingElse) {
  TinyServer server(
      {"HTTP/1.1 201 Created\r\nX-One: 1\r\nX-Two:  2 \r\nContent-Length: 2\r\nConnection: close\r\n\r\nok"});
  HttpRequest request;
  request.method = "PUT";
  request.url = server.url() + "/a/../b%20c?x=1";
  request.headers = {{"X-Given", "yes"}, {"X-Empty", ""}};
  request.body = std::string("\0body", 5);
  HttpResult result = send(request);
  ASSERT_TRUE(result.ok()) << result.error().message;
  EXPECT_EQ(result->status, 201);
  EXPECT_EQ(result->body, "ok");
  EXPECT_EQ(*find_header(result->headers, "x-one"), "1");
  EXPECT_EQ(*find_header(result->headers, "X-TWO"), "2");
  const std::string& sent = server.requests().at(0);
  EXPECT_THAT(sent, testing::StartsWith("PUT /a/../b%20c?x=1 HTTP/1.1\r\n"));
  EXPECT_THAT(sent, HasSubstr("X-Given: yes\r\n"));
  EXPECT_THAT(sent, HasSubstr("X-Empty:\r\n"));
  EXPECT_THAT(sent, testing::EndsWith(request.body));
  for (const char* own : {"Expect:", "Accept:", "Content-Type:", "User-Agent:"}) {
    EXPECT_THAT(sent, Not(HasSubstr(own)));
  }
}

TEST_F(CurlTest, LoadsTheCasOnceAtTheFirstRequestThatMayUseTls) {
  const std::string ok = "HTTP/1.1 200 OK\r\nContent-Length: 0\r\nConnection: close\r\n\r\n";
  for (const bool through_proxy : {false, true}) {
    TinyServer server({ok, ok, ok});
    int loads = 0;
    CurlOptions options;
    options.load_cas = [&loads] {
      ++loads;
      return TrustedCas{};
    };
    CurlNetwork counted(loop, std::move(options));
    loop.set_waiter(&counted);
    HttpRequest request;
    request.url = server.url();
    EXPECT_TRUE(loop.run(counted.send(request)).ok());
    EXPECT_EQ(loads, 0);
    request.url = through_proxy ? "http://service.test/" : "https" + server.url().substr(4);
    request.proxy = through_proxy ? server.url() : "";
    request.connect_timeout = std::chrono::milliseconds(through_proxy ? 10000 : 50);  // the server has no TLS
    for (int i = 0; i < 2; ++i) EXPECT_EQ(loop.run(counted.send(request)).ok(), through_proxy);
    EXPECT_EQ(loads, 1);
    loop.set_waiter(&network);
  }
}

TEST_F(CurlTest, ConnectsToAUnixSocketWithoutAProxy) {
  TinyServer proxy({"HTTP/1.1 502 Bad Gateway\r\nConnection: close\r\n\r\n"});
  HttpRequest request;
  request.url = "http://engine.test/info";
  request.proxy = proxy.url();
  request.unix_socket = testing::TempDir() + "curl_network_test_" + std::to_string(::getpid());
  const HttpResult missing = send(request);
  ASSERT_FALSE(missing.ok());
  EXPECT_THAT(missing.error().message, testing::StartsWith(request.unix_socket + ": "));
  EXPECT_FALSE(missing.error().maybe_received);
  TinyServer server(request.unix_socket, {"HTTP/1.1 200 OK\r\nConnection: close\r\n\r\nok"});
  const HttpResult result = send(request);
  ::unlink(request.unix_socket.c_str());
  ASSERT_TRUE(result.ok()) << result.error().message;
  EXPECT_EQ(result->body, "ok");
  EXPECT_THAT(server.requests().at(0), testing::StartsWith("GET /info HTTP/1.1\r\n"));
}

TEST_F(CurlTest, OpensTheCallersSocketForEveryRequest) {
  TinyServer server({"HTTP/1.1 200 OK\r\nConnection: keep-alive\r\nContent-Length: 2\r\n\r\nok", ""});
  HttpRequest request;
  request.url = server.url();
  int opened = 0;
  request.open_socket = [&opened] { return ++opened == 1 ? ::socket(AF_INET, SOCK_STREAM, 0) : -1; };
  EXPECT_EQ(send(request)->body, "ok");
  EXPECT_FALSE(send(request).ok());
  EXPECT_EQ(opened, 2);
}

TEST_F(CurlTest, TruncatesABodyAtTheLimit) {
  for (const std::size_t limit : {1U, 4U, 5U, 6U}) {
    TinyServer server({"HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n01234"});
    HttpRequest request;
    request.url = server.url();
    request.max_body_bytes = limit;
    const HttpResult result = send(request);
    ASSERT_TRUE(result.ok()) << result.error().message;
    EXPECT_EQ(result->status, 200);
    EXPECT_EQ(result->body, std::string("01234").substr(0, limit));
    EXPECT_EQ(result->truncated, limit < 5);
  }
}

TEST_F(CurlTest, LimitsHeadersAndTheErrorBodyOfAStream) {
  std::string headers;
  while (headers.size() <= 1U << 20U) headers += "X-More: " + std::string(1000, 'x') + "\r\n";
  TinyServer server({"HTTP/1.1 404 Not Found\r\nConnection: close\r\n\r\n" + std::string((1U << 20U) + 1, 'x'),
                     "HTTP/1.1 200 OK\r\n" + headers + "\r\n"});
  HttpRequest request;
  request.url = server.url();
  request.on_body = [](std::string_view) {};
  EXPECT_EQ(send(request)->body.size(), 1U << 20U);
  EXPECT_FALSE(send(request).ok());
}

TEST_F(CurlTest, StreamsFromAFileAndToItsReaderForAsLongAsBytesArrive) {
  const std::string path = testing::TempDir() + "curl_network_test_body";
  const std::string body(100'000, 'b');
  SystemFileSystem files;
  ASSERT_TRUE(files.write_atomic(path, body, 0600).ok());
  // The answer takes twice the timeout.
  TinyServer server({"HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n0123456789"}, std::chrono::milliseconds(200));
  std::string got;
  HttpRequest request;
  request.method = "PUT";
  request.url = server.url();
  request.body_file = path;
  request.on_body = [&got](std::string_view bytes) { got += bytes; };
  request.timeout = std::chrono::seconds(1);
  HttpResult result = send(request);
  ASSERT_TRUE(result.ok()) << result.error().message;
  EXPECT_EQ(got, "0123456789");
  EXPECT_THAT(server.requests().at(0), HasSubstr("Content-Length: 100000\r\n"));
  EXPECT_THAT(server.requests().at(0), testing::EndsWith("\r\n\r\n" + body));
  ASSERT_TRUE(files.remove(path).ok());
  result = send(request);
  ASSERT_FALSE(result.ok());
  EXPECT_EQ(result.error().message, "open " + path + ": No such file or directory");
}

TEST_F(CurlTest, ALargeBodyMayTakeItsTime) {
  TinyServer server({"HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n0123456789"}, std::chrono::milliseconds(200));
  HttpRequest request;
  request.method = "PUT";
  request.url = server.url();
  request.body = std::string(100'000, 'b');
  request.timeout = std::chrono::seconds(1);
  HttpResult result = send(request);
  ASSERT_TRUE(result.ok()) << result.error().message;
  EXPECT_EQ(result->body, "0123456789");
}

TEST_F(CurlTest, DoesNotSendAChangeTwice) {
  // The second request comes over the first one's connection, which closes without an answer.
  for (const bool is_signed : {false, true}) {
    const std::string good = "HTTP/1.1 200 OK\r\nContent-Length: 0\r\nConnection: ";
    TinyServer server({good + "keep-alive\r\n\r\n", "", good + "close\r\n\r\n"});
    HttpRequest request;
    request.method = "POST";
    request.url = server.url();
    if (is_signed) request.headers = {{"Authorization", "AWS4-HMAC-SHA256 Credential=..."}};
    ASSERT_TRUE(send(request).ok());
    HttpResult result = send(request);
    EXPECT_EQ(result.ok(), !is_signed);
    if (result.ok()) continue;
    EXPECT_TRUE(result.error().maybe_received);
    EXPECT_TRUE(result.error().retryable);
    EXPECT_THAT(result.error().message, HasSubstr("closed without a response"));
  }
}

TEST_F(CurlTest, SendsNoHeaderThatWouldBeTwo) {
  HttpRequest request;
  request.url = "http://127.0.0.1:1";
  for (const auto& header : {std::pair("X-Note", "a\r\nX-Other: b"), {"X-No\nte", "a"}}) {
    request.headers = {{header.first, header.second}};
    EXPECT_THAT(send(request).error().message, HasSubstr("a header has a line break"));
  }
}

TEST_F(CurlTest, SpeaksToThisMachineWithoutAProxy) {
  setenv("http_proxy", "http://127.0.0.1:1", 1);
  TinyServer server({"HTTP/1.1 200 OK\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"});
  HttpRequest request;
  request.url = server.url();
  HttpResult result = send(request);
  unsetenv("http_proxy");
  ASSERT_TRUE(result.ok()) << result.error().message;
  EXPECT_EQ(result->status, 200);
}

TEST_F(CurlTest, TakesTheProxyOfTheRequest) {
  TinyServer proxy({"HTTP/1.1 200 OK\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"});
  HttpRequest request;
  request.url = "http://service.invalid/path";
  request.proxy = proxy.url();
  HttpResult result = send(request);
  ASSERT_TRUE(result.ok()) << result.error().message;
  EXPECT_THAT(proxy.requests().at(0), testing::StartsWith("GET http://service.invalid/path HTTP/1.1\r\n"));
  request.no_proxy = "example.com,.invalid";
  EXPECT_FALSE(send(request).ok()) << "the name does not resolve";
}

TEST_F(CurlTest, SendsHeadsAndEmptyPosts) {
  TinyServer server({"HTTP/1.1 404 Not Found\r\nContent-Length: 10\r\nConnection: close\r\n\r\n",
                     "HTTP/1.1 200 OK\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"});
  HttpRequest head;
  head.method = "HEAD";
  head.url = server.url();
  EXPECT_EQ(send(head)->status, 404);
  HttpRequest post;
  post.method = "POST";
  post.url = server.url();
  EXPECT_EQ(send(post)->status, 200);
  EXPECT_THAT(server.requests().at(1), HasSubstr("Content-Length: 0\r\n"));
}

TEST_F(CurlTest, TellsRefusalsFromLostAnswers) {
  std::string dead;
  {
    TinyServer gone({});
    dead = gone.url();
  }
  HttpRequest request;
  request.url = dead;
  HttpResult result = send(request);
  ASSERT_FALSE(result.ok());
  EXPECT_FALSE(result.error().maybe_received);
  EXPECT_TRUE(result.error().retryable);
  EXPECT_THAT(result.error().message, HasSubstr("127.0.0.1"));

  TinyServer silent({""});
  request.url = silent.url();
  result = send(request);
  ASSERT_FALSE(result.ok());
  EXPECT_TRUE(result.error().maybe_received);

  request.url = "nonsense://x";
  result = send(request);
  ASSERT_FALSE(result.ok());
  EXPECT_FALSE(result.error().retryable);
}

TEST_F(CurlTest, WakesForADescriptor) {
  int ends[2];
  ASSERT_EQ(pipe(ends), 0);
  Event event(loop);
  network.set_wakeup(ends[0], [&] {
    char byte;
    (void)!read(ends[0], &byte, 1);
    event.set();
  });
  struct Run {
    static Task<void> wait(Event& event) { co_await event; }
  };
  (void)!write(ends[1], "x", 1);
  loop.run(Run::wait(event));
  EXPECT_TRUE(event.is_set());
  network.set_wakeup(-1, {});
  close(ends[0]);
  close(ends[1]);
}

TEST_F(CurlTest, SleepsOnTheLoopsTimers) {
  struct Run {
    static Task<void> sleep(Loop& loop) { co_await loop.sleep(std::chrono::milliseconds(20)); }
  };
  Duration start = clock.monotonic();
  loop.run(Run::sleep(loop));
  EXPECT_GE(clock.monotonic() - start, std::chrono::milliseconds(20));
}

}  // namespace
}  // namespace terrace
