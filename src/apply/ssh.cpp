#include "apply/ssh.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <cerrno>
#include <cstring>
#include <filesystem>

#include <fmt/format.h>

#include "base/duration.h"
#include "base/shell.h"
#include "lang/members.h"

namespace terrace::apply {

namespace {

using lang::Value;

// Hosts and users reach ssh's options and a shell. Letters, digits and non-ASCII text mean nothing to either.
bool is_plain(std::string_view name, std::string_view punctuation) {
  return !name.starts_with('-') && std::all_of(name.begin(), name.end(), [punctuation](char c) {
    const auto byte = static_cast<unsigned char>(c);
    return byte >= 0x80 || std::isalnum(byte) != 0 || punctuation.find(c) != std::string_view::npos;
  });
}

// An IPv6 address may be written in brackets.
std::string host_in(const Value& connection, const char* name) {
  const std::string host = text_of(connection, name);
  return host.size() > 2 && host.starts_with('[') && host.ends_with(']') ? host.substr(1, host.size() - 2) : host;
}

}  // namespace

Result<SshConnection, std::string> read_connection(const Value& value) {
  SshConnection connection;
  connection.machine = {host_in(value, "host"),        text_of(value, "user"),        text_of(value, "password"),
                        text_of(value, "private_key"), text_of(value, "certificate"), text_of(value, "host_key"),
                        number_of(value, "port")};
  connection.bastion = {host_in(value, "bastion_host"),        text_of(value, "bastion_user"),
                        text_of(value, "bastion_password"),    text_of(value, "bastion_private_key"),
                        text_of(value, "bastion_certificate"), text_of(value, "bastion_host_key"),
                        number_of(value, "bastion_port")};
  SshTarget& machine = connection.machine;
  SshTarget& bastion = connection.bastion;
  if (machine.user.empty()) machine.user = "root";
  if (machine.port == 0) machine.port = 22;
  // As in Terraform, the bastion's port, user and credentials default to the machine's.
  if (bastion.port == 0) bastion.port = machine.port;
  if (bastion.private_key.empty() && bastion.certificate.empty()) bastion.certificate = machine.certificate;
  if (bastion.user.empty()) bastion.user = machine.user;
  if (bastion.password.empty()) bastion.password = machine.password;
  if (bastion.private_key.empty()) bastion.private_key = machine.private_key;
  const std::string type = text_of(value, "type");
  if (!type.empty() && type != "ssh")
    return Failure{"connections of type \"" + type + "\" are not supported, only ssh"};
  if (!text_of(value, "proxy_host").empty()) return Failure{std::string("proxy_host is not supported")};
  if (machine.host.empty()) return Failure{std::string("the connection block has no host")};
  for (const SshTarget* target : {&machine, &bastion}) {
    if (!is_plain(target->host, "._-:%")) return Failure{"\"" + target->host + "\" is not a valid host"};
    if (!is_plain(target->user, "._-:%@+=,/$\\")) return Failure{"\"" + target->user + "\" is not a valid user"};
    if (target->port < 1 || target->port > UINT16_MAX)
      return Failure{fmt::format("{} is not a valid port", target->port)};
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

Result<std::string, std::string> Ssh::keep(std::string_view content, mode_t mode) {
  const auto failure = [](const std::string& why) { return Failure{"a temporary file can't be created: " + why}; };
  Descriptor file = memory_file(content);
  if (!file.valid() || ::fchmod(file.get(), mode) != 0) return failure(std::strerror(errno));
  // ssh closes the descriptors that it inherits, so it opens this process's. Only this user can do that.
  std::error_code error;
  const std::string process = std::filesystem::canonical("/proc/self", error);
  if (error) return failure("/proc/self: " + error.message());
  files_.push_back(std::move(file));
  return fmt::format("{}/fd/{}", process, files_.back().get());
}

Result<std::vector<std::string>, std::string> Ssh::options_of(const SshTarget& target, const std::string& name) {
  std::vector<std::string> options = {"-F", "none"};
  const auto add = [&options](const std::string& option) {
    options.push_back("-o");
    options.push_back(option);
  };
  // These files grant access to the machine.
  const auto file = [&](std::string content, const char* option) -> Status<std::string> {
    if (content.empty()) return {};
    if (!content.ends_with('\n')) content += '\n';
    const Result<std::string, std::string> path = keep(content, 0600);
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
    done = file(name + " " + target.host_key, "UserKnownHostsFile=");
  }
  if (done.ok()) done = file(target.private_key, "IdentityFile=");
  if (done.ok()) done = file(target.certificate, "CertificateFile=");
  if (!done.ok()) return Failure{done.error()};
  if (!target.private_key.empty()) add("IdentitiesOnly=yes");
  if (!connection_.agent || !target.private_key.empty()) add("IdentityAgent=none");
  add(target.password.empty() ? "BatchMode=yes" : "NumberOfPasswordPrompts=1");
  return options;
}

// ssh gets a password from a program, never from the terminal.
Result<std::string, std::string> Ssh::askpass_of(const SshTarget& target) {
  const Result<std::string, std::string> password = keep(target.password + "\n", 0600);
  return password ? keep("#!/bin/sh\nexec cat " + shell_word(*password) + "\n", 0700) : password;
}

// The connection to the bastion has an askpass of its own, so that neither host gets the other's password.
Result<std::string, std::string> Ssh::proxy_command() {
  const Result<std::vector<std::string>, std::string> options = options_of(connection_.bastion, "bastion");
  if (!options) return Failure{options.error()};
  const Result<std::string, std::string> askpass = askpass_of(connection_.bastion);
  if (!askpass) return askpass;
  std::string command = "env SSH_ASKPASS_REQUIRE=force SSH_ASKPASS=" + shell_word(*askpass) + " ssh";
  for (const std::string& each : *options) command += " " + shell_word(each);
  const std::string machine = fmt::format("[{}]:{}", connection_.machine.host, connection_.machine.port);
  command += " -W " + shell_word(machine) + " -- " + shell_word(connection_.bastion.host);
  std::string escaped;  // ssh expands %h and others in the command
  for (const char c : command) escaped.append(c == '%' ? 2 : 1, c);
  return escaped;
}

Status<std::string> Ssh::prepare() {
  if (!common_.arguments.empty()) return {};
  Result<std::vector<std::string>, std::string> options = options_of(connection_.machine, "machine");
  if (!options) return Failure{options.error()};
  if (!connection_.bastion.host.empty()) {
    const Result<std::string, std::string> command = proxy_command();
    if (!command) return Failure{command.error()};
    options->insert(options->end(), {"-o", "ProxyCommand=" + *command});
    common_.environment.emplace_back("SHELL", "/bin/sh");  // ssh runs the command with it
  }
  if (!connection_.machine.password.empty()) {
    const Result<std::string, std::string> askpass = askpass_of(connection_.machine);
    if (!askpass) return Failure{askpass.error()};
    common_.environment.emplace_back("SSH_ASKPASS", *askpass);
    common_.environment.emplace_back("SSH_ASKPASS_REQUIRE", "force");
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
