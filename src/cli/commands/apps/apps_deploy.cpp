// terrace apps deploy, rollback, scale and remove. Each writes the desired state and waits for the swarm leader.
#include <algorithm>
#include <charconv>
#include <filesystem>
#include <map>
#include <set>

#include <fmt/format.h>

#include "cli/commands/apps/apps_access.h"
#include "cli/run/own_process.h"
#include "cluster/parameters.h"
#include "node/apps/compose.h"
#include "node/apps/deployment.h"
#include "node/apps/parameters.h"

namespace terrace::cli {

namespace {

// Resolves a folder from the command line. terrace may have changed to the cluster directory since it started.
std::string folder_at(const std::string& given) {
  std::string folder;
  Flags flags("", "");
  flags.text("folder", &folder, "PATH", "");
  (void)flags.parse({"-folder=" + given});
  return clean_path(folder);
}

std::string name_of(const std::string& folder) {
  std::error_code error;
  const std::filesystem::path path = std::filesystem::canonical(folder, error);
  return path.filename().string();
}

// Runs one `terrace apps deploy`.
class Deploy {
 public:
  // `path` is a folder, or the Compose file in it.
  Deploy(Context& context, const std::string& path, std::string name)
      : context_(context),
        access_(context),
        is_file_(is_file(context, path)),
        folder_(is_file_ ? directory_of(path) : path),
        file_(is_file_ ? std::filesystem::path(path).filename().string() : ""),
        name_(std::move(name)),
        reader_(context.files, folder_) {}

  int run(const AppsWaitOptions& options) {
    if (!check_folder() || !access_.open(true)) return 1;
    const Result<node::Composition, node::AppProblem> composition = read();
    if (!composition.ok()) return access_.fail(composition.error());
    for (const std::string& each : composition->warnings) warn(each);
    if (!check_not_from_repository() || !store_secrets(*composition) || !check_secrets(*composition)) return 1;
    const std::string version = node::version_of(reader_.taken());
    const std::string text = to_text(node::AppVersion{reader_.taken(), user_at_host(), rfc3339(context_.clock.wall())});
    const Status<std::string> put = context_.loop.run(access_.store().put(node::version_key(name_, version), text));
    if (!put.ok()) return access_.fail("Sending the application", put.error());
    const std::optional<std::string> request = access_.update_desired(name_, [&](node::DesiredApp& desired) {
      if (!may_deploy(desired)) return false;
      desired.version = version;
      desired.is_removed = false;
      return true;
    });
    if (!request) return 1;
    return await_app(access_, name_, *request, options, fmt::format("Deploying {}, version {}\n", name_, version));
  }

 private:
  static bool is_file(Context& context, const std::string& path) {
    const Result<FileInfo, FileError> info = context.files.info(path);
    return info.ok() && !info->is_directory;
  }

  bool check_folder() {
    const Result<FileInfo, FileError> info = context_.files.info(folder_);
    if (!info.ok()) return context_.refuse(fmt::format("No application in {}", folder_), "There is no such folder.");
    if (name_.empty()) name_ = name_of(folder_);
    const node::FileReader read = [this](const std::string& path) { return reader_.read(path); };
    try {
      const std::string found = node::compose_file(read);
      if (found.empty())
        return context_.refuse(fmt::format("No application in {}", folder_), "It needs a compose.yaml.");
      if (is_file_ && file_ != found)
        return context_.refuse(
            fmt::format("{} can't be deployed from here", file_),
            fmt::format("{} is the Compose file of {}. Put the other one into a folder of its own, as "
                        "compose.yaml.",
                        found, folder_));
    } catch (const node::AppProblem& problem) {
      return access_.refuse(problem);
    }
    const Status<node::AppProblem> checked = node::check_app_name(name_);
    if (checked.ok()) return true;
    return context_.refuse(checked.error().summary, checked.error().detail + " Give another one with -name.");
  }

  Result<node::Composition, node::AppProblem> read() {
    const node::FileReader read = [this](const std::string& path) { return reader_.read(path); };
    const std::string region = access_.cluster().values().region;
    const node::Variables variables =
        node::platform_variables(access_.cluster().values().name, access_.cluster().account(), region);
    Result<node::Composition, node::AppProblem> composition = node::read_composition(name_, read, variables);
    if (!composition.ok()) return composition;
    // Rendering finds the remaining errors.
    node::SecretVersions secret_versions;
    for (const auto& [key, secret] : composition->secrets) secret_versions[secret.parameter] = "";
    const Result<node::Rendering, node::AppProblem> rendering = render(name_, "", *composition, {}, secret_versions);
    if (!rendering.ok()) return Failure{rendering.error()};
    return composition;
  }

  void warn(const std::string& sentence) {
    context_.terminal.print_error(context_.style("[yellow]Warning:[reset] ") + visible(sentence) + "\n");
  }

  bool may_deploy(const node::DesiredApp& desired) {
    if (desired.repository.empty() || desired.is_removed) return true;
    return context_.refuse(fmt::format("{} comes from the repository", name_), "Change it there.");
  }

  // Checks, before anything is uploaded, that the repository does not manage this application.
  bool check_not_from_repository() {
    const Result<std::optional<node::StoredObject>, std::string> object =
        context_.loop.run(access_.store().get(node::desired_app_key(name_)));
    if (!object.ok()) return access_.refuse("Reading the desired state", object.error());
    if (!*object) return true;
    const Result<node::DesiredApp, std::string> desired = node::parse_desired_app((*object)->body);
    return !desired.ok() || may_deploy(*desired);
  }

  // Stores the secrets that the Compose file reads from files. They go to SSM, never to the bucket.
  bool store_secrets(const node::Composition& composition) {
    node::FolderReader reader(context_.files, folder_);  // not reader_, whose files are uploaded
    aws::Backend& aws = access_.cluster().aws();
    const std::string& cluster = access_.cluster().values().name;
    for (const auto& [key, secret] : composition.secrets) {
      if (secret.file.empty()) continue;
      std::optional<std::string> text;
      try {
        text = reader.read(secret.file);
      } catch (const node::AppProblem& problem) {
        return access_.refuse(problem);
      }
      if (!text)
        return context_.refuse(fmt::format("The secret {} names {}, which is not in {}", key, secret.file, folder_),
                               "All files of an application must be in its folder.");
      const std::string parameter = node::secret_parameter(cluster, name_, secret.parameter);
      const Result<std::optional<std::string>, aws::ApiError> known =
          context_.loop.run(cluster::read_parameter(aws, parameter));
      if (!known.ok()) return access_.cluster().refuse("Reading the secret " + key, known.error());
      if (*known == *text) continue;
      const Result<bool, aws::ApiError> written = context_.loop.run(cluster::write_parameter(
          aws, parameter, *text, fmt::format("Secret of the application {}", name_), cluster, known->has_value()));
      if (!written.ok()) return access_.cluster().refuse("Storing the secret " + key, written.error());
    }
    return true;
  }

  bool check_secrets(const node::Composition& composition) {
    std::set<std::string> keys;
    for (const auto& [key, secret] : composition.secrets) keys.insert(secret.parameter);
    const Result<node::SecretVersions, std::string> stored = context_.loop.run(
        node::read_secret_versions(access_.cluster().aws().client(), access_.cluster().values().name, name_, keys));
    if (!stored.ok()) return access_.refuse("Reading the secrets", stored.error());
    for (const std::string& key : keys) {
      if (!stored->contains(key))
        return context_.refuse(fmt::format("{} has no secret {}", name_, key),
                               fmt::format("Set it with \"terrace apps secret set {} {}\".", name_, key));
    }
    return true;
  }

  Context& context_;
  AppsAccess access_;
  bool is_file_;
  std::string folder_;
  std::string file_;  // the Compose file, if the command line named it
  std::string name_;
  node::FolderReader reader_;  // the files that it has read make up the version
};

}  // namespace

int apps_deploy_command(Context& context, const Arguments& arguments) {
  std::string name;
  AppsWaitOptions options;
  Flags flags("apps deploy [options] [FOLDER]",
              "Deploys the application in a folder with a compose.yaml, by default the working directory, and waits "
              "until it runs. If a new version does not run, the last good one is deployed again.");
  flags.text("name", &name, "NAME", "The application's name. Defaults to the folder's.");
  options.add_to(flags);
  Arguments rest;
  if (auto code = context.parse(flags, arguments, &rest)) return *code;
  if (rest.size() > 1) return context.fail("Too many folders", "Deploy one after the other.");
  return Deploy(context, folder_at(rest.empty() ? "." : rest[0]), name).run(options);
}

int apps_rollback_command(Context& context, const Arguments& arguments) {
  AppsWaitOptions options;
  Flags flags(
      "apps rollback [options] NAME [VERSION]",
      "Deploys the previous version, or the given one. To list the versions, run \"terrace apps status NAME\".");
  options.add_to(flags);
  Arguments rest;
  if (auto code = context.parse(flags, arguments, &rest)) return *code;
  if (rest.empty() || rest.size() > 2)
    return context.fail("Which application?", "Usage: terrace apps rollback NAME [VERSION].");
  const std::string& app = rest[0];
  AppsAccess access(context);
  if (!access.open(true)) return 1;
  const std::optional<node::AppsReport> report = access.report();
  const std::optional<std::vector<AppsAccess::Version>> versions = access.versions(app);
  if (!report || !versions) return 1;
  if (versions->empty())
    return context.fail(fmt::format("There is no application {}", app),
                        "To list the applications, run \"terrace apps\".");
  std::string current;
  for (const node::AppReport& each : report->applications) {
    if (each.name == app) current = each.version;
  }
  auto desired = std::find_if(versions->begin(), versions->end(), [&](const AppsAccess::Version& each) {
    return rest.size() == 2 ? each.name.starts_with(rest[1]) : each.name == current;
  });
  // A removed application rolls back to its newest version.
  if (rest.size() == 1) desired = desired == versions->end() ? versions->begin() : std::next(desired);
  if (desired == versions->end())
    return context.fail(rest.size() == 2 ? fmt::format("{} has no version {}", app, rest[1])
                                         : fmt::format("{} has no version before {}", app, current),
                        fmt::format("To list the versions, run \"terrace apps status {}\".", app));
  const std::string version = desired->name;
  const std::optional<std::string> request = access.update_desired(app, [&](node::DesiredApp& next) {
    next.version = version;
    next.is_removed = false;
    return true;
  });
  if (!request) return 1;
  return await_app(access, app, *request, options, fmt::format("Rolling back to version {} of {}\n", version, app));
}

int apps_scale_command(Context& context, const Arguments& arguments) {
  AppsWaitOptions options;
  Flags flags("apps scale [options] NAME SERVICE=N...",
              "Sets the number of tasks of services, also for later versions. SERVICE=file uses the number in the "
              "Compose file again.");
  options.add_to(flags);
  Arguments rest;
  if (auto code = context.parse(flags, arguments, &rest)) return *code;
  if (rest.size() < 2) return context.fail("Which service?", "Usage: terrace apps scale NAME SERVICE=N.");
  std::map<std::string, std::optional<uint64_t>> changes;
  for (size_t i = 1; i < rest.size(); ++i) {
    const size_t equals = std::min(rest[i].find('='), rest[i].size());
    const std::string value = rest[i].substr(std::min(equals + 1, rest[i].size()));
    uint64_t count = 0;
    const auto [end, error] = std::from_chars(value.data(), value.data() + value.size(), count);
    const bool is_number =
        error == std::errc() && end == value.data() + value.size() && !value.empty() && count <= 10000;
    if (!is_number && value != "file")
      return context.fail(fmt::format("Invalid size \"{}\"", rest[i]),
                          "Write SERVICE=N, such as web=3, or SERVICE=file.");
    changes[rest[i].substr(0, equals)] = is_number ? std::optional<uint64_t>(count) : std::nullopt;
  }
  AppsAccess access(context);
  if (!access.open(true)) return 1;
  const std::optional<node::AppReport> app = access.report_of(rest[0]);
  if (!app) return 1;
  for (const auto& [service, count] : changes) {
    const bool exists = std::any_of(app->services.begin(), app->services.end(),
                                    [&, name = service](const node::ServiceView& each) { return each.name == name; });
    if (!exists)
      return context.fail(fmt::format("{} has no service {}", app->name, service),
                          fmt::format("\"terrace apps status {}\" lists them.", app->name));
  }
  const std::optional<std::string> request = access.update_desired(app->name, [&](node::DesiredApp& desired) {
    for (const auto& [service, count] : changes) {
      desired.scales.erase(service);
      if (count) desired.scales[service] = *count;
    }
    return true;
  });
  return request ? await_app(access, app->name, *request, options) : 1;
}

int apps_remove_command(Context& context, const Arguments& arguments) {
  bool is_approved = false;
  AppsWaitOptions options;
  Flags flags("apps remove [options] NAME",
              "Stops an application and removes its services, configs and secrets from the nodes. Its volumes and "
              "versions are kept. To restore it, run \"terrace apps rollback NAME\".");
  flags.boolean("auto-approve", &is_approved, "Don't ask for confirmation.");
  options.add_to(flags);
  Arguments rest;
  if (auto code = context.parse(flags, arguments, &rest)) return *code;
  if (rest.size() != 1) return context.fail("Which application?", "For example: terrace apps remove registry");
  AppsAccess access(context);
  if (!access.open(true)) return 1;
  const std::optional<node::AppReport> app = access.report_of(rest[0]);
  if (!app) return 1;
  const std::string repeated =
      app->who == "repository"
          ? "  It comes from the repository, which deploys it again when its folder changes there.\n"
          : "";
  if (!is_approved &&
      !approve(
          context, fmt::format("Do you really want to remove {}?", app->name),
          fmt::format("  Tasks to stop: {}. Volumes stay on the nodes.\n{}  Only 'yes' will be accepted to confirm.",
                      app->running(), repeated)))
    return context.fail("Removal cancelled", "Nothing was changed.");
  const std::optional<std::string> request = access.update_desired(app->name, [](node::DesiredApp& desired) {
    desired.is_removed = true;
    return true;
  });
  return request ? await_app(access, app->name, *request, options) : 1;
}

}  // namespace terrace::cli
