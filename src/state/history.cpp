#include "state/history.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/encoding.h"
#include "base/json_fields.h"
#include "base/text.h"

namespace terrace::state {

namespace {

constexpr std::size_t kVersionsKept = 200;
constexpr std::size_t kDigestDigits = 12;

// Returns the attributes of each managed object by its address and ID: "aws_vpc.this (vpc-0123)".
std::map<std::string, nlohmann::json> managed_objects(const State& state) {
  std::map<std::string, nlohmann::json> objects;
  for (const auto& [address, resource] : state.resources) {
    if (address.mode != Mode::kManaged) continue;
    for (const auto& [key, instance] : resource.instances) {
      const auto add = [&objects, name = address.instance_text(key)](const ObjectPtr& object) {
        if (!object) return;
        nlohmann::json attributes = checked_json(object->attributes);
        const std::string id = text_at(attributes, "id");
        objects[id.empty() ? name : fmt::format("{} ({})", name, id)] = std::move(attributes);
      };
      add(instance.current);
      for (const auto& [deposed, object] : instance.deposed) add(object);
    }
  }
  return objects;
}

nlohmann::json output_values(const State& state) {
  nlohmann::json values = nlohmann::json::object();
  for (const auto& [name, output] : state.outputs) values[name] = checked_json(output.value);
  return values;
}

// Returns "SERIAL:DIGEST". The digest ignores data sources and the layout of the file.
std::string version_of(const State& state) {
  const std::string content = json_text(managed_objects(state)) + json_text(output_values(state));
  return fmt::format("{}:{}", state.serial, hex_encode(sha256(content)).substr(0, kDigestDigits));
}

std::string serial_in(const std::string& version) {
  return version.substr(0, version.find(':'));
}

std::string digest_in(const std::string& version) {
  return version.substr(version.find(':') + 1);
}

// Returns the recorded versions. The last one is always that of the state as it is now.
std::vector<std::string> recorded_versions(const State& state) {
  std::vector<std::string> versions = split(state.history, ' ');
  std::erase(versions, "");
  std::string own = version_of(state);
  if (versions.empty() || versions.back() != own) versions.push_back(std::move(own));
  return versions;
}

}  // namespace

void extend_history(const State& stored, State& next) {
  if (stored.history.empty() && next.applied_values.empty()) return;
  std::vector<std::string> versions = recorded_versions(stored);
  versions.push_back(version_of(next));
  if (versions.size() > kVersionsKept) versions.erase(versions.begin(), versions.end() - kVersionsKept);
  next.history = joined(versions, " ");
}

Ancestry ancestry(const State& newer, const State& older) {
  const std::vector<std::string> ahead = recorded_versions(newer);
  const std::vector<std::string> behind = recorded_versions(older);
  // A write that changed only data sources or recorded values is no change.
  for (auto version = behind.rbegin(); version != behind.rend(); ++version) {
    if (digest_in(*version) != digest_in(behind.back())) break;
    if (std::ranges::find(ahead, *version) != ahead.end()) return Ancestry::kFollows;
  }
  const std::string serial = serial_in(behind.back());
  const bool has_serial =
      std::ranges::any_of(ahead, [&](const std::string& each) { return serial_in(each) == serial; });
  return has_serial ? Ancestry::kDiverged : Ancestry::kUnknown;
}

Differences differences(const State& left, const State& right) {
  Differences found;
  const std::map<std::string, nlohmann::json> lefts = managed_objects(left);
  const std::map<std::string, nlohmann::json> rights = managed_objects(right);
  for (const auto& [name, attributes] : lefts) {
    const auto other = rights.find(name);
    if (other == rights.end())
      found.only_left.push_back(name);
    else if (other->second != attributes)
      found.changed.push_back(name);
  }
  for (const auto& [name, attributes] : rights) {
    if (!lefts.contains(name)) found.only_right.push_back(name);
  }
  const nlohmann::json outputs = output_values(right);
  for (const auto& [name, output] : left.outputs) {
    if (outputs.value(name, nlohmann::json()) != checked_json(output.value)) found.changed.push_back("output." + name);
  }
  return found;
}

}  // namespace terrace::state
