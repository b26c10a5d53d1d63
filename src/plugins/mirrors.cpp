// Mirrors of providers, in a folder and on the network
// (https://developer.hashicorp.com/terraform/internals/provider-network-mirror-protocol).
#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/json_fields.h"
#include "base/text.h"
#include "base/url.h"
#include "plugins/origins.h"
#include "plugins/package.h"

namespace terrace::plugins {

namespace {

using Json = nlohmann::json;

// HOST/NAMESPACE/TYPE/VERSION/linux_amd64/ unpacked, or
// HOST/NAMESPACE/TYPE/terraform-provider-TYPE_VERSION_linux_amd64.zip.
class FilesystemMirror final : public Origin {
 public:
  FilesystemMirror(FileSystem& files, std::string folder) : files_(files), folder_(std::move(folder)) {}

  Task<Result<std::vector<std::string>, std::string>> versions(std::string source) override {
    std::vector<std::string> found;
    const std::string folder = folder_of(source);
    const Result<std::vector<DirectoryEntry>, FileError> entries = files_.list(folder);
    if (!entries && !entries.error().not_found()) co_return Failure{entries.error().message};
    const std::string prefix = archive_prefix(source), suffix = "_" + platform() + ".zip";
    for (const DirectoryEntry& entry : entries ? *entries : std::vector<DirectoryEntry>()) {
      const std::string& name = entry.name;
      if (files_.exists(join_path(folder, name + "/" + platform())))
        found.push_back(name);
      else if (name.starts_with(prefix) && name.ends_with(suffix) && name.size() > prefix.size() + suffix.size())
        found.push_back(name.substr(prefix.size(), name.size() - prefix.size() - suffix.size()));
    }
    co_return found;
  }

  Task<Result<Package, std::string>> package(std::string source, std::string version) override {
    const std::string folder = folder_of(source);
    Package found;
    const std::string unpacked = join_path(folder, version + "/" + platform());
    if (files_.exists(unpacked))
      found.folder = unpacked;
    else
      found.archive = join_path(folder, archive_prefix(source) + version + "_" + platform() + ".zip");
    co_return found;
  }

 private:
  // The mirror's folders may be written in any case.
  std::string folder_of(const std::string& source) const {
    std::string folder = folder_;
    for (std::string part : split(source, '/')) {
      const Result<std::vector<DirectoryEntry>, FileError> entries = files_.list(folder);
      if (entries && !files_.exists(join_path(folder, part))) {
        for (const DirectoryEntry& entry : *entries) part = equal_ignoring_case(entry.name, part) ? entry.name : part;
      }
      folder = join_path(folder, part);
    }
    return folder;
  }

  static std::string archive_prefix(const std::string& source) {
    return "terraform-provider-" + source.substr(source.rfind('/') + 1) + "_";
  }

  FileSystem& files_;
  std::string folder_;
};

class NetworkMirror final : public Origin {
 public:
  NetworkMirror(const OriginEffects& effects, std::string address) : effects_(effects), address_(std::move(address)) {}

  Task<Result<std::vector<std::string>, std::string>> versions(std::string source) override {
    const Result<Json, std::string> index = co_await read(source + "/index.json");
    if (!index) co_return Failure{index.error()};
    std::vector<std::string> found;
    const Json versions = index->value("versions", Json::object());
    for (const auto& [version, unused] : versions.items()) found.push_back(version);
    co_return found;
  }

  Task<Result<Package, std::string>> package(std::string source, std::string version) override {
    const std::string path = source + "/" + version + ".json";
    const Result<Json, std::string> listing = co_await read(path);
    if (!listing) co_return Failure{listing.error()};
    const Json archive = listing->value("archives", Json::object()).value(platform(), Json::object());
    const std::string url = archive.value("url", "");
    if (url.empty()) co_return Failure{fmt::format("{}{} has no archive for {}", address_, path, platform())};
    Package found;
    found.archive = resolve_url(url_, url);
    found.hashes = archive.value("hashes", std::vector<std::string>());
    co_return found;
  }

 private:
  Task<Result<Json, std::string>> read(std::string path) {
    const std::string url = address_ + path;
    // As in Terraform, the token is for the mirror's documents and not for its archives.
    const std::size_t from = address_.find("://") + 3;
    const std::string host = address_.substr(from, address_.find('/', from) - from);
    const Result<HttpResponse, std::string> response = co_await effects_.registry.get_as_user(host, url, &url_);
    if (!response) co_return Failure{response.error()};
    Json document = checked_json(response->body);
    if (!document.is_object()) co_return Failure{url + " did not return JSON"};
    co_return document;
  }

  OriginEffects effects_;
  std::string address_;
  std::string url_;  // the last response's URL, the base of relative URLs in it
};

}  // namespace

std::unique_ptr<Origin> make_filesystem_mirror(FileSystem& files, std::string folder) {
  return std::make_unique<FilesystemMirror>(files, std::move(folder));
}

std::unique_ptr<Origin> make_network_mirror(const OriginEffects& effects, std::string address) {
  return std::make_unique<NetworkMirror>(effects, std::move(address));
}

}  // namespace terrace::plugins
