// A command's flags, by the rules of Terraform's command line: `-name value`, `-name=value`, two dashes as well as one,
// booleans alone or `=true|false`. Unlike there they may stand after names, too. The help text is made from the same
// table. Every command includes it.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/result.h"

namespace terrace::cli {

using Arguments = std::vector<std::string>;

// The headings in a help text. Completion reads the entries below them.
inline constexpr const char* kOptionsHeading = "\nOptions:\n";
inline constexpr const char* kSubcommandsHeading = "\nSubcommands:\n";

// Returns an argument as a message may repeat it. What follows an equals sign may be a secret, and becomes "...".
std::string without_value(std::string_view argument);

class Flags {
 public:
  // `usage` is what follows the program's name, "plan [options]"; `description` one or more paragraphs.
  Flags(std::string usage, std::string description) : usage_(std::move(usage)), description_(std::move(description)) {}

  // Each names a flag, where its value goes and what help says of it; an empty help text hides the flag. `value` names
  // the value in the help text. The targets outlive parse().
  Flags& boolean(std::string name, bool* target, std::string help);
  Flags& boolean(std::string name, std::optional<bool>* target, std::string help);
  Flags& text(std::string name, std::string* target, std::string value, std::string help);
  Flags& list(std::string name, std::vector<std::string>* target, std::string value, std::string help);
  // A boolean that also takes names, as in -name=A,B. They turn it on.
  Flags& boolean_or_names(std::string name, bool* target, std::set<std::string>* names, std::string help);
  Flags& integer(std::string name, int* target, std::string value, std::string help);
  Flags& duration(std::string name, Duration* target, std::string value, std::string help);
  // Called in the order of the command line.
  Flags& call(std::string name, std::function<void(std::string)> target, std::string value, std::string help);

  // An empty value or argument is refused or warned of: it may come from a variable that a script has not set. This
  // exempts the last flag, whose help text then says what an empty value means.
  Flags& may_be_empty();

  // From the first name on everything belongs to another program.
  Flags& passes_on() {
    passes_on_ = true;
    return *this;
  }

  // Adds a sentence to the error for too many arguments.
  void advise_on_surplus(std::string advice) { surplus_advice_ = std::move(advice); }

  // The command reads a secret that users may put on the command line. `advice` says where it belongs. The errors then
  // repeat no unknown flag either.
  void reads_secret(std::string advice) {
    advise_on_surplus(std::move(advice));
    reads_secret_ = true;
  }

  // Where relative paths of the command line start, once the program has changed to another directory.
  static void set_origin(std::string directory);

  // Returns a path of the command line, as the working directory is now.
  static std::string placed_path(const std::string& path);

  // Gives the arguments that are no flags, or what is wrong. -help and -h set wants_help().
  Result<Arguments, std::string> parse(const Arguments& arguments);
  // Compares the number of arguments with the usage line, such as "apps rollback [options] NAME [VERSION]".
  // The error repeats no argument, because a surplus one may be a secret.
  Status<> check_count(const Arguments& given) const;
  const std::vector<std::string>& warnings() const { return warnings_; }  // of parse()
  bool wants_help() const { return wants_help_; }
  std::string help() const;

  // The command's words: "plan", "state list".
  std::string command_name() const;

 private:
  struct Flag {
    std::string name;
    bool is_boolean;
    std::string value;
    std::string help;
    std::function<bool(const std::string&)> set;  // false: the value can't be read
    bool may_be_empty = false;
  };
  Flags& add(Flag flag);
  Status<std::string> take_empty(const std::string& subject, const std::string& flag);
  bool names_flag(const std::string& argument) const;
  Status<std::string> check_assignments(const Arguments& names) const;

  std::string usage_;
  std::string description_;
  std::vector<Flag> flags_;
  std::vector<std::string> warnings_;
  std::string surplus_advice_;
  bool reads_secret_ = false;
  bool passes_on_ = false;
  bool wants_help_ = false;
};

}  // namespace terrace::cli
