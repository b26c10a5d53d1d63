#include "modules/git.h"

#include <cstdlib>
#include <optional>

#include <fmt/format.h>
#include <sys/stat.h>

#include "base/descriptor.h"
#include "base/encoding.h"
#include "base/text.h"
#include "modules/query.h"

namespace terrace::modules {

namespace {

// Git would take a ref that does not exist for a path, so only a commit is checked out.
Task<Result<std::string, std::string>> check_out(Processes& processes, Command git, std::string ref) {
  const std::vector<std::string> names = {ref, "refs/remotes/origin/" + ref};
  for (const std::string& name : names) {
    git.arguments = {"git", "rev-parse", "--verify", "--quiet", name + "^{commit}"};
    const Result<std::string, std::string> commit = co_await output_of(processes, git);
    if (!commit) continue;
    git.arguments = {"git", "checkout", "--quiet", "--detach", *commit, "--"};
    co_return co_await output_of(processes, git);
  }
  co_return Failure{fmt::format("the repository has no branch, tag or commit \"{}\"", ref)};
}

Task<Result<std::string, std::string>> clone_with(Processes& processes, Command git, std::string url,
                                                  std::string into) {
  const std::string ref = take_parameter(url, "ref");
  const long depth = std::strtol(take_parameter(url, "depth").c_str(), nullptr, 10);
  if (ref.starts_with('-')) co_return Failure{"\"" + ref + "\" is not a valid name of a commit, branch or tag"};
  git.arguments = {"git", "clone", "--quiet"};
  if (depth > 0) git.arguments.insert(git.arguments.end(), {"--depth", std::to_string(depth)});
  if (depth > 0 && !ref.empty()) git.arguments.insert(git.arguments.end(), {"--branch", ref});
  git.arguments.insert(git.arguments.end(), {"--", url, into});
  Result<std::string, std::string> done = co_await output_of(processes, git);
  git.directory = into;
  if (done.ok() && depth <= 0 && !ref.empty()) done = co_await check_out(processes, git, ref);
  if (!done.ok()) co_return done;
  git.arguments = {"git", "submodule", "--quiet", "update", "--init", "--recursive"};
  co_return co_await output_of(processes, git);
}

}  // namespace

Task<Result<std::string, std::string>> output_of(Processes& processes, Command command) {
  const std::string program = command.arguments.front();
  std::string output, errors;
  command.errors = &errors;
  const std::function<void(std::string_view)> keep = [&output](std::string_view text) { output += text; };
  const Status<std::string> done = co_await processes.run(std::move(command), keep);
  if (done.ok()) co_return std::string(trim(output));
  co_return Failure{fmt::format("{}: {}{}{}", program, done.error(), errors.empty() ? "" : ": ", trim(errors))};
}

Task<Status<std::string>> run_program(Processes& processes, std::vector<std::string> arguments) {
  Command command;
  command.arguments = std::move(arguments);
  const Result<std::string, std::string> done = co_await output_of(processes, std::move(command));
  if (!done) co_return Failure{done.error()};
  co_return Status<std::string>();
}

Task<Status<std::string>> clone_repository(Processes& processes, Environment environment, std::string url,
                                           std::string into) {
  const std::optional<std::string> key = base64_decode(take_parameter(url, "sshkey"));
  if (!key) co_return Failure{std::string("sshkey is not base64")};
  Command git;
  const Descriptor key_file = key->empty() ? Descriptor(-1) : memory_file(*key);
  if (!key->empty()) {
    if (!key_file.valid() || ::fchmod(key_file.get(), S_IRUSR) != 0)
      co_return Failure{std::string("sshkey can't be passed to ssh")};
    const std::string ssh = environment("GIT_SSH_COMMAND");
    git.environment.emplace_back(
        "GIT_SSH_COMMAND", fmt::format("{} -i /proc/{}/fd/{}", ssh.empty() ? "ssh" : ssh, ::getpid(), key_file.get()));
  }
  const Result<std::string, std::string> done = co_await clone_with(processes, git, url, into);
  if (!done) co_return Failure{done.error()};
  co_return Status<std::string>();
}

}  // namespace terrace::modules
