#include "node/etcd/forwarder.h"

#include "node/runtime/background_task.h"

namespace terrace::node {

namespace {

constexpr int kClientPort = 2379;
constexpr Duration kMemberConnectTimeout = std::chrono::seconds(1);
constexpr Duration kHandshakeTimeout = std::chrono::seconds(3);
constexpr Duration kIdleTimeout = std::chrono::hours(24);  // a watch can be idle for a long time
constexpr Duration kWriteTimeout = std::chrono::minutes(1);
constexpr Duration kLingerTimeout = std::chrono::seconds(2);
constexpr Duration kAfterFailure = std::chrono::milliseconds(100);

}  // namespace

void Forwarder::start(const std::string& address) {
  const Status<> heard = listen(address);
  log_.write(heard.ok() ? LogLevel::kInfo : LogLevel::kError,
             heard.ok() ? "etcd is at " + address : "no endpoint for etcd: " + heard.error().message);
}

Status<> Forwarder::listen(const std::string& address) {
  const std::optional<SocketAddress> parsed = parse_socket_address(address);
  if (!parsed) return Failure{"\"" + address + "\" is not an IPv4 address with a port"};
  Result<std::unique_ptr<Listener>> opened = Listener::open(readiness_, *parsed);
  if (!opened.ok()) return Failure{opened.error()};
  listener_ = std::move(*opened);
  loop_.spawn(serve());
  return {};
}

Task<void> Forwarder::serve() {
  while (true) {
    std::shared_ptr<Stream> client = co_await listener_->accept();
    if (client == nullptr) {
      co_await loop_.sleep(kAfterFailure);
      continue;
    }
    loop_.spawn(log_exceptions(log_, carry(std::move(client))));
  }
}

Task<std::shared_ptr<Stream>> Forwarder::reach(std::string protocol) {
  const std::vector<std::string> addresses = addresses_();
  for (const std::string& address : addresses) {
    SocketAddress to{address, kClientPort};
    Result<std::unique_ptr<Stream>> connected = co_await connect_stream(readiness_, to, kMemberConnectTimeout);
    if (!connected.ok()) continue;
    std::shared_ptr<Stream> stream = std::move(*connected);
    const Status<> secured = co_await stream->secure(tls_, address, protocol, kHandshakeTimeout);
    if (secured.ok()) co_return stream;
    log_.write(LogLevel::kWarn, "cannot connect to an etcd member: " + secured.error().message);
  }
  co_return nullptr;
}

// A client's connection, and the member that it is forwarded to.
struct Forwarder::Connection {
  explicit Connection(AllowedCalls allowed) : calls(allowed) {}

  std::shared_ptr<Stream> client;
  std::shared_ptr<Stream> member;
  EtcdCalls calls;
  bool has_responded = false;  // the client has received bytes from the member
};

Task<void> Forwarder::carry(std::shared_ptr<Stream> client) {
  auto connection = std::make_shared<Connection>(allowed_);
  connection->client = std::move(client);
  std::string first;
  while (first.empty() && !connection->calls.rejection(false)) {
    const Result<std::string> piece = co_await connection->client->read(kIdleTimeout);
    if (!piece.ok() || piece->empty()) co_return;
    first = connection->calls.take(*piece);
  }
  if (first.empty()) {
    co_await reject(connection);
    co_return;
  }
  // etcd distinguishes gRPC from JSON by ALPN. The client's first bytes show which protocol to request.
  std::string protocol = connection->calls.is_grpc() ? "h2" : "http/1.1";
  connection->member = co_await reach(protocol);
  if (connection->member == nullptr) {
    ++refused_;
    connection->client->abort();
    co_return;
  }
  ++connections_;
  const Status<> passed = co_await connection->member->write(first, kWriteTimeout);
  if (!passed.ok()) co_return;
  loop_.spawn(log_exceptions(log_, forward_responses(connection)));
  co_await forward_requests(connection);
}

// Copies from the client to the member, until a call is rejected.
Task<void> Forwarder::forward_requests(std::shared_ptr<Connection> connection) {
  while (!connection->calls.rejection(false)) {
    const Result<std::string> piece = co_await connection->client->read(kIdleTimeout);
    if (!piece.ok()) break;
    if (piece->empty()) {
      connection->member->finish();
      co_return;
    }
    const std::string allowed = connection->calls.take(*piece);
    const Status<> passed = co_await connection->member->write(allowed, kWriteTimeout);
    if (!passed.ok()) break;
  }
  connection->member->abort();  // forward_responses() then sends the rejection or closes the client
}

// Copies whole frames from the member to the client, so that a rejection never lands inside a frame.
Task<void> Forwarder::forward_responses(std::shared_ptr<Connection> connection) {
  std::string rest;
  bool whole = false;
  while (true) {
    const Result<std::string> piece = co_await connection->member->read(kIdleTimeout);
    whole = piece.ok() && piece->empty();
    if (!piece.ok() || piece->empty()) break;
    rest += *piece;
    std::optional<std::string> ready = std::exchange(rest, {});
    if (connection->calls.is_grpc()) {
      rest = std::move(*ready);
      ready = take_frames(&rest);
    }
    if (!ready) break;
    connection->has_responded = connection->has_responded || !ready->empty();
    const Status<> passed = co_await connection->client->write(*ready, kWriteTimeout);
    if (!passed.ok()) break;
  }
  if (connection->calls.rejection(false)) {
    co_await reject(connection);
  } else if (whole) {
    connection->client->finish();
  } else {
    connection->client->abort();
    connection->member->abort();
  }
}

Task<void> Forwarder::reject(std::shared_ptr<Connection> connection) {
  const std::string rejection = connection->calls.rejection(connection->has_responded).value_or("");
  const Status<> sent = co_await connection->client->write(rejection, kWriteTimeout);
  connection->client->finish();
  // Drains the client's remaining bytes. Otherwise a TCP reset could overtake the rejection.
  Result<std::string> piece = co_await connection->client->read(kLingerTimeout);
  while (sent.ok() && piece.ok() && !piece->empty()) piece = co_await connection->client->read(kLingerTimeout);
}

}  // namespace terrace::node
