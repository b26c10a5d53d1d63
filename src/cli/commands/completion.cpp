#include "cli/commands/completion.h"

#include <algorithm>
#include <charconv>
#include <filesystem>
#include <set>
#include <sstream>

#include <fmt/format.h>

#include "base/own_process.h"
#include "base/shell.h"
#include "cli/commands/commands.h"
#include "cli/run/cluster/each_stack.h"
#include "cli/run/cluster_directory.h"

namespace terrace::cli {

namespace {

// Returns the help text of a command.
std::string help_of(const Context& context, const Command& command, const Arguments& words) {
  TextTerminal terminal;
  Context quiet{terminal,       context.environment, context.clock,   context.files,
                context.random, context.loop,        context.network, context.log};
  Arguments arguments = words;
  arguments.emplace_back("-help");
  (void)command.run(quiet, arguments);
  return terminal.text();
}

// Returns the first word of each entry after `heading` in a help text, such as "list" or "-json".
std::set<std::string> listed(const std::string& help, std::string_view heading) {
  std::set<std::string> names;
  const std::size_t begin = help.find(heading);
  if (begin == std::string::npos) return names;
  std::istringstream lines(help.substr(begin + heading.size()));
  for (std::string line; std::getline(lines, line);) {
    if (line.size() < 3 || !line.starts_with("  ") || line[2] == ' ') continue;
    names.insert(line.substr(2, line.find_first_of(" =", 2) - 2));
  }
  return names;
}

// The lines that enable completion in one of the user's shell files.
struct ShellFile {
  std::string path;
  std::string text;
};

// Returns the settings for each shell whose configuration file or folder exists.
std::vector<ShellFile> shell_files(Context& context) {
  const std::string home = context.environment.get("HOME");
  const std::string program = shell_word(own_program());
  std::vector<ShellFile> files;
  if (home.empty()) return files;
  const std::string bash = join_path(home, ".bashrc"), zsh = join_path(home, ".zshrc");
  if (context.files.exists(bash)) files.push_back({bash, fmt::format("complete -C {} terrace\n", program)});
  if (context.files.exists(zsh))
    files.push_back({zsh, fmt::format("(( $+functions[compdef] )) || {{ autoload -Uz compinit && compinit -i; }}\n"
                                      "autoload -Uz bashcompinit && bashcompinit\ncomplete -C {} terrace\n",
                                      program)});
  const std::string fish = join_path(home, ".config/fish");
  if (context.files.exists(fish))
    files.push_back(
        {join_path(fish, "completions/terrace.fish"),
         fmt::format("complete -c terrace -f -a '(set -lx COMP_LINE (commandline -cp); \"{}\")'\n", own_program())});
  return files;
}

// Rewrites a file. Follows symbolic links, which are common for shell files.
Status<FileError> replace(Context& context, const std::string& path, const std::string& text) {
  std::error_code error;
  const std::string real = std::filesystem::weakly_canonical(path, error).string();
  const Result<FileInfo, FileError> info = context.files.info(path);
  return context.files.write_atomic(error ? path : real, text, info ? info->mode : 0644);
}

int no_shells(const Context& context) {
  return context.fail("Did not find any shells to install",
                      "terrace supports bash, zsh and fish, and found none of ~/.bashrc, ~/.zshrc and ~/.config/fish. "
                      "Create the file of your shell and run the same command again.");
}

}  // namespace

std::set<std::string> subcommands_of(const Context& context, const Command& command) {
  return listed(help_of(context, command, {}), kSubcommandsHeading);
}

std::vector<std::string> completions(Context& context, const std::string& line) {
  std::istringstream typed(line);
  Arguments words;
  for (std::string word; typed >> word;) words.push_back(word);
  std::string last;
  if (!line.empty() && line.back() != ' ' && !words.empty()) {
    last = words.back();
    words.pop_back();
  }
  std::erase_if(words, [](const std::string& word) { return word.starts_with("-"); });
  std::set<std::string> found;
  const auto command = std::find_if(commands().begin(), commands().end(),
                                    [&](const Command& each) { return words.size() > 1 && each.name == words[1]; });
  if (words.size() < 2) {
    for (const Command& each : commands()) found.emplace(each.name);
    found.insert({"-chdir", "-help", "-no-color", "-version"});
  } else if (command != commands().end()) {
    std::string help = help_of(context, *command, {});
    const std::set<std::string> subcommands = listed(help, kSubcommandsHeading);
    if (!subcommands.empty() && words.size() > 2 && subcommands.contains(words[2]))
      help = help_of(context, *command, {words[2]});
    else
      found = subcommands;
    found.merge(listed(help, kOptionsHeading));
    if (subcommands.empty() && help.find("STACK") != std::string::npos) {
      for (std::string& name : stack_names(context)) found.insert(std::move(name));
      if (is_cluster_directory(context.files)) found.insert({"all", cluster::kExistingStacks});
    }
  }
  std::vector<std::string> fitting;
  for (const std::string& each : found) {
    // Offer flags only after a "-".
    if (each.starts_with(last) && (each[0] == '-') == last.starts_with("-")) fitting.push_back(each);
  }
  return fitting;
}

int complete(Context& context) {
  std::string line = context.environment.get("COMP_LINE");
  const std::string& point = context.environment.get("COMP_POINT");
  std::size_t end = line.size();
  if (std::from_chars(point.data(), point.data() + point.size(), end).ec == std::errc())
    line.resize(std::min(end, line.size()));
  for (const std::string& each : completions(context, line)) context.print(each + "\n");
  return 0;
}

int install_autocomplete(Context& context) {
  const std::vector<ShellFile> files = shell_files(context);
  if (files.empty()) return no_shells(context);
  for (const ShellFile& file : files) {
    const Result<std::string, FileError> read = context.files.read(file.path);
    if (!read && !read.error().not_found())
      return context.fail("Cannot install the completion", read.error().message + ".");
    std::string text = read ? *read : std::string();
    if (text.find(file.text) != std::string::npos) {
      context.print("Already installed in " + file.path + "\n");
      continue;
    }
    if (!text.empty() && text.back() != '\n') text += '\n';
    Status<FileError> written = context.files.make_directories(directory_of(file.path));
    if (written) written = replace(context, file.path, text + file.text);
    if (!written) return context.fail("Cannot install the completion", written.error().message + ".");
    context.print("Installed in " + file.path + ". Open a new shell to use it.\n");
  }
  return 0;
}

int uninstall_autocomplete(Context& context) {
  for (const ShellFile& file : shell_files(context)) {
    const Result<std::string, FileError> read = context.files.read(file.path);
    const std::size_t at = read ? read->find(file.text) : std::string::npos;
    if (at == std::string::npos) continue;
    std::string text = *read;
    text.erase(at, file.text.size());
    const Status<FileError> written =
        text.empty() ? context.files.remove(file.path) : replace(context, file.path, text);
    if (!written) return context.fail("Cannot uninstall the completion", written.error().message + ".");
    context.print("Uninstalled from " + file.path + "\n");
  }
  return 0;
}

}  // namespace terrace::cli
