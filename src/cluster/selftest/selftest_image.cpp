#include "cluster/selftest/selftest_image.h"

#include <optional>
#include <string_view>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "aws/provider/advice.h"
#include "base/compression.h"
#include "base/encoding.h"
#include "base/json_fields.h"
#include "base/try.h"
#include "node/runtime/agent_command.h"

namespace terrace::cluster {

namespace {

using Json = nlohmann::json;

constexpr size_t kLayerPartBytes = size_t{5} << 20;  // ECR's minimum, for all parts but the last
constexpr const char* kManifestType = "application/vnd.docker.distribution.manifest.v2+json";
constexpr const char* kAgentImageTag = "selftest";

std::string blob_digest(std::string_view bytes) {
  return "sha256:" + hex_encode(sha256(bytes));
}

class EcrRepository {
 public:
  EcrRepository(aws::Client& client, std::string name) : client_(client), name_(std::move(name)) {}

  Result<std::string> uri() {
    const Json found = TRY(wait(client_.call("ecr", "DescribeRepositories", {{"repositoryNames", {name_}}})));
    const Json& listed = list_at(found, "repositories");
    if (listed.empty()) return Failure{"ECR does not list the repository " + name_};
    return text_at(listed[0], "repositoryUri");
  }

  // Returns the blob's entry for a manifest.
  Result<Json> upload(const char* media_type, std::string_view bytes) {
    Json upload = {{"repositoryName", name_}};
    const Json begun = TRY(wait(client_.call("ecr", "InitiateLayerUpload", upload)));
    upload["uploadId"] = text_at(begun, "uploadId");
    for (size_t first = 0; first < bytes.size(); first += kLayerPartBytes) {
      const std::string_view part = bytes.substr(first, kLayerPartBytes);
      Json params = upload;
      params["partFirstByte"] = first;
      params["partLastByte"] = first + part.size() - 1;
      params["layerPartBlob"] = base64_encode(part);
      TRY(wait(client_.call("ecr", "UploadLayerPart", std::move(params))));
    }
    const std::string digest = blob_digest(bytes);
    upload["layerDigests"] = Json::array({digest});
    TRY(wait(client_.call("ecr", "CompleteLayerUpload", std::move(upload))));
    return Json{{"mediaType", media_type}, {"size", bytes.size()}, {"digest", digest}};
  }

  Status<> put_image(const char* tag, const Json& manifest) {
    const Json params = {{"repositoryName", name_}, {"imageTag", tag}, {"imageManifest", json_text(manifest)}};
    TRY(wait(client_.call("ecr", "PutImage", params)));
    return {};
  }

 private:
  Result<Json> wait(Task<aws::ApiResult> request) {
    aws::ApiResult response = client_.loop().run(std::move(request));
    if (!response) return Failure{aws::with_advice(response.error())};
    return std::move(*response);
  }

  aws::Client& client_;
  std::string name_;
};

}  // namespace

Result<std::string> push_agent_image(aws::Client& client, const std::string& repository, const std::string& archive) {
  const std::optional<std::string> tar = gzip_decompress(archive);
  if (!tar) return Failure{"The agent's archive is damaged"};
  Json config = {{"architecture", "amd64"}, {"os", "linux"}};
  config["config"]["Cmd"] = node::agent_command(Architecture::kAmd64, "version");
  config["rootfs"] = {{"type", "layers"}, {"diff_ids", Json::array({blob_digest(*tar)})}};

  EcrRepository remote(client, repository);
  const std::string uri = TRY(remote.uri());
  Json manifest = {{"schemaVersion", 2}, {"mediaType", kManifestType}};
  manifest["config"] = TRY(remote.upload("application/vnd.docker.container.image.v1+json", json_text(config)));
  manifest["layers"][0] = TRY(remote.upload("application/vnd.docker.image.rootfs.diff.tar.gzip", archive));
  TRY(remote.put_image(kAgentImageTag, manifest));
  return fmt::format("{}:{}", uri, kAgentImageTag);
}

}  // namespace terrace::cluster
