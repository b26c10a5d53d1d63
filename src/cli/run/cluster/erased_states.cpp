#include "cli/run/cluster/erased_states.h"

#include <fmt/format.h>
#include "aws/objects.h"
#include "base/json_fields.h"
#include "stacks/state_places.h"

namespace terrace::cli {

namespace {

constexpr int kStateVersionsListed = 20;

bool has_objects(const std::string& state) {
  return !list_at(checked_json(state), "resources").empty();
}

// Returns an empty string if there is none.
Result<std::string> last_version_of(const cluster::Cluster& opened, const std::string& bucket, const std::string& key) {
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

Result<bool> has_erased_state(Context& context, ClusterAccess& access, const std::string& stack) {
  if (access.folder_of(stack).empty() || !access.can_read(stack)) return false;
  if (!access.state(stack).lineage.empty() || access.was_created(stack)) return false;
  const stacks::StatePlace place = stacks::written_place(context.files);
  if (place.bucket.empty()) {
    const Result<std::string, FileError> backup =
        context.files.read(access.folder_of(stack) + "/terraform.tfstate.backup");
    return !access.stacks().at(stack).configuration->root->backend && backup.ok() && has_objects(*backup);
  }
  if (!access.try_to_connect() || place.bucket != access.bucket("states")) return false;
  return has_objects(TRY(last_version_of(access.cluster(), place.bucket, stack + "/terraform.tfstate")));
}

bool require_no_erased_states(Context& context, ClusterAccess& access, const std::vector<std::string>& stacks) {
  for (const std::string& stack : stacks) {
    const Result<bool> is_erased = has_erased_state(context, access, stack);
    if (!context.check(is_erased)) return false;
    if (*is_erased)
      return context.refuse(
          fmt::format("The state of {} has been emptied or deleted", stack),
          fmt::format(
              "Its last version has objects, which may still exist. Nothing was changed. Restore that version from "
              "the bucket of the states, or from {}/terraform.tfstate.backup, and run the same command again.",
              access.folder_of(stack)));
  }
  return true;
}

}  // namespace terrace::cli
