// The requests of the backend "http" for one state, with credentials, retries and redirects. Errors and log lines name
// no credentials, no query of a URL and no body of a response.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "base/log.h"
#include "base/loop.h"
#include "base/network.h"

namespace terrace::backends {

struct HttpTarget {
  std::string url;  // without a user and a password; empty if it is not configured
  std::string method;
  std::string authorization;  // the header's value; empty for none
};

struct HttpSettings {
  HttpTarget update, lock, unlock;  // the state is read from update.url
  TlsFiles tls;
  bool verify_peer = true;
  int64_t retry_max = 0;
  Duration retry_wait_min{0}, retry_wait_max{0};
};

// Returns `url` for messages. A query may hold a token, so a short digest replaces it.
std::string shown_url(const std::string& url);

class HttpEndpoint {
 public:
  HttpEndpoint(Loop& loop, Network& network, Log& log, HttpSettings settings)
      : loop_(loop), network_(network), log_(log), settings_(std::move(settings)) {}

  const HttpSettings& settings() const { return settings_; }
  std::string name() const { return shown_url(settings_.update.url); }

  // Returns the last response, whatever its status, or why there was none.
  Task<Result<HttpResponse, std::string>> send(HttpTarget target, std::string body);
  // Describes a response that the protocol does not expect.
  static std::string unexpected(const HttpTarget& target, int status);

  // Returns the state, or nullopt if the server has none.
  Task<Result<std::optional<std::string>, std::string>> get();
  // The same for the state that the run continues from.
  Task<Result<std::optional<std::string>, std::string>> download();
  // Replaces the state. Without a lock, first checks that no other run has written it since download().
  Task<Status<std::string>> upload(std::string text);

  // The ID of the lock that this run holds; empty without one. Uploads name it.
  const std::string& lock_id() const { return lock_id_; }
  void set_lock_id(std::string id) { lock_id_ = std::move(id); }

 private:
  Task<HttpResult> follow_redirects(HttpRequest request);

  Loop& loop_;
  Network& network_;
  Log& log_;
  HttpSettings settings_;
  std::string lock_id_;
  std::set<std::string> own_versions_;  // the version that was read or written last, and failed uploads since
};

}  // namespace terrace::backends
