#include "apply/ssh.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>

#include <fmt/format.h>

#include "base/duration.h"
#include "base/file_system.h"
#include "base/shell.h"
#include "lang/members.h"

namespace terrace::apply {

namespace {

using lang::Value;

int64_t port(const Value& object, const char* name) {
  const int64_t number = number_of(object, name, 0);
  return number == 0 ? 22 : number;
}

}  // namespace

Result<SshConnection, std::string> read_connection(const Value& value) {
  SshConnection connection;
  connection.machine = {text_of(value, "host"),
                        text_of(value, "user"),
                        text_of(value, "password"),
                        text_of(value, "private_key"),
                        text_of(value, "certificate"),
                        text_of(value, "host_key"),
                        port(value, "port")};
  connection.bastion = {text_of(value, "bastion_host"),
                        text_of(value, "bastion_user"),
                        text_of(value, "bastion_password"),
                        text_of(value, "bastion_private_key"),
                        text_of(value, "bastion_certificate"),
                        text_of(value, "bastion_host_key"),
                        port(value, "bastion_port")};
  SshTarget& machine = connection.machine;
  SshTarget& bastion = connection.bastion;
  if (machine.user.empty()) machine.user = "root";
  // As in Terraform, the bastion's user and keys default to the machine's.
  if (bastion.user.empty()) bastion.user = machine.user;
  if (bastion.password.empty()) bastion.password = machine.password;
  if (bastion.private_key.empty()) bastion.private_key = machine.private_key;
  const std::string type = text_of(value, "type");
  if (!type.empty() && type != "ssh")
    return Failure{"connections of type \"" + type + "\" are not supported, only ssh"};
  if (!text_of(value, "proxy_host").empty()) return Failure{std::string("proxy_host is not supported")};
  if (machine.host.empty()) return Failure{std::string("the connection block has no host")};
  for (const std::string& name : {machine.host, machine.user, bastion.host, bastion.user}) {
    if (name.starts_with('-') || name.find_first_of(" \t\r\n") != std::string::npos)
      return Failure{"\"" + name + "\" is not a valid host or user"};
  }
  const Value& agent = value.attribute("agent");
  connection.agent = !agent.has_content() || agent.as_bool();
  connection.script_path = text_of(value, "script_path");
  if (const std::string timeout = text_of(value, "timeout"); !timeout.empty()) {
    const Result<Duration, std::string> read = parse_duration(timeout);
    if (!read) return Failure{"timeout: " + read.error()};
    connection.timeout = *read;
  }
  return connection;
}

Ssh::Ssh(Processes& processes, SshConnection connection) : processes_(processes), connection_(std::move(connection)) {}

Ssh::~Ssh() {
  std::error_code ignored;
  if (!folder_.empty()) std::filesystem::remove_all(folder_, ignored);
}

Result<std::string, std::string> Ssh::keep(const std::string& name, const std::string& content) {
  if (folder_.empty()) {
    std::string made = (std::filesystem::temp_directory_path() / "terrace-ssh-XXXXXX").string();
    if (mkdtemp(made.data()) == nullptr) return Failure{made + ": " + std::strerror(errno)};
    folder_ = made;
  }
  const std::string path = join_path(folder_, name);
  const int file = open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0700);
  if (file < 0) return Failure{path + ": " + std::strerror(errno)};
  std::string_view rest = content;
  while (!rest.empty()) {
    const ssize_t written = write(file, rest.data(), rest.size());
    if (written < 0) {
      const std::string why = std::strerror(errno);
      close(file);
      return Failure{path + ": " + why};
    }
    rest.remove_prefix(static_cast<std::size_t>(written));
  }
  close(file);
  return path;
}

Result<std::vector<std::string>, std::string> Ssh::options_of(const SshTarget& target, const std::string& name) {
  std::vector<std::string> options = {"-F", "none"};
  const auto add = [&options](const std::string& option) {
    options.push_back("-o");
    options.push_back(option);
  };
  // These files grant access to the machine.
  const auto file = [&](const char* kind, std::string content, const char* option) -> Status<std::string> {
    if (content.empty()) return {};
    if (!content.ends_with('\n')) content += '\n';
    const Result<std::string, std::string> path = keep(name + "-" + kind, content);
    if (!path) return Failure{path.error()};
    add(option + *path);
    return {};
  };
  add("Port=" + std::to_string(target.port));
  add("User=" + target.user);
  add("LogLevel=ERROR");
  add("ConnectTimeout=15");
  add("ServerAliveInterval=15");
  add("GlobalKnownHostsFile=/dev/null");
  Status<std::string> done;
  if (target.host_key.empty()) {
    add("StrictHostKeyChecking=no");
    add("UserKnownHostsFile=/dev/null");
  } else {
    add("StrictHostKeyChecking=yes");
    add("HostKeyAlias=" + name);
    done = file("known-hosts", name + " " + target.host_key, "UserKnownHostsFile=");
  }
  if (done.ok()) done = file("key", target.private_key, "IdentityFile=");
  if (done.ok()) done = file("certificate", target.certificate, "CertificateFile=");
  if (!done.ok()) return Failure{done.error()};
  if (!target.private_key.empty()) add("IdentitiesOnly=yes");
  if (!connection_.agent || !target.private_key.empty()) add("IdentityAgent=none");
  add(target.password.empty() ? "BatchMode=yes" : "NumberOfPasswordPrompts=1");
  return options;
}

Status<std::string> Ssh::prepare() {
  if (!common_.arguments.empty()) return {};
  Result<std::vector<std::string>, std::string> options = options_of(connection_.machine, "machine");
  if (!options) return Failure{options.error()};
  if (!connection_.bastion.host.empty()) {
    const Result<std::vector<std::string>, std::string> bastion = options_of(connection_.bastion, "bastion");
    if (!bastion) return Failure{bastion.error()};
    std::string command = "ProxyCommand=ssh";
    for (const std::string& each : *bastion) command += " " + shell_word(each);
    options->push_back("-o");
    options->push_back(command + " -W '[%h]:%p' -- " + shell_word(connection_.bastion.host));
  }
  // ssh gets the password from a program, never from the terminal.
  if (!connection_.machine.password.empty()) {
    const Result<std::string, std::string> kept = keep("password", connection_.machine.password + "\n");
    if (!kept) return Failure{kept.error()};
    const Result<std::string, std::string> askpass = keep("ask", "#!/bin/sh\nexec cat " + shell_word(*kept) + "\n");
    if (!askpass) return Failure{askpass.error()};
    common_.environment = {{"SSH_ASKPASS", *askpass}, {"SSH_ASKPASS_REQUIRE", "force"}};
  }
  common_.arguments = *std::move(options);
  return {};
}

Task<Status<std::string>> Ssh::start(std::vector<std::string> program, std::vector<std::string> rest, std::string input,
                                     std::function<void(std::string_view)> output) {
  const Status<std::string> ready = prepare();
  if (!ready.ok()) co_return ready;
  Command command = common_;
  command.arguments.insert(command.arguments.begin(), program.begin(), program.end());
  command.arguments.insert(command.arguments.end(), rest.begin(), rest.end());
  command.input = std::move(input);
  Task<Status<std::string>> running = processes_.run(std::move(command), std::move(output));
  co_return co_await running;
}

Task<Status<std::string>> Ssh::run(std::string command, std::string input,
                                   std::function<void(std::string_view)> output) {
  return start({"ssh"}, {"--", connection_.machine.host, std::move(command)}, std::move(input), std::move(output));
}

Task<Status<std::string>> Ssh::copy(std::string from, const std::string& to,
                                    std::function<void(std::string_view)> output) {
  const std::string& host = connection_.machine.host;
  // A trailing slash copies the directory's content, not the directory.
  if (from.ends_with('/')) from += '.';
  if (!from.starts_with('/') && !from.starts_with("./")) from.insert(0, "./");
  const std::string there = (host.find(':') == std::string::npos ? host : "[" + host + "]") + ":" + to;
  return start({"scp", "-r"}, {"--", std::move(from), there}, "", std::move(output));
}

}  // namespace terrace::apply
