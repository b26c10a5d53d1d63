#include "aws/models.h"

#include <span>

#include "base/compression.h"
#include "base/embedded.h"

namespace terrace::aws {

// src/aws/model/*.json as NAME.gz; the build makes it.
std::span<const EmbeddedFile> model_files();

namespace {

constexpr std::string_view kSuffix = ".gz";
constexpr std::string_view kPartitions = "partitions";

std::string_view name_of(const EmbeddedFile& file) {
  return file.path.substr(0, file.path.size() - kSuffix.size());
}

}  // namespace

Models::Models() = default;
Models::~Models() = default;

const ServiceModel* Models::service(std::string_view service) {
  if (auto found = models_.find(service); found != models_.end()) return found->second.get();
  std::string text = service == kPartitions ? std::string() : built_in_model(service);
  if (text.empty()) return nullptr;
  return models_.emplace(service, std::make_unique<ServiceModel>(std::move(text))).first->second.get();
}

std::string built_in_model(std::string_view name) {
  for (const EmbeddedFile& file : model_files()) {
    if (name_of(file) == name) return gzip_decompress(file.content).value();
  }
  return {};
}

}  // namespace terrace::aws
