// terrace workspace: what is done to the states of a root module as a whole.
#include <algorithm>

#include <fmt/format.h>

#include "cli/commands/commands.h"
#include "cli/run/aws_access.h"
#include "cli/run/cluster/stack_folder.h"
#include "cli/run/cluster_directory.h"
#include "state/session.h"

namespace terrace::cli {

namespace {

constexpr const char* kNewWorkspace =
    "\n\nYou're now on a new, empty workspace. Workspaces isolate their state,\nso if you run \"terrace plan\" terrace "
    "will not see any existing state\nfor this configuration.\n";

// What the subcommands share: the backend and its workspaces.
class Workspaces {
 public:
  explicit Workspaces(Context& context) : context_(context), aws_(context), root_(aws_.host, {}) {}

  // False after an error was shown.
  bool open() {
    if (is_cluster_directory(context_.files))
      return context_.refuse(
          "A cluster has no workspaces",
          "To create a second cluster, run \"terrace new NAME\". To see the workspaces of one stack, "
          "use -chdir=stacks/NAME.");
    if (!root_.open()) return false;
    Checked<std::vector<std::string>> found = context_.loop.run(root_.backend().workspaces());
    context_.show(found.diagnostics);
    names_ = std::move(found.value);
    return !found.diagnostics.has_errors();
  }
  const std::vector<std::string>& names() const { return names_; }
  const std::string& selected() const { return root_.workspace(); }
  bool has(const std::string& name) const { return std::find(names_.begin(), names_.end(), name) != names_.end(); }
  state::Backend& backend() { return root_.backend(); }

  // Refuses a name that TF_WORKSPACE would outweigh, and one that no workspace can have.
  bool may_select(const std::string& name, bool is_new = false) {
    if (aws_.backends.workspace_is_fixed() && !(is_new && name == aws_.backends.workspace(context_.files).value))
      return context_.refuse(
          "The selected workspace is currently overridden using the TF_WORKSPACE environment variable",
          "To select a new workspace, unset it.");
    if (state::is_workspace_name(name)) return true;
    return context_.refuse(fmt::format("The workspace name \"{}\" is not allowed", name),
                           "The name must contain only URL safe characters, and no path separators.");
  }
  bool select(const std::string& name) {
    Status<FileError> written = aws_.backends.select_workspace(context_.files, name);
    return written.ok() || context_.refuse("Failed to select the workspace", written.error().message + ".");
  }

  // Writes the new workspace's state, a copy of `text` or an empty one, so that the backend knows it.
  bool make(const std::string& name, const std::optional<std::string>& text) {
    StackGuard guard(context_, running_command());
    if (!guard.may_edit_state(true, Duration{0})) return false;
    std::unique_ptr<state::StateStore> store = backend().store(name);
    state::StateSession session(*store, context_.files, context_.loop, context_.random);
    Diagnostics diagnostics = context_.loop.run(session.open());
    if (text && !diagnostics.has_errors()) {
      Checked<state::State> given = state::parse_state(*text, "-state");
      diagnostics.append(std::move(given.diagnostics));
      session.edit() = std::move(given.value);
    }
    if (!diagnostics.has_errors()) diagnostics.append(context_.loop.run(session.save()));
    context_.show(diagnostics);
    return !diagnostics.has_errors();
  }

 private:
  Context& context_;
  AwsAccess aws_;
  RootState root_;
  std::vector<std::string> names_;
};

int workspace_list(Context& context, const Arguments& arguments) {
  Flags flags("workspace list", "Lists the workspaces. The selected one is marked with *.");
  if (auto code = context.parse(flags, arguments)) return *code;
  Workspaces workspaces(context);
  if (!workspaces.open()) return 1;
  for (const std::string& name : workspaces.names())
    context.print(fmt::format("{} {}\n", name == workspaces.selected() ? "*" : " ", name));
  context.print("\n");
  return 0;
}

int workspace_show(Context& context, const Arguments& arguments) {
  Flags flags("workspace show", "Prints the name of the selected workspace.");
  if (auto code = context.parse(flags, arguments)) return *code;
  AwsAccess aws(context);
  const Checked<std::string> name = aws.backends.workspace(context.files);
  context.show(name.diagnostics);
  if (name.diagnostics.has_errors()) return 1;
  context.print(name.value + "\n");
  return 0;
}

int workspace_new(Context& context, const Arguments& arguments) {
  std::string path;
  bool lock = true;
  Duration lock_timeout{0};
  Flags flags("workspace new [options] NAME", "Creates a workspace and selects it.");
  flags.text("state", &path, "PATH", "Copy this state file into the new workspace.");
  flags.boolean("lock", &lock, "For compatibility with Terraform. Has no effect.");
  flags.duration("lock-timeout", &lock_timeout, "DURATION", "For compatibility with Terraform. Has no effect.");
  Arguments rest;
  if (auto code = context.parse_by_usage(flags, arguments, &rest)) return *code;
  Workspaces workspaces(context);
  if (!workspaces.may_select(rest[0], true) || !workspaces.open()) return 1;
  if (workspaces.has(rest[0]))
    return context.fail(fmt::format("Workspace \"{}\" already exists", rest[0]),
                        fmt::format("Select it with \"terrace workspace select {}\".", rest[0]));
  std::optional<std::string> text;
  if (!path.empty()) {
    Result<std::string, FileError> read = context.files.read(path);
    if (!read) return context.fail("Failed to read the state file", read.error().message + ".");
    text = std::move(*read);
  }
  if (!workspaces.make(rest[0], text) || !workspaces.select(rest[0])) return 1;
  context.print(context.style("[bold][green]") + fmt::format("Created and switched to workspace \"{}\"!", rest[0]) +
                context.style("[reset]") + kNewWorkspace);
  return 0;
}

int workspace_select(Context& context, const Arguments& arguments) {
  bool or_create = false;
  Flags flags("workspace select [options] NAME", "Selects a workspace.");
  flags.boolean("or-create", &or_create, "Create it if it does not exist.");
  Arguments rest;
  if (auto code = context.parse_by_usage(flags, arguments, &rest)) return *code;
  Workspaces workspaces(context);
  if (!workspaces.may_select(rest[0]) || !workspaces.open()) return 1;
  const bool is_new = !workspaces.has(rest[0]);
  if (!is_new && rest[0] == workspaces.selected()) return 0;
  if (is_new && !or_create)
    return context.fail(fmt::format("Workspace \"{}\" doesn't exist", rest[0]),
                        "You can create this workspace with the \"new\" subcommand or include the \"-or-create\" flag "
                        "with the \"select\" subcommand.");
  if ((is_new && !workspaces.make(rest[0], std::nullopt)) || !workspaces.select(rest[0])) return 1;
  context.print(context.style("[green]") +
                fmt::format("{} to workspace \"{}\"{}", is_new ? "Created and switched" : "Switched", rest[0],
                            is_new ? "!" : ".") +
                context.style("[reset]") + (is_new ? kNewWorkspace : "\n"));
  return 0;
}

int workspace_delete(Context& context, const Arguments& arguments) {
  bool force = false, lock = true;
  Duration lock_timeout{0};
  Flags flags("workspace delete [options] NAME", "Deletes a workspace and its state.");
  flags.boolean("force", &force,
                "Delete the workspace even if its state is not empty. Its objects are no longer managed.");
  flags.boolean("lock", &lock, "With -lock=false, don't lock the state during the operation.");
  flags.duration("lock-timeout", &lock_timeout, "DURATION", "How long to wait for the state lock, such as 30s or 5m.");
  Arguments rest;
  if (auto code = context.parse_by_usage(flags, arguments, &rest)) return *code;
  Workspaces workspaces(context);
  if (!workspaces.open()) return 1;
  const std::string& name = rest[0];
  if (!workspaces.has(name))
    return context.fail(fmt::format("Workspace \"{}\" doesn't exist", name), "Nothing was deleted.");
  if (name == workspaces.selected())
    return context.fail(fmt::format("Workspace \"{}\" is your active workspace", name),
                        "You cannot delete the currently active workspace. Please switch to another workspace and try "
                        "again.");
  if (name == state::kDefaultWorkspace)
    return context.fail("Cannot delete the default workspace",
                        "The default workspace always exists. Nothing was deleted.");
  StackGuard guard(context, running_command());
  if (!guard.may_edit_state(lock, lock_timeout)) return 1;
  std::unique_ptr<state::StateStore> store = workspaces.backend().store(name);
  Diagnostics diagnostics;
  if (lock) diagnostics = context.loop.run(store->lock("workspace-delete", lock_timeout));
  state::StateSession session(*store, context.files, context.loop, context.random);
  if (!diagnostics.has_errors()) diagnostics.append(context.loop.run(session.open()));
  std::string objects;
  for (const auto& [address, resource] : session.state().resources) {
    for (const auto& [key, instance] : resource.instances) objects += "\n  - " + address.instance_text(key);
  }
  const bool is_empty = objects.empty() && !session.has_leftovers();
  if (!diagnostics.has_errors() && !is_empty && !force)
    diagnostics.error(
        "Workspace is not empty",
        fmt::format("Workspace \"{}\" is currently tracking the following resource instances:{}\n\nDeleting this "
                    "workspace would cause terrace to lose track of any associated remote objects. Destroy them first, "
                    "or use the -force option to stop managing them.",
                    name, objects));
  diagnostics.append(context.loop.run(store->unlock()));
  if (!diagnostics.has_errors()) diagnostics.append(context.loop.run(workspaces.backend().remove(name)));
  context.show(diagnostics);
  if (diagnostics.has_errors()) return 1;
  context.print(context.style("[green]") + fmt::format("Deleted workspace \"{}\"!", name) + context.style("[reset]\n"));
  if (!is_empty)
    context.print(
        fmt::format("WARNING: \"{}\" was non-empty.\nThe resources managed by the deleted workspace may still "
                    "exist,\nbut are no longer manageable by terrace since the state has\nbeen deleted.\n",
                    name));
  return 0;
}

constexpr Command kWorkspaceCommands[] = {
    {"list", "List the workspaces", workspace_list},
    {"show", "Print the selected workspace", workspace_show},
    {"new", "Create a workspace and select it", workspace_new},
    {"select", "Select a workspace", workspace_select},
    {"delete", "Delete a workspace", workspace_delete},
};

}  // namespace

int workspace_command(Context& context, const Arguments& arguments) {
  return run_subcommand(context, "workspace",
                        "This command has subcommands for workspaces, which are separate states of one configuration.",
                        kWorkspaceCommands, arguments);
}

}  // namespace terrace::cli
