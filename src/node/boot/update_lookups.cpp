#include "node/boot/update_lookups.h"

#include <fmt/format.h>

#include "base/encoding.h"
#include "base/own_process.h"
#include "base/text.h"
#include "node/boot/updaters.h"

namespace terrace::node {

namespace {

// Runs programs, and writes down what they answer.
class Transcript final : public Processes {
 public:
  Transcript(Processes& processes, std::string& text) : processes_(processes), text_(text) {}

  Task<Result<ExitStatus, std::string>> execute(Command command,
                                                std::function<void(std::string_view)> output) override {
    text_ += "$ " + joined(command.arguments, " ") + "\n";
    const std::string* errors = command.errors;
    std::function<void(std::string_view)> copy = [&](std::string_view bytes) {
      text_ += bytes;
      output(bytes);
    };
    Result<ExitStatus, std::string> ended = co_await processes_.execute(std::move(command), std::move(copy));
    text_ += fmt::format("{}({})\n", errors == nullptr ? "" : *errors, ended.ok() ? ended->text() : ended.error());
    co_return ended;
  }

 private:
  Processes& processes_;
  std::string& text_;
};

}  // namespace

Task<UpdateLookups> try_update_lookups(Processes& processes, NodeVersions versions, std::string path) {
  UpdateLookups lookups{fmt::format("/etc/os-release names \"{}\", release \"{}\"\n", versions.os, versions.release),
                        ""};
  Transcript transcript(processes, lookups.answers);
  const auto note = [&lookups](const auto& result) {
    if (!result.ok() && lookups.problem.empty()) lookups.problem = result.error().message;
  };
  if (versions.os == "fedora-coreos") {
    note(co_await read_zincati(transcript));
    note(co_await read_staged_deployment(transcript));
  } else {
    note(co_await read_update_engine(transcript));
    note(co_await find_staged_partition(transcript));
    const std::string program = find_program(path, "flatcar-setgoodroot");
    lookups.answers += fmt::format("flatcar-setgoodroot is {}\n", program.empty() ? "not on " + path : program);
    if (program.empty()) note(Status<>(Failure{"flatcar-setgoodroot is not installed"}));
  }
  lookups.answers = to_utf8(std::move(lookups.answers));
  co_return lookups;
}

}  // namespace terrace::node
