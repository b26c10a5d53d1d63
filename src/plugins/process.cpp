#include "plugins/process.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/epoll.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdlib>
#include <cstring>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/encoding.h"
#include "base/interrupts.h"
#include "base/json_fields.h"
#include "base/text.h"
#include "pki/certificate.h"
#include "plugins/diagnostics.h"
#include "plugins/package.h"
#include "plugins/wire.h"

namespace terrace::plugins {

namespace {

constexpr Duration kPollInterval = std::chrono::seconds(1);
// After a signal, operations that are finishing still make blocking calls. This is how long each may take.
constexpr Duration kInterruptTime = std::chrono::seconds(3);
constexpr Duration kStartTime = std::chrono::seconds(60);
constexpr Duration kEndTime = std::chrono::seconds(2);
constexpr size_t kLongestLine = 65536;  // the rest of a line of output is dropped
constexpr size_t kKeptLines = 100;
constexpr size_t kShownLines = 40;

// Creates a key and a certificate for this connection alone.
Status<std::string> make_identity(const Clock& clock, Random& random, std::string& certificate, std::string& key) {
  Result<pki::PrivateKey, std::string> made = pki::make_key(pki::KeyKind::kEcdsaP256);
  if (!made.ok()) return Failure{made.error()};
  pki::CertificatePlan plan;
  plan.subject.common_name = "localhost";
  plan.subject.organization = "terrace";
  plan.names.dns = {"localhost"};
  plan.validity = pki::valid_from_now(clock, std::chrono::hours(24 * 30), std::chrono::hours(24));
  plan.is_ca = true;
  plan.key_usages = {"digitalSignature", "keyEncipherment", "keyAgreement", "keyCertSign"};
  plan.extended_key_usages = {"clientAuth", "serverAuth"};
  Result<std::string, std::string> signed_by_itself = pki::self_sign(plan, *made, random);
  if (!signed_by_itself.ok()) return Failure{signed_by_itself.error()};
  certificate = *signed_by_itself;
  key = made->pem();
  return {};
}

// Converts the handshake's certificate to PEM. It arrives as DER in base64, on one line and without padding.
std::string pem_of(std::string text) {
  while (text.size() % 4 != 0) text += '=';
  std::string pem = "-----BEGIN CERTIFICATE-----\n";
  constexpr size_t kWidth = 64;
  for (size_t at = 0; at < text.size(); at += kWidth) pem += text.substr(at, kWidth) + "\n";
  return pem + "-----END CERTIFICATE-----\n";
}

LogLevel level_of(const std::string& name) {
  return name.empty() ? LogLevel::kDebug : parse_log_level(name);
}

Diagnostics error_of(std::string summary, std::string detail) {
  Diagnostics diagnostics;
  diagnostics.error(std::move(summary), std::move(detail));
  return diagnostics;
}

// Counts a task while it lives. The loop may drop a task at any co_await.
class Counted {
 public:
  explicit Counted(int& count) : count_(count) { ++count_; }
  ~Counted() { --count_; }
  Counted(const Counted&) = delete;
  Counted& operator=(const Counted&) = delete;

 private:
  int& count_;
};

void append_to_line(std::string& line, std::string_view bytes) {
  line += bytes.substr(0, kLongestLine - line.size());
}

}  // namespace

Process::Process(Services& services, PluginProgram program)
    : services_(services), program_(std::move(program)), free_(services.loop, services.settings.parallelism) {}

Process::~Process() {
  end();
}

// ---- startup ----

Diagnostics Process::start() {
  const std::string name = shown_source(program_.source);
  const Status<std::string> identity = make_identity(services_.loop.clock(), services_.random, certificate_, key_);
  if (!identity.ok()) return error_of("Provider " + name + " could not be started", identity.error() + ".");
  // A socket's path has 108 bytes at most.
  constexpr size_t kLongest = 60;
  const char* temporary = std::getenv("TMPDIR");
  const bool fits = temporary != nullptr && *temporary == '/' && std::strlen(temporary) < kLongest;
  folder_ = std::string(fits ? temporary : "/tmp") + "/terrace-plugin-XXXXXX";
  if (::mkdtemp(folder_.data()) == nullptr) {
    const std::string why = std::strerror(errno);
    return error_of("Provider " + name + " could not be started",
                    fmt::format("{} could not be created: {}.", std::exchange(folder_, ""), why));
  }
  if (const Status<std::string> child = spawn(); !child.ok()) {
    remove_socket();
    return error_of("Provider " + name + " could not be started",
                    fmt::format("{} can't be run: {}. Install the provider again with \"terrace init\".", program_.path,
                                child.error()));
  }
  poller_.watch(child_->exit_fd(), EPOLLIN, [this](uint32_t) { note_end(); });
  poller_.watch(output_->get(), EPOLLIN, [this](uint32_t) { read_output(output_->get(), false); });
  poller_.watch(errors_->get(), EPOLLIN, [this](uint32_t) { read_output(errors_->get(), true); });
  return {};
}

Status<std::string> Process::spawn() {
  Result<Pipe, std::string> output = Pipe::open();
  Result<Pipe, std::string> errors = Pipe::open();
  if (!output || !errors) return Failure{(output ? errors : output).error()};
  SpawnOptions options;
  options.arguments = {program_.path};
  options.environment = {{"TF_PLUGIN_MAGIC_COOKIE", "d602bf8f470bc67ca7faa0386276bbdd4330efaf76d1a219cb4d6991ca9872b2"},
                         {"PLUGIN_PROTOCOL_VERSIONS", "5,6"},
                         {"PLUGIN_CLIENT_CERT", certificate_},
                         {"PLUGIN_UNIX_SOCKET_DIR", folder_}};
  options.input = SpawnOptions::kDevNull;
  options.output = output->writer.get();
  options.errors = errors->writer.get();
  options.parent_death_signal = SIGKILL;
  Result<Subprocess, std::string> child = Subprocess::spawn(options);
  if (!child) return Failure{child.error()};
  child_.emplace(*std::move(child));
  output_.emplace(std::move(output->reader));
  errors_.emplace(std::move(errors->reader));
  for (const int fd : {output_->get(), errors_->get()}) ::fcntl(fd, F_SETFL, O_NONBLOCK);
  return {};
}

// Serves the plugin's descriptors, but not the loop. Returns false after `timeout`, or soon after a signal.
bool Process::block_until(const std::function<bool()>& is_done, Duration timeout) {
  const Clock& clock = services_.loop.clock();
  const Duration start = clock.monotonic();
  std::optional<Duration> interrupted_at;
  while (!is_done()) {
    const Duration elapsed = clock.monotonic() - start;
    if (g_interrupts > 0 && !interrupted_at) interrupted_at = elapsed;
    if (interrupted_at && elapsed - *interrupted_at >= kInterruptTime) is_abandoned_ = true;
    if (is_abandoned_ || elapsed >= timeout) return false;
    poller_.dispatch(std::min(kPollInterval, timeout - elapsed));
  }
  return true;
}

Diagnostics Process::connect() {
  if (is_connected_) return {};
  const auto has_line = [this] {
    return handshake_.find('\n') != std::string::npos || handshake_.size() == kLongestLine;
  };
  block_until([&] { return has_line() || has_ended_; }, kStartTime);
  Diagnostics diagnostics = read_handshake();
  is_connected_ = !diagnostics.has_errors();
  return diagnostics;
}

Diagnostics Process::read_handshake() {
  const std::string summary = "Provider " + shown_source(program_.source) + " could not be started";
  const size_t end = handshake_.find('\n');
  if (end == std::string::npos && handshake_.size() < kLongestLine) {
    if (is_abandoned_) return error_of(summary, "terrace was interrupted while it waited for the provider.");
    const std::string why = has_ended_ ? fmt::format("{} exited with {} during start-up.", program_.path, ending())
                                       : program_.path + " did not respond within a minute.";
    return error_of(summary, why + last_output());
  }
  const std::string line = to_utf8(handshake_.substr(0, end));
  const std::vector<std::string> parts = split(line, '|');
  if (parts.size() < 5 || parts[0] != "1" || parts[2] != "unix" || parts[4] != "grpc")
    return error_of(summary, fmt::format("{} is not a provider that terrace can talk to. Its output began with: {}",
                                         program_.path, line));
  if (parts[1] != "5" && parts[1] != "6")
    return error_of(summary, fmt::format("It uses version {} of the plugin protocol. terrace supports versions 5 and "
                                         "6. Use another version of the provider.",
                                         parts[1]));
  protocol_ = parts[1] == "5" ? 5 : 6;
  socket_ = parts[3];
  ChannelSettings settings;
  settings.socket = socket_;
  if (parts.size() > 5 && !parts[5].empty()) {
    settings.server_certificate = pem_of(parts[5]);
    settings.certificate = certificate_;
    settings.key = key_;
  }
  connection_ = std::make_unique<Connection>(poller_, settings);
  prints_ = std::make_unique<Call>();
  prints_->path = "plugin.GRPCStdio/StreamStdio";
  prints_->on_message = [this](std::string_view message) { take_output(find_field(message, 2), output_line_); };
  connection_->begin(*prints_);
  return {};
}

// ---- output ----

void Process::read_output(int fd, bool is_errors) {
  std::array<char, 65536> buffer{};
  const ssize_t got = ::read(fd, buffer.data(), buffer.size());
  if (got > 0) {
    const std::string_view bytes(buffer.data(), static_cast<size_t>(got));
    if (is_errors)
      take_output(bytes, errors_line_);
    else if (protocol_ == 0)
      append_to_line(handshake_, bytes);
    else
      take_output(bytes, output_line_);
  } else if (got == 0 || (errno != EAGAIN && errno != EINTR)) {
    poller_.forget(fd);
  }
}

void Process::take_output(std::string_view bytes, std::string& line) {
  for (size_t end = bytes.find('\n'); end != std::string_view::npos; end = bytes.find('\n')) {
    append_to_line(line, bytes.substr(0, end));
    take_line(to_utf8(line));
    line.clear();
    bytes.remove_prefix(end + 1);
  }
  append_to_line(line, bytes);
}

void Process::take_line(const std::string& line) {
  if (line.empty()) return;
  const nlohmann::json entry = line[0] == '{' ? checked_json(line) : nlohmann::json();
  if (entry.is_object() && entry.contains("@message")) {
    const LogLevel level = level_of(text_at(entry, "@level"));
    if (services_.log.enabled(level))
      services_.log.write(level, fmt::format("provider {}: {}", shown_source(program_.source), line));
    return;
  }
  recent_lines_.push_back(line);
  if (recent_lines_.size() > kKeptLines) recent_lines_.pop_front();
  if (services_.log.enabled(LogLevel::kDebug))
    services_.log.write(LogLevel::kDebug, fmt::format("provider {}: {}", shown_source(program_.source), line));
}

// Returns the plugin's last output, from the start of the trace if it panicked.
std::string Process::last_output() const {
  if (recent_lines_.empty()) return "";
  size_t first = recent_lines_.size() > 10 ? recent_lines_.size() - 10 : 0;
  for (size_t i = 0; i < recent_lines_.size(); ++i) {
    if (!recent_lines_[i].starts_with("panic:") && !recent_lines_[i].starts_with("fatal error:")) continue;
    first = i;
    break;
  }
  std::string text = "\n\nIt printed:\n";
  for (size_t i = first; i < recent_lines_.size() && i < first + kShownLines; ++i) text += "\n  " + recent_lines_[i];
  return text;
}

// ---- calls ----

std::string Process::path_of(std::string_view method) const {
  return fmt::format("tfplugin{}.Provider/{}", protocol_, method);
}

Response Process::response_of(Call& call, std::string_view method) {
  Response response;
  response.sent = call.sent;
  if (call.status == 0 && !is_well_formed(call.response)) {
    response.diagnostics =
        invalid_response(shown_source(program_.source), fmt::format("a malformed response to {}", method));
  } else if (call.status == 0) {
    // The connection stays open. Removing the socket now leaves no file behind if terrace is killed.
    if (!folder_.empty() && !certificate_.empty()) remove_socket();
    response.received = true;
    response.message = std::move(call.response);
  } else {
    response.diagnostics = call_errors(call, method);
  }
  return response;
}

Diagnostics Process::call_errors(const Call& call, std::string_view method) {
  const std::string name = shown_source(program_.source);
  if (call.status > 0) {
    return error_of(fmt::format("Provider {} failed", name),
                    fmt::format("The call {} failed: {} (gRPC status {}).", method,
                                call.message.empty() ? "no reason given" : call.message, call.status));
  }
  // The process exits shortly after the connection closes. One that did not is not waited for again.
  if (!std::exchange(has_failed_call_, true)) block_until([this] { return has_ended_; }, kEndTime);
  if (!has_ended_)
    return error_of(fmt::format("Provider {} did not respond", name),
                    fmt::format("The call {} failed: {}.", method, call.message));
  if (std::exchange(has_reported_exit_, true))
    return error_of(
        fmt::format("Provider {} ended unexpectedly", name),
        fmt::format("The call {} did not complete. Another error of this run has the provider's last output.", method));
  const int signal = status_.signal;
  std::string why =
      "This is a bug in the provider. Report it to the provider's developers with the output below." + last_output();
  if (signal == SIGKILL) why = "The provider was killed from outside, often because the machine has too little memory.";
  if (signal == SIGTERM || signal == SIGINT) why = "The provider was stopped from outside.";
  return error_of(fmt::format("Provider {} ended unexpectedly", name),
                  fmt::format("{} ended with {} during the call {}. {}", program_.path, ending(), method, why));
}

Response Process::call_blocking(std::string_view method, std::string request) {
  Call call;
  call.path = path_of(method);
  call.request = std::move(request);
  if (!connection_) return response_of(call, method);
  connection_->begin(call);
  if (!block_until([&call] { return call.done; }, Duration::max())) call.message = "terrace was interrupted";
  return response_of(call, method);
}

Task<void> Process::drive(std::shared_ptr<Process> self) {
  if (self->drivers_ > 0) co_return;
  const Counted driver(self->drivers_);
  while (self->waiting_ > 0) {
    Task<bool> reading = self->services_.readiness.ready(self->poller_.fd(), Want::kRead, kPollInterval);
    co_await reading;
    self->poller_.dispatch(Duration{0});
  }
}

Task<Response> Process::call(std::string method, std::string request) {
  const std::shared_ptr<Process> self = shared_from_this();
  Semaphore::Acquire acquiring = free_.acquire();
  co_await acquiring;
  Event done(services_.loop);
  Call call;
  call.path = path_of(method);
  call.request = std::move(request);
  call.on_done = [&done] { done.set(); };
  if (connection_) {
    const Counted waiting(waiting_);
    connection_->begin(call);
    if (drivers_ == 0) services_.loop.spawn(drive(self));
    co_await done;
  }
  free_.release();
  co_return response_of(call, method);
}

void Process::interrupt() {
  if (!connection_ || stop_ || waiting_ == 0) return;
  stop_ = std::make_unique<Call>();
  stop_->path = path_of(protocol_ == 5 ? "Stop" : "StopProvider");
  connection_->begin(*stop_);
}

// ---- shutdown ----

void Process::note_end() {
  if (has_ended_ || !child_ || !child_->poll()) return;
  status_ = child_->wait();
  has_ended_ = true;
  poller_.forget(child_->exit_fd());
  // Its last output is still in the pipes.
  for (int i = 0; i < 16; ++i) {
    read_output(errors_->get(), true);
    read_output(output_->get(), false);
  }
  // A child of the plugin may keep the socket open.
  if (connection_) connection_->close("the provider has exited");
}

std::string Process::ending() {
  if (status_.signal != 0) return fmt::format("signal {} ({})", status_.signal, ::strsignal(status_.signal));
  return status_.text();
}

void Process::remove_socket() {
  if (!socket_.empty()) ::unlink(socket_.c_str());
  if (!folder_.empty()) ::rmdir(folder_.c_str());
  folder_.clear();
}

void Process::request_shutdown() {
  if (!connection_ || has_ended_ || shutdown_) return;
  shutdown_ = std::make_unique<Call>();
  shutdown_->path = "plugin.GRPCController/Shutdown";
  connection_->begin(*shutdown_);
}

void Process::end() {
  if (!child_) return;
  request_shutdown();
  if (connection_) block_until([this] { return has_ended_; }, kEndTime);
  if (!has_ended_) {
    child_->signal(SIGKILL);
    status_ = child_->wait();
    has_ended_ = true;
  }
  prints_.reset();
  stop_.reset();
  shutdown_.reset();
  connection_.reset();
  for (const int fd : {child_->exit_fd(), output_->get(), errors_->get()}) poller_.forget(fd);
  child_.reset();
  output_.reset();
  errors_.reset();
  remove_socket();
}

}  // namespace terrace::plugins
