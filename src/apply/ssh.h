// Connects provisioners to the machine of a `connection` block, with the system's ssh and scp.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/descriptor.h"
#include "base/loop.h"
#include "base/processes.h"
#include "base/result.h"
#include "base/task.h"
#include "lang/value.h"

namespace terrace::apply {

struct SshTarget {
  std::string host, user, password, private_key, certificate, host_key;
  int64_t port = 22;
};

struct SshConnection {
  SshTarget machine, bastion;  // the bastion is unused if its host is empty
  bool agent = true;
  std::string script_path;
  Duration timeout = std::chrono::minutes(5);
};

// Reads a value of schema::connection().
Result<SshConnection, std::string> read_connection(const lang::Value& value);

class Ssh {
 public:
  Ssh(Processes& processes, SshConnection connection);
  Ssh(const Ssh&) = delete;
  Ssh& operator=(const Ssh&) = delete;

  const SshConnection& connection() const { return connection_; }
  // Runs a command in the remote shell, with `input` as its standard input.
  Task<Status<std::string>> run(std::string command, std::string input, std::function<void(std::string_view)> output);
  // Copies a local file or directory to the machine.
  Task<Status<std::string>> copy(std::string from, const std::string& to, std::function<void(std::string_view)> output);
  // Creates a file in memory and returns its path. It lives as long as this object, so a killed run leaves no secret.
  Result<std::string, std::string> keep(std::string_view content, mode_t mode);

 private:
  Status<std::string> prepare();
  // Runs `program`, followed by the options common to ssh and scp, followed by `rest`.
  Task<Status<std::string>> start(std::vector<std::string> program, std::vector<std::string> rest, std::string input,
                                  std::function<void(std::string_view)> output);
  Result<std::vector<std::string>, std::string> options_of(const SshTarget& target, const std::string& name);
  // Returns the path of a program that prints the target's password.
  Result<std::string, std::string> askpass_of(const SshTarget& target);
  Result<std::string, std::string> proxy_command();

  Processes& processes_;
  SshConnection connection_;
  std::vector<Descriptor> files_;  // of keep()
  Command common_;                 // the options common to ssh and scp, set by prepare()
};

}  // namespace terrace::apply
