// terrace version
#include <fmt/format.h>

#include <nlohmann/json.hpp>

#include "base/build_info.h"
#include "base/json_fields.h"
#include "cli/commands/commands.h"
#include "plugins/lock_file.h"
#include "plugins/package.h"
#include "state/version.h"

namespace terrace::cli {

int version_command(Context& context, const Arguments& arguments) {
  bool json = false;
  Flags flags("version [options]", "Displays the version of terrace and of the Terraform language that it supports.");
  flags.boolean("json", &json, "Output the version information as a JSON object.");
  Arguments rest;
  if (const auto code = context.parse(flags, arguments, &rest)) return *code;
  // The first line is read by programs that want a Terraform: they look for its version there.
  if (json) {
    nlohmann::ordered_json selections = nlohmann::ordered_json::object();
    for (const auto& [source, provider] : plugins::read_lock_file(context.files, plugins::kLockFile).value)
      selections[source] = provider.version;
    nlohmann::ordered_json commit;
    if (*kCommit != '\0') commit = kCommit;
    const nlohmann::ordered_json object{
        {"terraform_version", state::kTerraformVersion}, {"terrace_version", kVersion},
        {"terrace_commit", std::move(commit)},           {"platform", plugins::platform()},
        {"provider_selections", std::move(selections)},  {"terraform_outdated", false}};
    context.print(json_text(object, 2) + "\n");
  } else {
    context.print(fmt::format("Terraform v{} (terrace v{})\non {}\nterrace {}\nReport bugs {}\n",
                              state::kTerraformVersion, kVersion, plugins::platform(), kBuild, kWhereToReport));
  }
  return 0;
}

}  // namespace terrace::cli
