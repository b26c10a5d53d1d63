#include "apply/remote_provisioner.h"

#include <fstream>
#include <sstream>

#include <fmt/format.h>

#include "apply/provisioner_output.h"
#include "apply/ssh.h"
#include "base/file_system.h"
#include "base/shell.h"
#include "lang/members.h"

namespace terrace::apply {

namespace {

using lang::Value;

constexpr Duration kBetweenTries = std::chrono::seconds(3);

std::vector<std::string> texts(const Value& config, const char* name) {
  std::vector<std::string> found;
  if (const Value& list = config.attribute(name); list.has_content()) {
    for (const Value& each : list.elements()) found.push_back(each.has_content() ? each.as_string() : "");
  }
  return found;
}

class RemoteRun {
 public:
  RemoteRun(RemoteEffects& effects, Ssh& ssh, Value config, std::string directory,
            std::function<void(const std::string&)> print, std::string hidden)
      : effects_(effects),
        ssh_(ssh),
        config_(std::move(config)),
        directory_(std::move(directory)),
        print_(std::move(print)),
        hidden_(std::move(hidden)) {}

  // Retries, because a new machine takes a while to accept connections.
  Task<Status<std::string>> connect() {
    const SshTarget& machine = ssh_.connection().machine;
    const auto is_given = [](const std::string& secret) { return secret.empty() ? "false" : "true"; };
    print_("Connecting to remote host via SSH...");
    print_(fmt::format("  Host: {}", machine.host));
    print_(fmt::format("  User: {}", machine.user));
    print_(fmt::format("  Password: {}", is_given(machine.password)));
    print_(fmt::format("  Private key: {}", is_given(machine.private_key)));
    print_(fmt::format("  Checking Host Key: {}", is_given(machine.host_key)));
    if (!ssh_.connection().bastion.host.empty()) print_(fmt::format("  Bastion: {}", ssh_.connection().bastion.host));
    const Duration begin = effects_.loop.clock().monotonic();
    while (true) {
      std::string error_output;
      const std::function<void(std::string_view)> keep = [&error_output](std::string_view bytes) {
        error_output += bytes;
      };
      const Status<std::string> done = co_await ssh_.run("exit 0", "", keep);
      if (done.ok()) break;
      while (error_output.ends_with('\n') || error_output.ends_with('\r')) error_output.pop_back();
      if (effects_.is_interrupted()) co_return Failure{std::string("interrupted while waiting for the machine")};
      if (effects_.loop.clock().monotonic() - begin + kBetweenTries > ssh_.connection().timeout)
        co_return Failure{fmt::format("timeout - last error: {}", error_output.empty() ? done.error() : error_output)};
      co_await effects_.loop.sleep(kBetweenTries);
    }
    print_("Connected!");
    co_return Status<std::string>();
  }

  Task<Status<std::string>> send_file() {
    std::string source = text_of(config_, "source");
    const bool has_content = config_.attribute("content").has_content();
    if (source.empty() == !has_content) co_return Failure{std::string("exactly one of source and content must be set")};
    if (has_content) {
      const Result<std::string, std::string> kept = ssh_.keep(text_of(config_, "content"), 0644);
      if (!kept) co_return Failure{kept.error()};
      source = *kept;
    } else {
      source = join_path(directory_, source);
    }
    ProvisionerOutput output(print_, hidden_);
    const std::function<void(std::string_view)> take = [&output](std::string_view bytes) { output.add(bytes); };
    const std::string destination = text_of(config_, "destination");
    const Status<std::string> done = co_await ssh_.copy(std::move(source), destination, take);
    std::string written = output.end();
    written.erase(written.find_last_not_of(" \r\n") + 1);
    if (done.ok()) co_return done;
    co_return Failure{fmt::format("upload failed: {}{}", done.error(), hidden_.empty() ? ": " + written : "")};
  }

  Task<Status<std::string>> run_scripts() {
    std::vector<std::string> scripts;
    std::string lines;
    for (const std::string& line : texts(config_, "inline")) lines += line + "\n";
    if (!lines.empty()) scripts.push_back(lines);
    std::vector<std::string> files = texts(config_, "scripts");
    if (const std::string file = text_of(config_, "script"); !file.empty()) files.push_back(file);
    for (const std::string& file : files) {
      std::ifstream stream(join_path(directory_, file), std::ios::binary);
      std::ostringstream content;
      if (!stream || !(content << stream.rdbuf())) co_return Failure{"failed to open script '" + file + "'"};
      scripts.push_back(content.str());
    }
    if (scripts.empty()) co_return Failure{std::string("one of inline, script and scripts must be set")};
    for (std::string& script : scripts) {
      const Status<std::string> done = co_await run_script(std::move(script));
      if (!done.ok()) co_return done;
    }
    co_return Status<std::string>();
  }

 private:
  Task<Status<std::string>> run_script(std::string script) {
    if (!script.starts_with("#!")) script.insert(0, "#!/bin/sh\n");
    std::string path = ssh_.connection().script_path;
    if (path.empty()) path = "/tmp/terraform_%RAND%.sh";
    if (const std::size_t at = path.find("%RAND%"); at != std::string::npos)
      path.replace(at, std::string_view("%RAND%").size(), effects_.random.uuid().substr(0, 8));
    const std::string quoted = shell_word(path);
    ProvisionerOutput output(print_, hidden_);
    const std::function<void(std::string_view)> take = [&output](std::string_view bytes) { output.add(bytes); };
    const std::string upload = fmt::format("umask 077; cat >{0} && chmod 0700 {0}", quoted);
    const Status<std::string> sent = co_await ssh_.run(upload, std::move(script), take);
    if (!sent.ok()) co_return Failure{fmt::format("failed to upload script: {}", sent.error())};
    const Status<std::string> done = co_await ssh_.run(quoted, "", take);
    (void)output.end();
    const std::function<void(std::string_view)> ignore = [](std::string_view) {};
    (void)co_await ssh_.run("rm -f " + quoted, "", ignore);
    if (!done.ok()) co_return Failure{fmt::format("error executing \"{}\": {}", path, done.error())};
    co_return done;
  }

  RemoteEffects& effects_;
  Ssh& ssh_;
  Value config_;
  std::string directory_;
  std::function<void(const std::string&)> print_;
  std::string hidden_;
};

}  // namespace

Task<Diagnostics> remote_provisioner(RemoteEffects effects, std::string type, Value config, std::string directory,
                                     std::function<void(const std::string&)> print) {
  Diagnostics diagnostics;
  const std::string summary = type == "file" ? "file provisioner error" : "remote-exec provisioner error";
  // The connection's secrets do not appear in the command's output.
  std::string hidden;
  for (const lang::Type::Attribute& each : config.type().attributes()) {
    if (each.name != "connection" && hidden.empty())
      hidden = hidden_because(config.attribute(each.name).marks_deep() | config.marks());
  }
  config = config.without_marks_deep();
  Result<SshConnection, std::string> connection = read_connection(config.attribute("connection"));
  if (!connection) {
    diagnostics.error(summary, fmt::format("Invalid connection: {}.", connection.error()));
    co_return diagnostics;
  }
  Ssh ssh(effects.processes, *std::move(connection));
  RemoteRun run(effects, ssh, std::move(config), std::move(directory), std::move(print), hidden);
  Status<std::string> done = co_await run.connect();
  if (done.ok() && type == "file")
    done = co_await run.send_file();
  else if (done.ok())
    done = co_await run.run_scripts();
  if (!done.ok()) diagnostics.error(summary, done.error() + ".");
  co_return diagnostics;
}

}  // namespace terrace::apply
