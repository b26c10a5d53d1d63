// A gRPC client for one plugin. One HTTP/2 connection carries all calls. Every byte that is read from the socket is
// processed at once, so a call that is not done can always wait for the socket.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "plugins/channel.h"
#include "plugins/poller.h"

struct nghttp2_session;

namespace terrace::plugins {

class Connection;

// One call. Destroying it cancels it.
struct Call {
  std::string path;  // "tfplugin5.Provider/GetSchema"
  std::string request;
  // The callbacks must not use the connection.
  std::function<void()> on_done;
  std::function<void(std::string_view)> on_message;  // receives each message of a streamed response

  bool done = false;
  bool sent = false;  // the plugin may have received the request
  std::string response;
  int status = -1;      // the gRPC status: 0 for success; -1 if no response arrived
  std::string message;  // the error, if the status is not 0

  ~Call();
  struct Transfer {
    Connection* connection = nullptr;  // set while the call is in progress
    int32_t stream = 0;
    std::string frame;  // the framed request
    size_t sent_bytes = 0;
    std::string received;  // frames that are not decoded yet
  } transfer;
};

class Connection {
 public:
  // If the socket cannot be opened, every call fails with the reason.
  Connection(Poller& poller, const ChannelSettings& settings);
  // Abandons the calls in progress.
  ~Connection();
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  void begin(Call& call);
  // Takes the responses that have arrived, and fails all other calls, now and later, with `reason`.
  void close(const std::string& reason);

 private:
  friend struct Call;
  struct Callbacks;

  Status<std::string> receive();
  void send();
  void fail(const std::string& reason);
  void finish(Call& call, const std::string& reason);
  void cancel(Call& call);

  Poller& poller_;
  std::optional<Channel> channel_;  // empty once the connection has failed
  std::string failure_;
  std::unique_ptr<nghttp2_session, void (*)(nghttp2_session*)> session_;
  std::map<int32_t, Call*> calls_;  // in progress, by stream
  uint32_t events_ = 0;             // that the poller watches
};

}  // namespace terrace::plugins
