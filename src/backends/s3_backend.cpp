#include "backends/s3_backend.h"

#include <set>

#include <fmt/format.h>

#include "aws/objects.h"
#include "aws/provider/advice.h"
#include "aws/provider/table.h"
#include "aws/provider/values.h"
#include "backends/s3_state_store.h"
#include "base/encoding.h"

namespace terrace::backends {

namespace {

using Json = nlohmann::json;

// As Terraform 1.11 has them. Those that the provider block knows by the same name mean the same there.
constexpr const char* kArguments = R"(
  access_key string o
  acl string o
  allowed_account_ids set(string) o
  assume_role object({duration=optional(string),external_id=optional(string),policy=optional(string),policy_arns=optional(set(string)),role_arn=string,session_name=optional(string),source_identity=optional(string),tags=optional(map(string)),transitive_tag_keys=optional(set(string))}) o
  assume_role_with_web_identity object({duration=optional(string),policy=optional(string),policy_arns=optional(set(string)),role_arn=optional(string),session_name=optional(string),web_identity_token=optional(string),web_identity_token_file=optional(string)}) o
  bucket string o
  custom_ca_bundle string o
  dynamodb_endpoint string o
  dynamodb_table string o
  ec2_metadata_service_endpoint string o
  ec2_metadata_service_endpoint_mode string o
  encrypt bool o
  endpoint string o
  endpoints object({dynamodb=optional(string),iam=optional(string),s3=optional(string),sso=optional(string),sts=optional(string)}) o
  forbidden_account_ids set(string) o
  force_path_style bool o
  http_proxy string o
  https_proxy string o
  iam_endpoint string o
  insecure bool o
  key string o
  kms_key_id string o
  max_retries number o
  no_proxy string o
  profile string o
  region string o
  retry_mode string o
  secret_key string o
  shared_config_files set(string) o
  shared_credentials_file string o
  shared_credentials_files set(string) o
  skip_credentials_validation bool o
  skip_metadata_api_check bool o
  skip_region_validation bool o
  skip_requesting_account_id bool o
  skip_s3_checksum bool o
  sse_customer_key string o
  sts_endpoint string o
  sts_region string o
  token string o
  use_dualstack_endpoint bool o
  use_fips_endpoint bool o
  use_lockfile bool o
  use_path_style bool o
  workspace_key_prefix string o
)";

std::string text_in(const Json& settings, const char* name) {
  return settings[name].is_string() ? settings[name].get<std::string>() : std::string();
}

bool flag_in(const Json& settings, const char* name) {
  return settings[name].is_boolean() && settings[name].get<bool>();
}

constexpr const char* kUsualPrefix = "env:/";

// Of the keys of all workspaces but the default one, with the slash after it. An empty text is a prefix, too: none.
std::string prefix_of(const Json& settings) {
  if (!settings["workspace_key_prefix"].is_string()) return kUsualPrefix;
  const std::string prefix = text_in(settings, "workspace_key_prefix");
  return prefix.empty() ? prefix : prefix + "/";
}

// The provider block that leads to the same place.
Json provider_config(const Json& settings) {
  Json config = Json::object();
  for (const char* same : {"access_key",
                           "allowed_account_ids",
                           "custom_ca_bundle",
                           "ec2_metadata_service_endpoint",
                           "ec2_metadata_service_endpoint_mode",
                           "forbidden_account_ids",
                           "http_proxy",
                           "https_proxy",
                           "insecure",
                           "max_retries",
                           "no_proxy",
                           "profile",
                           "region",
                           "secret_key",
                           "shared_config_files",
                           "shared_credentials_files",
                           "skip_region_validation",
                           "sts_region",
                           "token",
                           "use_dualstack_endpoint",
                           "use_fips_endpoint"}) {
    if (!settings[same].is_null()) config[same] = settings[same];
  }
  if (settings["shared_credentials_file"].is_string())
    config["shared_credentials_files"] = Json::array({settings["shared_credentials_file"]});
  if (flag_in(settings, "use_path_style") || flag_in(settings, "force_path_style")) config["s3_use_path_style"] = true;
  if (flag_in(settings, "skip_metadata_api_check")) config["skip_metadata_api_check"] = "true";
  for (const char* block : {"assume_role", "assume_role_with_web_identity"}) {
    if (settings[block].is_object()) config[block] = Json::array({settings[block]});
  }
  Json endpoints = settings["endpoints"].is_object() ? settings["endpoints"] : Json::object();
  for (const auto& [service, argument] : {std::pair("s3", "endpoint"),
                                          {"dynamodb", "dynamodb_endpoint"},
                                          {"iam", "iam_endpoint"},
                                          {"sts", "sts_endpoint"}}) {
    if (settings[argument].is_string() && (!endpoints.contains(service) || endpoints[service].is_null()))
      endpoints[service] = settings[argument];
  }
  if (!endpoints.empty()) config["endpoints"] = Json::array({std::move(endpoints)});
  // Nothing is asked of STS unless the account matters.
  if (!config.contains("allowed_account_ids") && !config.contains("forbidden_account_ids"))
    config["skip_credentials_validation"] = config["skip_requesting_account_id"] = true;
  return config;
}

// The key of a workspace's state in older releases, which did not resolve "." and "..".
std::string untidy_key_of(const Json& settings, const std::string& workspace) {
  if (workspace == state::kDefaultWorkspace) return text_in(settings, "key");
  return prefix_of(settings) + workspace + "/" + text_in(settings, "key");
}

// The key of a workspace's state, as Terraform computes it.
std::string key_of(const Json& settings, const std::string& workspace) {
  const std::string key = untidy_key_of(settings, workspace);
  return workspace == state::kDefaultWorkspace ? key : clean_path(key);
}

// Stands for the workspace's name in a key.
constexpr const char* kAnyWorkspace = "\x01";

// Lists the workspaces that have a state or a journal at a key of this pattern.
Task<Result<std::set<std::string>, aws::ApiError>> list_workspaces(S3Place place, std::string pattern) {
  std::set<std::string> names;
  const std::size_t at = pattern.find(kAnyWorkspace);
  if (at == std::string::npos) co_return names;
  const std::string prefix = pattern.substr(0, at), ending = pattern.substr(at + 1);
  const Result<std::vector<std::string>, aws::ApiError> keys =
      co_await aws::list_objects(*place.aws, place.bucket, prefix);
  if (!keys) co_return Failure{keys.error()};
  for (const std::string& listed : *keys) {
    const std::size_t journal = listed.rfind(ending + ".journal/");
    const std::string each = journal == std::string::npos ? listed : listed.substr(0, journal + ending.size());
    if (!each.starts_with(prefix) || !each.ends_with(ending) || each.size() <= prefix.size() + ending.size()) continue;
    std::string name = each.substr(prefix.size(), each.size() - prefix.size() - ending.size());
    if (name.find('/') == std::string::npos) names.insert(std::move(name));
  }
  co_return names;
}

Diagnostics listing_error(const S3Place& place, const aws::ApiError& error) {
  Diagnostics diagnostics;
  diagnostics.error("Failed to list the workspaces", fmt::format("s3://{}: {}", place.bucket, aws::with_advice(error)));
  return diagnostics;
}

// Returns the workspaces that an older release has begun at an untidy key. They stay there, with their locks and
// journals. `is_known` becomes false if the credentials may not list them.
Task<Checked<std::set<std::string>>> untidy_workspaces(S3Place place, Json settings, bool& is_known) {
  Checked<std::set<std::string>> found;
  const std::string pattern = untidy_key_of(settings, kAnyWorkspace);
  if (pattern == key_of(settings, kAnyWorkspace)) co_return found;
  Result<std::set<std::string>, aws::ApiError> names = co_await list_workspaces(place, pattern);
  if (names) found.value = *std::move(names);
  is_known = names.ok();
  // Credentials for the default workspace need no list.
  if (!names && names.error().code != "AccessDenied") found.diagnostics = listing_error(place, names.error());
  for (const std::string& name : found.value) {
    found.diagnostics.warning(
        "Terraform does not find the state of the workspace " + name,
        fmt::format("terrace uses s3://{0}/{1}, and Terraform s3://{0}/{2}. To share the state, move it to Terraform's "
                    "key. If that key has a state too, compare the two first.",
                    place.bucket, untidy_key_of(settings, name), key_of(settings, name)));
  }
  co_return found;
}

class S3Backend final : public state::Backend {
 public:
  // `place` is that of the default workspace.
  S3Backend(Loop& loop, Random& random, state::Identity identity, std::string lock_id, S3Place place, Json settings,
            std::optional<std::set<std::string>> untidy)
      : loop_(loop),
        random_(random),
        identity_(std::move(identity)),
        lock_id_(std::move(lock_id)),
        place_(std::move(place)),
        settings_(std::move(settings)),
        untidy_(std::move(untidy)) {}

  std::unique_ptr<state::StateStore> store(const std::string& workspace) override {
    S3Place place = place_;
    const std::string untidy_key = untidy_key_of(settings_, workspace);
    place.key = untidy_ && untidy_->contains(workspace) ? untidy_key : key_of(settings_, workspace);
    if (!untidy_ && untidy_key != place.key) place.former_key = untidy_key;
    if (workspace != state::kDefaultWorkspace && prefix_of(settings_).empty())
      place.former_key = kUsualPrefix + untidy_key;
    return std::make_unique<S3StateStore>(loop_, random_, identity_, lock_id_, std::move(place));
  }

  Task<Checked<std::vector<std::string>>> workspaces() override {
    Checked<std::vector<std::string>> found;
    std::set<std::string> names = untidy_.value_or(std::set<std::string>());
    names.insert(state::kDefaultWorkspace);
    std::vector<std::string> patterns = {key_of(settings_, kAnyWorkspace)};
    // Older releases kept them there even without a prefix.
    if (prefix_of(settings_).empty()) patterns.push_back(kUsualPrefix + untidy_key_of(settings_, kAnyWorkspace));
    for (const std::string& pattern : patterns) {
      Result<std::set<std::string>, aws::ApiError> listed = co_await list_workspaces(place_, pattern);
      if (listed)
        names.merge(*listed);
      else
        found.diagnostics = listing_error(place_, listed.error());
    }
    found.value.assign(names.begin(), names.end());
    co_return found;
  }

  Task<Diagnostics> remove(std::string workspace) override {
    std::unique_ptr<state::StateStore> store = this->store(workspace);
    Diagnostics diagnostics = co_await static_cast<S3StateStore&>(*store).erase();
    co_return diagnostics;
  }

 private:
  Loop& loop_;
  Random& random_;
  state::Identity identity_;
  std::string lock_id_;
  S3Place place_;
  Json settings_;
  std::optional<std::set<std::string>> untidy_;  // nullopt if they could not be listed
};

class S3BackendType final : public state::BackendType {
 public:
  S3BackendType(aws::ProviderPool& pool, Loop& loop, Random& random, state::Identity identity)
      : pool_(pool),
        loop_(loop),
        random_(random),
        identity_(std::move(identity)),
        lock_id_(random.uuid()),
        arguments_(aws::block_of(aws::parse_rows(kArguments).value())) {}

  const schema::Block& arguments() const override { return arguments_; }
  std::vector<std::string> required() const override { return {"bucket", "key"}; }
  std::string state_name(const lang::Value& settings, const std::string& workspace) const override {
    const Json json = aws::to_json(settings);
    return "s3://" + text_in(json, "bucket") + "/" + key_of(json, workspace);
  }

  Task<Checked<std::unique_ptr<state::Backend>>> open(lang::Value given, FileSystem&, std::string) override {
    Checked<std::unique_ptr<state::Backend>> result;
    const Json settings = aws::to_json(given);
    S3Place place;
    place.bucket = text_in(settings, "bucket");
    place.key = text_in(settings, "key");
    place.has_lock_file = flag_in(settings, "use_lockfile");
    place.lock_table = text_in(settings, "dynamodb_table");
    result.diagnostics = choose_encryption(settings, place);
    for (const char* name : {"key", "workspace_key_prefix"}) {
      const std::string text = text_in(settings, name);
      if (text.starts_with("/") || text.ends_with("/"))
        result.diagnostics.error("Invalid backend argument",
                                 fmt::format("{} = \"{}\": it must not begin or end with \"/\".", name, text));
    }
    if (result.diagnostics.has_errors()) co_return result;
    Json config = provider_config(settings);
    Checked<std::shared_ptr<aws::Backend>> opened = co_await pool_.open(std::move(config));
    result.diagnostics.append(std::move(opened.diagnostics));
    if (result.diagnostics.has_errors()) co_return result;
    place.aws = std::move(opened.value);
    bool is_known = true;
    Checked<std::set<std::string>> untidy = co_await untidy_workspaces(place, settings, is_known);
    result.diagnostics.append(std::move(untidy.diagnostics));
    if (result.diagnostics.has_errors()) co_return result;
    result.value = std::make_unique<S3Backend>(loop_, random_, identity_, lock_id_, std::move(place), settings,
                                               is_known ? std::optional(untidy.value) : std::nullopt);
    co_return result;
  }

 private:
  static Diagnostics choose_encryption(const Json& settings, S3Place& place) {
    Diagnostics diagnostics;
    const std::string kms_key = text_in(settings, "kms_key_id");
    std::string own_key = text_in(settings, "sse_customer_key"), source = "sse_customer_key";
    const aws::Environment environment = aws::process_environment();
    const std::string* exported = aws::environment_value(environment, "AWS_SSE_CUSTOMER_KEY");
    if (own_key.empty() && exported != nullptr) {
      own_key = *exported;
      source = "the environment variable AWS_SSE_CUSTOMER_KEY";
    }
    if (const std::string acl = text_in(settings, "acl"); !acl.empty()) place.writing["ACL"] = acl;
    if (!own_key.empty()) {
      const std::optional<std::string> bytes = base64_decode(own_key);
      if (!kms_key.empty())
        diagnostics.error("Invalid backend argument", "Set either kms_key_id or " + source + ", not both.");
      else if (!bytes || bytes->size() != 32)
        diagnostics.error("Invalid backend argument", source + " must be a key of 256 bits in base64.");
      if (diagnostics.has_errors()) return diagnostics;
      const Json key = Json::object({{"SSECustomerAlgorithm", "AES256"},
                                     {"SSECustomerKey", own_key},
                                     {"SSECustomerKeyMD5", base64_encode(md5(*bytes))}});
      place.reading.update(key);
      place.writing.update(key);
    } else if (!kms_key.empty()) {
      place.writing["ServerSideEncryption"] = "aws:kms";
      place.writing["SSEKMSKeyId"] = kms_key;
    } else if (flag_in(settings, "encrypt")) {
      place.writing["ServerSideEncryption"] = "AES256";
    }
    return diagnostics;
  }

  aws::ProviderPool& pool_;
  Loop& loop_;
  Random& random_;
  state::Identity identity_;
  std::string lock_id_;
  schema::Block arguments_;
};

}  // namespace

std::unique_ptr<state::BackendType> make_s3_backend(aws::ProviderPool& pool, Loop& loop, Random& random,
                                                    state::Identity identity) {
  return std::make_unique<S3BackendType>(pool, loop, random, std::move(identity));
}

}  // namespace terrace::backends
