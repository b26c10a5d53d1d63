#include "node/etcd/forwarder.h"

#include "node/etcd/etcd_calls.h"
#include "node/runtime/duty.h"

namespace terrace::node {

namespace {

constexpr int kClientPort = 2379;
constexpr Duration kConnecting = std::chrono::seconds(1);
constexpr Duration kHandshake = std::chrono::seconds(3);
constexpr Duration kIdle = std::chrono::hours(24);  // a watch may be silent for long
constexpr Duration kWriting = std::chrono::minutes(1);
constexpr Duration kLingering = std::chrono::seconds(2);
constexpr Duration kAfterFailure = std::chrono::milliseconds(100);

}  // namespace

Status<std::string> Forwarder::listen(const std::string& address) {
  const std::optional<SocketAddress> parsed = parse_socket_address(address);
  if (!parsed) return Failure{"\"" + address + "\" is not an IPv4 address with a port"};
  Result<std::unique_ptr<Listener>, std::string> opened = Listener::open(readiness_, *parsed);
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
    loop_.spawn(contained(log_, carry(std::move(client))));
  }
}

Task<std::shared_ptr<Stream>> Forwarder::reach(std::string protocol) {
  const std::vector<std::string> addresses = addresses_();
  for (const std::string& address : addresses) {
    SocketAddress to{address, kClientPort};
    Result<std::unique_ptr<Stream>, std::string> connected = co_await connect_stream(readiness_, to, kConnecting);
    if (!connected.ok()) continue;
    std::shared_ptr<Stream> stream = std::move(*connected);
    const Status<std::string> secured = co_await stream->secure(tls_, address, protocol, kHandshake);
    if (secured.ok()) co_return stream;
    log_.write(LogLevel::kWarn, "a member cannot be used: " + secured.error());
  }
  co_return nullptr;
}

// One client's connection, and the member that it was carried to.
struct Forwarder::Connection {
  std::shared_ptr<Stream> client;
  std::shared_ptr<Stream> member;
  EtcdCalls calls;
  bool answered = false;  // the client has had something from the member
};

Task<void> Forwarder::carry(std::shared_ptr<Stream> client) {
  auto connection = std::make_shared<Connection>();
  connection->client = std::move(client);
  std::string first;
  while (first.empty() && !connection->calls.refusal(false)) {
    const Result<std::string, std::string> piece = co_await connection->client->read(kIdle);
    if (!piece.ok() || piece->empty()) co_return;
    first = connection->calls.take(*piece);
  }
  if (first.empty()) {
    co_await refuse(connection);
    co_return;
  }
  // etcd's server tells gRPC from JSON by the protocol that TLS settles, and the client's first bytes say which it is.
  std::string protocol = connection->calls.is_grpc() ? "h2" : "http/1.1";
  connection->member = co_await reach(protocol);
  if (connection->member == nullptr) {
    ++refused_;
    connection->client->abort();
    co_return;
  }
  ++connections_;
  const Status<std::string> passed = co_await connection->member->write(first, kWriting);
  if (!passed.ok()) co_return;
  loop_.spawn(contained(log_, answer(connection)));
  co_await ask(connection);
}

// From the client to the member, until a call is none of an application's.
Task<void> Forwarder::ask(std::shared_ptr<Connection> connection) {
  while (!connection->calls.refusal(false)) {
    const Result<std::string, std::string> piece = co_await connection->client->read(kIdle);
    if (!piece.ok()) break;
    if (piece->empty()) {
      connection->member->finish();
      co_return;
    }
    const std::string allowed = connection->calls.take(*piece);
    const Status<std::string> passed = co_await connection->member->write(allowed, kWriting);
    if (!passed.ok()) break;
  }
  connection->member->abort();  // answer() then tells the client why, or ends it
}

// From the member to the client, by whole frames: a refusal goes between two.
Task<void> Forwarder::answer(std::shared_ptr<Connection> connection) {
  std::string rest;
  bool whole = false;
  while (true) {
    const Result<std::string, std::string> piece = co_await connection->member->read(kIdle);
    whole = piece.ok() && piece->empty();
    if (!piece.ok() || piece->empty()) break;
    rest += *piece;
    std::optional<std::string> ready = std::exchange(rest, {});
    if (connection->calls.is_grpc()) {
      rest = std::move(*ready);
      ready = take_frames(&rest);
    }
    if (!ready) break;
    connection->answered = connection->answered || !ready->empty();
    const Status<std::string> passed = co_await connection->client->write(*ready, kWriting);
    if (!passed.ok()) break;
  }
  if (connection->calls.refusal(false)) {
    co_await refuse(connection);
  } else if (whole) {
    connection->client->finish();
  } else {
    connection->client->abort();
    connection->member->abort();
  }
}

Task<void> Forwarder::refuse(std::shared_ptr<Connection> connection) {
  const std::string words = connection->calls.refusal(connection->answered).value_or("");
  const Status<std::string> told = co_await connection->client->write(words, kWriting);
  connection->client->finish();
  // What the client still sends is read, or its end would overtake the words.
  Result<std::string, std::string> piece = co_await connection->client->read(kLingering);
  while (told.ok() && piece.ok() && !piece->empty()) piece = co_await connection->client->read(kLingering);
}

}  // namespace terrace::node
