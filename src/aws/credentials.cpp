#include "aws/credentials.h"

#include <algorithm>
#include <charconv>
#include <set>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "aws/client.h"
#include "aws/retry.h"
#include "aws/sign_in.h"
#include "aws/slow_call_log.h"
#include "aws/timestamp.h"
#include "base/json_fields.h"
#include "base/text.h"

namespace terrace::aws {

namespace {

using Json = nlohmann::json;

// What asking one source came to.
struct Outcome {
  std::optional<Credentials> credentials;
  std::string reason;   // why there are none
  bool is_set = false;  // the source was configured, so that later ones must not take its place
};

Outcome absent(std::string reason) {
  return Outcome{std::nullopt, std::move(reason), false};
}
Outcome broken(std::string reason) {
  return Outcome{std::nullopt, std::move(reason), true};
}
Outcome found(Credentials credentials) {
  return Outcome{std::move(credentials), {}, true};
}

// {"AccessKeyId", "SecretAccessKey", "SessionToken" or "Token", "Expiration"}: what STS, processes, containers and the
// instance metadata service answer with.
Outcome credentials_of_json(const Json& json, std::string source) {
  if (!json.is_object()) return broken("the response is not JSON");
  Credentials credentials;
  credentials.access_key_id = text_at(json, "AccessKeyId");
  credentials.secret_access_key = text_at(json, "SecretAccessKey");
  credentials.session_token = text_at(json, "SessionToken");
  if (credentials.session_token.empty()) credentials.session_token = text_at(json, "Token");
  credentials.source = std::move(source);
  if (std::string expiration = text_at(json, "Expiration"); !expiration.empty()) {
    credentials.expires = parse_timestamp(expiration);
    if (!credentials.expires) return broken("Expiration in the response is not a valid time");
  }
  if (credentials.access_key_id.empty() || credentials.secret_access_key.empty()) {
    return broken("the response has no AccessKeyId and SecretAccessKey");
  }
  return found(std::move(credentials));
}

// Whether plain HTTP may carry the container's token there: this machine, or the addresses that ECS and EKS serve from.
bool is_trusted_host(std::string_view url) {
  std::string_view host = url.substr(url.find("://") + 3);
  host = host.substr(0, host.find('/'));
  if (host.starts_with('[')) {
    host = host.substr(0, host.find(']') + 1);
  } else {
    host = host.substr(0, host.find(':'));
  }
  return host == "localhost" || host.starts_with("127.") || host == "[::1]" || host == "169.254.170.2" ||
         host == "169.254.170.23" || host == "[fd00:ec2::23]";
}

constexpr Duration kRefreshAhead = std::chrono::minutes(5);
constexpr Duration kFailureKept = std::chrono::seconds(10);
constexpr std::string_view kMetadataAddress = "http://169.254.169.254";

}  // namespace

std::string CredentialsError::describe() const {
  std::string text = message;
  for (const std::string& source : tried) text += "\n  - " + source;
  return text;
}

struct CredentialChain::Impl {
  Loop& loop;
  Network& network;
  FileSystem& files;
  Random& random;
  Models& models;
  ProcessRunner& processes;
  Environment environment;
  CredentialSettings settings;
  Log& log;
  std::optional<Credentials> kept;
  std::optional<CredentialsError> failure;
  Duration failed_at{0};
  std::shared_ptr<Event> refreshing;

  const std::string* variable(std::string_view name) const { return environment_value(environment, name); }

  bool is_fresh(const Credentials& credentials, Duration ahead) const {
    return !credentials.expires || *credentials.expires - ahead > loop.clock().wall();
  }

  // Ends a fetch however it ends, by an exception and by being dropped as well: the first that waited then fetches
  // itself. It touches the event alone, since the chain may be gone by the time that a task is dropped.
  struct WakesWaiters {
    std::shared_ptr<Event> event;
    explicit WakesWaiters(std::shared_ptr<Event> waited_for) : event(std::move(waited_for)) {}
    WakesWaiters(const WakesWaiters&) = delete;
    WakesWaiters& operator=(const WakesWaiters&) = delete;
    ~WakesWaiters() { event->set(); }
  };

  Task<CredentialsResult> get() {
    while (refreshing != nullptr && !refreshing->is_set()) {
      const std::shared_ptr<Event> kept_event = refreshing;
      Event& event = *kept_event;  // GCC 12 awaits a copy of what `co_await *pointer` points to
      co_await event;
    }
    if (kept && is_fresh(*kept, kRefreshAhead)) co_return *kept;
    if (failure && loop.clock().monotonic() - failed_at < kFailureKept) co_return Failure(*failure);
    const WakesWaiters fetching{std::make_shared<Event>(loop)};
    refreshing = fetching.event;
    CredentialsResult result = co_await resolve();
    if (result.ok()) {
      kept = result.value();
      failure.reset();
      log.write(LogLevel::kDebug, "aws: credentials from " + kept->source);
    } else if (kept && is_fresh(*kept, Duration{0})) {
      // What we have still works; the next call tries again.
      result = *kept;
    } else {
      failure = result.error();
      failed_at = loop.clock().monotonic();
    }
    co_return result;
  }

  Task<CredentialsResult> resolve() {
    CredentialsError error;
    Outcome outcome = co_await first_source(error);
    if (!outcome.credentials) {
      error.message =
          "No valid credential sources found. Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or name a "
          "profile of ~/.aws/credentials in AWS_PROFILE or in the provider block. What was tried:";
      co_return Failure(std::move(error));
    }
    for (const AssumeRole& role : settings.assume_roles) {
      outcome = co_await assume_role(*outcome.credentials, role);
      if (!outcome.credentials) {
        error.message = "Cannot assume IAM Role";
        error.tried.push_back(role.role_arn + ": " + outcome.reason);
        co_return Failure(std::move(error));
      }
    }
    co_return std::move(*outcome.credentials);
  }

  // The sources in order, until one has credentials or is configured and fails.
  Task<Outcome> first_source(CredentialsError& error) {
    auto settled = [&error](const char* name, const Outcome& outcome) {
      if (!outcome.credentials) error.tried.push_back(std::string(name) + ": " + outcome.reason);
      return outcome.credentials || outcome.is_set;
    };
    Outcome outcome = from_settings();
    if (settled("provider block", outcome)) co_return outcome;
    if (settings.web_identity) {
      outcome = co_await web_identity(*settings.web_identity);
      settled("assume_role_with_web_identity", outcome);
      co_return outcome;
    }
    outcome = from_environment();
    if (settled("environment variables", outcome)) co_return outcome;
    outcome = co_await from_web_identity_environment();
    if (settled("web identity token", outcome)) co_return outcome;
    outcome = co_await from_shared_files();
    if (settled("shared files", outcome)) co_return outcome;
    outcome = co_await from_container();
    if (settled("container", outcome)) co_return outcome;
    outcome = co_await from_metadata();
    settled("instance metadata", outcome);
    co_return outcome;
  }

  Outcome from_settings() const {
    if (settings.access_key.empty() && settings.secret_key.empty()) return absent("access_key is not set");
    if (settings.access_key.empty()) return broken("secret_key is set without access_key");
    if (settings.secret_key.empty()) return broken("access_key is set without secret_key");
    return found({settings.access_key, settings.secret_key, settings.token, std::nullopt, "the provider block"});
  }

  Outcome from_environment() const {
    // A profile that the provider block names was asked for; keys in the environment must not shadow it.
    if (!settings.profile.empty()) return absent("skipped, because the provider block sets a profile");
    return keys_of_environment();
  }

  Outcome keys_of_environment() const {
    const std::string* id = variable("AWS_ACCESS_KEY_ID");
    if (id == nullptr) id = variable("AWS_ACCESS_KEY");
    const std::string* secret = variable("AWS_SECRET_ACCESS_KEY");
    if (secret == nullptr) secret = variable("AWS_SECRET_KEY");
    if (id == nullptr && secret == nullptr) return absent("AWS_ACCESS_KEY_ID is not set");
    if (id == nullptr) return broken("AWS_SECRET_ACCESS_KEY is set without AWS_ACCESS_KEY_ID");
    if (secret == nullptr) return broken("AWS_ACCESS_KEY_ID is set without AWS_SECRET_ACCESS_KEY");
    const std::string* token = variable("AWS_SESSION_TOKEN");
    if (token == nullptr) token = variable("AWS_SECURITY_TOKEN");
    return found({*id, *secret, token == nullptr ? "" : *token, std::nullopt, "environment variables"});
  }

  Task<Outcome> from_web_identity_environment() {
    if (!settings.profile.empty()) co_return absent("skipped, because the provider block sets a profile");
    const std::string* file = variable("AWS_WEB_IDENTITY_TOKEN_FILE");
    const std::string* role = variable("AWS_ROLE_ARN");
    if (file == nullptr) co_return absent("AWS_WEB_IDENTITY_TOKEN_FILE is not set");
    if (role == nullptr) co_return broken("AWS_WEB_IDENTITY_TOKEN_FILE is set without AWS_ROLE_ARN");
    WebIdentity identity;
    identity.token_file = *file;
    identity.role.role_arn = *role;
    if (const std::string* session = variable("AWS_ROLE_SESSION_NAME")) identity.role.session_name = *session;
    Outcome outcome = co_await web_identity(std::move(identity));
    co_return outcome;
  }

  // --- profiles -----------------------------------------------------------------------------------------------------

  Task<Outcome> from_shared_files() {
    auto profiles = load_profiles(settings.files, environment, files);
    if (!profiles.ok()) co_return broken(profiles.error());
    std::string name = settings.profile;
    bool is_named = !name.empty();
    for (const char* source : {"AWS_PROFILE", "AWS_DEFAULT_PROFILE"}) {
      const std::string* value = variable(source);
      if (name.empty() && value != nullptr) name = *value;
    }
    is_named = !name.empty();
    if (name.empty()) name = "default";
    if (!profiles->profiles.contains(name)) {
      std::string reason = fmt::format("there is no profile \"{}\" in the shared config and credentials files", name);
      co_return is_named ? broken(reason) : absent(reason);
    }
    std::set<std::string> visited;
    Outcome outcome = co_await from_profile(*profiles, name, visited);
    co_return outcome;
  }

  static std::string setting(const Profiles& profiles, const std::string& name, std::string_view key) {
    const std::string* value = profiles.find(name, key);
    return value == nullptr ? std::string() : *value;
  }

  Outcome static_keys(const Profiles& profiles, const std::string& name) const {
    std::string id = setting(profiles, name, "aws_access_key_id");
    std::string secret = setting(profiles, name, "aws_secret_access_key");
    if (id.empty() && secret.empty()) {
      return absent(fmt::format("profile \"{}\" has no aws_access_key_id, role_arn or credential_process", name));
    }
    if (id.empty()) return broken(fmt::format("profile \"{}\" has no aws_access_key_id", name));
    if (secret.empty()) return broken(fmt::format("profile \"{}\" has no aws_secret_access_key", name));
    return found(
        {id, secret, setting(profiles, name, "aws_session_token"), std::nullopt, fmt::format("profile \"{}\"", name)});
  }

  Task<Outcome> from_profile(const Profiles& profiles, std::string name, std::set<std::string>& visited) {
    if (!profiles.profiles.contains(name)) co_return broken(fmt::format("there is no profile \"{}\"", name));
    bool is_first_visit = visited.insert(name).second;
    if (!is_first_visit) co_return broken(fmt::format("profile \"{}\" is its own source_profile", name));
    if (!setting(profiles, name, "role_arn").empty()) {
      Outcome outcome = co_await role_of_profile(profiles, name, visited);
      co_return outcome;
    }
    Outcome keys = static_keys(profiles, name);
    if (keys.credentials || keys.is_set) co_return keys;
    if (std::string command = setting(profiles, name, "credential_process"); !command.empty()) {
      co_return from_process(command, name);
    }
    bool is_sso = !setting(profiles, name, "sso_session").empty() || !setting(profiles, name, "sso_start_url").empty();
    if (is_sso) {
      Outcome outcome = co_await from_sso(profiles, name);
      co_return outcome;
    }
    if (!setting(profiles, name, "login_session").empty()) {
      Outcome outcome = co_await from_login(profiles, name);
      co_return outcome;
    }
    co_return keys;
  }

  Task<Outcome> role_of_profile(const Profiles& profiles, std::string name, std::set<std::string>& visited) {
    AssumeRole role;
    role.role_arn = setting(profiles, name, "role_arn");
    role.session_name = setting(profiles, name, "role_session_name");
    role.external_id = setting(profiles, name, "external_id");
    if (std::string length = setting(profiles, name, "duration_seconds"); !length.empty()) {
      int seconds = 0;
      auto [end, fault] = std::from_chars(length.data(), length.data() + length.size(), seconds);
      if (fault != std::errc() || end != length.data() + length.size()) {
        co_return broken(fmt::format("duration_seconds of profile \"{}\" is not a whole number", name));
      }
      role.duration_seconds = seconds;
    }
    if (std::string file = setting(profiles, name, "web_identity_token_file"); !file.empty()) {
      WebIdentity identity{role, {}, file};
      Outcome outcome = co_await web_identity(std::move(identity));
      co_return outcome;
    }
    if (!setting(profiles, name, "mfa_serial").empty()) {
      co_return broken(
          fmt::format("profile \"{}\" requires an MFA code, which terrace does not support. Get temporary credentials "
                      "with \"aws sts assume-role\" and set them in the environment",
                      name));
    }
    Outcome base = co_await source_of_role(profiles, name, visited);
    if (!base.credentials) co_return broken(std::move(base.reason));
    Outcome outcome = co_await assume_role(*base.credentials, role);
    if (!outcome.credentials) {
      outcome.reason = fmt::format("profile \"{}\": cannot assume {}: {}", name, role.role_arn, outcome.reason);
    }
    co_return outcome;
  }

  Task<Outcome> source_of_role(const Profiles& profiles, std::string name, std::set<std::string>& visited) {
    std::string source = setting(profiles, name, "source_profile");
    std::string kind = setting(profiles, name, "credential_source");
    if (!source.empty() && !kind.empty()) {
      co_return broken(fmt::format("profile \"{}\" has both source_profile and credential_source", name));
    }
    if (source == name) co_return static_keys(profiles, name);
    if (!source.empty()) {
      Outcome outcome = co_await from_profile(profiles, source, visited);
      outcome.is_set = true;
      co_return outcome;
    }
    if (kind == "Environment") co_return keys_of_environment();
    if (kind == "EcsContainer") {
      Outcome outcome = co_await from_container();
      co_return outcome;
    }
    if (kind == "Ec2InstanceMetadata") {
      Outcome outcome = co_await from_metadata();
      co_return outcome;
    }
    co_return broken(
        fmt::format("profile \"{}\" has a role_arn but no valid source_profile or credential_source", name));
  }

  Outcome from_process(const std::string& command, const std::string& name) {
    auto output = processes.run(command);
    if (!output.ok()) return broken(fmt::format("credential_process of profile \"{}\": {}", name, output.error()));
    Json json = checked_json(*output);
    if (!json.is_object() || !json.contains("Version") || json["Version"] != Json(1)) {
      return broken(fmt::format("credential_process of profile \"{}\" did not print a JSON object of version 1", name));
    }
    return credentials_of_json(json, fmt::format("credential_process of profile \"{}\"", name));
  }

  SignInEffects sign_in() { return SignInEffects{loop, network, files, random, environment}; }

  // `again` is the command that signs in.
  static Outcome signed_in(Result<Credentials, std::string> credentials, const char* again, const std::string& name) {
    if (!credentials.ok())
      return broken(fmt::format("profile \"{}\": {}; run {} --profile {}", name, credentials.error(), again, name));
    credentials->source = fmt::format("profile \"{}\", {}", name, again);
    return found(*std::move(credentials));
  }

  Task<Outcome> from_sso(const Profiles& profiles, std::string name) {
    SsoProfile profile;
    profile.session = setting(profiles, name, "sso_session");
    profile.start_url = setting(profiles, name, "sso_start_url");
    profile.region = setting(profiles, name, "sso_region");
    profile.account_id = setting(profiles, name, "sso_account_id");
    profile.role_name = setting(profiles, name, "sso_role_name");
    if (!profile.session.empty()) {
      auto section = profiles.sso_sessions.find(profile.session);
      if (section == profiles.sso_sessions.end()) {
        co_return broken(fmt::format("profile \"{}\": there is no [sso-session {}]", name, profile.session));
      }
      if (auto value = section->second.find("sso_region"); value != section->second.end())
        profile.region = value->second;
    }
    SlowCallLog waiting(loop, log, "SSO");
    Result<Credentials, std::string> credentials = co_await sso_credentials(sign_in(), profile);
    co_return signed_in(std::move(credentials), "aws sso login", name);
  }

  Task<Outcome> from_login(const Profiles& profiles, std::string name) {
    std::string session = setting(profiles, name, "login_session");
    std::string region = setting(profiles, name, "region");
    if (region.empty()) region = settings.region;
    SlowCallLog waiting(loop, log, "Signin");
    Result<Credentials, std::string> credentials = co_await login_credentials(sign_in(), session, region);
    co_return signed_in(std::move(credentials), "aws login", name);
  }

  // --- STS ----------------------------------------------------------------------------------------------------------

  Task<Outcome> call_sts(Credentials keys, std::string operation, Json params, std::string source) {
    ClientConfig config;
    config.region = settings.region.empty() ? "us-east-1" : settings.region;
    if (!settings.sts_endpoint.empty()) config.endpoints["sts"] = settings.sts_endpoint;
    config.use_fips = settings.use_fips;
    config.use_dual_stack = settings.use_dual_stack;
    StaticCredentials provider(std::move(keys));
    Client client(loop, network, random, models, provider, config, log);
    ApiResult answer = co_await client.call("sts", operation, params);
    // AWS fetches the keys of an identity provider by itself, and may be late.
    constexpr int kRounds = 3;
    for (int round = 1; round < kRounds && !answer.ok() && answer.error().code == "InvalidIdentityToken"; ++round) {
      Loop::Sleep pause = loop.sleep(std::chrono::seconds(round));
      co_await pause;
      answer = co_await client.call("sts", operation, params);
    }
    if (!answer.ok()) co_return broken(answer.error().describe());
    if (!answer.value().contains("Credentials")) co_return broken("STS returned no credentials");
    co_return credentials_of_json(answer.value()["Credentials"], std::move(source));
  }

  std::string session_name(const std::string& given) { return given.empty() ? "terrace-" + random.uuid() : given; }

  // What both ways to assume a role take.
  Json role_params(const AssumeRole& role) {
    Json params = {{"RoleArn", role.role_arn}, {"RoleSessionName", session_name(role.session_name)}};
    if (!role.policy.empty()) params["Policy"] = role.policy;
    if (role.duration_seconds) params["DurationSeconds"] = *role.duration_seconds;
    for (const std::string& arn : role.policy_arns) params["PolicyArns"].push_back({{"arn", arn}});
    return params;
  }

  Task<Outcome> assume_role(Credentials keys, AssumeRole role) {
    Json params = role_params(role);
    if (!role.external_id.empty()) params["ExternalId"] = role.external_id;
    if (!role.source_identity.empty()) params["SourceIdentity"] = role.source_identity;
    for (const auto& [key, value] : role.tags) params["Tags"].push_back({{"Key", key}, {"Value", value}});
    if (!role.transitive_tag_keys.empty()) params["TransitiveTagKeys"] = role.transitive_tag_keys;
    std::string source = "role " + role.role_arn;
    Outcome outcome = co_await call_sts(std::move(keys), "AssumeRole", std::move(params), source);
    co_return outcome;
  }

  Task<Outcome> web_identity(WebIdentity identity) {
    std::string token = identity.token;
    if (token.empty()) {
      auto text = files.read(identity.token_file);
      if (!text.ok()) co_return broken(text.error().message);
      token = trim(*text);
    }
    Json params = role_params(identity.role);
    params["WebIdentityToken"] = token;
    Credentials nobody;
    std::string source = "web identity, role " + identity.role.role_arn;
    Outcome outcome = co_await call_sts(nobody, "AssumeRoleWithWebIdentity", std::move(params), source);
    co_return outcome;
  }

  // --- container and instance ---------------------------------------------------------------------------------------

  Task<Outcome> from_container() {
    HttpRequest request;
    if (const std::string* relative = variable("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI")) {
      request.url = "http://169.254.170.2" + *relative;
    } else if (const std::string* full = variable("AWS_CONTAINER_CREDENTIALS_FULL_URI")) {
      request.url = *full;
      bool is_safe = full->starts_with("https://") || (full->starts_with("http://") && is_trusted_host(*full));
      if (!is_safe) {
        co_return broken(
            "AWS_CONTAINER_CREDENTIALS_FULL_URI must be https, or http to this machine or a container "
            "host");
      }
    } else {
      co_return absent("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI is not set");
    }
    std::string token;
    if (const std::string* file = variable("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE")) {
      auto text = files.read(*file);
      if (!text.ok()) co_return broken(text.error().message);
      token = trim(*text);
    } else if (const std::string* value = variable("AWS_CONTAINER_AUTHORIZATION_TOKEN")) {
      token = *value;
    }
    if (token.find_first_of("\r\n") != std::string::npos) co_return broken("the container's token has a line break");
    if (!token.empty()) request.headers.emplace_back("Authorization", token);
    request.headers.emplace_back("Accept", "application/json");
    request.connect_timeout = request.timeout = std::chrono::seconds(2);
    request.use_proxy = false;
    constexpr int kAttempts = 4;
    HttpResult answer = co_await send_patiently(loop, network, random, std::move(request), kAttempts);
    if (!answer.ok()) co_return broken(answer.error().message);
    if (answer->status != 200)
      co_return broken(fmt::format("the container host responded with status {}", answer->status));
    co_return credentials_of_json(checked_json(answer->body), "the container");
  }

  // A request to the instance metadata service.
  Task<HttpResult> ask_metadata(std::string method, std::string path, Headers headers) {
    std::string base = settings.metadata_endpoint;
    const std::string* endpoint = variable("AWS_EC2_METADATA_SERVICE_ENDPOINT");
    const std::string* mode = variable("AWS_EC2_METADATA_SERVICE_ENDPOINT_MODE");
    if (base.empty() && endpoint != nullptr) base = *endpoint;
    if (base.empty() && mode != nullptr && ascii_lower(*mode) == "ipv6") base = "http://[fd00:ec2::254]";
    if (base.empty()) base = kMetadataAddress;
    while (base.ends_with('/')) base.pop_back();
    HttpRequest request;
    request.method = std::move(method);
    request.url = base + path;
    request.headers = std::move(headers);
    request.connect_timeout = request.timeout = std::chrono::seconds(1);
    request.use_proxy = false;
    HttpResult answer = co_await network.send(std::move(request));
    co_return answer;
  }

  // The body, or why there is none.
  static Result<std::string, std::string> body_of(HttpResult answer, const std::string& path) {
    if (!answer.ok()) return Failure(answer.error().message);
    if (answer->status != 200) return Failure(fmt::format("{} responded with status {}", path, answer->status));
    return std::move(answer->body);
  }

  // The service's first version knows no tokens; and where a container is one hop too far away, the answer with the
  // token never arrives. AWS's SDKs ask without one then.
  bool goes_without_token(const HttpResult& answer) const {
    const std::string* disabled = variable("AWS_EC2_METADATA_V1_DISABLED");
    if (disabled != nullptr && ascii_lower(*disabled) == "true") return false;
    if (!answer.ok()) return answer.error().maybe_received;
    return answer->status == 403 || answer->status == 404 || answer->status == 405;
  }

  bool metadata_is_off() const {
    const std::string* disabled = variable("AWS_EC2_METADATA_DISABLED");
    return settings.skip_metadata_api || (disabled != nullptr && ascii_lower(*disabled) == "true");
  }

  Task<Result<std::string, std::string>> ask_with_token(std::string path) {
    const std::string token_path = "/latest/api/token";
    Headers headers = {{"x-aws-ec2-metadata-token-ttl-seconds", "21600"}};
    HttpResult token = co_await ask_metadata("PUT", token_path, std::move(headers));
    headers.clear();
    if (token.ok() && token->status == 200 && token->body.find_first_of("\r\n") != std::string::npos)
      co_return Failure(token_path + " did not return a token");
    if (token.ok() && token->status == 200)
      headers.emplace_back("x-aws-ec2-metadata-token", token->body);
    else if (!goes_without_token(token))
      co_return body_of(std::move(token), token_path);
    HttpResult answer = co_await ask_metadata("GET", path, std::move(headers));
    co_return body_of(std::move(answer), path);
  }

  Task<Outcome> from_metadata() {
    if (metadata_is_off()) co_return absent("it is disabled");
    std::string path = "/latest/meta-data/iam/security-credentials/";
    auto role = co_await ask_with_token(path);
    if (!role.ok()) co_return absent(role.error());
    std::string name(trim(role.value().substr(0, role.value().find('\n'))));
    if (name.empty()) co_return absent("the instance has no role");
    auto answer = co_await ask_with_token(path + name);
    if (!answer.ok()) co_return absent(answer.error());
    co_return credentials_of_json(checked_json(answer.value()), "instance metadata, role " + name);
  }

  Task<std::string> region_of_metadata() {
    if (metadata_is_off()) co_return std::string();
    auto region = co_await ask_with_token("/latest/meta-data/placement/region");
    co_return region.ok() ? std::string(trim(region.value())) : std::string();
  }
};

CredentialChain::CredentialChain(Loop& loop, Network& network, FileSystem& files, Random& random, Models& models,
                                 ProcessRunner& processes, Environment environment, CredentialSettings settings,
                                 Log& log)
    : impl_(new Impl{loop,
                     network,
                     files,
                     random,
                     models,
                     processes,
                     std::move(environment),
                     std::move(settings),
                     log,
                     {},
                     {},
                     {},
                     {}}) {}
CredentialChain::~CredentialChain() = default;

Task<CredentialsResult> CredentialChain::credentials() {
  return impl_->get();
}

void CredentialChain::expired() {
  if (impl_->kept && impl_->kept->expires) impl_->kept.reset();
}

Task<std::string> CredentialChain::metadata_region() {
  return impl_->region_of_metadata();
}

}  // namespace terrace::aws
