// terrace modules and terrace metadata functions: information for tools that work with configurations.
#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/json_fields.h"
#include "cli/commands/commands.h"
#include "cli/run/aws_access.h"
#include "cli/run/run_flags.h"
#include "config/module.h"
#include "json_format/json_values.h"
#include "lang/function.h"

namespace terrace::cli {

namespace {

using Json = nlohmann::ordered_json;

void add_calls(const config::Module& module, const std::string& parent, Json& list) {
  for (const auto& [name, call] : module.calls) {
    const std::string key = parent.empty() ? name : parent + "." + name;
    list.push_back({{"key", key}, {"source", call.source}, {"version", call.version}});
    if (call.module != nullptr) add_calls(*call.module, key, list);
  }
}

Json signature_of(const std::string& name) {
  const lang::Function* function = lang::find_function(name);
  // try, can and similar functions take expressions instead of values.
  if (function == nullptr)
    return {{"return_type", "dynamic"}, {"variadic_parameter", {{"name", "expressions"}, {"type", "dynamic"}}}};
  return json_format::signature_json(*function);
}

int functions_command(Context& context, const Arguments& arguments) {
  bool json = false;
  Flags flags("metadata functions -json", "Prints the signatures of the functions of the language.");
  flags.boolean("json", &json, "Print them as JSON. This option is required.");
  if (auto code = context.parse(flags, arguments)) return *code;
  if (!json)
    return context.fail("The `terrace metadata functions` command requires the `-json` flag.",
                        "Run: terrace metadata functions -json");
  Json signatures = Json::object();
  for (const std::string& name : lang::function_names()) {
    signatures[name] = signature_of(name);
    signatures["core::" + name] = signatures[name];
  }
  context.print(json_text(Json{{"format_version", "1.0"}, {"function_signatures", std::move(signatures)}}) + "\n");
  return 0;
}

constexpr Command kModulesSubcommands[] = {{"functions", "Describe the functions of the language", functions_command}};

}  // namespace

int metadata_command(Context& context, const Arguments& arguments) {
  return run_subcommand(context, "metadata", "This command has subcommands that describe the language for programs.",
                        kModulesSubcommands, arguments);
}

int modules_command(Context& context, const Arguments& arguments) {
  bool json = false;
  Flags flags("modules [options]", "Lists the modules of the configuration and their sources.");
  RunFlags run;
  run.add_variables_to(flags);
  flags.boolean("json", &json, "Print the result as JSON.");
  if (auto code = context.parse(flags, arguments)) return *code;
  Checked<std::shared_ptr<config::Configuration>> loaded = run.load_configuration(context);
  context.show(loaded.diagnostics);
  if (loaded.diagnostics.has_errors()) return 1;
  Json list = Json::array();
  add_calls(*loaded.value->root, "", list);
  if (json) {
    context.print(json_text(Json{{"format_version", "1.0"}, {"modules", std::move(list)}}) + "\n");
    return 0;
  }
  if (list.empty()) context.print("No modules found in configuration.\n");
  for (const Json& each : list) {
    const std::string version = each["version"];
    context.print(fmt::format("{}  {}{}\n", each["key"].get<std::string>(), each["source"].get<std::string>(),
                              version.empty() ? "" : " " + version));
  }
  return 0;
}

}  // namespace terrace::cli
