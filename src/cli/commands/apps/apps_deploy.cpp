// terrace apps deploy, rollback, scale and remove. Each writes the desired state and waits for the swarm leader.
#include <algorithm>
#include <charconv>
#include <map>
#include <set>

#include <fmt/format.h>
#include <re2/re2.h>

#include "base/json_fields.h"
#include "base/text.h"
#include "cli/commands/apps/apps_access.h"
#include "cli/commands/apps/apps_folder.h"
#include "cli/run/own_process.h"
#include "cli/views/line_diff.h"
#include "cluster/parameters.h"
#include "node/apps/deployment.h"
#include "node/apps/parameters.h"

namespace terrace::cli {

namespace {

// Runs one `terrace apps deploy`. prepare() only reads, and every check is in it.
class Deploy {
 public:
  explicit Deploy(Context& context) : context_(context), access_(context) {}

  bool prepare(const AppFolder& folder, bool changes) {
    if (const Status<node::AppProblem> checked = folder.check(); !checked.ok()) return access_.refuse(checked.error());
    if (!access_.open(changes)) return false;
    variables_ =
        node::platform_variables(cluster_name(), access_.cluster().account(), access_.cluster().values().region);
    Result<LocalApp, node::AppProblem> app = folder.read(variables_);
    if (!app.ok()) return access_.refuse(app.error());
    app_ = std::move(*app);
    print_warnings(context_, app_);
    return check_desired_state() && check_ports() && check_stored_secrets() && find_changed_secrets();
  }

  int run(const AppsWaitOptions& options) {
    const std::string text = to_text(
        node::AppVersion{app_.package.files, user_at_host(), rfc3339(context_.clock.wall()), app_.package.sources});
    const Status<std::string> put =
        context_.loop.run(access_.store().put(node::version_key(app_.name, app_.version), text));
    if (!put.ok()) return access_.fail("Sending the application", put.error());
    if (!store_secrets()) return 1;
    const std::optional<std::string> request = access_.update_desired(app_.name, [&](node::DesiredApp& desired) {
      if (!may_deploy(desired)) return false;
      desired.version = app_.version;
      desired.is_removed = false;
      return true;
    });
    if (!request) return 1;
    const std::vector<std::string>& sources = app_.package.sources;
    const std::string from = sources.size() > 1 ? ", from " + visible(joined(sources)) : "";
    return await_app(access_, app_.name, *request, options,
                     fmt::format("Deploying {}, version {}{}\n", app_.name, app_.version, from));
  }

  // Prints what differs from the running version.
  int print_differences(bool json) {
    const std::optional<RunningVersion> running = read_running_version();
    if (!running) return 1;
    const nlohmann::json next = describe_version(app_.package.composition);
    const bool has_changes = running->description != next || !changed_secrets_.empty();
    if (json) {
      nlohmann::json secrets = nlohmann::json::array();
      for (const auto& [key, exists] : changed_secrets_) secrets.push_back(key);
      const nlohmann::json result{{"name", app_.name},
                                  {"version", app_.version},
                                  {"running", running->name.empty() ? nlohmann::json() : nlohmann::json(running->name)},
                                  {"changes", has_changes},
                                  {"before", running->description},
                                  {"after", next},
                                  {"changed_secrets", secrets},
                                  {"warnings", app_.package.warnings}};
      context_.print(json_text(result) + "\n");
      return 0;
    }
    const auto label = [](const std::string& version, const std::vector<std::string>& sources) {
      return fmt::format("version {}{}{}", version, sources.empty() ? "" : ", from ", visible(joined(sources)));
    };
    const bool is_new = running->name.empty();
    context_.print(unified_diff(
        is_new ? "no version" : label(running->name, running->sources), label(app_.version, app_.package.sources),
        is_new ? "" : description_text(running->description), description_text(next), context_.terminal.color()));
    for (const auto& [key, exists] : changed_secrets_)
      context_.print(fmt::format("The secret {} would {}.\n", key, exists ? "get a new value" : "be stored"));
    context_.print(has_changes ? "Dry run: nothing was changed.\n"
                               : fmt::format("No changes: version {} of {} is the same.\n", running->name, app_.name));
    return 0;
  }

 private:
  struct RunningVersion {
    std::string name;  // empty if the application is not deployed
    nlohmann::json description;
    std::vector<std::string> sources;
  };

  const std::string& cluster_name() { return access_.cluster().values().name; }

  bool may_deploy(const node::DesiredApp& desired) {
    if (desired.repository.empty() || desired.is_removed) return true;
    return context_.refuse(fmt::format("{} comes from the repository", app_.name), "Change it there.");
  }

  // Checks that the repository does not manage this application, and that its scales fit the new version.
  bool check_desired_state() {
    const Result<std::optional<node::StoredObject>, std::string> object =
        context_.loop.run(access_.store().get(node::desired_app_key(app_.name)));
    if (!object.ok()) return access_.refuse("Reading the desired state", object.error());
    if (*object) {
      Result<node::DesiredApp, std::string> desired = node::parse_desired_app((*object)->body);
      if (desired.ok()) desired_ = std::move(*desired);
    }
    if (!may_deploy(desired_)) return false;
    node::SecretVersions secret_versions;
    for (const auto& [key, secret] : app_.package.composition.secrets) secret_versions[secret.parameter] = "";
    const Result<node::Rendering, node::AppProblem> rendering =
        render(app_.name, app_.version, app_.package.composition, desired_.scales, secret_versions);
    return rendering.ok() || context_.refuse(rendering.error().summary,
                                             fmt::format("{} First run \"terrace apps scale {} SERVICE=file\".",
                                                         rendering.error().detail, app_.name));
  }

  // Checks that no other application has a port that this one publishes on all nodes.
  bool check_ports() {
    std::optional<node::AppsReport> report = access_.report();
    if (!report) return false;
    report_ = std::move(*report);
    static const RE2 kReported(R"((\d+) -> \d+/(\w+))"), kOnAllNodes(R"((\d+):\d+/?(\w*))");
    std::map<std::string, std::string> owners;  // by PORT/PROTOCOL
    std::string number, protocol;
    for (const node::AppReport& other : report_.applications) {
      if (other.name == app_.name || other.state != "running") continue;
      for (const node::ServiceView& service : other.services) {
        for (const std::string& port : service.ports) {
          if (RE2::FullMatch(port, kReported, &number, &protocol)) owners[number + "/" + protocol] = other.name;
        }
      }
    }
    for (const auto& [name, service] : object_at(app_.package.composition.document, "services").items()) {
      for (const nlohmann::json& port : list_at(service, "ports")) {
        if (!port.is_string() || !RE2::FullMatch(port.get<std::string>(), kOnAllNodes, &number, &protocol)) continue;
        const auto owner = owners.find(number + "/" + (protocol.empty() ? "tcp" : protocol));
        if (owner != owners.end())
          return context_.refuse(fmt::format("{} can't publish port {}", name, owner->first),
                                 fmt::format("The application {} has it. Publish another port.", owner->second));
      }
    }
    return true;
  }

  // Checks that each secret is set whose value does not come with this deploy.
  bool check_stored_secrets() {
    std::set<std::string> keys;
    for (const auto& [key, secret] : app_.package.composition.secrets) {
      if (!app_.secrets.contains(secret.parameter)) keys.insert(secret.parameter);
    }
    const Result<node::SecretVersions, std::string> stored = context_.loop.run(
        node::read_secret_versions(access_.cluster().aws().client(), cluster_name(), app_.name, keys));
    if (!stored.ok()) return access_.refuse("Reading the secrets", stored.error());
    for (const std::string& key : keys) {
      if (!stored->contains(key))
        return context_.refuse(fmt::format("{} has no secret {}", app_.name, key),
                               fmt::format("Set it with \"terrace apps secret set {} {}\".", app_.name, key));
    }
    return true;
  }

  bool find_changed_secrets() {
    for (const auto& [key, value] : app_.secrets) {
      const Result<std::optional<std::string>, aws::ApiError> known = context_.loop.run(
          cluster::read_parameter(access_.cluster().aws(), node::secret_parameter(cluster_name(), app_.name, key)));
      if (!known.ok()) return access_.cluster().refuse("Reading the secret " + key, known.error());
      if (*known != value) changed_secrets_[key] = known->has_value();
    }
    return true;
  }

  // Secrets go to SSM, never to the bucket.
  bool store_secrets() {
    for (const auto& [key, exists] : changed_secrets_) {
      const Result<bool, aws::ApiError> written = context_.loop.run(cluster::write_parameter(
          access_.cluster().aws(), node::secret_parameter(cluster_name(), app_.name, key), app_.secrets.at(key),
          fmt::format("Secret of the application {}", app_.name), cluster_name(), exists));
      if (!written.ok()) return access_.cluster().refuse("Storing the secret " + key, written.error());
    }
    return true;
  }

  // Reads the version that the swarm leader reports, or else the one that was last requested.
  std::optional<RunningVersion> read_running_version() {
    std::string name = desired_.version;
    for (const node::AppReport& each : report_.applications) {
      if (each.name == app_.name && !each.version.empty()) name = each.version;
    }
    if (name.empty() || desired_.is_removed) return RunningVersion{};
    const auto fail = [&](const std::string& why) {
      access_.fail(fmt::format("Reading version {}", name), why);
      return std::nullopt;
    };
    const Result<std::optional<node::StoredObject>, std::string> object =
        context_.loop.run(access_.store().get(node::version_key(app_.name, name)));
    if (!object.ok()) return fail(object.error());
    if (!*object) return fail("it is not in the bucket any more");
    const Result<node::AppVersion, std::string> version = node::parse_app_version((*object)->body);
    if (!version.ok()) return fail(version.error());
    const Result<node::Composition, node::AppProblem> composition =
        node::read_composition(app_.name, version->files, variables_);
    if (!composition.ok()) return fail(composition.error().summary);
    return RunningVersion{name, describe_version(*composition), version->sources};
  }

  Context& context_;
  AppsAccess access_;
  node::Variables variables_;
  LocalApp app_;
  node::AppsReport report_;
  node::DesiredApp desired_;                     // before this deploy
  std::map<std::string, bool> changed_secrets_;  // whether each exists in SSM, by key
};

}  // namespace

int apps_deploy_command(Context& context, const Arguments& arguments) {
  std::string name;
  bool is_dry_run = false;
  AppsWaitOptions options;
  Flags flags("apps deploy [options] [FOLDER]",
              "Deploys the application in a folder with a compose.yaml, by default the working directory, and waits "
              "until it runs. If a new version does not run, the last good one is deployed again. A Compose file in "
              "place of the folder is read without its override file.");
  flags.text("name", &name, "NAME", "The application's name. Defaults to the folder's.");
  flags.boolean("dry-run", &is_dry_run, "Show what differs from the running version, and change nothing.");
  options.add_to(flags);
  Arguments rest;
  if (auto code = context.parse(flags, arguments, &rest)) return *code;
  if (rest.size() > 1) return context.fail("Too many folders", "Deploy one after the other.");
  Deploy deploy(context);
  if (!deploy.prepare(AppFolder(context, rest.empty() ? "." : rest[0], name), !is_dry_run)) return 1;
  return is_dry_run ? deploy.print_differences(options.json) : deploy.run(options);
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
