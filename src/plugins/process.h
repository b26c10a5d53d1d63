// One running program of an external provider: started, asked, and ended.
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

// What came of a call: a message, or errors that say why there is none.
struct Answer {
  bool has_come = false;
  std::string message;
  Diagnostics diagnostics;
  bool ok() const { return !diagnostics.has_errors(); }
};

// Its methods run on the loop's thread. While nothing is asked nobody reads what it prints, so it may stand still.
class Process : public std::enable_shared_from_this<Process> {
 public:
  Process(Services& services, PluginProgram program);
  ~Process();
  Process(const Process&) = delete;
  Process& operator=(const Process&) = delete;

  // Starts the program; connect() waits until it takes calls. Between the two others can be started.
  Diagnostics start();
  Diagnostics connect();
  int protocol() const { return protocol_; }
  const PluginProgram& program() const { return program_; }

  // Calls a method of the provider's service and blocks until the answer is there.
  Answer ask(std::string_view method, std::string request);
  // The same on the loop, side by side with others.
  Task<Answer> call(std::string method, std::string request);

  // Asks it to come to an end with what it does.
  void interrupt();
  // Asks it to end, then waits for that. Several end side by side where each is asked first.
  void ask_to_end();
  void end();
  bool has_ended() const { return has_ended_; }

 private:
  Status<std::string> spawn();
  void read_output(int fd, bool is_errors);
  void take_output(std::string_view bytes, std::string& line);
  void take_line(const std::string& line);
  void note_end();
  Diagnostics read_handshake();
  void remove_socket();
  std::string ending();
  std::string last_words() const;
  Diagnostics no_answer(const Call& call, std::string_view method);
  Answer answer_of(Call& call, std::string_view method);
  static Task<void> drive(std::shared_ptr<Process> self);
  std::string path_of(std::string_view method) const;

  Services& services_;
  PluginProgram program_;
  Poller poller_;
  Semaphore free_;
  std::string folder_;  // for its socket
  std::string socket_;
  std::string certificate_;
  std::string key_;
  std::string handshake_;  // what it has written to its standard output before the first line was whole
  std::optional<Subprocess> child_;
  std::optional<Descriptor> output_;  // the reading ends of its standard output and error
  std::optional<Descriptor> errors_;
  ExitStatus status_;
  int protocol_ = 0;
  int waiting_ = 0;  // calls on the loop
  bool is_driven_ = false;
  bool has_ended_ = false;
  bool is_connected_ = false;
  bool has_told_end_ = false;
  std::string output_line_;
  std::string errors_line_;
  std::deque<std::string> said_;  // its last lines that are no log entries
  std::unique_ptr<Connection> connection_;
  std::unique_ptr<Call> prints_;  // never ends: what the program prints comes here
  std::unique_ptr<Call> stop_;
  std::unique_ptr<Call> shutdown_;
};

}  // namespace terrace::plugins
