#include "node/apps/deploy/shared_folders.h"

#include <fmt/format.h>

#include "aws/to_error.h"
#include "base/json_fields.h"
#include "base/text.h"

namespace terrace::node {

namespace {

constexpr Duration kMountTimeout = std::chrono::minutes(1);
// Its arguments are the source, the options and the folders. It runs in a mount namespace that ends with it, so no
// mount is left behind.
constexpr const char* kMakeFolders = R"(mount -t nfs -o "$2" "$1" /mnt && shift 2 && for folder; do
  mkdir -p "/mnt$folder" || exit
done)";

}  // namespace

Task<Result<std::string, DeploymentError>> SharedFolders::find_file_system() {
  nlohmann::json params{{"CreationToken", settings_.cluster + "-efs"}};
  const aws::ApiResult response = co_await client_.call("efs", "DescribeFileSystems", std::move(params));
  if (!response.ok()) co_return Failure{DeploymentError{aws::to_error(response.error()).message, true}};
  for (const nlohmann::json& each : list_at(*response, "FileSystems")) {
    if (text_at(each, "LifeCycleState").starts_with("delet")) continue;
    co_return fmt::format("{}.efs.{}.{}", text_at(each, "FileSystemId"), settings_.region,
                          client_.partitions().of_region(settings_.region).dns_suffix);
  }
  co_return Failure{DeploymentError{"The cluster has no file system for shared volumes. Run \"terrace up efs\"."}};
}

Task<Status<DeploymentError>> SharedFolders::create_in(std::string file_system, std::vector<std::string> folders) {
  Command command;
  command.arguments = {"unshare", "--mount", "sh", "-c", kMakeFolders, "sh", file_system + ":/", kNfsOptions};
  command.arguments.insert(command.arguments.end(), folders.begin(), folders.end());
  command.timeout = kMountTimeout;
  std::string output;
  std::function<void(std::string_view)> collect = [&output](std::string_view piece) { output += piece; };
  const Status<> ran = co_await processes_.run(std::move(command), std::move(collect));
  if (ran.ok()) co_return Status<DeploymentError>();
  const std::string cause = trim(output).empty() ? ran.error().message : std::string(trim(output));
  co_return Failure{DeploymentError{fmt::format("mounting {} failed: {}", file_system, cause), true}};
}

Task<Result<SharedStorage, DeploymentError>> SharedFolders::create(std::vector<std::string> folders) {
  if (folders.empty()) co_return SharedStorage{};
  const Result<std::string, DeploymentError> file_system = co_await find_file_system();
  if (!file_system.ok()) co_return Failure{file_system.error()};
  if (!settings_.shared_folder.empty()) {
    for (const std::string& folder : folders) {
      const Status<FileError> made = files_.make_directories(settings_.shared_folder + folder, 0755);
      if (!made.ok()) co_return Failure{DeploymentError{made.error().message, true}};
    }
    co_return SharedStorage{"", settings_.shared_folder};
  }
  std::erase_if(folders, [&](const std::string& folder) { return created_.contains(*file_system + ":" + folder); });
  if (!folders.empty()) {
    const Status<DeploymentError> made = co_await create_in(*file_system, folders);
    if (!made.ok()) co_return Failure{made.error()};
  }
  for (const std::string& folder : folders) created_.insert(*file_system + ":" + folder);
  co_return SharedStorage{*file_system, ""};
}

}  // namespace terrace::node
