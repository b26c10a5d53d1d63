// The certificates that a TLS server shows, as an effect. Included by provider tls.
#pragma once

#include <string>

#include "base/result.h"
#include "base/trusted_cas.h"

namespace terrace {

struct TlsProxy {
  bool from_environment = true;  // without a URL, use HTTPS_PROXY and NO_PROXY
  std::string url, username, password;
};

class TlsPeer {
 public:
  virtual ~TlsPeer() = default;
  // The chain of https://HOST:PORT as PEM, the server's own first. With `verify` it must lead to a CA that this machine
  // trusts and name the host. Waits for the answer, 30 seconds at most.
  virtual Result<std::string, std::string> certificates(const std::string& host, int port, bool verify,
                                                        const TlsProxy& proxy) = 0;
};

// Over libcurl.
class CurlTlsPeer final : public TlsPeer {
 public:
  explicit CurlTlsPeer(std::function<TrustedCas()> cas) : cas_(std::move(cas)) {}

  Result<std::string, std::string> certificates(const std::string& host, int port, bool verify,
                                                const TlsProxy& proxy) override;

 private:
  std::function<TrustedCas()> cas_;
};

}  // namespace terrace
