// A non-blocking connection to a plugin's Unix socket, with mutual TLS if the plugin has a certificate.
#pragma once

#include <openssl/types.h>

#include <memory>
#include <string>

#include "base/descriptor.h"
#include "base/result.h"

namespace terrace::plugins {

struct ChannelSettings {
  std::string socket;              // the path
  std::string server_certificate;  // PEM; without one nothing is encrypted
  std::string certificate;         // the client's
  std::string key;
};

class Channel {
 public:
  static Result<Channel, std::string> open(const ChannelSettings& settings);

  int fd() const { return socket_.get(); }
  // Queues bytes for flush().
  void write(std::string_view bytes) { unsent_ += bytes; }
  // Sends as much as the socket takes.
  Status<std::string> flush();
  // Returns true if flush() has more to send when the socket becomes writable.
  bool is_blocked() const { return !outgoing_.empty(); }
  // Appends what one read of the socket gives to `received`, and keeps nothing back that could be decrypted. Returns
  // false if nothing had arrived. Fails at the end of the connection.
  Result<bool, std::string> read(std::string& received);

 private:
  using Tls = std::unique_ptr<SSL, void (*)(SSL*)>;
  Channel(Descriptor socket, Tls tls) : socket_(std::move(socket)), tls_(std::move(tls)) {}
  Status<std::string> encrypt();

  Descriptor socket_;
  Tls tls_;               // works on memory buffers; null without TLS
  std::string unsent_;    // not encrypted yet
  std::string outgoing_;  // ready for the socket
};

}  // namespace terrace::plugins
