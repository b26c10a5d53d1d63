#include "state/state.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "base/encoding.h"
#include "base/text.h"
#include "lang/quote.h"
#include "state/json_text.h"
#include "state/version.h"

namespace terrace::state {

namespace {

constexpr int64_t kStateVersion = 4;

// OpenTofu's registry has hashicorp's providers under its own name, and writes that into states.
std::string known_provider(std::string provider) {
  if (const size_t start = provider.find("provider[\""); start != std::string::npos) {
    const std::string source = provider.substr(start, provider.find(']', start) - start);
    provider.replace(start, source.size(), ascii_lower(source));
  }
  constexpr std::string_view theirs = "\"registry.opentofu.org/hashicorp/", ours = "\"registry.terraform.io/hashicorp/";
  const size_t place = provider.find(theirs);
  return place == std::string::npos ? provider : provider.replace(place, theirs.size(), ours);
}

CheckStatus parse_status(const std::string& text) {
  if (text == "pass") return CheckStatus::kPass;
  if (text == "fail") return CheckStatus::kFail;
  if (text == "error") return CheckStatus::kError;
  return CheckStatus::kUnknown;
}

// Reads the parts of a state file; the cursor remembers the first error.
class Reader {
 public:
  Reader(JsonCursor& cursor, State& state) : cursor_(cursor), state_(state) {}

  void applied_values() {
    std::string name;
    cursor_.begin_object();
    while (cursor_.next_key(name)) state_.applied_values[name] = cursor_.string();
  }

  void outputs() {
    std::string name;
    cursor_.begin_object();
    while (cursor_.next_key(name)) {
      Output output;
      std::string key;
      cursor_.begin_object();
      while (cursor_.next_key(key)) {
        if (key == "value")
          output.value = compact_json(cursor_.raw());
        else if (key == "type")
          output.type = compact_json(cursor_.raw());
        else if (key == "sensitive")
          output.sensitive = cursor_.boolean();
        else
          cursor_.skip();
      }
      if (output.value.empty() || output.type.empty())
        cursor_.fail(fmt::format("the output {} needs a value and a type", name));
      state_.outputs[name] = std::move(output);
    }
  }

  void resources() {
    cursor_.begin_array();
    while (cursor_.next_element()) resource();
  }

  void checks() {
    if (cursor_.null()) return;
    cursor_.begin_array();
    while (cursor_.next_element()) {
      CheckResult check;
      std::string key;
      cursor_.begin_object();
      while (cursor_.next_key(key)) {
        if (key == "object_kind")
          check.kind = cursor_.string();
        else if (key == "config_addr")
          check.config = cursor_.string();
        else if (key == "status")
          check.status = parse_status(cursor_.string());
        else if (key == "objects")
          check_objects(check);
        else
          cursor_.skip();
      }
      state_.checks.push_back(std::move(check));
    }
  }

  struct StoredInstance {
    InstanceKey key;
    std::string deposed;
    ObjectPtr object;
  };
  StoredInstance instance() {
    StoredInstance stored;
    auto object = std::make_shared<Object>();
    std::string_view key;
    cursor_.begin_object();
    while (cursor_.next_key(key)) {
      if (key == "index_key") {
        if (cursor_.peek() == '"')
          stored.key = cursor_.string();
        else if (!cursor_.null())
          stored.key = cursor_.integer();
      } else if (key == "status")
        object->tainted = cursor_.string() == "tainted";
      else if (key == "deposed")
        stored.deposed = cursor_.string();
      else if (key == "schema_version")
        object->schema_version = cursor_.integer();
      else if (key == "attributes")
        object->attributes = compact_json(cursor_.raw());
      else if (key == "attributes_flat")
        cursor_.fail(
            "an object is in the format of Terraform 0.11 or earlier; upgrade the state with Terraform 0.12 first");
      else if (key == "sensitive_attributes")
        object->sensitive_attributes = cursor_.skip_same("[]") ? "" : compact_json(cursor_.raw());
      else if (key == "identity")
        object->identity = compact_json(cursor_.raw());
      else if (key == "identity_schema_version")
        object->identity_schema_version = cursor_.integer();
      else if (key == "private")
        object->private_data = cursor_.null() ? "" : base64_decode(cursor_.string()).value_or("");
      else if (key == "dependencies")
        object->dependencies = dependencies();
      else if (key == "create_before_destroy")
        object->create_before_destroy = cursor_.boolean();
      else
        cursor_.skip();
    }
    if (object->attributes.empty()) cursor_.fail("an object has no attributes");
    if (object->sensitive_attributes == "[]" || object->sensitive_attributes == "null")
      object->sensitive_attributes.clear();
    if (object->identity == "null") object->identity.clear();
    stored.object = std::move(object);
    return stored;
  }

 private:
  void check_objects(CheckResult& check) {
    if (cursor_.null()) return;
    cursor_.begin_array();
    while (cursor_.next_element()) {
      CheckObject object;
      std::string key;
      cursor_.begin_object();
      while (cursor_.next_key(key)) {
        if (key == "object_addr")
          object.address = cursor_.string();
        else if (key == "status")
          object.status = parse_status(cursor_.string());
        else if (key == "failure_messages" && !cursor_.null())
          strings(object.failure_messages);
        else if (key != "failure_messages")
          cursor_.skip();
      }
      check.objects.push_back(std::move(object));
    }
  }

  void strings(std::vector<std::string>& out) {
    cursor_.begin_array();
    while (cursor_.next_element()) out.push_back(cursor_.string());
  }

  void resource() {
    ResourceAddress address;
    std::string provider;
    std::map<InstanceKey, Instance> instances;
    std::optional<InstanceKey> twice;
    std::string_view key;
    cursor_.begin_object();
    while (cursor_.next_key(key)) {
      if (key == "module")
        address.module = cursor_.string();
      else if (key == "mode")
        mode(address);
      else if (key == "type")
        address.type = cursor_.string();
      else if (key == "name")
        address.name = cursor_.string();
      else if (key == "provider")
        provider = this->provider();
      else if (key == "instances") {
        cursor_.begin_array();
        while (cursor_.next_element()) put(instance(), instances, twice);
      } else
        cursor_.skip();
    }
    if (instances.empty()) return;
    // Resources and instances are written in order, so the next one most likely comes last.
    auto& [known, resource] = *state_.resources.try_emplace(state_.resources.end(), std::move(address));
    resource.provider = std::move(provider);
    if (resource.instances.empty()) resource.instances.swap(instances);
    for (const auto& [index, more] : instances) {
      if (more.current) put({index, "", more.current}, resource.instances, twice);
      for (const auto& [deposed, object] : more.deposed) put({index, deposed, object}, resource.instances, twice);
    }
    // As after a merge by hand: one of the two objects would be forgotten.
    if (twice) cursor_.fail(fmt::format("{} appears twice", known.instance_text(*twice)));
  }

  static void put(StoredInstance stored, std::map<InstanceKey, Instance>& instances,
                  std::optional<InstanceKey>& twice) {
    Instance& instance = instances.try_emplace(instances.end(), stored.key)->second;
    ObjectPtr& place = stored.deposed.empty() ? instance.current : instance.deposed[stored.deposed];
    if (place && !twice) twice = stored.key;
    place = std::move(stored.object);
  }

  void mode(ResourceAddress& address) {
    const std::string_view text = cursor_.string_view();
    if (text != "managed" && text != "data")
      cursor_.fail(fmt::format("the mode of a resource must be \"managed\" or \"data\", not \"{}\"", text));
    address.mode = text == "data" ? Mode::kData : Mode::kManaged;
  }

  // Mostly that of the resource before.
  const std::string& provider() {
    if (cursor_.skip_same(last_provider_text_)) return last_provider_;
    const std::string_view text = cursor_.rest();
    last_provider_ = known_provider(cursor_.string());
    last_provider_text_ = text.substr(0, text.size() - cursor_.rest().size());
    return last_provider_;
  }

  Dependencies dependencies() {
    if (cursor_.null()) return nullptr;
    if (cursor_.skip_same(last_text_)) return last_dependencies_;
    const std::string_view text = cursor_.rest();
    std::vector<const std::string*> list;
    if (cursor_.peek() != '[') cursor_.fail("dependencies must be a list of strings");
    cursor_.begin_array();
    while (cursor_.next_element()) {
      if (cursor_.peek() != '"') cursor_.fail("dependencies must be a list of strings");
      list.push_back(state_.pool->intern(cursor_.string_view()));
    }
    last_text_ = text.substr(0, text.size() - cursor_.rest().size());
    last_dependencies_ = std::make_shared<std::vector<const std::string*>>(list.begin(), list.end());
    return last_dependencies_;
  }

  JsonCursor& cursor_;
  State& state_;
  std::string_view last_provider_text_;
  std::string last_provider_;
  std::string_view last_text_;
  Dependencies last_dependencies_;
};

void write_object(JsonWriter& json, const InstanceKey& key, const std::string& deposed, const Object& object) {
  json.begin_object();
  if (const int64_t* number = std::get_if<int64_t>(&key)) {
    json.key("index_key");
    json.integer(*number);
  } else if (const std::string* text = std::get_if<std::string>(&key)) {
    json.key("index_key");
    json.string(*text);
  }
  if (object.tainted) {
    json.key("status");
    json.string("tainted");
  }
  if (!deposed.empty()) {
    json.key("deposed");
    json.string(deposed);
  }
  json.key("schema_version");
  json.integer(object.schema_version);
  json.key("attributes");
  json.raw(object.attributes.empty() ? "null" : std::string_view(object.attributes));
  json.key("sensitive_attributes");
  json.raw(object.sensitive_attributes.empty() ? "[]" : std::string_view(object.sensitive_attributes));
  if (!object.identity.empty()) {
    json.key("identity_schema_version");
    json.integer(object.identity_schema_version);
    json.key("identity");
    json.raw(object.identity);
  }
  if (!object.private_data.empty()) {
    json.key("private");
    json.string(base64_encode(object.private_data));
  }
  if (object.dependencies && !object.dependencies->empty()) {
    json.key("dependencies");
    json.begin_array();
    for (const std::string* dependency : *object.dependencies) json.string(*dependency);
    json.end_array();
  }
  if (object.create_before_destroy) {
    json.key("create_before_destroy");
    json.boolean(true);
  }
  json.end_object();
}

void write_resource(JsonWriter& json, const ResourceAddress& address, const Resource& resource) {
  json.begin_object();
  if (!address.module.empty()) {
    json.key("module");
    json.string(address.module);
  }
  json.key("mode");
  json.string(address.mode == Mode::kData ? "data" : "managed");
  json.key("type");
  json.string(address.type);
  json.key("name");
  json.string(address.name);
  json.key("provider");
  json.string(resource.provider);
  json.key("instances");
  json.begin_array();
  for (const auto& [key, instance] : resource.instances) {
    if (instance.current) write_object(json, key, "", *instance.current);
    for (const auto& [deposed, object] : instance.deposed) write_object(json, key, deposed, *object);
  }
  json.end_array();
  json.end_object();
}

void write_checks(JsonWriter& json, const std::vector<CheckResult>& checks) {
  json.key("check_results");
  if (checks.empty()) return json.null();
  json.begin_array();
  for (const CheckResult& check : checks) {
    json.begin_object();
    json.key("object_kind");
    json.string(check.kind);
    json.key("config_addr");
    json.string(check.config);
    json.key("status");
    json.string(status_text(check.status));
    json.key("objects");
    if (check.objects.empty()) {
      json.null();
    } else {
      json.begin_array();
      for (const CheckObject& object : check.objects) {
        json.begin_object();
        json.key("object_addr");
        json.string(object.address);
        json.key("status");
        json.string(status_text(object.status));
        if (!object.failure_messages.empty()) {
          json.key("failure_messages");
          json.begin_array();
          for (const std::string& message : object.failure_messages) json.string(message);
          json.end_array();
        }
        json.end_object();
      }
      json.end_array();
    }
    json.end_object();
  }
  json.end_array();
}

bool same_dependencies(const Dependencies& left, const Dependencies& right) {
  size_t left_size = left ? left->size() : 0;
  size_t right_size = right ? right->size() : 0;
  if (left_size != right_size) return false;
  for (size_t i = 0; i < left_size; ++i) {
    if ((*left)[i] != (*right)[i] && *(*left)[i] != *(*right)[i]) return false;
  }
  return true;
}

bool same_object(const ObjectPtr& left, const ObjectPtr& right) {
  if (left == right) return true;
  if (!left || !right) return false;
  return left->schema_version == right->schema_version && left->attributes == right->attributes &&
         left->sensitive_attributes == right->sensitive_attributes && left->private_data == right->private_data &&
         left->identity == right->identity && left->create_before_destroy == right->create_before_destroy &&
         left->tainted == right->tainted && same_dependencies(left->dependencies, right->dependencies);
}

bool same_instance(const Instance& left, const Instance& right) {
  return same_object(left.current, right.current) &&
         std::equal(left.deposed.begin(), left.deposed.end(), right.deposed.begin(), right.deposed.end(),
                    [](const auto& a, const auto& b) { return a.first == b.first && same_object(a.second, b.second); });
}

bool same_resource(const Resource& left, const Resource& right) {
  return left.provider == right.provider &&
         std::equal(
             left.instances.begin(), left.instances.end(), right.instances.begin(), right.instances.end(),
             [](const auto& a, const auto& b) { return a.first == b.first && same_instance(a.second, b.second); });
}

}  // namespace

std::strong_ordering ResourceAddress::operator<=>(const ResourceAddress& other) const {
  if (module != other.module) return module <=> other.module;
  if (mode != other.mode) return mode <=> other.mode;
  const int order = type.compare(other.type);
  return (order != 0 ? order : name.compare(other.name)) <=> 0;
}

std::string ResourceAddress::instance_text(const InstanceKey& key) const {
  return concatenated({module, module.empty() ? "" : ".", mode_prefix(mode), type, ".", name, key_text(key)});
}

const std::string* StringPool::intern(std::string_view text) {
  const auto found = strings_.find(text);
  return &*(found != strings_.end() ? found : strings_.emplace(text).first);
}

const Instance* State::find(const ResourceAddress& address, const InstanceKey& key) const {
  auto resource = resources.find(address);
  if (resource == resources.end()) return nullptr;
  auto instance = resource->second.instances.find(key);
  return instance == resource->second.instances.end() ? nullptr : &instance->second;
}

Instance& State::at(const ResourceAddress& address, const InstanceKey& key, const std::string& provider) {
  Resource& resource = resources[address];
  resource.provider = provider;
  return resource.instances[key];
}

void State::prune(const ResourceAddress& address, const InstanceKey& key) {
  auto resource = resources.find(address);
  if (resource == resources.end()) return;
  auto instance = resource->second.instances.find(key);
  if (instance != resource->second.instances.end() && instance->second.empty())
    resource->second.instances.erase(instance);
  if (resource->second.instances.empty()) resources.erase(resource);
}

Dependencies State::dependencies(const std::vector<std::string>& addresses) {
  auto list = std::make_shared<std::vector<const std::string*>>();
  list->reserve(addresses.size());
  for (const std::string& address : addresses) list->push_back(pool->intern(address));
  return list;
}

Checked<State> parse_state(std::string_view text, const std::string& name) {
  Checked<State> result;
  State& state = result.value;
  JsonCursor cursor(text);
  Reader reader(cursor, state);
  int64_t version = -1;
  std::string key;
  cursor.begin_object();
  while (cursor.next_key(key)) {
    if (key == "version") {
      version = cursor.integer();
      if (!cursor.failed() && version != kStateVersion) break;
    } else if (key == "terraform_version")
      state.terraform_version = cursor.string();
    else if (key == "serial")
      state.serial = cursor.integer();
    else if (key == "lineage")
      state.lineage = cursor.string();
    else if (key == "outputs")
      reader.outputs();
    else if (key == "resources")
      reader.resources();
    else if (key == "check_results")
      reader.checks();
    else if (key == "terrace_values")
      reader.applied_values();
    else if (key == "terrace_history")
      state.history = cursor.string();
    else if (key == "encrypted_data") {
      result.diagnostics.error(
          "The state is encrypted",
          fmt::format("OpenTofu encrypted {}, and terrace can't decrypt it. The state was left as it is. To store it "
                      "without encryption, run \"tofu apply\" with the method \"unencrypted\", and with the present "
                      "method as its fallback.",
                      name));
      return result;
    } else
      cursor.skip();
  }
  if (!cursor.failed() && version > kStateVersion) {
    result.diagnostics.error(
        "Unsupported state file format",
        fmt::format(
            "The state {} has format version {}, and this release reads version 4. A newer program wrote it; use "
            "that one, or restore an older backup. The state was left as it is.",
            name, version));
    return result;
  }
  if (!cursor.failed() && version != kStateVersion) {
    result.diagnostics.error(
        "Unsupported state file format",
        version < 0
            ? fmt::format("{} has no format version, so it is not a state file. It was left as it is.", name)
            : fmt::format("The state {} has format version {}, which only old releases of Terraform read. Upgrade it "
                          "with Terraform 0.13 to 1.x first. The state was left as it is.",
                          name, version));
    return result;
  }
  cursor.end();
  if (cursor.failed()) {
    result.diagnostics.error(
        "Unsupported state file format",
        fmt::format("The state {} could not be read: {}. The file was left as it is; {}.backup may hold the "
                    "state before the last change.",
                    name, cursor.error(), name));
  }
  return result;
}

std::string serialize_state(const State& state) {
  JsonWriter json;
  json.begin_object();
  json.key("version");
  json.integer(kStateVersion);
  json.key("terraform_version");
  json.string(kTerraformVersion);
  json.key("serial");
  json.integer(state.serial);
  json.key("lineage");
  json.string(state.lineage);
  json.key("outputs");
  json.begin_object();
  for (const auto& [name, output] : state.outputs) {
    json.key(name);
    json.begin_object();
    json.key("value");
    json.raw(output.value);
    json.key("type");
    json.raw(output.type);
    if (output.sensitive) {
      json.key("sensitive");
      json.boolean(true);
    }
    json.end_object();
  }
  json.end_object();
  json.key("resources");
  json.begin_array();
  for (const auto& [address, resource] : state.resources) write_resource(json, address, resource);
  json.end_array();
  write_checks(json, state.checks);
  if (!state.applied_values.empty()) {
    json.key("terrace_values");
    json.begin_object();
    for (const auto& [name, value] : state.applied_values) {
      json.key(name);
      json.string(value);
    }
    json.end_object();
  }
  if (!state.history.empty()) {
    json.key("terrace_history");
    json.string(state.history);
  }
  json.end_object();
  return std::move(json.text()) + "\n";
}

std::string instance_json(const InstanceKey& key, const std::string& deposed, const Object& object) {
  JsonWriter json;
  write_object(json, key, deposed, object);
  return compact_json(json.text());
}

bool parse_instance_json(std::string_view json, State& pool_of, InstanceKey& key, std::string& deposed,
                         ObjectPtr& object) {
  JsonCursor cursor(json);
  Reader::StoredInstance stored = Reader(cursor, pool_of).instance();
  cursor.end();
  key = std::move(stored.key);
  deposed = std::move(stored.deposed);
  object = std::move(stored.object);
  return !cursor.failed();
}

const char* status_text(CheckStatus status) {
  switch (status) {
    case CheckStatus::kPass:
      return "pass";
    case CheckStatus::kFail:
      return "fail";
    case CheckStatus::kError:
      return "error";
    case CheckStatus::kUnknown:
      break;
  }
  return "unknown";
}

void CheckResult::sum_up() {
  status = CheckStatus::kPass;
  for (const CheckObject& object : objects) status = std::max(status, object.status);
}

bool same_content(const State& left, const State& right) {
  return left.outputs == right.outputs && left.checks == right.checks &&
         std::equal(
             left.resources.begin(), left.resources.end(), right.resources.begin(), right.resources.end(),
             [](const auto& a, const auto& b) { return a.first == b.first && same_resource(a.second, b.second); });
}

std::string new_deposed_key(Random& random) {
  return fmt::format("{:08x}", static_cast<uint32_t>(random.next_u64()));
}

}  // namespace terrace::state
