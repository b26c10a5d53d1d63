#include "base/trusted_cas.h"

#include <curl/curl.h>

#include <vector>

#include "base/text.h"

namespace terrace {

namespace {

std::string system_ca_file(FileSystem& files) {
  // Debian, Fedora, openSUSE, Alpine, and releases of Fedora without the older path.
  for (const char* path :
       {"/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/ca-bundle.pem",
        "/etc/ssl/cert.pem", "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem"}) {
    if (files.exists(path)) return path;
  }
  return {};
}

}  // namespace

void TrustedCas::apply_to(void* easy) const {
  for (const CURLoption option : {CURLOPT_CAINFO, CURLOPT_PROXY_CAINFO}) {
    if (!file.empty()) curl_easy_setopt(easy, option, file.c_str());
  }
  for (const CURLoption option : {CURLOPT_CAPATH, CURLOPT_PROXY_CAPATH}) {
    if (!has_system_folder) curl_easy_setopt(easy, option, nullptr);
  }
}

TrustedCas trusted_cas(FileSystem& files, const std::function<const char*(const char*)>& look_up,
                       const std::string& directory) {
  const auto value_of = [&](const char* name) { return std::string(look_up(name) == nullptr ? "" : look_up(name)); };
  std::vector<std::string> paths;
  for (const char* name : {"CURL_CA_BUNDLE", "SSL_CERT_FILE"}) {
    const std::string path = join_path(directory, value_of(name));
    if (!value_of(name).empty() && files.exists(path)) paths.push_back(path);
  }
  if (paths.empty()) paths.push_back(system_ca_file(files));
  const std::string folders = value_of("SSL_CERT_DIR");
  if (folders.empty() && paths.front() == paths.back()) return {paths.front(), true, nullptr};
  // libcurl takes one file, and finds certificates in a folder only under their hashes.
  for (const std::string& name : split(folders, ':')) {
    if (name.empty()) continue;
    const std::string folder = join_path(directory, name);
    for (const DirectoryEntry& each : files.list(folder).value_or({})) paths.push_back(join_path(folder, each.name));
  }
  std::string all;
  for (const std::string& path : paths) {
    const std::string text = files.read(path).value_or("");
    if (text.find("-----BEGIN CERTIFICATE-----") != std::string::npos) all.append(text).append("\n");
  }
  auto merged = std::make_shared<Descriptor>(memory_file(all));
  return {"/proc/self/fd/" + std::to_string(merged->get()), folders.empty(), std::move(merged)};
}

}  // namespace terrace
