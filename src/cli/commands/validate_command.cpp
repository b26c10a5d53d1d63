// terrace validate: checks one configuration, or every stack of a cluster.
#include <filesystem>
#include <set>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "cli/block_header.h"
#include "cli/commands/root_commands.h"
#include "cli/run/cluster_directory.h"
#include "cli/run/each_stack.h"
#include "cli/run/own_process.h"
#include "cli/run/providers.h"
#include "cli/run/run_flags.h"
#include "diag/render.h"

namespace terrace::cli {

namespace {

using Json = nlohmann::ordered_json;

// Validates configurations one after the other. An error in a module that stacks share is printed once.
class Validation {
 public:
  Validation(Context& context, bool json) : context_(context), json_(json) {}

  // Validates `directory`, or the working directory if it is empty. Returns false after errors.
  bool check(const RunFlags& run, const std::string& directory) {
    Providers providers(context_, nullptr);
    const std::string path = join_path(working_directory(), directory);
    apply::Operation operation(providers.effects(path), run.settings(context_, directory));
    Diagnostics diagnostics = operation.load();
    if (!diagnostics.has_errors()) diagnostics.append(operation.validate());
    const bool is_valid = !diagnostics.has_errors();
    Diagnostics shown;
    Diagnostics ordered = in_order(std::move(diagnostics));
    for (Diagnostic& each : ordered.items()) {
      if (reported_.insert(place_of(each, directory)).second) shown.add(std::move(each));
    }
    warned_ = warned_ || !shown.empty();
    if (json_)
      add(shown, directory);
    else
      context_.show(shown, directory);
    return is_valid;
  }

  bool warned() const { return warned_; }

  void print_json() const {
    context_.print(Json({{"format_version", "1.0"},
                         {"valid", errors_ == 0},
                         {"error_count", errors_},
                         {"warning_count", warnings_},
                         {"diagnostics", list_}})
                       .dump(2, ' ', false, Json::error_handler_t::replace) +
                   "\n");
  }

 private:
  static std::string place_of(const Diagnostic& diagnostic, const std::string& directory) {
    const SourceRange& at = diagnostic.subject;
    const std::string place =
        at.valid() ? fmt::format("{}:{}", clean_path(join_path(directory, at.file->path)), at.start) : directory;
    return place + "\n" + diagnostic.summary + "\n" + diagnostic.detail;
  }

  void add(const Diagnostics& diagnostics, const std::string& directory) {
    for (const Diagnostic& diagnostic : diagnostics.items()) {
      (diagnostic.severity == Severity::kError ? errors_ : warnings_) += 1;
      Json one = diagnostic_json(diagnostic, block_header);
      if (!directory.empty() && one.contains("range"))
        one["range"]["filename"] = clean_path(join_path(directory, one["range"]["filename"].get<std::string>()));
      list_.push_back(std::move(one));
    }
  }

  Context& context_;
  bool json_;
  bool warned_ = false;
  int errors_ = 0, warnings_ = 0;
  Json list_ = Json::array();
  std::set<std::string> reported_;
};

}  // namespace

int validate_command(Context& context, const Arguments& arguments) {
  bool json = false, no_tests = false;
  std::string tests;
  Flags flags("validate [options] [DIR]",
              "Checks whether a configuration is valid. Needs no variables, state, credentials or network. In a "
              "cluster directory: validate [STACK...|all].");
  flags.boolean("json", &json, "Print the result as JSON.");
  flags.boolean("no-tests", &no_tests, "For compatibility with Terraform. Has no effect.");
  flags.text("test-directory", &tests, "DIR", "For compatibility with Terraform. Has no effect.");
  RunFlags run;
  run.add_variables_to(flags);
  Arguments rest;
  if (auto code = context.parse(flags, arguments, &rest)) return *code;
  const bool is_cluster = is_cluster_directory(context);
  if (!is_cluster && rest.size() > 1) return too_many_arguments(context, "validate", rest[1]);
  std::vector<std::string> names;
  if (is_cluster) names = chosen_stacks(context, rest);
  if (is_cluster && names.empty()) return 1;

  Validation validation(context, json);
  std::vector<std::string> failed;
  for (const std::string& name : names) {
    if (!validation.check(run, "stacks/" + name)) failed.push_back(name);
  }
  const bool is_valid = is_cluster ? failed.empty() : validation.check(run, rest.empty() ? "" : rest[0]);
  if (json) {
    validation.print_json();
    return is_valid ? 0 : 1;
  }
  print_failed(context, failed, names.size());
  if (!is_valid) return 1;
  context.print(context.style("[green][bold]Success![reset] ") +
                (is_cluster ? fmt::format("The configurations of all {} stacks are valid", names.size())
                            : std::string("The configuration is valid")) +
                (validation.warned() ? ", but there were some\nvalidation warnings as shown above.\n\n" : ".\n\n"));
  return 0;
}

}  // namespace terrace::cli
