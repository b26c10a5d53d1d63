// The registry that a provider's address names
// (https://developer.hashicorp.com/terraform/internals/provider-registry-protocol).
#include <algorithm>
#include <array>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/encoding.h"
#include "base/json_fields.h"
#include "base/text.h"
#include "base/url.h"
#include "lang/hash.h"
#include "plugins/origins.h"

namespace terrace::plugins {

namespace {

using Json = nlohmann::json;

constexpr std::string_view kHashiCorpFingerprint = "C874011F0AB405110D02105534365D9472D7468F";
constexpr std::size_t kKeyIdDigits = 16;

// Returns the fingerprint of the primary key that signed, from gpgv's status lines. It is empty if none did.
std::string signer_fingerprint(const std::string& status) {
  for (const std::string& line : split(status, '\n')) {
    if (line.starts_with("[GNUPG:] VALIDSIG ")) return line.substr(line.rfind(' ') + 1);
  }
  return {};
}

bool is_spoken(const Json& protocols) {
  // Old registries omit the protocols.
  if (!protocols.is_array() || protocols.empty()) return true;
  return std::any_of(protocols.begin(), protocols.end(), [](const Json& each) {
    return each.is_string() && (each.get<std::string>().starts_with("5.") || each.get<std::string>().starts_with("6."));
  });
}

// Decodes an ASCII-armored key. Returns an empty string if the text is not one.
std::string without_armor(const std::string& armor) {
  const std::size_t begin = armor.find("\n\n"), windows = armor.find("\r\n\r\n");
  const std::size_t from =
      std::min(begin == std::string::npos ? begin : begin + 2, windows == std::string::npos ? windows : windows + 4);
  if (from == std::string::npos) return {};
  std::size_t end = armor.find("\n=", from);  // the checksum of the armor
  end = std::min(end, armor.find("\n-----END", from));
  if (end == std::string::npos) return {};
  return base64_decode_strictly(armor.substr(from, end - from)).value_or("");
}

class RegistryOrigin final : public Origin {
 public:
  RegistryOrigin(const OriginEffects& effects, std::string system) : effects_(effects), system_(std::move(system)) {}

  Task<Result<std::vector<std::string>, std::string>> versions(std::string source) override {
    const Result<Json, std::string> listing = co_await read(source, "/versions");
    if (!listing) co_return Failure{listing.error()};
    std::vector<std::string> found;
    for (const Json& each : listing->value("versions", Json::array())) {
      const Json platforms = each.value("platforms", Json::array());
      const bool is_here =
          platforms.empty() || std::any_of(platforms.begin(), platforms.end(), [this](const Json& one) {
            return one.value("os", "") + "_" + one.value("arch", "") == system_;
          });
      if (is_here && is_spoken(each.value("protocols", Json()))) found.push_back(each.value("version", ""));
    }
    co_return found;
  }

  Task<Result<Package, std::string>> package(std::string source, std::string version) override {
    std::string path = "/" + version + "/download/" + system_;
    path.replace(path.rfind('_'), 1, "/");
    const Result<Json, std::string> listing = co_await read(source, path);
    if (!listing) co_return Failure{listing.error()};
    Package found;
    found.archive = resolve_url(url_, listing->value("download_url", ""));
    const std::string name = listing->value("filename", ""), sum = listing->value("shasum", "");
    const std::string list_url = resolve_url(url_, listing->value("shasums_url", ""));
    const std::string signature_url = resolve_url(url_, listing->value("shasums_signature_url", ""));
    Headers none;
    const Result<HttpResponse, std::string> list = co_await modules::get(effects_.network, list_url, none, nullptr);
    if (!list) co_return Failure{list.error()};
    const Result<HttpResponse, std::string> signature =
        co_await modules::get(effects_.network, signature_url, none, nullptr);
    if (!signature) co_return Failure{signature.error()};
    if (sum.size() != 64 || list->body.find(sum + "  " + name + "\n") == std::string::npos)
      co_return Failure{fmt::format("{} does not have the checksum that the registry gives for {}", list_url, name)};
    const Json keys = listing->value("signing_keys", Json::object()).value("gpg_public_keys", Json::array());
    const Result<std::string, std::string> signer = co_await check_signature(list->body, signature->body, keys);
    if (!signer) co_return Failure{signer.error()};
    found.signer = *signer;
    found.hashes = {"zh:" + sum};
    for (std::size_t at = 0; at < list->body.size();) {
      const std::size_t end = std::min(list->body.find('\n', at), list->body.size());
      if (end - at > 64 && list->body.substr(at, end - at).ends_with(".zip"))
        found.others.push_back("zh:" + list->body.substr(at, 64));
      at = end + 1;
    }
    co_return found;
  }

 private:
  Task<Result<Json, std::string>> read(std::string source, std::string path) {
    const std::string host = source.substr(0, source.find('/'));
    const Result<std::string, std::string> base = co_await effects_.registry.service(host, "providers.v1");
    if (!base) co_return Failure{base.error()};
    const std::string url = *base + source.substr(host.size() + 1) + path;
    const Result<HttpResponse, std::string> response = co_await effects_.registry.get_as_user(host, url, &url_);
    if (!response) co_return Failure{response.error()};
    Json document = checked_json(response->body);
    if (!document.is_object()) co_return Failure{url + " did not return JSON"};
    co_return document;
  }

  // Verifies the signature of `list` and returns the signer. Fails if none of the keys signed it.
  Task<Result<std::string, std::string>> check_signature(std::string list, std::string signature, Json keys) {
    const std::string list_path = join_path(effects_.temporary, "SHA256SUMS");
    const std::string signature_path = list_path + ".sig", ring = join_path(effects_.temporary, "key.gpg");
    const Status<FileError> made = effects_.files.make_directories(effects_.temporary);
    if (!made.ok()) co_return Failure{made.error().message};
    for (const auto& [path, content] : {std::pair(&list_path, &list), std::pair(&signature_path, &signature)}) {
      const Status<FileError> written = effects_.files.write_atomic(*path, *content);
      if (!written.ok()) co_return Failure{written.error().message};
    }
    for (const Json& key : keys) {
      const Status<FileError> written = effects_.files.write_atomic(ring, without_armor(key.value("ascii_armor", "")));
      if (!written.ok()) co_return Failure{written.error().message};
      std::string report, messages;
      const std::function<void(std::string_view)> keep = [&report](std::string_view bytes) { report += bytes; };
      Command command;
      command.errors = &messages;  // they quote the key's names, which must not pass for status lines
      command.arguments = {"gpgv", "--quiet", "--status-fd", "1", "--keyring", ring, signature_path, list_path};
      const Result<ExitStatus, std::string> status = co_await effects_.processes.execute(std::move(command), keep);
      if (!status || status->signal != 0)
        co_return Failure{"signatures are checked with gpgv, which can't be run: " +
                          (status ? status->text() : status.error()) + ". Install the package gpgv"};
      const std::string fingerprint = signer_fingerprint(report);
      if (!status->success() || fingerprint.size() < kKeyIdDigits) continue;
      if (fingerprint == kHashiCorpFingerprint) co_return std::string("signed by HashiCorp");
      co_return "self-signed, key ID " + fingerprint.substr(fingerprint.size() - kKeyIdDigits);
    }
    co_return Failure{std::string("the checksums are not signed by a key of this provider")};
  }

  OriginEffects effects_;
  std::string system_;
  std::string url_;  // the last response's URL, the base of relative URLs in it
};

}  // namespace

std::unique_ptr<Origin> make_registry_origin(const OriginEffects& effects, std::string system) {
  return std::make_unique<RegistryOrigin>(effects, std::move(system));
}

}  // namespace terrace::plugins
