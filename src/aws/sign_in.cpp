#include "aws/sign_in.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>
#include <openssl/bn.h>
#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <nlohmann/json.hpp>

#include "aws/endpoint.h"
#include "aws/retry.h"
#include "aws/timestamp.h"
#include "base/age.h"
#include "base/encoding.h"
#include "base/json_fields.h"

namespace terrace::aws {

namespace {

using Json = nlohmann::json;
using Response = Result<Json, std::string>;

constexpr Duration kSsoRenewal = std::chrono::minutes(15);
constexpr Duration kLoginRenewal = std::chrono::minutes(5);
constexpr int kAttempts = 14;

Json object_at(const Json& json, const char* key) {
  if (!json.is_object()) return Json::object();
  auto found = json.find(key);
  return found != json.end() && found->is_object() ? *found : Json::object();
}

// Returns the time left until `time`, or nullopt if it cannot be parsed.
std::optional<Duration> left_until(const SignInEffects& effects, std::string time) {
  if (time.ends_with("UTC")) time.replace(time.size() - 3, 3, "Z");  // as older CLIs write it
  std::optional<Duration> expiry = parse_timestamp(time);
  if (expiry) *expiry -= effects.loop.clock().wall();
  return expiry;
}

std::string below_home(const SignInEffects& effects, const char* path) {
  const std::string* home = environment_value(effects.environment, "HOME");
  return join_path(home == nullptr ? "" : *home, path);
}

Json read_kept(const SignInEffects& effects, const std::string& path) {
  auto text = effects.files.read(path);
  Json kept = text.ok() ? checked_json(*text) : Json();
  return kept.is_object() ? kept : Json();
}

// Caches a token, which the AWS CLI also reads. The token still works if the write fails.
void keep(const SignInEffects& effects, const std::string& path, const Json& token) {
  (void)effects.files.write_atomic(path, token.dump(2, ' ', false, Json::error_handler_t::replace), 0600);
}

Task<Response> send_request(SignInEffects effects, HttpRequest request) {
  const std::string host = request.url.substr(0, request.url.find('/', std::string_view("https://").size()));
  HttpResult response =
      co_await send_patiently(effects.loop, effects.network, effects.random, std::move(request), kAttempts);
  if (!response.ok()) co_return Failure(response.error().message);
  Json json = checked_json(response->body);
  if (response->status != 200) {
    std::string why = text_at(json, "error_description");
    if (why.empty()) why = text_at(json, "message");
    co_return Failure(
        fmt::format("{} responded with status {}{}", host, response->status, why.empty() ? "" : ": " + why));
  }
  if (!json.is_object()) co_return Failure(host + " did not return a JSON object");
  co_return json;
}

HttpRequest post(std::string url, const Json& body) {
  HttpRequest request;
  request.method = "POST";
  request.url = std::move(url);
  request.headers.emplace_back("Content-Type", "application/json");
  request.body = json_text(body);
  return request;
}

Duration after(const SignInEffects& effects, const Json& response) {
  auto seconds = response.find("expiresIn");
  const bool is_given = seconds != response.end() && seconds->is_number();
  constexpr int64_t kLongest = 365 * 24 * 3600;
  return effects.loop.clock().wall() +
         std::chrono::seconds(is_given ? std::clamp<int64_t>(seconds->get<int64_t>(), 0, kLongest) : 0);
}

// --- aws sso login

Task<Response> renew_sso(SignInEffects effects, const Json& token, std::string host) {
  std::optional<Duration> registered = left_until(effects, text_at(token, "registrationExpiresAt"));
  if (text_at(token, "refreshToken").empty() || !registered || *registered <= Duration{0})
    co_return Failure(std::string("the login has expired"));
  Json body = Json::object({{"grantType", "refresh_token"}});
  for (const char* same : {"clientId", "clientSecret", "refreshToken"}) body[same] = text_at(token, same);
  HttpRequest request = post("https://oidc." + host + "/token", body);
  Response response = co_await send_request(effects, std::move(request));
  if (!response.ok()) co_return response;
  if (text_at(*response, "accessToken").empty()) co_return Failure(std::string("no new token was returned"));
  Json renewed = token;
  renewed["accessToken"] = text_at(*response, "accessToken");
  renewed["expiresAt"] = iso8601(after(effects, *response));
  if (std::string next = text_at(*response, "refreshToken"); !next.empty()) renewed["refreshToken"] = next;
  co_return renewed;
}

// --- aws login

template <auto kFree>
struct Free {
  template <typename T>
  void operator()(T* object) const {
    kFree(object);
  }
};
using Key = std::unique_ptr<EVP_PKEY, Free<EVP_PKEY_free>>;
using Number = std::unique_ptr<BIGNUM, Free<BN_free>>;

std::string of_32_bytes(const BIGNUM* number) {
  std::array<unsigned char, 32> bytes{};
  if (BN_bn2binpad(number, bytes.data(), bytes.size()) < 0) return {};
  return std::string(bytes.begin(), bytes.end());
}

std::string coordinate(const Key& key, const char* name) {
  BIGNUM* number = nullptr;
  if (EVP_PKEY_get_bn_param(key.get(), name, &number) != 1) return {};
  return of_32_bytes(Number(number).get());
}

// Signs with ES256: SHA-256 over P-256, with both numbers concatenated.
std::string signed_es256(const Key& key, const std::string& text) {
  std::unique_ptr<EVP_MD_CTX, Free<EVP_MD_CTX_free>> context(EVP_MD_CTX_new());
  const auto* bytes = reinterpret_cast<const unsigned char*>(text.data());
  std::size_t size = 0;
  if (EVP_DigestSignInit(context.get(), nullptr, EVP_sha256(), nullptr, key.get()) != 1 ||
      EVP_DigestSign(context.get(), nullptr, &size, bytes, text.size()) != 1)
    return {};
  std::string der(size, '\0');
  if (EVP_DigestSign(context.get(), reinterpret_cast<unsigned char*>(der.data()), &size, bytes, text.size()) != 1)
    return {};
  const auto* at = reinterpret_cast<const unsigned char*>(der.data());
  std::unique_ptr<ECDSA_SIG, Free<ECDSA_SIG_free>> signature(d2i_ECDSA_SIG(nullptr, &at, static_cast<long>(size)));
  if (!signature) return {};
  return of_32_bytes(ECDSA_SIG_get0_r(signature.get())) + of_32_bytes(ECDSA_SIG_get0_s(signature.get()));
}

// Returns a DPoP proof (RFC 9449) that the sender holds the login's key, or an empty string if `pem` is invalid.
std::string proof_of_key(const SignInEffects& effects, const std::string& pem, const std::string& url) {
  std::unique_ptr<BIO, Free<BIO_free>> memory(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())));
  // Without a callback, OpenSSL would prompt on the terminal for the passphrase of an encrypted key.
  char no_passphrase[] = "";
  const Key key(PEM_read_bio_PrivateKey(memory.get(), nullptr, nullptr, no_passphrase));
  if (!key || EVP_PKEY_get_base_id(key.get()) != EVP_PKEY_EC || EVP_PKEY_get_bits(key.get()) != 256) return {};
  Json jwk = Json::object({{"kty", "EC"}, {"crv", "P-256"}});
  jwk["x"] = base64_url(coordinate(key, OSSL_PKEY_PARAM_EC_PUB_X));
  jwk["y"] = base64_url(coordinate(key, OSSL_PKEY_PARAM_EC_PUB_Y));
  const Json header = Json::object({{"typ", "dpop+jwt"}, {"alg", "ES256"}, {"jwk", jwk}});
  const int64_t now = whole_seconds(effects.loop.clock().wall());
  const Json claims = Json::object({{"htm", "POST"}, {"htu", url}, {"iat", now}, {"jti", effects.random.uuid()}});
  const std::string text = base64_url(json_text(header)) + "." + base64_url(json_text(claims));
  return text + "." + base64_url(signed_es256(key, text));
}

std::string login_url(const std::string& region) {
  const std::string partition = Partitions().of_region(region).id;
  if (partition == "aws-cn") return "https://" + region + ".signin.amazonaws.cn/v1/token";
  if (partition == "aws-us-gov") return "https://" + region + ".signin.amazonaws-us-gov.com/v1/token";
  return "https://" + region + ".signin.aws.amazon.com/v1/token";
}

Task<Response> renew_login(SignInEffects effects, const Json& token, std::string region) {
  const std::string url = login_url(region);
  Json body = Json::object({{"grantType", "refresh_token"}});
  for (const char* same : {"clientId", "refreshToken"}) body[same] = text_at(token, same);
  HttpRequest request = post(url, body);
  std::string proof = proof_of_key(effects, text_at(token, "dpopKey"), url);
  if (proof.empty()) co_return Failure(std::string("the cached login has no valid key"));
  request.headers.emplace_back("DPoP", std::move(proof));
  Response response = co_await send_request(effects, std::move(request));
  if (!response.ok()) co_return response;
  const Json keys = object_at(*response, "accessToken");
  if (text_at(keys, "accessKeyId").empty()) co_return Failure(std::string("no new credentials were returned"));
  Json renewed = token;
  renewed["accessToken"] = object_at(token, "accessToken");
  renewed["accessToken"].update(keys);
  renewed["accessToken"]["expiresAt"] = iso8601(after(effects, *response));
  if (std::string next = text_at(*response, "refreshToken"); !next.empty()) renewed["refreshToken"] = next;
  co_return renewed;
}

}  // namespace

Task<Result<Credentials, std::string>> sso_credentials(SignInEffects effects, SsoProfile profile) {
  const std::string name = hex_encode(sha1(profile.session.empty() ? profile.start_url : profile.session));
  const std::string path = below_home(effects, ".aws/sso/cache/") + name + ".json";
  const std::string host = profile.region + "." + Partitions().of_region(profile.region).dns_suffix;
  Json token = read_kept(effects, path);
  if (token.is_null()) co_return Failure(std::string("not logged in"));
  std::optional<Duration> left = left_until(effects, text_at(token, "expiresAt"));
  if (!left || *left < kSsoRenewal) {
    Response renewed = co_await renew_sso(effects, token, host);
    // Another run may have renewed it meanwhile.
    if (!renewed.ok()) token = read_kept(effects, path);
    left = left_until(effects, text_at(token, "expiresAt"));
    if (renewed.ok()) {
      token = *std::move(renewed);
      keep(effects, path, token);
    } else if (!left || *left <= Duration{0}) {
      co_return Failure(renewed.error());
    }
  }
  HttpRequest request;
  request.url = fmt::format("https://portal.sso.{}/federation/credentials?role_name={}&account_id={}", host,
                            percent_encode(profile.role_name), percent_encode(profile.account_id));
  request.headers.emplace_back("x-amz-sso_bearer_token", text_at(token, "accessToken"));
  Response response = co_await send_request(effects, std::move(request));
  if (!response.ok()) co_return Failure(response.error());
  const Json role = object_at(*response, "roleCredentials");
  Credentials credentials{text_at(role, "accessKeyId"), text_at(role, "secretAccessKey"), text_at(role, "sessionToken"),
                          std::nullopt, ""};
  if (credentials.access_key_id.empty()) co_return Failure(std::string("the SSO portal returned no credentials"));
  if (role.contains("expiration") && role["expiration"].is_number())
    credentials.expires = std::chrono::milliseconds(role["expiration"].get<int64_t>());
  co_return credentials;
}

Task<Result<Credentials, std::string>> login_credentials(SignInEffects effects, std::string session,
                                                         std::string region) {
  const std::string* chosen = environment_value(effects.environment, "AWS_LOGIN_CACHE_DIRECTORY");
  const std::string directory = chosen != nullptr ? *chosen : below_home(effects, ".aws/login/cache");
  const std::string path = join_path(directory, hex_encode(sha256(session)) + ".json");
  Json token = read_kept(effects, path);
  if (token.is_null()) co_return Failure(std::string("not logged in"));
  std::optional<Duration> left = left_until(effects, text_at(object_at(token, "accessToken"), "expiresAt"));
  if (!left || *left < kLoginRenewal) {
    if (region.empty()) region = "us-east-1";
    Response renewed = co_await renew_login(effects, token, region);
    if (!renewed.ok()) token = read_kept(effects, path);
    left = left_until(effects, text_at(object_at(token, "accessToken"), "expiresAt"));
    if (renewed.ok()) {
      token = *std::move(renewed);
      keep(effects, path, token);
    } else if (!left || *left <= Duration{0}) {
      co_return Failure(renewed.error());
    }
  }
  const Json keys = object_at(token, "accessToken");
  Credentials credentials{text_at(keys, "accessKeyId"), text_at(keys, "secretAccessKey"), text_at(keys, "sessionToken"),
                          parse_timestamp(text_at(keys, "expiresAt")), ""};
  if (credentials.access_key_id.empty()) co_return Failure(std::string("the cached login has no credentials"));
  co_return credentials;
}

}  // namespace terrace::aws
