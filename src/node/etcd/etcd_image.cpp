#include "node/etcd/etcd_image.h"

#include <fmt/format.h>

#include "base/text.h"
#include "node/boot/file_units.h"
#include "node/runtime/supervisor.h"

namespace terrace::node {

namespace {
constexpr Duration kImagePullTimeout = std::chrono::minutes(10);
}  // namespace

std::string etcd_image_id(FileSystem& files, const std::string& root) {
  constexpr std::string_view kName = "ETCD_IMAGE_ID=";
  const Result<std::string, FileError> text = files.read(root + kEtcdImageRecord);
  for (const std::string& line : split(text.ok() ? *text : "", '\n')) {
    if (line.starts_with(kName)) return line.substr(kName.size());
  }
  return {};
}

std::string etcd_image_problem(FileSystem& files, const std::string& root) {
  const Result<std::string, FileError> text = files.read(root + "/run/terrace/etcd-image.problem");
  return text.ok() ? std::string(trim(*text)) : "";
}

Task<Status<std::string>> fetch_etcd_image(Loop& loop, FileSystem& files, std::string root) {
  std::vector<std::string> restart = {"systemctl", "restart", kEtcdImageUnit};
  const Result<int, std::string> code = co_await run_to_end(loop, std::move(restart), kImagePullTimeout);
  if (!code.ok()) co_return Failure{code.error()};
  if (*code == 0) co_return Status<std::string>();
  std::string problem = etcd_image_problem(files, root);
  if (problem.empty()) problem = fmt::format("{0} failed; see journalctl -u {0}", kEtcdImageUnit);
  co_return Failure{std::move(problem)};
}

}  // namespace terrace::node
