#include "cluster/states/erased_states.h"

#include <fmt/format.h>
#include "aws/objects.h"
#include "base/json_fields.h"
#include "stacks/state_places.h"

namespace terrace::cluster {

namespace {

constexpr int kStateVersionsListed = 20;

bool has_objects(const std::string& state) {
  return !list_at(checked_json(state), "resources").empty();
}

// Returns an empty string if there is none.
Result<std::string> last_version_of(const Cluster& opened, const std::string& bucket, const std::string& key) {
  const std::string action = fmt::format("Looking for earlier versions of s3://{}/{}", bucket, key);
  nlohmann::json params = {{"Bucket", bucket}, {"Prefix", key}, {"MaxKeys", kStateVersionsListed}};
  const nlohmann::json listed =
      TRY(opened.call(action, opened.aws().client().call("s3", "ListObjectVersions", std::move(params))));
  for (const nlohmann::json& version : list_at(listed, "Versions")) {
    if (text_at(version, "Key") != key || number_at(version, "Size") == 0) continue;
    const nlohmann::json which = {{"VersionId", text_at(version, "VersionId")}};
    return TRY(opened.call(action, aws::read_object(opened.aws(), bucket, key, which))).value_or(StoredObject()).body;
  }
  return std::string();
}

}  // namespace

Result<bool> has_erased_state(Directory& directory, const std::string& stack) {
  if (directory.folder_of(stack).empty() || !directory.can_read(stack)) return false;
  if (!directory.state(stack).lineage.empty() || directory.was_created(stack)) return false;
  const stacks::StatePlace place = stacks::written_place(directory.files);
  if (place.bucket.empty()) {
    const Result<std::string, FileError> backup =
        directory.files.read(directory.folder_of(stack) + "/terraform.tfstate.backup");
    return !directory.stacks().at(stack).configuration->root->backend && backup.ok() && has_objects(*backup);
  }
  if (!directory.try_to_connect() || place.bucket != directory.bucket("states")) return false;
  return has_objects(TRY(last_version_of(directory.cluster(), place.bucket, stack + "/terraform.tfstate")));
}

Status<> require_no_erased_states(Directory& directory, const std::vector<std::string>& stacks) {
  for (const std::string& stack : stacks) {
    if (TRY(has_erased_state(directory, stack)))
      return refuse(
          fmt::format("The state of {} has been emptied or deleted", stack),
          fmt::format(
              "Its last version has objects, which may still exist. Nothing was changed. Restore that version from "
              "the bucket of the states, or from {}/terraform.tfstate.backup, and run the same command again.",
              directory.folder_of(stack)));
  }
  return {};
}

}  // namespace terrace::cluster
