#include "cli/everyday.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text.h"

namespace terrace::cli {

namespace {

struct EverydayCommand {
  std::string_view name;
  std::string_view summary;  // empty for those that the overview has among its first steps
  const char* examples;      // lab/Installed runs them on the guide's cluster, in this order
};

constexpr EverydayCommand kEverydayCommands[] = {
    {"new", "",
     "terrace new pier -region eu-west-1\n"
     "terrace new harbor -domain apps.example.com -app shop -database"},
    {"up", "",
     "terrace up          # also after an edit of cluster.tfvars\n"
     "terrace up -roll    # then replace the nodes that are out of date"},
    {"apps check", "List what a project must change, without a cluster", "terrace apps check ~/shop"},
    {"apps deploy", "Build and deploy a project",
     "terrace apps deploy -dry-run ~/shop\n"
     "terrace apps deploy ~/shop"},
    {"apps status", "Show an application's services, failures and versions", "terrace apps status shop"},
    {"apps logs", "Show or search its logs",
     "terrace apps logs -n 20 shop web\n"
     "terrace apps logs -since 1h -grep 'error|timeout' -C 2 shop\n"
     "terrace apps logs -requests shop"},
    {"apps run", "Run a command in a new task",
     "terrace apps run shop web -- ls /uploads\n"
     "echo hello | terrace apps run -stdin shop web -- sh -c 'cat >/tmp/note'"},
    {"apps exec", "Open a shell in a running task", "terrace apps exec shop web -- ls /uploads"},
    {"apps secret", "Set or list its secrets",
     "openssl rand -hex 32 | terrace apps secret set shop session_key\n"
     "terrace apps secret list shop"},
    {"apps rollback", "Go back to an earlier version", "terrace apps rollback shop"},
    {"apps backup", "Back up its data now", "terrace apps backup shop"},
    {"apps restore", "Replace its data by a backup",
     "terrace apps backups shop    # list them\n"
     "terrace apps restore shop    # take the newest"},
    {"status", "Show whether the cluster is healthy, and if not, why",
     "terrace status\n"
     "terrace status -check    # for a monitor"},
    {"dashboard", "Show the cluster in a browser", "terrace dashboard -port 8080"},
    {"doctor", "Check the account, or what production needs",
     "terrace doctor\n"
     "terrace doctor -production"},
    {"down", "Destroy the cluster", "terrace down all"},
};

}  // namespace

std::string overview_text() {
  std::string list;
  for (const EverydayCommand& each : kEverydayCommands) {
    if (!each.summary.empty()) list += fmt::format("  {:<16}{}\n", each.name, each.summary);
  }
  return "terrace runs Docker Compose projects on a cluster in your own AWS account.\n\n"
         "To start:\n"
         "  terrace new NAME              Write the cluster's directory\n"
         "  cd NAME\n"
         "  terrace up                    Create the cluster\n"
         "  terrace apps deploy FOLDER    Run the project in FOLDER\n\n"
         "Everyday commands:\n" +
         list +
         "\nFor a command's options and examples:   terrace help COMMAND\n"
         "For all commands, also Terraform's:     terrace help all\n"
         "Global options: -chdir=DIR, -no-color, -version\n";
}

std::string examples_text(std::string_view command) {
  const auto* found = std::ranges::find(kEverydayCommands, command, &EverydayCommand::name);
  if (found == std::ranges::end(kEverydayCommands)) return "";
  std::string text = "\nExamples:\n\n";
  for (const std::string& line : split(found->examples, '\n')) text += "  " + line + "\n";
  return text;
}

}  // namespace terrace::cli
