#include "cluster/apps/project/buildx.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <ranges>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <re2/re2.h>

#include "base/descriptor.h"
#include "base/encoding.h"
#include "base/json_fields.h"
#include "base/temporary_folder.h"
#include "base/text.h"
#include "cluster/apps/project/folder.h"
#include "cluster/apps/project/project_files.h"
#include "compose/builds.h"
#include "compose/interpolation.h"

namespace terrace::cluster {

namespace {

namespace fs = std::filesystem;
using Json = nlohmann::json;

constexpr Duration kLookUpTimeout = std::chrono::seconds(30);
constexpr size_t kKeptOutputBytes = 16U << 10U;

// Docker has no codes for these. The lines of a Dockerfile's own commands begin with # or a time.
struct KnownFailure {
  const char* pattern;
  const char* advice;
};
constexpr std::array<KnownFailure, 6> kKnownFailures = {{
    {R"((?m)^(docker: )?(unknown (command|flag|shorthand flag)|'buildx' is not a docker command))",
     "This Docker has no buildx. Install it, for example with the package docker-buildx-plugin."},
    {R"((?m)^(ERROR: )?[^#\d].*(Cannot connect to the Docker daemon|failed to connect to the docker API))",
     "Docker does not answer. Start it."},
    {R"((?m)^[^#\d].*permission denied while trying to connect)",
     "You may not use Docker's socket. Add your user to the group docker."},
    {R"(exec format error)",
     "This Docker can't run programs of the workers' architecture. Install the emulation: \"docker run --privileged "
     "--rm tonistiigi/binfmt --install all\"."},
    {R"((?i)multi(-platform build is|ple platforms feature is currently) not supported)",
     "This builder makes images for one platform only. Run \"docker buildx create --use\"."},
    {R"((?m)^ERROR.*push.*(denied|401 Unauthorized|403 Forbidden|404 Not Found|name unknown))",
     "The application's repository has refused the image. Check that it exists, with \"terrace up applications\", and "
     "that your credentials may push to it."},
}};

std::string advice_for(const std::string& output) {
  for (const KnownFailure& each : kKnownFailures) {
    if (RE2::PartialMatch(output, RE2(each.pattern, RE2::Latin1))) return each.advice;
  }
  return "The output above has the cause. Correct it, and deploy again.";
}

// A Dockerfile's commands may write colours, which the reporter would show as escaped text.
std::string plain_text(const std::string& output) {
  static const RE2 kColour(R"(\x1b\[[\d;]*[mK]|\r)");
  std::string text = to_utf8(output);
  RE2::GlobalReplace(&text, kColour, "");
  return text;
}

// Without its registry, a cache's name would be sent to Docker Hub.
bool is_local_cache(const Json& source) {
  return source.get<std::string>().find_first_of("/=") == std::string::npos;
}

// Returns a build's secret in bake's own form, a line of CSV. In Compose's form, bake ignores its target.
std::string secret_option(const Host& host, const Json& entry, const Bake& bake, Command& command) {
  const auto field = [](std::string text) {
    RE2::GlobalReplace(&text, "\"", "\"\"");
    return "\"" + text + "\"";
  };
  const std::string key = text_at(entry, "source"), id = field("id=" + entry.value("target", key));
  const compose::SecretSource& secret = bake.builds.secrets.at(key);
  if (!secret.file.empty()) return id + "," + field("src=" + absolute_path(secret.file, bake.folder, home_of(host)));
  if (!secret.value) return id + "," + field("env=" + bake.builds.secret_variables.at(key));
  const std::string variable = fmt::format("TERRACE_BUILD_SECRET_{}", command.environment.size());
  command.environment.emplace_back(variable, *secret.value);
  return id + ",env=" + variable;
}

// Makes each path of this machine absolute. A list has commas between its items.
void resolve_paths(const std::string& folder, const std::string& home, Json& definition) {
  const auto resolve = [&](Json& list, std::initializer_list<std::string_view> prefixes) {
    if (!list.is_string() || list == "") return;
    std::vector<std::string> items = split(list.get<std::string>(), ',');
    for (std::string& item : items) {
      for (const std::string_view prefix : prefixes) {
        if (item.starts_with(prefix))
          item = std::string(prefix) + absolute_path(item.substr(prefix.size()), folder, home);
      }
    }
    list = joined(items, ",");
  };
  const auto resolve_context = [&](Json& context) {
    resolve(context, {"oci-layout://"});
    if (context.is_string() && compose::is_local_context(context.get<std::string>()))
      context = absolute_path(context.get<std::string>(), folder, home);
  };
  for (auto& [key, value] : definition.items()) {
    if (key == "context") resolve_context(value);
    if (!value.is_structured()) continue;
    for (Json& each : value) {
      if (key == "additional_contexts") resolve_context(each);
      if (key == "ssh") resolve(each, {""});
      if (key.starts_with("cache_") && json_text(each).find("type=local") != std::string::npos)
        resolve(each, {"src=", "dest="});
    }
  }
}

// Returns a Compose file that has only the builds. Adds the values of their secrets to the command's environment.
Json bake_file(const Host& host, const Bake& bake, Command& command) {
  Json file{{"name", bake.app}};
  for (const auto& [name, build] : bake.builds.services) {
    if (build.problem) continue;
    Json definition = build.definition;
    for (const char* key : {"tags", "provenance", "sbom", "secrets"}) definition.erase(key);
    resolve_paths(bake.folder, home_of(host), definition);
    for (const Json& each : list_at(build.definition, "secrets"))
      definition["x-bake"]["secret"].push_back(secret_option(host, each, bake, command));
    definition["platforms"] = bake.platforms;
    Json caches = list_at(definition, "cache_from");
    std::erase_if(caches.get_ref<Json::array_t&>(), is_local_cache);
    if (const auto target = bake.targets.find(name); target != bake.targets.end()) {
      definition["tags"].push_back(target->second.tag);
      definition["cache_to"].push_back("type=inline");
      if (!target->second.cache.empty()) caches.push_back(target->second.cache);
    }
    definition["cache_from"] = std::move(caches);
    file["services"][name]["build"] = std::move(definition);
  }
  compose::escape_dollars(file);
  return file;
}

// Returns the options that grant what the builds ask for, as Compose does.
std::set<std::string> grants_for(const compose::Builds& builds) {
  std::set<std::string> options;
  for (const auto& [name, build] : builds.services) {
    const Json& definition = build.definition;
    if (text_at(definition, "network") == "host") options.insert("--allow=network.host");
    if (flag_at(definition, "privileged")) options.insert("--allow=security.insecure");
    if (!object_at(definition, "ssh").empty()) options.insert("--allow=ssh");
    for (const Json& each : list_at(definition, "entitlements")) options.insert("--allow=" + each.get<std::string>());
  }
  return options;
}

// Returns the folder of the operator's Docker settings, which need not exist.
fs::path own_settings(const Host& host, const std::string& otherwise) {
  std::error_code error;
  if (host.has_variable("DOCKER_CONFIG")) return fs::absolute(host.environment.at("DOCKER_CONFIG"), error);
  return fs::path(host.has_variable("HOME") ? host.environment.at("HOME") : otherwise) / ".docker";
}

// Fills `folder` with links to the operator's Docker settings. Its config.json also has the registry's password, and is
// a link into this process's memory. So no file has the password, even after a crash.
Result<Descriptor> link_settings(const Host& host, const fs::path& own, const fs::path& folder,
                                 const RegistryLogin& login) {
  const Result<std::string, FileError> text = host.files.read(own / "config.json");
  if (!text.ok() && !text.error().not_found())
    return refuse("Docker's settings can't be read", text.error().message + ".");
  Json config = text.ok() ? checked_json(*text) : Json();
  if (!config.is_object()) config = Json::object();  // as Docker does
  for (const char* part : {"auths", "credHelpers"}) config[part] = object_at(config, part);
  config["auths"][login.registry] = {{"auth", base64_encode(login.credentials)}};
  config["credHelpers"][login.registry] = "";  // overrides credsStore
  Descriptor memory = memory_file(json_text(config));
  std::error_code error, none;
  const fs::path link = "/proc" / fs::read_symlink("/proc/self", error) / "fd" / std::to_string(memory.get());
  if (!error) fs::create_directory(folder, error);
  if (!error) fs::create_symlink(link, folder / "config.json", error);
  for (fs::directory_iterator each(own, none); !error && !none && each != fs::directory_iterator();
       each.increment(none)) {
    if (each->path().filename() != "config.json")
      fs::create_symlink(each->path(), folder / each->path().filename(), error);
  }
  if (!error && !memory.valid()) error = std::make_error_code(std::errc::not_enough_memory);
  if (error) return refuse("The build can't be prepared", fmt::format("{}: {}.", folder.string(), error.message()));
  return memory;
}

struct Settings {
  TemporaryFolder folder;
  Descriptor config;
  std::vector<std::pair<std::string, std::string>> variables;  // with which Docker uses them
};

Result<Settings> settings_with(const Host& host, const RegistryLogin& login) {
  Result<TemporaryFolder, std::string> folder = TemporaryFolder::create();
  if (!folder.ok())
    return refuse("The build can't be prepared", folder.error() + ". Set TMPDIR to a folder that has room.");
  const std::string links = join_path(folder->path(), "docker");
  const fs::path own = own_settings(host, folder->path());
  Descriptor config = TRY(link_settings(host, own, links, login));
  Settings settings{std::move(*folder), std::move(config), {{"DOCKER_CONFIG", links}}};
  if (!host.has_variable("BUILDX_CONFIG")) settings.variables.emplace_back("BUILDX_CONFIG", own / "buildx");
  return settings;
}

Result<std::map<std::string, std::string>> digests_in(const Json& metadata, const Bake& bake) {
  static const RE2 kDigest("sha256:[0-9a-f]{64}");
  std::map<std::string, std::string> digests;
  for (const auto& [name, target] : bake.targets) {
    digests[name] = text_at(object_at(metadata, name.c_str()), "containerimage.digest");
    if (!RE2::FullMatch(digests[name], kDigest))
      return refuse(fmt::format("docker buildx has reported no digest for {}", name),
                    "Nothing was deployed. Update buildx, and deploy again.");
  }
  return digests;
}

}  // namespace

Result<Buildx::Outcome> Buildx::run(Command command, bool shows_output) const {
  Outcome outcome;
  std::string line;
  const auto take = [&](std::string_view text) {
    outcome.output += text;
    if (outcome.output.size() > 2 * kKeptOutputBytes) outcome.output.erase(0, outcome.output.size() - kKeptOutputBytes);
    if (!shows_output) return;
    line += text;
    const size_t end = line.size() > kKeptOutputBytes ? line.size() : line.rfind('\n') + 1;
    host_.reporter.note(plain_text(line.substr(0, end)));
    line.erase(0, end);
  };
  const Result<ExitStatus, std::string> ended = TRY(host_.until_signal(processes_.execute(std::move(command), take)));
  host_.reporter.note(plain_text(line));
  outcome.has_run = ended.ok();
  outcome.failure = !ended.ok() ? ended.error() : ended->success() ? "" : ended->text();
  return outcome;
}

Result<Buildx::Presence> Buildx::look_up(const std::string& image, const std::optional<RegistryLogin>& login) const {
  static const RE2 kMissing(R"((?m)^ERROR: \S+: not found\s*$|404 Not Found|(manifest|name) unknown)");
  static const RE2 kDenied(R"(pull access denied|insufficient_scope|401 Unauthorized|403 Forbidden|no basic auth)");
  Command command{{"docker", "buildx", "imagetools", "inspect", "--raw", image}, "", {}};
  command.timeout = kLookUpTimeout;
  std::optional<Settings> settings;
  if (login) command.environment = settings.emplace(TRY(settings_with(host_, *login))).variables;
  const Outcome outcome = TRY(run(std::move(command), false));
  if (outcome.failure.empty()) return Presence::kPresent;
  if (RE2::PartialMatch(outcome.output, kMissing)) return Presence::kMissing;
  return RE2::PartialMatch(outcome.output, kDenied) ? Presence::kDenied : Presence::kUnknown;
}

Result<std::map<std::string, std::string>> Buildx::bake(const Bake& bake) const {
  const Settings settings = TRY(settings_with(host_, bake.login));
  const std::string metadata = join_path(settings.folder.path(), "metadata.json");
  // Attestations have the time of the build, and would give unchanged source a new digest. Like Compose, the build
  // may read the files that it names outside of its folder. bake reads .env in its working directory, which has none.
  Command command{
      {"docker", "buildx", "bake", "--file=-", "--push", "--progress=plain", "--metadata-file=" + metadata, "--"},
      settings.folder.path(),
      {{"BUILDX_NO_DEFAULT_ATTESTATIONS", "1"}, {"BUILDX_BAKE_ENTITLEMENTS_FS", "0"}}};
  command.environment.insert(command.environment.end(), settings.variables.begin(), settings.variables.end());
  const std::set<std::string> grants = grants_for(bake.builds);
  // A buildx without that option asks for no grant.
  if (!grants.empty() &&
      TRY(run({{"docker", "buildx", "bake", "--help"}, "", {}}, false)).output.find("--allow") != std::string::npos)
    command.arguments.insert(std::prev(command.arguments.end()), grants.begin(), grants.end());
  command.input = json_text(bake_file(host_, bake, command));
  Command untag{{"docker", "image", "rm"}, "", {}};
  untag.timeout = kLookUpTimeout;
  for (const auto& [name, target] : bake.targets) {
    command.arguments.push_back(name);
    untag.arguments.push_back(target.tag);
  }
  const Outcome outcome = TRY(run(std::move(command), true));
  TRY(run(std::move(untag), false));  // some builders also load their images into Docker, where they would pile up
  const std::string subject = fmt::format("The build of {} failed", fmt::join(std::views::keys(bake.targets), ", "));
  if (!outcome.has_run)
    return refuse(subject, outcome.failure + ". Nothing was deployed. Install Docker, with buildx.");
  if (!outcome.failure.empty()) return refuse(subject, "Nothing was deployed. " + advice_for(outcome.output));
  const Result<std::string, FileError> written = host_.files.read(metadata);
  return digests_in(written.ok() ? checked_json(*written) : Json(), bake);
}

}  // namespace terrace::cluster
