// One running provider plugin: starts it, calls it and stops it.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/loop.h"
#include "base/subprocess.h"
#include "diag/diagnostic.h"
#include "plugins/connection.h"
#include "plugins/poller.h"
#include "plugins/program.h"
#include "plugins/services.h"

namespace terrace::plugins {

// The result of a call: a message, or the errors that explain its absence.
struct Response {
  bool sent = false;  // the plugin may have received the request
  bool received = false;
  std::string message;
  Diagnostics diagnostics;
  bool ok() const { return !diagnostics.has_errors(); }
};

// All methods run on the loop's thread. The plugin's output is only read during calls, so it may block between them.
class Process : public std::enable_shared_from_this<Process> {
 public:
  Process(Services& services, PluginProgram program);
  ~Process();
  Process(const Process&) = delete;
  Process& operator=(const Process&) = delete;

  // Starts the plugin; connect() waits until it accepts calls. Other plugins can be started in between.
  Diagnostics start();
  Diagnostics connect();
  int protocol() const { return protocol_; }
  const PluginProgram& program() const { return program_; }

  // Calls a method of the provider's service and blocks until the response arrives, or a few seconds after a signal.
  Response call_blocking(std::string_view method, std::string request);
  // Calls a method on the loop, concurrently with other calls.
  Task<Response> call(std::string method, std::string request);

  // Asks the plugin to cancel its operations.
  void interrupt();
  bool is_interrupted() const { return stop_ != nullptr; }
  // Asks the plugin to exit; end() waits for that. Asking several plugins first lets them exit concurrently.
  void request_shutdown();
  void end();
  bool has_ended() const { return has_ended_; }

 private:
  Status<std::string> spawn();
  bool block_until(const std::function<bool()>& is_done, Duration timeout);
  void read_output(int fd, bool is_errors);
  void take_output(std::string_view bytes, std::string& line);
  void take_line(const std::string& line);
  void note_end();
  Diagnostics read_handshake();
  void remove_socket();
  std::string ending();
  std::string last_output() const;
  Diagnostics call_errors(const Call& call, std::string_view method);
  Response response_of(Call& call, std::string_view method);
  static Task<void> drive(std::shared_ptr<Process> self);
  std::string path_of(std::string_view method) const;

  Services& services_;
  PluginProgram program_;
  Poller poller_;
  Semaphore free_;
  std::string folder_;  // holds the socket
  std::string socket_;
  std::string certificate_;
  std::string key_;
  std::string handshake_;  // the standard output until its first line is complete
  std::optional<Subprocess> child_;
  std::optional<Descriptor> output_;  // the reading ends of its standard output and error
  std::optional<Descriptor> errors_;
  ExitStatus status_;
  int protocol_ = 0;
  int waiting_ = 0;            // calls in progress on the loop
  int drivers_ = 0;            // tasks that run drive()
  bool is_abandoned_ = false;  // it did not answer in time after a signal, so nothing blocks for it again
  bool has_ended_ = false;
  bool is_connected_ = false;
  bool has_failed_call_ = false;
  bool has_reported_exit_ = false;
  std::string output_line_;
  std::string errors_line_;
  std::deque<std::string> recent_lines_;  // the last lines of output that are not log entries
  std::unique_ptr<Connection> connection_;
  std::unique_ptr<Call> prints_;  // an endless call that streams the plugin's output
  std::unique_ptr<Call> stop_;
  std::unique_ptr<Call> shutdown_;
};

}  // namespace terrace::plugins
