#include "node/etcd/etcd_image.h"

#include "base/text.h"

namespace terrace::node {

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

}  // namespace terrace::node
