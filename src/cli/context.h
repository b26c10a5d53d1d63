// What every command is given: the process's effects, its environment and its terminal. main makes the one of a run.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "base/curl_network.h"
#include "base/file_system.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/random.h"
#include "cli/flags.h"
#include "cli/terminal.h"
#include "diag/diagnostic.h"
#include "diag/render.h"

namespace terrace::cli {

// The environment variables of the process.
class Environment {
 public:
  explicit Environment(std::map<std::string, std::string> variables) : variables_(std::move(variables)) {}
  // Empty where the variable is not set.
  const std::string& get(const std::string& name) const;
  bool is_set(const std::string& name) const { return variables_.contains(name); }
  const std::map<std::string, std::string>& all() const { return variables_; }
  // getenv's shape, for those who look variables up themselves.
  std::function<const char*(const char*)> look_up() const;

 private:
  std::map<std::string, std::string> variables_;
};

class Activity;
class Signals;

struct Context {
  Terminal& terminal;
  const Environment& environment;
  Clock& clock;
  FileSystem& files;
  Random& random;
  Loop& loop;
  CurlNetwork& network;
  Log& log;
  Activity* activity = nullptr;                  // null where nobody would see it
  Signals* signals = nullptr;                    // while there is one
  std::function<void()> on_interrupt = nullptr;  // for programs that work for this one
  std::set<std::string> shown_once = {};         // the causes
  int parallelism = 0;                           // as the option of that name says; 0 without it
  std::optional<Duration> timeout = {};  // of `up`, where it is given: it also limits the wait for a group's instances
  std::shared_ptr<AppendFile> json_file = nullptr;  // of -json-into: takes the JSON lines
  bool is_for_programs = false;  // standard output has JSON or a raw value, so questions go to standard error
  // If set, show() passes diagnostics and their directory here instead of printing them. `doctor` sets it.
  std::function<void(const Diagnostics&, const std::string&)> on_diagnostics = nullptr;
  // An earlier step of the command has changed something. Errors and interrupts then don't say that nothing was.
  bool has_changed = false;
  Arguments typed = {};    // the command's arguments, whose values show() does not repeat
  std::string chdir = {};  // the value of that option

  // Diagnostics on standard error; warnings go to standard output, as Terraform's do, unless that is for a result.
  // `directory` is the configuration's, where it is not the working directory.
  void show(const Diagnostics& diagnostics, const std::string& directory = {}) const;
  // The same for what many stacks may say: what one had already is left out.
  void show_once(const Diagnostics& diagnostics, const std::string& directory = {});
  // Prints "Warning: " and sentences on standard error, wrapped as the detail of an error is.
  void warn(const std::string& text) const;
  // Returns "- " and the wrapped text. Its further lines are only indented.
  std::string list_item(const std::string& text) const;
  // One error without a place in a file; gives exit code 1.
  int fail(std::string summary, std::string detail) const;
  // Prints the error of an operation. Returns exit code 1.
  int fail(const Error& error) const;
  // Prints the error of a Result or a Status, if it has one. Returns whether it is ok.
  template <typename Outcome>
  bool check(const Outcome& outcome) const {
    return outcome.ok() || fail(outcome.error()) == 0;
  }
  int exit_code(const Status<>& outcome) const { return outcome.ok() ? 0 : fail(outcome.error()); }
  int exit_code(const Result<int>& outcome) const { return outcome.ok() ? *outcome : fail(outcome.error()); }
  // The same in a step that tells whether it went well; gives false.
  bool refuse(std::string summary, std::string detail) const;
  // Prints "ACTION failed" with `cause` as a sentence. Returns exit code 1.
  int fail_action(const std::string& action, const Error& cause) const { return fail(action_failed(action, cause)); }
  RenderOptions render_options() const;

  // Parses `arguments`. An exit code means that the command is over: the help was shown, or what was wrong.
  std::optional<int> parse(Flags& flags, const Arguments& arguments, Arguments* rest) const;
  // The same, and refuses more or fewer arguments than the usage line names.
  std::optional<int> parse_by_usage(Flags& flags, const Arguments& arguments, Arguments* rest) const;
  // The same for a command that takes flags alone.
  std::optional<int> parse(Flags& flags, const Arguments& arguments) const;

  // Runs the loop for `length`. Coroutines use Loop::sleep() instead.
  void sleep(Duration length) const;

  void print(std::string_view text) const { terminal.print(text); }
  void print_json(const nlohmann::ordered_json& json) const;
  // A literal with colour tags.
  std::string style(std::string_view tagged) const { return colorize(tagged, terminal.color()); }
};

// The prompt that ends every question. The menu recognizes a waiting command by it.
inline constexpr std::string_view kValuePrompt = "Enter a value:";
// Returns that prompt indented and in bold, with a space after it.
std::string value_prompt(const Context& context);

// Asks with Terraform's words; true for "yes" alone.
bool approve(Context& context, const std::string& question, const std::string& detail,
             const std::string& wanted = "yes");

}  // namespace terrace::cli
