// terrace init
#include <algorithm>
#include <filesystem>
#include <set>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/own_process.h"
#include "base/umask.h"
#include "cli/commands/backend_setup.h"
#include "cli/commands/root_commands.h"
#include "cli/run/aws_access.h"
#include "cli/run/cluster/each_stack.h"
#include "cli/run/cluster_directory.h"
#include "cli/run/providers/bucket_modules.h"
#include "cli/run/providers/provider_setup.h"
#include "cli/run/providers/providers.h"
#include "cli/run/providers/unused_providers.h"
#include "cli/run/run_flags.h"
#include "cli/views/run_view.h"
#include "compose/project.h"
#include "lang/quote.h"
#include "modules/installer.h"
#include "plugins/installer.h"

namespace terrace::cli {

namespace {

// Installs the missing modules. Calls `print` for each step and `show` with the diagnostics. Returns false after
// errors.
bool install_modules(Context& context, const RunFlags& run, bool again,
                     const std::function<void(const std::string&)>& print,
                     const std::function<void(const Diagnostics&)>& show) {
  SystemProcesses processes(context.network);
  AwsAccess aws(context);
  const modules::Installer::Effects effects{
      context.files, context.network, processes,
      [&context](const std::string& name) { return context.environment.get(name); },
      [&](modules::BucketDownload download) { return download_from_bucket(aws, context.files, std::move(download)); }};
  modules::Installer installer(effects, data_directory(context.environment), print);
  const config::VariableSources variables = run.settings(context, "").variables;
  const Diagnostics diagnostics = context.loop.run(installer.install(again, variables));
  show(diagnostics);
  return !diagnostics.has_errors();
}

struct InitOptions {
  bool backend = true, upgrade = false, get = true, json = false;
  std::string test_directory = "tests";
  plugins::InstallOptions plugins;
  BackendFlags setup;
  RunFlags run;
};

// Prints a line of `init -json`. The message codes are Terraform's, so that tools recognize the same steps.
void print_init_line(Context& context, const char* code, const std::string& message) {
  print_json_line(context, "info", message, "init_output",
                  {{"@timestamp", rfc3339(context.clock.wall())}, {"message_code", code}});
}

// Prints the remaining lines of `init -json` after the configuration has loaded.
void end_json_init(Context& context, const apply::Operation& operation, schema::ProviderRegistry& built_in) {
  // "module.a.module.b" is printed as "a.b".
  for (const config::ModulePath& path : operation.graph().paths()) {
    if (path.call == nullptr) continue;
    std::string name = path.call->name;
    for (uint32_t parent = path.parent; parent != 0; parent = operation.graph().paths()[parent].parent)
      name = operation.graph().paths()[parent].call->name + "." + name;
    print_json_line(context, "info", fmt::format("- {} in {}", name, path.module->directory), "log",
                    nlohmann::ordered_json::object());
  }
  print_init_line(context, "initializing_provider_plugin_message", "Initializing provider plugins...");
  std::set<std::string> sources;
  for (const config::ModulePath& path : operation.graph().paths()) {
    for (const auto& [address, resource] : path.module->resources)
      sources.insert(path.module->provider_source(resource.provider_reference().name));
    for (const auto& [name, required] : path.module->required_providers) sources.insert(required.source);
  }
  for (const std::string& source : sources) {
    if (built_in.schema(source) != nullptr)
      print_json_line(context, "info", source + " is built in to terrace", "log", nlohmann::ordered_json::object());
  }
  print_init_line(context, "output_init_success_message", "terrace has been successfully initialized!");
  print_init_line(context, "output_init_success_cli_message",
                  "Every provider of this configuration is built in. Try \"terrace plan\" to see what would change.");
}

}  // namespace

namespace {

// Initializes the root module in the working directory.
int init_here(Context& context, const InitOptions& options) {
  const bool json = options.json;
  if (!has_configuration(context)) {
    if (!json && std::ranges::any_of(compose::kMainFiles, [&](const char* name) { return context.files.exists(name); }))
      return context.fail("A Compose project needs no init",
                          "This command prepares Terraform files, and this folder has none. To see what the project "
                          "must change, run \"terrace apps check\". To write a cluster's directory, run "
                          "\"terrace new NAME\" outside of the project.");
    if (json) {
      print_json_version(context);
      print_init_line(context, "output_init_empty_message", "terrace initialized in an empty directory!");
      return 0;
    }
    context.print(
        "terrace initialized in an empty directory!\n\nThe directory has no Terraform configuration files. You may "
        "begin working\nwith terrace immediately by creating Terraform configuration files.\n");
    return 0;
  }
  Providers providers(context, nullptr);
  apply::Effects effects = providers.effects(working_directory());
  effects.prepare_providers = nullptr;  // init selects the providers again, even if they are installed
  apply::Operation operation(effects, options.run.settings(context, ""));
  std::unique_ptr<RunView> view = json ? make_json_view(context) : make_text_view(context, false);
  if (json) {
    print_init_line(context, "initializing_backend_message", "Initializing the backend...");
    print_init_line(context, "initializing_modules_message", "Initializing modules...");
  }
  const auto print = [&](const std::string& line) {
    if (json)
      print_json_line(context, "info", line, "log", nlohmann::ordered_json::object());
    else
      context.print(line + "\n");
  };
  const auto show = [&view](const Diagnostics& found) { view->diagnostics(found); };
  if (options.get && !install_modules(context, options.run, options.upgrade, print, show)) return 1;
  Diagnostics diagnostics = operation.load();
  BackendSetup setup(context, context.files, providers.backends(), options.setup);
  if (options.backend && !diagnostics.has_errors()) diagnostics.append(setup.run(*operation.configuration().root));
  bool is_external = false;
  ProviderSetup provider_setup{options.plugins, options.backend};
  provider_setup.prints_heading = !json;
  provider_setup.is_init = true;
  provider_setup.test_directory = options.test_directory;
  provider_setup.install.upgrade = options.upgrade;
  if (!diagnostics.has_errors())
    diagnostics.append(install_providers(context, operation, providers.registry(working_directory()), provider_setup,
                                         print, &is_external));
  if (options.backend && !diagnostics.has_errors())
    diagnostics.append(remove_unused_providers(context, operation, options.plugins.lock_readonly, print));
  view->diagnostics(diagnostics);
  if (diagnostics.has_errors()) return 1;
  if (json) {
    end_json_init(context, operation, providers.registry(working_directory()));
    return 0;
  }
  if (!setup.done().empty()) context.print("\n" + context.style("[green]") + setup.done() + context.style("[reset]\n"));
  context.print(context.style("\n[green][bold]terrace has been successfully initialized![reset]\n") +
                (is_external
                     ? "\nThe versions and checksums of providers are in .terraform.lock.hcl. Include this file in "
                       "your version\ncontrol repository.\nTry \"terrace plan\" to see what would change.\n"
                     : "\nEvery provider of this configuration is built in.\nTry \"terrace plan\" to "
                       "see what would change.\n"));
  return 0;
}

// Downloads a module and returns its directory. Prints the error and returns an empty string on failure.
std::string fetched_module(Context& context, const std::string& source, const std::string& folder) {
  const std::filesystem::path here = std::filesystem::current_path();
  std::filesystem::create_directories(folder);
  std::filesystem::current_path(folder);
  const std::string call = fmt::format("module \"root\" {{\n  source = {}\n}}\n", lang::quoted_literal(source));
  const auto print = [&context](const std::string& line) { context.print(line + "\n"); };
  const auto show = [&context](const Diagnostics& found) { context.show(found); };
  const bool fetched =
      context.files.write_atomic("main.tf", call).ok() && install_modules(context, {}, true, print, show);
  std::filesystem::current_path(here);
  return fetched ? join_path(folder, join_path(data_directory(context.environment), "modules/root")) : std::string();
}

// Copies a file or a directory. std::filesystem::copy() alone would keep the modes, whatever the umask.
void copy_with_umask(const std::filesystem::path& from, const std::filesystem::path& to, std::error_code& error) {
  namespace fs = std::filesystem;
  const fs::file_status status = fs::status(from, error);
  if (error) return;
  if (!fs::is_directory(status)) {
    if (fs::copy_file(from, to, error))
      fs::permissions(to, static_cast<fs::perms>(less_umask(static_cast<uint32_t>(status.permissions()))), error);
    return;
  }
  fs::create_directory(to, error);
  if (error) return;
  for (const fs::directory_entry& entry : fs::directory_iterator(from, error)) {
    if (!error) copy_with_umask(entry.path(), to / entry.path().filename(), error);
  }
}

// Copies the module of -from-module into an empty directory. Prints the error and returns false on failure.
bool copy_module(Context& context, const std::string& source) {
  const Result<std::vector<DirectoryEntry>, FileError> entries = context.files.list(".");
  const bool is_empty = entries && std::all_of(entries->begin(), entries->end(),
                                               [](const DirectoryEntry& entry) { return entry.name.starts_with("."); });
  if (!is_empty)
    return context.refuse("Can't populate non-empty directory",
                          "The target of -from-module must be an empty directory, and this one contains files. Nothing "
                          "was changed.");
  const std::string folder = join_path(data_directory(context.environment), "from-module");
  const bool is_local = source.starts_with("./") || source.starts_with("../") || source.starts_with("/");
  const std::string from = is_local ? source : fetched_module(context, source, folder);
  if (from.empty()) return false;
  context.print(fmt::format("Copying configuration from \"{}\"...\n", source));
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(from, error)) {
    const std::string name = entry.path().filename().string();
    if (!name.starts_with(".git") && name != ".terraform" && !error) copy_with_umask(entry.path(), name, error);
  }
  std::error_code ignored;
  std::filesystem::remove_all(folder, ignored);
  return !error || context.refuse("Cannot copy the module", fmt::format("{}: {}.", from, error.message()));
}

}  // namespace

int init_command(Context& context, const Arguments& arguments) {
  InitOptions options;
  BackendFlags& setup = options.setup;
  std::string lockfile, plugin_directory, from_module;
  bool ignored = false;
  Flags flags(
      "init [options]",
      "Prepares a directory for other commands: downloads the modules of the configuration, checks its providers, and "
      "configures the backend that stores the state. In a cluster directory: init [STACK...|all].");
  flags.boolean("backend", &options.backend, "With -backend=false, don't configure the backend.");
  flags.list("backend-config", &setup.config, "FILE|NAME=VALUE",
             "Settings to merge with those in the backend block. They are saved in .terraform/. An empty value forgets "
             "the saved ones.");
  flags.may_be_empty();
  flags.boolean("reconfigure", &setup.reconfigure,
                "Use the backend as currently configured, without copying existing states.");
  flags.boolean("migrate-state", &setup.migrate, "Copy existing states to the new backend, after asking.");
  flags.boolean("force-copy", &setup.force_copy, "Copy existing states to the new backend without asking.");
  flags.boolean("input", &setup.input, "Ask for input if necessary. Defaults to true.");
  flags.boolean("lock", &setup.lock, "With -lock=false, don't lock states while copying them.");
  flags.duration("lock-timeout", &setup.lock_timeout, "DURATION", "How long to wait for a state lock.");
  flags.boolean("upgrade", &options.upgrade, "Upgrade modules and providers to the newest allowed versions.");
  flags.boolean("get", &options.get, "With -get=false, don't download modules.");
  flags.text("from-module", &from_module, "SOURCE",
             "Copy this module into the directory first. The directory must be empty.");
  flags.text("lockfile", &lockfile, "MODE", "With -lockfile=readonly, don't change .terraform.lock.hcl.");
  flags.text("plugin-dir", &plugin_directory, "DIR",
             "Install providers only from this directory. Empty means the registries.");
  flags.may_be_empty();
  flags.text("test-directory", &options.test_directory, "DIR",
             "Also install the providers that the tests in this directory need. Defaults to tests.");
  flags.boolean("ignore-remote-version", &ignored, "For compatibility with Terraform. Has no effect.");
  options.run.add_variables_to(flags);
  flags.boolean("json", &options.json, "Print the progress as JSON lines.");
  Arguments rest;
  if (auto code = context.parse(flags, arguments, &rest)) return *code;
  if (!lockfile.empty() && lockfile != "readonly")
    return context.fail("Invalid value for -lockfile", "The only mode is readonly: -lockfile=readonly.");
  if (setup.reconfigure && setup.migrate)
    return context.fail("Invalid init options", "The -migrate-state and -reconfigure options are mutually-exclusive.");
  options.plugins.lock_readonly = !lockfile.empty();
  options.plugins.plugin_directory = plugin_directory;
  setup.input = setup.input && !options.json;
  if (is_cluster_directory(context.files))
    return in_each_stack(context, rest, options.json, [&] { return init_here(context, options); });
  if (!rest.empty()) return too_many_arguments(context, "init");
  if (!from_module.empty() && !copy_module(context, from_module)) return 1;
  return init_here(context, options);
}

int get_command(Context& context, const Arguments& arguments) {
  bool update = false;
  std::string tests;
  Flags flags("get [options]",
              "Downloads the modules of the configuration, as init does. In a cluster directory: get [STACK...|all].");
  RunFlags run;
  run.add_variables_to(flags);
  flags.boolean("update", &update, "Upgrade all modules to the newest allowed versions.");
  flags.text("test-directory", &tests, "DIR", "For compatibility with Terraform. Has no effect.");
  Arguments rest;
  if (auto code = context.parse(flags, arguments, &rest)) return *code;
  const auto print = [&context](const std::string& line) { context.print(line + "\n"); };
  const auto show = [&context](const Diagnostics& found) { context.show(found); };
  const auto get = [&] { return install_modules(context, run, update, print, show) ? 0 : 1; };
  if (is_cluster_directory(context.files)) return in_each_stack(context, rest, false, get);
  return rest.empty() ? get() : too_many_arguments(context, "get");
}

}  // namespace terrace::cli
