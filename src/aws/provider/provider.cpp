#include "aws/provider/provider.h"

#include <algorithm>

#include <fmt/format.h>

#include <re2/re2.h>
#include "aws/policy.h"
#include "aws/provider/advice.h"
#include "aws/provider/create.h"
#include "aws/provider/former_arguments.h"
#include "aws/provider/identities.h"
#include "aws/provider/provider_plan.h"
#include "aws/provider/reported_plan.h"
#include "aws/provider/settle.h"
#include "aws/provider/table.h"
#include "aws/provider/tags.h"
#include "aws/provider/values.h"
#include "base/duration.h"
#include "base/encoding.h"
#include "base/json_fields.h"
#include "base/text.h"

namespace terrace::aws {

namespace {

using lang::Type;
using lang::Value;

// A resource type or data source. Its table is read when it is first needed.
template <typename Kind>
class Info {
 public:
  explicit Info(const Kind& kind) : type(&kind) {}

  const std::vector<Row>& rows() const {
    if (rows_) return *rows_;
    Result<std::vector<Row>, std::string> rows = parse_rows(type->table);
    if (!rows) {
      std::fputs(fmt::format("the table of {} is wrong: {}\n", type->name, rows.error()).c_str(), stderr);
      std::abort();
    }
    return rows_.emplace(*std::move(rows));
  }

  const Kind* type;

 private:
  mutable std::optional<std::vector<Row>> rows_;
};
using TypeInfo = Info<ResourceType>;
using DataInfo = Info<DataSource>;

schema::TypeSchema schema_of(const TypeInfo& info) {
  const ResourceType& type = *info.type;
  schema::TypeSchema described(type.schema_version, block_of(info.rows()));
  described.block.former = former_arguments(type.name);
  described.empty_is_null = type.empty_is_null;
  described.reported = [&info](const Value& config, const Value& before, const Value& after) {
    return reported_plan(*info.type, info.rows(), config, before, after);
  };
  for (const Row& row : info.rows()) {
    if (row.left_out && type.empty_is_null)
      described.left_out.emplace_back(row.name,
                                      from_json(*row.left_out, described.block.find_attribute(row.name)->type));
  }
  return described;
}

struct Tables {
  std::vector<Row> provider = provider_rows();
  std::map<std::string, TypeInfo, std::less<>> types;
  std::map<std::string, DataInfo, std::less<>> data;
  schema::ProviderSchema schema;

  Tables() {
    schema.provider = block_of(provider);
    schema.provider.former = former_arguments("provider");
    for (const ResourceType& type : resource_types()) {
      const TypeInfo& info = types.emplace(type.name, type).first->second;
      schema.resources.add_later(type.name, [&info] { return schema_of(info); });
    }
    for (const DataSource& source : data_sources()) {
      const DataInfo& info = data.emplace(source.name, source).first->second;
      schema.data_sources.add_later(source.name, [&info] { return schema::TypeSchema(0, block_of(info.rows())); });
    }
  }
};

const Tables& tables() {
  static const Tables kTables;
  return kTables;
}

// Fills in the values that hashicorp/aws stores for unset arguments and blocks.
void fill_left_out(const std::vector<Row>& rows, Json& object) {
  for (const Row& row : rows) {
    Json& value = object[row.name];
    if (row.left_out && value.is_null()) value = *row.left_out;
    if (row.is_block && row.nesting != schema::Nesting::kSingle && value.is_null()) value = Json::array();
    if (!row.is_block || !value.is_array()) continue;
    for (Json& each : value) {
      if (each.is_object()) fill_left_out(row.rows, each);
    }
  }
}

// Returns true for an object that hashicorp/aws stored before version 6.
bool lacks_region(const ResourceType& type, const Json& object) {
  return type.regional && object.is_object() && text_at(object, "region").empty();
}

// An object has the defaults of the arguments that its provider did not have yet.
void fill_defaults(const std::vector<Row>& rows, Json& object) {
  for (const Row& row : rows) {
    if (row.default_value && object[row.name].is_null()) object[row.name] = *row.default_value;
  }
}

Json with_defaults(const std::vector<Row>& rows) {
  Json state = Json::object();
  for (const Row& row : rows)
    state[row.name] = row.is_block && row.nesting != schema::Nesting::kSingle ? Json::array() : Json(nullptr);
  return state;
}

class AwsProvider final : public schema::Provider {
 public:
  AwsProvider(ProviderPool& pool, std::string working_directory, bool shares_public_zones)
      : pool_(pool), working_directory_(std::move(working_directory)), shares_public_zones_(shares_public_zones) {}

  const schema::ProviderSchema& schema() const override { return tables().schema; }

  Diagnostics validate_provider(const Value& config) override {
    Diagnostics diagnostics;
    Json json = to_json(config);
    if (!json["allowed_account_ids"].is_null() && !json["forbidden_account_ids"].is_null()) {
      diagnostics.error("Conflicting configuration arguments",
                        "\"allowed_account_ids\": conflicts with forbidden_account_ids");
    }
    diagnostics.append(broken_rules(tables().provider, {}, config));
    auto reject = [&](const char* argument, const char* value, const char* why) {
      if (json[argument] == Json(value))
        diagnostics.error(fmt::format("Unsupported argument value: {} = \"{}\"", argument, value), why);
    };
    const char* tag_policies =
        "Only the external provider checks tag policies. To install it, run \"terrace init\". Or remove the "
        "argument: AWS still enforces the policies.";
    reject("tag_policy_compliance", "error", tag_policies);
    reject("tag_policy_compliance", "warning", tag_policies);
    reject("retry_mode", "adaptive",
           "The built-in provider supports only the retry mode \"standard\". Remove the argument, or run "
           "\"terrace init\" to install the external provider.");
    for (const char* block : {"assume_role", "assume_role_with_web_identity"}) {
      for (const Json& role : json.value(block, Json::array())) {
        if (!role.is_object() || !role["duration"].is_string()) continue;
        std::string text = role["duration"].get<std::string>();
        if (Result<Duration, std::string> length = parse_duration(text); !length)
          diagnostics.error("Invalid duration", fmt::format("{}.duration: {} \"{}\". Use a duration such as \"1h\".",
                                                            block, length.error(), text));
      }
    }
    return diagnostics;
  }

  Diagnostics validate_resource(std::string_view type, const Value& config) override {
    auto found = tables().types.find(type);
    return found == tables().types.end() ? Diagnostics()
                                         : broken_rules(found->second.rows(), found->second.type->checks, config);
  }

  Diagnostics validate_data(std::string_view type, const Value& config) override {
    auto found = tables().data.find(type);
    return found == tables().data.end() ? Diagnostics()
                                        : broken_rules(found->second.rows(), found->second.type->checks, config);
  }

  Task<Diagnostics> configure(Value config) override {
    Diagnostics diagnostics;
    if (!config.is_wholly_known()) {
      diagnostics.error(
          "Provider configuration is not known yet",
          "An argument of the provider \"aws\" is not known until apply, so its resources cannot be planned. First "
          "apply the resources that the argument depends on, with -target or in a separate stack.");
      co_return diagnostics;
    }
    Json json = to_json(config);
    Checked<std::shared_ptr<Backend>> opened = co_await pool_.open(std::move(json));
    backend_ = opened.value;
    if (backend_) backend_->working_directory = working_directory_;
    if (backend_) backend_->shares_public_zones = shares_public_zones_;
    if (backend_) backend_->is_interrupted = pool_.is_interrupted;
    co_return opened.diagnostics;
  }

  // Accepts newer schema versions too: attributes are matched by name, and missing ones are read from AWS.
  Checked<Value> upgrade_state(std::string_view type, int64_t, const std::string& raw_json) override {
    Checked<Value> result;
    const schema::TypeSchema& schema = tables().schema.resources.at(type);
    Json json = checked_json(raw_json);
    if (!json.is_object()) {
      result.diagnostics.error("Unreadable stored object",
                               fmt::format("The stored attributes of {} are not a JSON object.", type));
      return result;
    }
    upgrade_attributes(type, json);
    if (lacks_region(*tables().types.find(type)->second.type, json))
      fill_defaults(tables().types.find(type)->second.rows(), json);
    result.value = from_json(json, schema.implied_type);
    return result;
  }

  Task<schema::ReadResponse> read_resource(schema::ReadRequest request) override {
    schema::ReadResponse response;
    Json current = to_json(request.current);
    Context context = make_context(request.type, current);
    if (lacks_region(context.type, current)) fill_defaults(context.rows, current);
    context.state = std::move(current);
    if (request.is_written) context.is_written = request.is_written;
    bool ok = co_await read_object(context);
    response.diagnostics = std::move(context.diagnostics);
    response.new_state = ok ? stored(context) : request.current;
    response.private_data = request.private_data;
    co_return response;
  }

  Task<schema::PlanResponse> plan_resource(schema::PlanRequest request) override {
    schema::PlanResponse response;
    response.private_data = request.private_data;
    const TypeInfo& info = tables().types.find(request.type)->second;
    const ResourceType& type = *info.type;
    PlannedObject planned_object =
        plan_object(type, info.rows(), tables().schema.resources.at(request.type).block, backend_.get(), request);
    response.planned = std::move(planned_object.value);
    response.requires_replace = std::move(planned_object.replaces);
    if (request.prior.is_null()) response.diagnostics = broken_rules({}, type.checks_of_new, request.config);
    const bool is_change =
        !request.prior.is_null() && !response.planned.is_null() && !response.planned.identical(request.prior);
    if (type.replaces == nullptr || !is_change) co_return response;
    Json planned = to_json(response.planned);
    Context context = make_context(request.type, planned);
    context.prior = to_json(request.prior);
    context.planned = std::move(planned);
    std::vector<std::string> replace;
    co_await type.replaces(context, replace);
    for (const std::string& name : replace) response.requires_replace.push_back({lang::PathStep::attribute(name)});
    response.diagnostics = std::move(context.diagnostics);
    co_return response;
  }

  Task<schema::ApplyResponse> apply_resource(schema::ApplyRequest request) override {
    ApplyOnce once = [this](schema::ApplyRequest change, Attempts& attempts) {
      return apply_once(std::move(change), attempts);
    };
    return apply_settled(*this, backend_->loop(), std::move(request), std::move(once));
  }

  Task<schema::ApplyResponse> apply_once(schema::ApplyRequest request, Attempts& attempts) {
    schema::ApplyResponse response;
    Json prior = to_json(request.prior);
    Json planned = to_json(request.planned);
    Context context = make_context(request.type, planned.is_null() ? prior : planned);
    context.prior = prior;
    context.planned = planned;
    context.config = to_json(request.config);
    if (prior.is_object() && planned.is_object()) {
      forget_unset(context.rows, context.config, context.prior);
      forget_unset(context.rows, context.config, context.planned);
      context.first_prior = to_json(attempts.first_prior);
      if (context.first_prior.is_object()) forget_unset(context.rows, context.config, context.first_prior);
    }
    context.token = request.intent_token;
    context.report = request.report;
    const ResourceType& type = context.type;
    bool ok = false;
    if (planned.is_null()) {
      context.state = prior;
      backend_->young().forget(type.name, context.text("id"));
      ok = co_await type.remove(context);
      if (!ok && context.is_denied) ok = co_await is_gone(context);
      if (ok) marked_.erase({context.type.name, context.text("id")});
      if (ok) context.state = nullptr;
    } else if (prior.is_null()) {
      ok = co_await create_object(context, read_object);
    } else {
      ok = co_await update(context);
    }
    response.is_resumable = context.is_resumable;
    response.diagnostics = std::move(context.diagnostics);
    attempts.in_doubt = take_doubts(response.diagnostics);
    if (!ok && context.state.is_object() && context.state["id"].is_null()) context.state = nullptr;
    if (!ok && !response.diagnostics.has_errors())
      response.diagnostics.error("Operation failed", fmt::format("{} did not succeed and gave no reason.", type.title));
    response.new_state = stored(context);
    response.private_data = request.private_data;
    co_return response;
  }

  Task<schema::ImportResponse> import_resource(std::string type, std::string id) override {
    schema::ImportResponse response;
    auto found = tables().types.find(type);
    if (found == tables().types.end()) {
      response.diagnostics.error("Unknown resource type", fmt::format("terrace has no resource type \"{}\".", type));
      co_return response;
    }
    Json start = with_defaults(found->second.rows());
    start["id"] = id;
    static const RE2 kWithRegion("(.+)@([a-z]{2,4}(?:-[a-z]+)+-[0-9]+)");
    if (std::string own, region; found->second.type->regional && RE2::FullMatch(id, kWithRegion, &own, &region)) {
      start["id"] = own;
      start["region"] = region;
    }
    Context context = make_context(type, start);
    if (found->second.type->regional) start["region"] = context.region;
    context.state = std::move(start);
    bool ok = true;
    if (found->second.type->import != nullptr) ok = co_await found->second.type->import(context);
    response.diagnostics = std::move(context.diagnostics);
    if (ok) response.objects.push_back({type, from_json(context.state, implied_type(type)), ""});
    co_return response;
  }

  Task<schema::ImportResponse> import_identity(std::string type, Value identity) override {
    Checked<std::string> id = import_id_of(type, resource_type(type).regional, identity, backend_->account_id);
    schema::ImportResponse response;
    response.diagnostics = std::move(id.diagnostics);
    if (response.diagnostics.has_errors()) co_return response;
    Task<schema::ImportResponse> importing = import_resource(type, id.value);
    co_return co_await importing;
  }

  Task<schema::DataResponse> read_data(schema::DataRequest request) override {
    schema::DataResponse response;
    const DataInfo& info = tables().data.find(request.type)->second;
    Json config = to_json(amended(info.rows(), request.config, request.config));
    static const ResourceType kNoType(kNoData);
    Context context{*backend_, kNoType, info.rows(), region_of(config), config, nullptr, nullptr, nullptr, "", 0, {}};
    context.state = with_defaults(info.rows());
    for (const auto& [name, value] : config.items()) context.state[name] = value;
    if (info.type->regional && context.state.contains("region") && context.state["region"].is_null())
      context.state["region"] = context.region;
    bool ok = co_await info.type->read(context);
    response.diagnostics = std::move(context.diagnostics);
    const Type& type = tables().schema.data_sources.at(request.type).implied_type;
    response.state = ok ? from_json(context.state, type) : Value::null(type);
    co_return response;
  }

  bool needs_intent(std::string_view) const override { return true; }

  Task<Diagnostics> remove_marks() override {
    Diagnostics diagnostics;
    TaskGroup group(backend_->loop());
    for (auto& [object, state] : std::exchange(marked_, {})) group.add(remove_mark(object.first, state, diagnostics));
    Task<void> joined = group.join();
    co_await joined;
    co_return diagnostics;
  }

  Task<schema::ReadResponse> recover_create(schema::RecoverRequest request) override {
    schema::ReadResponse response;
    Json planned = to_json(request.planned.without_marks_deep());
    Context context = make_context(request.type, planned);
    context.planned = planned;
    context.config = planned;
    context.token = request.intent_token;
    context.intent_time_s = request.intent_time_s;
    bool ok = co_await recover_object(context, read_object);
    take_doubts(context.diagnostics);  // the read has just resolved them
    response.diagnostics = std::move(context.diagnostics);
    bool found = ok && context.state.is_object() && !context.state["id"].is_null();
    response.new_state = found ? stored(context) : Value::null(implied_type(request.type));
    co_return response;
  }

 private:
  static const Type& implied_type(const std::string& type) { return tables().schema.resources.at(type).implied_type; }

  std::string region_of(const Json& attributes) const {
    if (std::string region = text_at(attributes, "region"); !region.empty()) return region;
    return backend_ ? backend_->region() : std::string();
  }

  Context make_context(const std::string& name, const Json& attributes) {
    const TypeInfo& info = tables().types.find(name)->second;
    return Context{*backend_, *info.type, info.rows(), region_of(attributes), nullptr, nullptr, nullptr, nullptr,
                   "",        0,          {}};
  }

  // --- operations

  // Removes the intent tag, as an ordinary update of the object's tags.
  Task<void> remove_mark(std::string type, Json marked, Diagnostics& diagnostics) {
    Context context = make_context(type, marked);
    context.prior = marked;
    marked["tags_all"].erase(kIntentTag);
    context.planned = marked;
    context.state = std::move(marked);
    if (context.type.tags == TagStyle::kEc2)
      co_await update_ec2_tags(context);
    else
      co_await context.type.update(context);
    take_doubts(context.diagnostics);
    for (Diagnostic& each : context.diagnostics.items()) each.severity = Severity::kWarning;
    diagnostics.append(std::move(context.diagnostics));
  }

  // Returns the value to store in the state.
  Value stored(Context& context) {
    const Type& type = implied_type(context.type.name);
    if (!context.state.is_object()) return Value::null(type);
    if (context.type.tags != TagStyle::kNone) {
      if (context.state["tags_all"].contains(kIntentTag))
        marked_.insert_or_assign({context.type.name, context.text("id")}, context.state);
      split_tags(context.backend, context);
    }
    if (context.type.empty_is_null) fill_left_out(context.rows, context.state);
    return schema::referenced(tables().schema.resources.at(context.type.name), from_json(context.state, type));
  }

  // An object that is gone has no tags, so a tag condition denies its deletion. Clears the error if that is the cause.
  static Task<bool> is_gone(Context& context) {
    Context probe = context;
    probe.state = context.prior;
    const bool is_read = co_await context.type.read(probe);
    if (!is_read || !probe.state.is_null()) co_return false;
    context.diagnostics = {};
    co_return true;
  }

  static Task<bool> read_object(Context& context) {
    Json before = context.state;
    bool ok = co_await context.type.read(context);
    // AWS reformats policies. Keep the stored text while it is equivalent.
    for (const Row& row : context.rows) {
      if (!ok || !row.policy || !context.state.is_object() || !context.state[row.name].is_string()) continue;
      const Json known = before.is_object() ? before.value(row.name, Json()) : Json();
      if (known.is_string() && same_policy(known.get<std::string>(), context.state[row.name].get<std::string>()))
        context.state[row.name] = known;
    }
    if (ok && context.state.is_object()) fill_prefixes(context.rows, context.state);
    // States of older providers have no region, which means the provider's region.
    if (ok && lacks_region(context.type, context.state)) context.state["region"] = context.region;
    co_return ok;
  }

  Task<bool> update(Context& context) {
    context.state = context.planned;
    for (const auto& [name, value] : context.prior.items()) {
      if (context.state[name].is_null() && !value.is_null() && is_computed(context.type.name, name))
        context.state[name] = value;
    }
    bool ok = true;
    if (context.type.update != nullptr) ok = co_await context.type.update(context);
    if (ok && context.type.tags == TagStyle::kEc2 && context.changed("tags_all"))
      ok = co_await update_ec2_tags(context);
    if (!ok) {
      // The next plan's refresh finds any partial changes.
      if (!context.is_resumable) context.state = context.prior;
      co_return false;
    }
    Json done = context.state;
    bool read = co_await read_object(context);
    if (!read || context.state.is_null()) context.state = std::move(done);
    co_return read;
  }

  static bool is_computed(const std::string& type, const std::string& name) {
    const schema::Attribute* attribute = tables().schema.resources.at(type).block.find_attribute(name);
    return attribute != nullptr && attribute->computed;
  }

  ProviderPool& pool_;
  std::string working_directory_;
  bool shares_public_zones_;
  std::shared_ptr<Backend> backend_;
  std::map<std::pair<std::string, std::string>, Json> marked_;  // by type and ID: objects that carry an intent tag
};

std::vector<std::string> strings_of(const Json& list) {
  std::vector<std::string> strings;
  if (!list.is_array()) return strings;
  for (const Json& each : list) {
    if (each.is_string()) strings.push_back(each.get<std::string>());
  }
  return strings;
}

std::optional<bool> flag_of(const Json& config, const char* name) {
  auto found = config.find(name);
  return found == config.end() || !found->is_boolean() ? std::nullopt : std::optional<bool>(found->get<bool>());
}

// Reads an assume_role or assume_role_with_web_identity block.
AssumeRole role_of(const Json& block) {
  AssumeRole role;
  role.role_arn = text_at(block, "role_arn");
  role.session_name = text_at(block, "session_name");
  role.external_id = text_at(block, "external_id");
  role.policy = text_at(block, "policy");
  role.policy_arns = strings_of(block.value("policy_arns", Json()));
  role.source_identity = text_at(block, "source_identity");
  role.transitive_tag_keys = strings_of(block.value("transitive_tag_keys", Json()));
  if (const Json tags = block.value("tags", Json()); tags.is_object()) {
    for (const auto& [key, value] : tags.items()) role.tags[key] = value.is_string() ? value.get<std::string>() : "";
  }
  Result<Duration, std::string> length = parse_duration(text_at(block, "duration"));
  if (length) role.duration_seconds = static_cast<int>(length->count() / 1'000'000'000);
  return role;
}

// The "endpoints" block has several names for some services.
std::string service_of_endpoint(const std::string& name) {
  static const std::map<std::string, std::string> kOthers = {{"cloudwatchlog", "logs"},
                                                             {"cloudwatchlogs", "logs"},
                                                             {"cloudwatchevents", "events"},
                                                             {"eventbridge", "events"},
                                                             {"elasticloadbalancing", "elb"},
                                                             {"elasticloadbalancingv2", "elbv2"},
                                                             {"s3api", "s3"}};
  auto found = kOthers.find(name);
  return found == kOthers.end() ? name : found->second;
}

SessionSettings session_settings(const Json& config) {
  SessionSettings settings;
  auto text = [&](const char* name) {
    return config.contains(name) && config[name].is_string() ? config[name].get<std::string>() : std::string();
  };
  settings.config.region = text("region");
  settings.config.profile = text("profile");
  settings.config.files.config_files = strings_of(config.value("shared_config_files", Json()));
  settings.config.files.credentials_files = strings_of(config.value("shared_credentials_files", Json()));
  settings.config.user_agent = strings_of(list_at(config, "user_agent"));
  settings.config.use_fips = flag_of(config, "use_fips_endpoint");
  settings.config.use_dual_stack = flag_of(config, "use_dualstack_endpoint");
  settings.config.s3_use_path_style = flag_of(config, "s3_use_path_style");
  if (config.contains("max_retries") && config["max_retries"].is_number())
    settings.config.max_retries = config["max_retries"].get<int>();
  settings.config.s3_use_global_endpoint =
      config.value("s3_us_east_1_regional_endpoint", Json()).is_null()
          ? std::nullopt
          : std::optional<bool>(text("s3_us_east_1_regional_endpoint") == "legacy");
  if (config.contains("token_bucket_rate_limiter_capacity") && config["token_bucket_rate_limiter_capacity"].is_number())
    settings.config.retry_tokens = config["token_bucket_rate_limiter_capacity"].get<int>();
  for (const Json& block : config.value("endpoints", Json::array())) {
    for (const auto& [name, url] : block.items()) {
      if (url.is_string() && !url.get_ref<const std::string&>().empty())
        settings.config.endpoints[service_of_endpoint(name)] = url.get<std::string>();
    }
  }
  settings.connections.ca_bundle = text("custom_ca_bundle");
  settings.connections.insecure = flag_of(config, "insecure").value_or(false);
  settings.connections.http_proxy = text("http_proxy");
  settings.connections.https_proxy = text("https_proxy");
  settings.connections.no_proxy = text("no_proxy");
  settings.access_key = text("access_key");
  settings.secret_key = text("secret_key");
  settings.token = text("token");
  settings.sts_region = text("sts_region");
  settings.metadata_endpoint = text("ec2_metadata_service_endpoint");
  if (settings.metadata_endpoint.empty() && text("ec2_metadata_service_endpoint_mode") == "IPv6")
    settings.metadata_endpoint = "http://[fd00:ec2::254]";
  settings.skip_metadata_api = text("skip_metadata_api_check") == "true";
  for (const Json& block : config.value("assume_role", Json::array())) {
    AssumeRole role = role_of(block);
    if (!role.role_arn.empty()) settings.assume_roles.push_back(std::move(role));
  }
  for (const Json& block : config.value("assume_role_with_web_identity", Json::array())) {
    settings.web_identity =
        WebIdentity{role_of(block), text_at(block, "web_identity_token"), text_at(block, "web_identity_token_file")};
  }
  return settings;
}

void take_tags(const Json& config, Backend& backend) {
  for (const Json& block : config.value("default_tags", Json::array())) {
    if (!block["tags"].is_object()) continue;
    for (const auto& [name, value] : block["tags"].items()) {
      backend.default_tags[name] = value.is_string() ? value.get<std::string>() : "";
    }
  }
  for (const Json& block : config.value("ignore_tags", Json::array())) {
    for (const std::string& name : strings_of(block.value("keys", Json()))) backend.ignored_tags.insert(name);
    for (const std::string& prefix : strings_of(block.value("key_prefixes", Json()))) {
      backend.ignored_tag_prefixes.push_back(prefix);
    }
  }
}

void check_account(const Json& config, const std::string& account, Diagnostics& diagnostics) {
  std::vector<std::string> allowed = strings_of(config.value("allowed_account_ids", Json()));
  std::vector<std::string> forbidden = strings_of(config.value("forbidden_account_ids", Json()));
  bool is_allowed = allowed.empty() || std::find(allowed.begin(), allowed.end(), account) != allowed.end();
  bool is_forbidden = std::find(forbidden.begin(), forbidden.end(), account) != forbidden.end();
  if (is_allowed && !is_forbidden) return;
  diagnostics.error(
      "AWS account ID not allowed",
      fmt::format("The credentials belong to the account {}, but {}. Nothing was changed. Use credentials of the right "
                  "account, or change {} in the provider block or cluster.tfvars.",
                  account,
                  is_forbidden ? "forbidden_account_ids names it" : "allowed_account_ids has only " + joined(allowed),
                  is_forbidden ? "forbidden_account_ids" : "allowed_account_ids"));
}

}  // namespace

std::string Backend::generated_name(const std::string& prefix, const std::string& token) {
  std::string digits;
  for (char c : token) {
    if (c != '-' && digits.size() < 26) digits += c;
  }
  return prefix + digits;
}

Task<Checked<std::shared_ptr<Backend>>> ProviderPool::open(Json config) {
  Json way = config;
  for (const char* apart : {"default_tags", "ignore_tags", "allowed_account_ids", "forbidden_account_ids"})
    way.erase(apart);
  for (auto argument = way.begin(); argument != way.end();)  // omitted and null are equivalent
    argument =
        argument->is_null() || (argument->is_structured() && argument->empty()) ? way.erase(argument) : ++argument;
  std::string key = json_text(way);
  std::shared_ptr<Entry>& slot = entries_[key];
  if (!slot) {
    slot = std::make_shared<Entry>(effects_.loop);
    effects_.loop.spawn(connect(std::move(way), slot));
  }
  std::shared_ptr<Entry> entry = slot;
  co_await entry->done;
  Checked<std::shared_ptr<Backend>> result;
  result.diagnostics = entry->result.diagnostics;
  if (result.diagnostics.has_errors()) co_return result;
  check_account(config, entry->result.value->account_id, result.diagnostics);
  if (result.diagnostics.has_errors()) co_return result;
  result.value = std::make_shared<Backend>(entry->result.value, effects_.random, effects_.files);
  take_tags(config, *result.value);
  result.value->longest_capacity_wait = longest_capacity_wait;
  co_return result;
}

Task<void> ProviderPool::connect(Json config, std::shared_ptr<Entry> entry) {
  SessionSettings settings = session_settings(config);
  if (requests_in_flight_ != nullptr) settings.config.requests_in_flight = *requests_in_flight_;
  std::string sts_region = settings.sts_region;
  Result<std::unique_ptr<Session>, std::string> session =
      co_await Session::open(effects_, std::move(settings), environment_);
  Diagnostics& diagnostics = entry->result.diagnostics;
  if (!session) {
    diagnostics.error("Invalid provider configuration", session.error());
  } else if ((*session)->region().empty()) {
    diagnostics.error("Invalid AWS Region",
                      "No region is set. Set the argument \"region\" of the provider block, AWS_REGION, or the region "
                      "of the profile.");
  } else if (!flag_of(config, "skip_region_validation").value_or(false) &&
             !(*session)->client().partitions().known_region((*session)->region())) {
    diagnostics.error(
        "Invalid AWS Region",
        fmt::format(
            "The region {} is unknown.{} If it is new, set skip_region_validation = true in the provider block.",
            (*session)->region(), region_suggestion((*session)->region())));
  } else {
    auto connection = std::make_shared<Connection>(std::move(session).value(), young_);
    bool skip = flag_of(config, "skip_credentials_validation").value_or(false) &&
                flag_of(config, "skip_requesting_account_id").value_or(false);
    if (!skip) {
      Json nothing = Json::object();
      CallOptions options;
      options.region = sts_region;
      ApiResult identity = co_await connection->session->client().call("sts", "GetCallerIdentity", nothing, options);
      if (identity) {
        connection->caller_identity = *identity;
        connection->account_id = identity->value("Account", std::string());
      } else {
        diagnostics.error(identity.error().kind == ApiError::Kind::kCredentials
                              ? "No valid credential sources found"
                              : "Retrieving AWS account details: validating provider credentials",
                          with_advice(identity.error()));
      }
    }
    if (!diagnostics.has_errors()) entry->result.value = std::move(connection);
  }
  entry->done.set();
}

std::unique_ptr<schema::Provider> make_aws_provider(ProviderPool& pool, std::string working_directory,
                                                    bool shares_public_zones) {
  return std::make_unique<AwsProvider>(pool, std::move(working_directory), shares_public_zones);
}

}  // namespace terrace::aws
