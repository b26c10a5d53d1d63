#include "node/worker/port_forward.h"

#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <memory>
#include <vector>

#include <fmt/format.h>

#include "base/descriptor.h"
#include "base/encoding.h"
#include "base/file_system.h"
#include "base/json_fields.h"
#include "base/network_namespace.h"
#include "base/stream.h"
#include "node/swarm/docker_engine.h"

namespace terrace::node {

namespace {

constexpr Duration kForwardConnectTimeout = std::chrono::seconds(5);
constexpr Duration kForwardIdleTimeout = std::chrono::hours(24 * 365);
constexpr Duration kForwardAcceptPause = std::chrono::milliseconds(100);

Task<void> copy_stream(std::shared_ptr<Stream> from, std::shared_ptr<Stream> to) {
  while (true) {
    const Result<std::string, std::string> piece = co_await from->read(kForwardIdleTimeout);
    if (!piece.ok()) break;
    if (piece->empty()) {
      to->finish();
      co_return;
    }
    const Status<std::string> written = co_await to->write(*piece, kForwardIdleTimeout);
    // The other direction passes on the peer's last response, and then ends.
    if (!written.ok()) co_return;
  }
  to->abort();
}

class ContainerForward {
 public:
  ContainerForward(Loop& loop, CurlNetwork& network, const std::string& root, const PortForward& forward, Event& stop)
      : loop_(loop),
        network_(network),
        processes_(network),
        docker_(network, processes_, join_path(root, "run/docker.sock")),
        forward_(forward),
        stop_(stop) {}

  Task<int> run() {
    const std::string path = "/containers/" + percent_encode(forward_.container) + "/json";
    const DockerEngine::Response container = co_await docker_.get(path);
    if (!container.ok() && container.error().status != 404) co_return fail(container.error().message);
    pid_ = container.ok() ? number_at(object_at(*container, "State"), "Pid") : 0;
    if (pid_ == 0) co_return kForwardTaskEnded;
    const Descriptor process(static_cast<int>(::syscall(SYS_pidfd_open, pid_, 0)));
    if (!process.valid()) co_return errno == ESRCH ? kForwardTaskEnded : fail(std::strerror(errno));
    const Status<> found = co_await find_address(*container);
    if (!found.ok()) co_return found.error().code == Error::kRefused ? kForwardPortClosed : fail(found.error().message);
    const Result<Descriptor> listener = listen();
    if (!listener.ok()) co_return fail(listener.error().message);
    loop_.spawn(accept_all(listener->get()));
    loop_.spawn(stop_when_readable(process.get(), kForwardTaskEnded));
    loop_.spawn(stop_when_readable(STDIN_FILENO, 0));
    fmt::print("{}\n", kForwardReady);
    std::fflush(stdout);
    co_await stop_;
    ::unlink(forward_.socket.c_str());
    co_return code_;
  }

 private:
  static int fail(const std::string& cause) {
    fmt::print(stderr, "terraced: {}\n", cause);
    return kForwardFailed;
  }

  Task<Result<std::unique_ptr<Stream>>> connect() {
    int socket = -1;
    const Status<> entered = inside_network(fmt::format("/proc/{}/ns/net", pid_), [&] { socket = new_socket(); });
    if (!entered.ok()) co_return Failure{entered.error()};
    const SocketAddress to{address_, forward_.port};
    co_return co_await connect_stream(network_, socket, to, kForwardConnectTimeout);
  }

  // The loopback address comes last, because PostgreSQL's image asks for no password there.
  Task<Status<>> find_address(nlohmann::json container) {
    std::vector<std::string> addresses;
    for (const nlohmann::json& each : object_at(object_at(container, "NetworkSettings"), "Networks"))
      addresses.push_back(text_at(each, "IPAddress"));
    addresses.emplace_back("127.0.0.1");
    Error last;
    for (const std::string& each : addresses) {
      address_ = each;
      const Result<std::unique_ptr<Stream>> tried = co_await connect();
      if (tried.ok()) co_return Status<>();
      last = tried.error();
    }
    co_return Failure{last};
  }

  Result<Descriptor> listen() const {
    const std::string& path = forward_.socket;
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    if (path.size() >= sizeof(address.sun_path)) return Failure{path + " is too long for a socket"};
    path.copy(address.sun_path, path.size());
    const char* user = std::getenv("SUDO_UID");
    const auto owner = user == nullptr ? ::getuid() : static_cast<uid_t>(std::strtoul(user, nullptr, 10));
    Descriptor listener(::socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    // Nobody can connect before the last call.
    const bool listens = ::bind(listener.get(), reinterpret_cast<const sockaddr*>(&address), sizeof(address)) == 0 &&
                         ::chmod(path.c_str(), 0600) == 0 && ::chown(path.c_str(), owner, ::getgid()) == 0 &&
                         ::listen(listener.get(), SOMAXCONN) == 0;
    if (!listens) return Failure{fmt::format("{}: {}", path, std::strerror(errno))};
    return listener;
  }

  Task<void> accept_all(int listener) {
    while (true) {
      (void)co_await network_.ready(listener, Want::kRead, kForwardIdleTimeout);
      const int client = ::accept4(listener, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC);
      if (client >= 0) loop_.spawn(relay(std::make_shared<Stream>(network_, client)));
      if (client < 0) co_await loop_.sleep(kForwardAcceptPause);
    }
  }

  Task<void> relay(std::shared_ptr<Stream> client) {
    Result<std::unique_ptr<Stream>> connected = co_await connect();
    if (!connected.ok()) {
      fmt::print(stderr, "terraced: connecting to port {} failed: {}\n", forward_.port, connected.error().message);
      co_return;
    }
    const std::shared_ptr<Stream> task = std::move(*connected);
    loop_.spawn(copy_stream(client, task));
    loop_.spawn(copy_stream(task, client));
  }

  Task<void> stop_when_readable(int fd, int code) {
    (void)co_await network_.ready(fd, Want::kRead, kForwardIdleTimeout);
    code_ = code;
    stop_.set();
  }

  Loop& loop_;
  CurlNetwork& network_;
  SystemProcesses processes_;
  DockerEngine docker_;
  const PortForward& forward_;
  Event& stop_;
  uint64_t pid_ = 0;     // of the container
  std::string address_;  // at which it listens
  int code_ = 0;
};

}  // namespace

int forward_port(Loop& loop, CurlNetwork& network, const std::string& root, const PortForward& forward, Event& stop) {
  ContainerForward running(loop, network, root, forward, stop);
  const int code = loop.run(running.run());
  loop.drop_tasks();
  return code;
}

}  // namespace terrace::node
