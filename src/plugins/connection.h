// A gRPC client for one plugin, over libcurl's HTTP/2 on a Unix socket with TLS. One connection carries all calls.
#pragma once

#include <curl/curl.h>

#include <array>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "plugins/poller.h"

namespace terrace::plugins {

struct ConnectionSettings {
  std::string socket;              // the path
  std::string server_certificate;  // PEM; without one the calls are not encrypted
  std::string certificate;         // the client's
  std::string key;
};

// One call. The caller keeps it alive until it is done.
struct Call {
  std::string path;  // "tfplugin5.Provider/GetSchema"
  std::string request;
  std::function<void()> on_done;
  std::function<void(std::string_view)> on_message;  // receives each message of a streamed response

  bool done = false;
  std::string response;
  int status = -1;      // the gRPC status: 0 for success; -1 if no response arrived
  std::string message;  // the error, if the status is not 0

  ~Call();
  struct Transfer {
    std::shared_ptr<CURLM> multi;
    CURL* easy = nullptr;
    curl_slist* headers = nullptr;
    std::string frame;     // the framed request
    std::string received;  // frames that are not decoded yet
    std::array<char, CURL_ERROR_SIZE> error{};
  } transfer;
};

inline constexpr int kUnimplemented = 12;  // Call::status for a method that the plugin lacks

class Connection {
 public:
  Connection(Poller& poller, ConnectionSettings settings);
  // Abandons the calls in progress.
  ~Connection();
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  void begin(Call& call);

 private:
  static int on_socket(CURL* easy, curl_socket_t fd, int what, void* user, void* known);
  static int on_timer(CURLM* multi, long milliseconds, void* user);
  void act();
  void finish(Call& call, CURLcode code);

  Poller& poller_;
  ConnectionSettings settings_;
  std::shared_ptr<CURLM> multi_;
};

}  // namespace terrace::plugins
