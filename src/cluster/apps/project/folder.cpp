#include "cluster/apps/project/folder.h"

#include <fmt/format.h>
#include <re2/re2.h>
#include <filesystem>
#include <set>
#include "base/encoding.h"
#include "base/shell.h"
#include "base/text.h"
#include "cluster/apps/project/app_choice.h"
#include "cluster/apps/project/project_files.h"
#include "cluster/directory/secret_files.h"
#include "cluster/secrets/certificates.h"
#include "compose/secret_references.h"
#include "compose/syntax.h"

namespace terrace::cluster {

namespace {

namespace fs = std::filesystem;

// The errors never show a value.
Status<AppProblem> check_assignment(const std::string& assignment) {
  static const RE2 kVariableName(R"([A-Za-z_]\w*)");
  const size_t equals = assignment.find('=');
  if (equals == std::string::npos)
    return Failure{AppProblem{"The -set option has no value", "Write -set NAME=VALUE, such as -set TAG=v2."}};
  const std::string name = assignment.substr(0, equals);
  if (!RE2::FullMatch(name, kVariableName))
    return Failure{AppProblem{"Invalid variable name after -set",
                              "A name has letters, digits and underscores, and does not begin with a digit."}};
  if (name.starts_with("TERRACE_") || name == "COMPOSE_PROJECT_NAME")
    return Failure{AppProblem{fmt::format("-set can't set {}", name),
                              "COMPOSE_PROJECT_NAME and the TERRACE_ variables are set by terrace. Use another "
                              "name."}};
  if (to_utf8(assignment) != assignment)
    return Failure{
        AppProblem{fmt::format("The value of {} is not UTF-8 text", name), "Encode it, for example with base64."}};
  return {};
}

// Makes the paths of an option relative to the folder.
Status<AppProblem> resolve(const char* option, std::vector<std::string>& paths, const FolderOptions& options) {
  for (std::string& path : paths) {
    if (path.empty() || path == "-")
      return Failure{AppProblem{fmt::format("The -{} option names no file", option), "Give it a path."}};
    std::error_code error;
    fs::path found = fs::path(options.path) / path;
    if (!fs::exists(found, error)) found = fs::absolute(fs::path(options.origin) / path, error);
    if (!fs::exists(found, error))
      return Failure{
          AppProblem{fmt::format("{} does not exist", to_utf8(path)), fmt::format("Check the value of -{}.", option)}};
    found = clean_path(found.string());
    path = (fs::canonical(found.parent_path(), error) / found.filename()).lexically_relative(options.path).string();
  }
  return {};
}

Status<AppProblem> check_name(const std::string& name) {
  const Status<AppProblem> checked = app::check_app_name(name);
  if (checked.ok()) return {};
  return Failure{AppProblem{checked.error().summary, checked.error().detail + " Choose another name with -name."}};
}

// Quotes only the value of an option.
std::string as_typed(const std::string& argument) {
  static const RE2 kOption("(?s)(--?[a-z-]+=)(.+)");
  std::string name, value;
  return RE2::FullMatch(argument, kOption, &name, &value) ? name + shell_argument(value) : shell_argument(argument);
}

// buildx reads these itself: the files, and the variables of the shell.
Status<AppProblem> check_build_secrets(const compose::Builds& builds, const std::string& folder, const Host& host) {
  for (const auto& [key, secret] : builds.secrets) {
    const std::string variable = builds.secret_variables.contains(key) ? builds.secret_variables.at(key) : "";
    if (variable == kPassphraseVariable)
      return Failure{AppProblem{fmt::format("The secret {} would give a build the cluster's passphrase", key),
                                "Give it another variable."}};
    std::string value = !secret.value && host.has_variable(variable) ? host.environment.at(variable) : "";
    if (!secret.file.empty())
      value = start_of_file(absolute_path(secret.file, folder, home_of(host)), compose::kMaxSecretBytes);
    if (compose::is_reference(value))
      return Failure{
          AppProblem{fmt::format("A build can't use the secret:// of the secret {}", key),
                     "The build runs on this machine, and gets no stored secret. Give the secret its value."}};
  }
  return {};
}

}  // namespace

Result<AppFolder, AppProblem> AppFolder::open(const Host& host, Processes& processes, FolderOptions options) {
  // First, because the folder of "-set NAME VALUE" is the value.
  for (const std::string& each : options.assignments) TRY(check_assignment(each));
  std::error_code error;
  if (!host.files.exists(options.path))
    return Failure{AppProblem{fmt::format("No application in {}", options.path), "There is no such folder."}};
  if (!fs::is_directory(options.path, error)) {
    options.files.insert(options.files.begin(), fs::path(options.path).filename().string());
    options.path = directory_of(options.path);
  }
  const fs::path folder = fs::canonical(options.path, error);
  if (error) return Failure{AppProblem{fmt::format("{} can't be read", options.path), error.message() + "."}};
  options.path = folder.string();
  if (!options.name.empty()) TRY(check_name(options.name));
  TRY(resolve("f", options.files, options));
  TRY(resolve("env-file", options.env_files, options));
  TRY(resolve("upload", options.uploads, options));
  return AppFolder(host, processes, std::move(options));
}

AppFolder::AppFolder(const Host& host, Processes& processes, FolderOptions options)
    : host_(host),
      options_(std::move(options)),
      tree_(std::make_shared<WorkTree>(host.loop, processes, project_directory())) {}

fs::path AppFolder::project_directory() const {
  return clean_path(join_path(path(), options_.files.empty() ? "." : directory_of(options_.files[0])));
}

std::string AppFolder::folder_name() const {
  return compose::app_name_of(project_directory().filename().string());
}

Variables AppFolder::with_assignments(Variables variables) const {
  if (options_.shell == ShellUse::kTaken) variables.merge(shell_variables(host_.environment));
  for (const std::string& each : options_.assignments)
    variables[each.substr(0, each.find('='))] = each.substr(each.find('=') + 1);
  return variables;
}

FolderReader AppFolder::reader() const {
  FolderReader reader(host_.files, path());
  reader.add_to_project(tree_->root());
  for (const auto* paths : {&options_.files, &options_.env_files, &options_.uploads}) {
    for (const std::string& each : *paths) reader.add_to_project(each);
  }
  return reader;
}

Result<std::string, AppProblem> AppFolder::stated_name(const Variables& variables) const {
  FolderReader files = reader();
  return compose::stated_name(std::bind_front(&FolderReader::read, &files), with_assignments(variables),
                              {options_.files, options_.env_files});
}

compose::ProjectInput AppFolder::read_input(const Variables& variables) const {
  FolderReader files = reader();
  return compose::read_input(new_name(variables), std::bind_front(&FolderReader::read, &files),
                             with_assignments(variables), {options_.files, options_.env_files}, host_.environment);
}

Status<AppProblem> AppFolder::check_input(const Variables& variables) const {
  const auto read_with = [&](Variables taken) {
    taken.insert(variables.begin(), variables.end());
    return read_input(taken);
  };
  const std::vector<std::string> names = options_.shell == ShellUse::kUnstated
                                             ? changing_variables(host_.environment, read_with)
                                             : std::vector<std::string>();
  if (!names.empty())
    return Failure{AppProblem{fmt::format("Your shell sets {}, which would change the project", joined(names)),
                              "docker compose uses the shell's variables, and terrace does so only if you ask. To use "
                              "them, add -shell-env. To ignore them, add -no-shell-env."}};
  if (given_name().empty()) TRY(stated_name(variables));
  return {};
}

// COMPOSE_FILE in .env is the content of a file, and does not count.
NamedFiles AppFolder::named_files() const {
  Variables given = with_assignments({});
  const auto inside = [&](std::vector<std::string> paths, const std::string& listed, char separator) {
    if (paths.empty() && !listed.empty()) paths = split(listed, separator);
    std::vector<std::string> kept;
    for (const std::string& each : paths) {
      const fs::path file = clean_path(join_path(path(), each));
      const auto has_it = [&](const fs::path& folder) { return *file.lexically_relative(folder).begin() != ".."; };
      if (!each.empty() && (has_it(tree_->root()) || has_it(path())))
        kept.push_back(to_utf8(file.lexically_relative(project_directory()).string()));
    }
    return kept;
  };
  const std::string separator = given["COMPOSE_PATH_SEPARATOR"] + ":";
  return {inside(options_.files, given["COMPOSE_FILE"], separator[0]),
          inside(options_.env_files, given["COMPOSE_ENV_FILES"], ',')};
}

NamedFiles AppFolder::default_files() const {
  FolderReader files(host_.files, project_directory().string());
  files.add_to_project(tree_->root());
  return {compose::default_files(std::bind_front(&FolderReader::read, &files)), {".env"}};
}

bool AppFolder::is_in_other_worktree(const std::string& folder) const {
  return folder.starts_with('/') && folder != project_directory() && host_.files.exists(folder) &&
         tree_->has_sibling_at(folder);
}

ProjectOrigin AppFolder::origin(const Variables& variables) const {
  const fs::path directory = project_directory();
  const WorkTree::Remote remote = tree_->remote();
  const std::string inside = clean_path(join_path(remote.name, directory.lexically_relative(tree_->root()).string()));
  ProjectOrigin origin{stated_name(variables).value_or(""), to_utf8(directory.string()),
                       remote.name.empty() ? "" : to_utf8(inside)};
  origin.folders = {{folder_key(origin, to_utf8(remote.address)), 0}};
  origin.files = named_files();
  return origin;
}

ProjectOrigin AppFolder::completed(ProjectOrigin record) const {
  if (!record.folders.empty() || record.repository.empty() || !record.path.starts_with('/') ||
      !host_.files.exists(record.path))
    return record;
  const WorkTree::Remote remote = tree_->remote_at(record.path);
  if ((record.repository + "/").starts_with(remote.name + "/"))
    record.folders = {{folder_key(record, to_utf8(remote.address)), 0}};
  return record;
}

std::string AppFolder::command_with_name(const std::string& name) const {
  const std::string elsewhere = options_.chdir.empty() ? "" : as_typed("-chdir=" + options_.chdir) + " ";
  std::string command = fmt::format("terrace {}apps deploy -name={}", elsewhere, name);
  for (const std::string& each : options_.arguments) {
    const auto is_its = [&](const std::string& assignment) {
      return each == assignment || each.ends_with("-set=" + assignment);
    };
    const auto set = std::ranges::find_if(options_.assignments, is_its);
    command +=
        " " +
        as_typed(set == options_.assignments.end() ? each : each.substr(0, each.size() - set->size() + set->find('=')));
  }
  return options_.assignments.empty() ? command : command + "    # add the values of -set";
}

std::string AppFolder::new_name(const Variables& variables) const {
  if (!given_name().empty()) return given_name();
  const std::string stated = stated_name(variables).value_or("");
  return stated.empty() ? folder_name() : stated;
}

Result<LocalApp, AppProblem> AppFolder::read(const std::string& name, const Variables& variables,
                                             const std::string& container_network,
                                             compose::EarlierMounts earlier) const {
  TRY(check_name(name));
  FolderReader files = reader();
  ProjectFiles local(path(), files, *tree_, options_.uploads, home_of(host_));
  // Whatever is read here may leave this machine.
  const FileReader read = [&](const std::string& file) {
    compose::judge_files(compose::WayOut::kOther, {{compose::shown_path(file), local.privacy_of_place(file)}},
                         name + " reads", "Remove it from the project's files.");
    return files.read(file);
  };
  const compose::ProjectOptions options{options_.files, options_.env_files, &local, std::move(earlier),
                                        container_network};
  app::AppPackage package = TRY(app::package_application(name, read, with_assignments(variables), options));
  std::map<std::string, std::string> secrets = TRY(app::read_secret_values(package, read));
  compose::Warnings unfilled;
  for (const auto& [key, value] : secrets) {
    if (compose::has_reference(value)) unfilled.add(compose::kUnfilledReference, {"The secret " + key});
  }
  for (const std::string& each : unfilled.texts()) package.warnings.insert(package.warnings.begin(), each);
  TRY(check_build_secrets(package.builds, path(), host_));
  const std::string version = version_of(package.files);
  return LocalApp{name, version, std::move(package), std::move(secrets)};
}

std::string home_of(const Host& host) {
  return host.has_variable("HOME") ? host.environment.at("HOME") : "";
}

Status<> check_upload(const std::string& path) {
  if (!is_cluster_secret(path)) return {};
  try {
    compose::judge_files(compose::WayOut::kOther, {{path, compose::Privacy::kOfCluster}}, "The command would upload",
                         "Name a path without it.");
  } catch (const AppProblem& problem) {
    return refuse(problem.summary, problem.detail);
  }
  return {};
}

}  // namespace terrace::cluster
