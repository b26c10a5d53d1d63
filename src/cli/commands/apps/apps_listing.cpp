// Lists an application in the midst of its deploy.
#include <filesystem>

#include <fmt/format.h>

#include "cli/commands/apps/apps_commands.h"
#include "cli/commands/stack_commands.h"
#include "cli/run/variable_questions.h"
#include "cluster/directory/values_file.h"

namespace terrace::cli {

namespace {

Status<> write_values(FileSystem& files, const std::string& planned, const std::map<std::string, std::string>& values) {
  std::string text = TRY(cluster::on_disk("Cannot read cluster.tfvars", files.read(cluster::kValuesFile)));
  if (text != planned)
    return cluster::refuse("cluster.tfvars was edited during the plan", "Nothing was changed. Deploy again.");
  if (values.empty()) return {};
  for (const auto& [name, expression] : values) text = cluster::with_value(text, name, expression);
  const FileInfo info = TRY(cluster::on_disk("Cannot read cluster.tfvars", files.info(cluster::kValuesFile)));
  std::error_code error;
  const std::string target = std::filesystem::canonical(cluster::kValuesFile, error);  // a link stays one
  return cluster::on_disk("Cannot write cluster.tfvars",
                          files.write_atomic(error ? cluster::kValuesFile : target, text, info.mode));
}

}  // namespace

Status<> offer_listing(Context& context, cluster::Directory& directory, const cluster::MissingListing& missing,
                       cluster::Consent consent) {
  if (!consent.auto_approve && (!context.terminal.input_is_terminal() || !may_ask(context)))
    return fail_with(Error::kRefused, missing.error.message,
                     missing.error.detail + "\n\nWith -auto-approve, the deploy does both.");
  const std::string text =
      TRY(cluster::on_disk("Cannot read cluster.tfvars", context.files.read(cluster::kValuesFile)));
  const auto values = cluster::listing_values(directory, text, missing);
  if (!values) return Failure{missing.error};
  RunFlags flags;
  flags.is_up = true;
  flags.listed_app = missing.app;
  flags.consent = consent;
  directory.reporter.say(missing.reason + (values->empty() ? "" : " With this plan, cluster.tfvars gets:"));
  for (const auto& [name, expression] : *values) {
    directory.reporter.say(fmt::format("  {} = {}", name, expression));
    flags.variables.push_back({config::VariableOption::Kind::kValue, fmt::format("{}={}", name, expression)});
  }
  flags.on_approval = [&] { return write_values(context.files, text, *values); };
  return cluster::shown_unless(apply_stacks(context, flags, missing.stacks(), Listing::kCompact) == 0);
}

}  // namespace terrace::cli
