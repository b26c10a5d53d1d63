#include "plugins/channel.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <array>
#include <cstring>

namespace terrace::plugins {

namespace {

constexpr size_t kReadSize = 65536;

Failure<std::string> tls_error() {
  const char* reason = ERR_reason_error_string(ERR_peek_last_error());
  ERR_clear_error();
  return Failure{reason == nullptr ? "the connection was closed" : std::string("TLS failed: ") + reason};
}

template <typename T>
std::unique_ptr<T, void (*)(T*)> from_pem(const std::string& pem, T* (*parse)(BIO*, T**, pem_password_cb*, void*),
                                          void (*release)(T*)) {
  const std::unique_ptr<BIO, decltype(&BIO_free)> text(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())),
                                                       BIO_free);
  return {parse(text.get(), nullptr, nullptr, nullptr), release};
}

// Returns a client that trusts only the plugin's certificate, or null.
SSL* new_tls_client(const ChannelSettings& settings) {
  const std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> context(SSL_CTX_new(TLS_client_method()), SSL_CTX_free);
  const auto server = from_pem(settings.server_certificate, PEM_read_bio_X509, X509_free);
  const auto own = from_pem(settings.certificate, PEM_read_bio_X509, X509_free);
  const auto key = from_pem(settings.key, PEM_read_bio_PrivateKey, EVP_PKEY_free);
  if (!context || !server || X509_STORE_add_cert(SSL_CTX_get_cert_store(context.get()), server.get()) != 1 ||
      SSL_CTX_use_certificate(context.get(), own.get()) != 1 || SSL_CTX_use_PrivateKey(context.get(), key.get()) != 1)
    return nullptr;
  SSL* tls = SSL_new(context.get());
  if (tls == nullptr) return nullptr;
  X509_VERIFY_PARAM_set_flags(SSL_get0_param(tls), X509_V_FLAG_PARTIAL_CHAIN);
  SSL_set_verify(tls, SSL_VERIFY_PEER, nullptr);
  SSL_set_tlsext_host_name(tls, "localhost");
  constexpr std::array<unsigned char, 3> kHttp2 = {2, 'h', '2'};
  SSL_set_alpn_protos(tls, kHttp2.data(), kHttp2.size());
  SSL_set_mode(tls, SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
  SSL_set_bio(tls, BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
  SSL_set_connect_state(tls);
  return tls;
}

}  // namespace

Result<Channel, std::string> Channel::open(const ChannelSettings& settings) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if (settings.socket.size() >= sizeof address.sun_path) return Failure{std::string("the socket's path is too long")};
  settings.socket.copy(address.sun_path, settings.socket.size());
  Descriptor socket(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (!socket.valid() || ::connect(socket.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0)
    return Failure{std::string("its socket can't be opened: ") + std::strerror(errno)};
  if (settings.server_certificate.empty()) return Channel(std::move(socket), Tls(nullptr, SSL_free));
  Tls tls(new_tls_client(settings), SSL_free);
  if (!tls) return tls_error();
  return Channel(std::move(socket), std::move(tls));
}

// Also drives the handshake. Until that has ended, the bytes stay in `unsent_`.
Status<std::string> Channel::encrypt() {
  ERR_clear_error();
  size_t count = 0;
  if (!unsent_.empty() && SSL_write_ex(tls_.get(), unsent_.data(), unsent_.size(), &count) != 1 &&
      SSL_get_error(tls_.get(), 0) != SSL_ERROR_WANT_READ)
    return tls_error();
  unsent_.erase(0, count);
  BIO* encrypted = SSL_get_wbio(tls_.get());
  const size_t before = outgoing_.size(), pending = BIO_ctrl_pending(encrypted);
  outgoing_.resize(before + pending);
  if (pending > 0 && BIO_read_ex(encrypted, outgoing_.data() + before, pending, &count) != 1) return tls_error();
  return {};
}

Status<std::string> Channel::flush() {
  if (!tls_)
    outgoing_ += std::exchange(unsent_, {});
  else if (Status<std::string> encrypted = encrypt(); !encrypted)
    return encrypted;
  while (!outgoing_.empty()) {
    const ssize_t sent = ::send(fd(), outgoing_.data(), outgoing_.size(), MSG_NOSIGNAL);
    if (sent < 0 && (errno == EAGAIN || errno == EINTR)) break;
    if (sent < 0) return Failure{std::string(std::strerror(errno))};
    outgoing_.erase(0, static_cast<size_t>(sent));
  }
  return {};
}

Result<bool, std::string> Channel::read(std::string& received) {
  std::array<char, kReadSize> buffer;
  const ssize_t got = ::recv(fd(), buffer.data(), buffer.size(), 0);
  if (got < 0 && (errno == EAGAIN || errno == EINTR)) return false;
  if (got <= 0) return Failure{std::string(got == 0 ? "the connection was closed" : std::strerror(errno))};
  if (!tls_) {
    received.append(buffer.data(), static_cast<size_t>(got));
    return true;
  }
  ERR_clear_error();
  BIO_write(SSL_get_rbio(tls_.get()), buffer.data(), static_cast<int>(got));
  for (size_t count = 0; SSL_read_ex(tls_.get(), buffer.data(), buffer.size(), &count) == 1;)
    received.append(buffer.data(), count);
  if (SSL_get_error(tls_.get(), 0) != SSL_ERROR_WANT_READ) return tls_error();
  return true;
}

}  // namespace terrace::plugins
