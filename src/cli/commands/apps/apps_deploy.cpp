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
#include "cli/commands/apps/apps_rotate.h"
#include "cli/run/cluster/operation.h"
#include "cli/views/line_diff.h"
#include "compose/stack.h"
#include "node/apps/deploy/render.h"
#include "node/apps/state/parameters.h"
#include "node/apps/tasks/public_services.h"
#include "node/apps/versions/changes.h"
#include "node/apps/versions/confinement.h"

namespace terrace::cli {

namespace {

// Runs one `terrace apps deploy`. prepare() only reads, and every check is in it.
class Deploy {
 public:
  explicit Deploy(AppsAccess& access) : context_(access.context()), access_(access) {}

  bool prepare(const AppFolder& folder, bool changes) {
    if (const Status<AppProblem> checked = folder.check(); !checked.ok()) return access_.refuse(checked.error());
    if (!access_.open(changes) || !access_.read_settings()) return false;
    variables_ = access_.variables(folder.name());
    Result<LocalApp, AppProblem> app = folder.read(variables_);
    if (!app.ok()) return access_.refuse(app.error());
    app_ = std::move(*app);
    print_warnings(context_, app_);
    return check_desired_state() && check_listing() && check_ports() && check_lost_listing() && check_hosts() &&
           check_against_running() && check_stored_secrets() && find_changed_secrets();
  }

  int run(const AppsWaitOptions& options) {
    AppVersion version{app_.package.files, "", "", app_.package.sources};
    if (!keep_running_secrets() || !store_secrets(&version.secrets)) return 1;
    const std::optional<std::string> name = access_.add_version(app_.name, app_.version, std::move(version));
    if (!name) return 1;
    const std::optional<std::string> request = access_.update_desired(app_.name, [&](DesiredApp& desired) {
      if (!may_deploy(desired)) return false;
      desired.version = *name;
      desired.looks_up = desired.migrates = true;
      desired.unlists = unlists_;
      desired.is_removed = false;
      return true;
    });
    if (!request) return 1;
    if (awaits_database_)
      context_.terminal.print_error(
          fmt::format("The deploy waits until the cluster has created the database, and stored its secret {}.\n",
                      node::kDatabaseSecret));
    const std::vector<std::string>& sources = app_.package.sources;
    const std::string from = sources.size() > 1 ? ", from " + visible(joined(sources)) : "";
    return await_app(access_, app_.name, *request, options,
                     fmt::format("Deploying {}, version {}{}\n", app_.name, *name, from));
  }

  // Prints what differs from the running version.
  int print_differences(bool json) {
    if (!running_name_.empty() && !running_)
      return access_.fail("Reading version " + running_name_, "it is missing or damaged in the bucket");
    const nlohmann::json before = running_ ? describe_version(running_->composition) : nlohmann::json();
    const nlohmann::json next = describe_version(app_.package.composition);
    const bool has_changes = before != next || !changed_secrets_.empty();
    if (json) {
      nlohmann::json secrets = nlohmann::json::array();
      for (const std::string& key : changed_secrets_) secrets.push_back(key);
      const nlohmann::json result{{"name", app_.name},
                                  {"version", app_.version},
                                  {"running", running_name_.empty() ? nlohmann::json() : nlohmann::json(running_name_)},
                                  {"changes", has_changes},
                                  {"before", before},
                                  {"after", next},
                                  {"changed_secrets", secrets},
                                  {"warnings", app_.package.warnings}};
      context_.print(json_text(result) + "\n");
      return 0;
    }
    const auto label = [](const std::string& version, const std::vector<std::string>& sources) {
      return fmt::format("version {}{}{}", version, sources.empty() ? "" : ", from ", visible(joined(sources)));
    };
    const bool is_new = running_name_.empty();
    context_.print(unified_diff(is_new ? "no version" : label(running_name_, running_->stored.version.sources),
                                label(app_.version, app_.package.sources), is_new ? "" : description_text(before),
                                description_text(next), context_.terminal.color()));
    for (const std::string& key : changed_secrets_)
      context_.print(fmt::format("The secret {} would {}.\n", key,
                                 stored_secrets_.contains(key) ? "get a new value" : "be stored"));
    context_.print(has_changes ? "Dry run: nothing was changed.\n"
                               : fmt::format("No changes: version {} of {} is the same.\n", running_name_, app_.name));
    if (running_ && !running_->stored.version.images.value_or(PinnedImages()).empty())
      context_.print("A deploy also looks up the tags of the images again.\n");
    return 0;
  }

 private:
  struct RunningVersion {
    node::StoredVersion stored;
    node::Composition composition;
  };

  const std::string& cluster_name() { return access_.cluster().values().name; }

  bool may_deploy(const DesiredApp& desired) {
    if (desired.repository.empty() || desired.is_removed) return true;
    return context_.refuse(fmt::format("{} comes from the repository", app_.name), "Change it there.");
  }

  // Checks that the repository does not manage this application, and that its scales fit the new version.
  bool check_desired_state() {
    if (!access_.read_desired(app_.name, &desired_) || !may_deploy(desired_)) return false;
    if (desired_.is_removed) return true;  // its scales are forgotten
    SecretVersions secret_versions;
    for (const auto& [key, secret] : app_.package.composition.secrets) secret_versions[secret.parameter] = "";
    const Result<node::Rendering, AppProblem> rendering =
        render(app_.name, app_.version, app_.package.composition, desired_.scales, secret_versions);
    return rendering.ok() || context_.refuse(rendering.error().summary,
                                             fmt::format("{} First run \"terrace apps scale {} SERVICE=file\".",
                                                         rendering.error().detail, app_.name));
  }

  // The swarm leader repeats this check. It alone makes it if the credentials may not read the settings.
  bool check_listing() {
    if (!access_.settings()) return true;
    const Status<AppProblem> checked =
        node::check_listed(app_.name, app_.package.composition, access_.listed(app_.name));
    return checked.ok() || access_.refuse(checked.error());
  }

  // Checks that no other application has a port that this one publishes on all nodes.
  bool check_ports() {
    std::optional<AppsReport> report = access_.report();
    if (!report) return false;
    report_ = std::move(*report);
    static const RE2 kReported(R"((\d+) -> \d+/(\w+))"), kOnAllNodes(R"((\d+):\d+/?(\w*))");
    std::map<std::string, std::string> owners;  // by PORT/PROTOCOL
    std::string number, protocol;
    for (const AppReport& other : report_.applications) {
      if (other.name == app_.name || other.state != "running") continue;
      for (const ServiceView& service : other.services) {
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

  // Only the cluster directory tells whether the list of applications was deleted on purpose.
  bool check_lost_listing() {
    const auto app = std::ranges::find(report_.applications, app_.name, &AppReport::name);
    if (app == report_.applications.end() || !app->has_lost_listing) return true;
    if (access_.settings() && !access_.settings()->applications.empty()) return true;  // it is back
    unlists_ = access_.cluster().is_known_as_unlisted(app_.name);
    return unlists_ ||
           context_.refuse(
               kListedApps.lost().message,
               fmt::format("{} would lose its role and its confinement. Run \"terrace up applications\". If "
                           "it is no longer listed, deploy it from the cluster directory.",
                           app_.name));
  }

  // The swarm leader repeats these checks.
  bool check_hosts() {
    const node::Composition& composition = app_.package.composition;
    if (!report_.time.empty() && !report_.domain && node::has_public_services(composition))
      return access_.refuse_old_agent("the label terrace.https");
    std::map<std::string, std::string> owners;
    for (const AppReport& other : report_.applications) {
      for (const std::string& host : other.hosts()) owners.emplace(host, other.name);
    }
    Status<AppProblem> checked = node::check_hosts_are_free(app_.name, composition, owners);
    if (checked.ok() && access_.settings()) checked = node::check_certificate(composition, access_.settings()->domain);
    return checked.ok() || access_.refuse(checked.error());
  }

  // Checks that each secret is set whose value does not come with this deploy. Without access to SSM, that is left to
  // the swarm leader.
  bool check_stored_secrets() {
    std::set<std::string> keys;
    for (const auto& [key, secret] : app_.package.composition.secrets) {
      if (!app_.secrets.contains(secret.parameter)) keys.insert(secret.parameter);
    }
    const Result<SecretVersions> stored = context_.loop.run(
        node::read_secret_versions(access_.cluster().aws().client(), cluster_name(), app_.name, keys));
    if (!stored.ok() && stored.error().code != Error::kDenied)
      return access_.refuse("Reading the secrets", stored.error());
    const ListedApp* listed = access_.listed(app_.name);
    if (listed != nullptr && listed->database && keys.erase(node::kDatabaseSecret) > 0)
      awaits_database_ = stored.ok() ? !stored->contains(node::kDatabaseSecret) : running_name_.empty();
    for (const std::string& key : keys) {
      if (stored.ok() && !stored->contains(key))
        return context_.refuse(fmt::format("{} has no secret {}", app_.name, key),
                               fmt::format("Set it with \"terrace apps secret set {} {}\".", app_.name, key));
    }
    return true;
  }

  // Reads the version that the swarm leader reports, or else the one that was last requested.
  bool check_against_running() {
    running_name_ = desired_.version;
    for (const AppReport& each : report_.applications) {
      if (each.name == app_.name && !each.version.empty()) running_name_ = each.version;
    }
    if (desired_.is_removed) running_name_.clear();
    std::optional<node::StoredVersion> stored;
    if (!access_.read_version(app_.name, running_name_, &stored)) return false;
    if (!stored) return true;
    Result<node::Composition, AppProblem> composition =
        node::read_composition(app_.name, stored->version.files, variables_);
    if (!composition.ok()) return true;
    running_ = RunningVersion{std::move(*stored), std::move(*composition)};
    warn_of_shared_volumes(running_->composition);
    const Status<AppProblem> checked = node::check_change(app_.name, running_->composition, app_.package.composition);
    return checked.ok() || access_.refuse(checked.error());
  }

  void warn_of_shared_volumes(const node::Composition& running) {
    const nlohmann::json& before = object_at(running.document, "volumes");
    for (const auto& [name, volume] : object_at(app_.package.composition.document, "volumes").items()) {
      const bool is_shared = compose::is_shared_volume(volume);
      if (!before.contains(name) || compose::is_shared_volume(before[name]) == is_shared) continue;
      app_.package.warnings.push_back(fmt::format("The volume {} becomes {}. Its data is not moved, and stays on {}.",
                                                  name, is_shared ? "shared" : "local",
                                                  is_shared ? "its nodes" : "the file system"));
      print_warning(context_, app_.package.warnings.back());
    }
  }

  std::string parameter_of(const std::string& key) { return node::secret_parameter(cluster_name(), app_.name, key); }

  bool find_changed_secrets() {
    const SecretVersions held = running_ ? running_->stored.version.secrets : SecretVersions();
    for (const auto& [key, value] : app_.secrets) {
      Result<std::optional<node::SecretValue>> read =
          context_.loop.run(node::read_secret(access_.cluster().aws().client(), parameter_of(key)));
      if (!read.ok() && read.error().code == Error::kDenied)
        return context_.refuse(
            "These credentials may not store the secret " + key,
            fmt::format("Its value comes from the application's files. Give it \"external: true\" instead, and have an "
                        "operator run \"terrace apps secret set {} {}\".",
                        app_.name, key));
      if (!read.ok()) return access_.refuse("Reading " + parameter_of(key), read.error());
      if (!check_unmanaged(access_, app_.name, key)) return false;
      std::optional<node::SecretValue>& stored = *read;
      if (!stored || stored->value != value || (held.contains(key) && held.at(key) != stored->version))
        changed_secrets_.insert(key);
      if (stored) stored_secrets_[key] = std::move(*stored);
    }
    return true;
  }

  // The running version follows a parameter if an older command stored it, or if the secret was external there. It must
  // keep its value when this deploy writes another, also for a rollback.
  bool keep_running_secrets() {
    if (!running_) return true;
    SecretVersions& held = running_->stored.version.secrets;
    const size_t before = held.size();
    for (const auto& [name, secret] : running_->composition.secrets) {
      const std::string& key = secret.parameter;
      if (changed_secrets_.contains(key) && stored_secrets_.contains(key))
        held.emplace(key, stored_secrets_[key].version);
    }
    if (held.size() == before) return true;
    const Status<> written =
        context_.loop.run(node::complete_version(access_.store(), app_.name, running_name_, running_->stored));
    return written.ok() || access_.refuse("Keeping the secrets of the running version", written.error());
  }

  // Secrets go to SSM, never to the bucket.
  bool store_secrets(SecretVersions* versions) {
    for (const auto& [key, value] : app_.secrets) {
      const bool exists = stored_secrets_.contains(key);
      const std::optional<std::string> version =
          exists && stored_secrets_[key].value == value
              ? stored_secrets_[key].version
              : access_.write_parameter(parameter_of(key), value, "Secret of the application " + app_.name, exists);
      if (!version) return false;
      (*versions)[key] = *version;
    }
    return true;
  }

  Context& context_;
  AppsAccess& access_;
  Variables variables_;
  LocalApp app_;
  AppsReport report_;
  DesiredApp desired_;        // before this deploy
  std::string running_name_;  // empty if the application is not deployed
  std::optional<RunningVersion> running_;
  std::map<std::string, node::SecretValue> stored_secrets_;  // the current values in SSM, by key
  std::set<std::string> changed_secrets_;
  bool awaits_database_ = false;
  bool unlists_ = false;
};

// Returns whether the report still shows that a version has failed.
bool has_failed(const AppReport& app, const std::string& version) {
  bool has_failed = app.failed == version && app.version != version;
  std::map<std::string, RunState> last;  // of each migration
  for (const Run& run : app.runs.value_or(std::vector<Run>())) {
    if (run.kind == RunKind::kMigration && run.version == version) last[run.service] = run.state;
  }
  for (const auto& [service, state] : last) has_failed = has_failed || state != RunState::kSucceeded;
  return has_failed;
}

}  // namespace

int apps_deploy_command(Context& context, const Arguments& arguments) {
  AppFolderOptions folder;
  bool is_dry_run = false;
  AppsWaitOptions options;
  Flags flags("apps deploy [options] [FOLDER]",
              "Deploys the application in a folder with a compose.yaml, by default the working directory, and waits "
              "until it runs. If a new version does not run, the last good one is deployed again. A Compose file in "
              "place of the folder is read without its override file.");
  folder.add_to(flags);
  flags.boolean("dry-run", &is_dry_run, "Show what differs from the running version, and change nothing.");
  options.add_to(flags);
  AppsAccess access(context);
  access.cluster().add_to(flags);
  Arguments rest;
  if (auto code = context.parse(flags, arguments, &rest)) return *code;
  if (rest.size() > 1) return context.fail("Too many folders", "Deploy one after the other.");
  Deploy deploy(access);
  if (!deploy.prepare(AppFolder(context, rest.empty() ? "." : rest[0], folder), !is_dry_run)) return 1;
  return is_dry_run ? deploy.print_differences(options.json) : deploy.run(options);
}

int apps_rollback_command(Context& context, const Arguments& arguments) {
  AppsWaitOptions options;
  Flags flags("apps rollback [options] NAME [VERSION]",
              "Deploys the last earlier version that has run, or the given one. To list the versions, run \"terrace "
              "apps status NAME\".");
  options.add_to(flags);
  AppsAccess access(context);
  access.cluster().add_to(flags);
  Arguments rest;
  if (auto code = context.parse(flags, arguments, &rest)) return *code;
  if (rest.empty() || rest.size() > 2)
    return context.fail("Which application?", "Usage: terrace apps rollback NAME [VERSION].");
  const std::string& app = rest[0];
  if (!access.open(true)) return 1;
  const std::optional<AppsReport> report = access.report();
  const std::optional<std::vector<AppsAccess::Version>> versions = access.versions(app);
  if (!report || !versions) return 1;
  if (versions->empty() && !access.refuse_unknown(app)) return 1;
  AppReport current;
  for (const AppReport& each : report->applications) {
    if (each.name == app) current = each;
  }
  auto desired = std::find_if(versions->begin(), versions->end(), [&](const AppsAccess::Version& each) {
    return rest.size() == 2 ? each.name.starts_with(rest[1]) : each.name == current.version;
  });
  const auto is_good = [&](const AppsAccess::Version& each) {
    return each.has_run.value_or(!has_failed(current, each.name));
  };
  // A removed application rolls back to its newest good version.
  if (rest.size() == 1)
    desired =
        std::find_if(desired == versions->end() ? versions->begin() : std::next(desired), versions->end(), is_good);
  if (desired == versions->end())
    return context.fail(rest.size() == 2 ? fmt::format("{} has no version {}", app, rest[1])
                                         : fmt::format("{} has no earlier version that has run", app),
                        fmt::format("To list the versions, run \"terrace apps status {}\".", app));
  const std::string version = desired->name;
  const std::optional<std::string> request = access.update_desired(app, [&](DesiredApp& next) {
    next.version = version;
    next.looks_up = false;
    next.migrates = !is_good(*desired);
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
  AppsAccess access(context);
  access.cluster().add_to(flags);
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
  if (!access.open(true)) return 1;
  const std::optional<AppReport> app = access.report_of(rest[0]);
  if (!app) return 1;
  for (const auto& [service, count] : changes) {
    const auto found = std::ranges::find(app->services, service, &ServiceView::name);
    if (found != app->services.end() && found->phase == ServicePhase::kIdle && count)
      return context.fail(fmt::format("{} of {} can't be scaled", service, app->name),
                          "It is a migration or has a schedule, and each of its runs is one task.");
    if (found == app->services.end())
      return context.fail(fmt::format("{} has no service {}", app->name, service),
                          fmt::format("\"terrace apps status {}\" lists them.", app->name));
  }
  const std::optional<std::string> request = access.update_desired(app->name, [&](DesiredApp& desired) {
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
              "versions are kept, and its scales are forgotten. To restore it, run \"terrace apps rollback NAME\".");
  flags.boolean("auto-approve", &is_approved, "Don't ask for confirmation.");
  options.add_to(flags);
  AppsAccess access(context);
  access.cluster().add_to(flags);
  Arguments rest;
  if (auto code = context.parse(flags, arguments, &rest)) return *code;
  if (rest.size() != 1) return context.fail("Which application?", "For example: terrace apps remove registry");
  if (!access.open(true)) return 1;
  const std::optional<AppReport> app = access.report_of(rest[0], true);
  if (!app) return 1;
  const cluster::Question question{
      "Removal", fmt::format("Do you really want to remove {}?", app->name),
      fmt::format("Tasks to stop: {}. Volumes stay on the nodes.{}", app->running(),
                  app->who == "repository"
                      ? " It comes from the repository, which deploys it again when its folder changes there."
                      : "")};
  if (!is_approved && !context.check(confirm(context, question))) return 1;
  const std::optional<std::string> request = access.update_desired(app->name, [](DesiredApp& desired) {
    desired.is_removed = true;
    return true;
  });
  return request ? await_app(access, app->name, *request, options) : 1;
}

}  // namespace terrace::cli
