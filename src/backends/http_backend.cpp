#include "backends/http_backend.h"

#include <algorithm>
#include <charconv>
#include <cstring>

#include <fmt/format.h>

#include "aws/provider/table.h"
#include "backends/http_state_store.h"
#include "base/descriptor.h"
#include "base/encoding.h"
#include "base/text.h"
#include "base/url.h"

namespace terrace::backends {

namespace {

constexpr const char* kHttpArguments = R"(
  address string o
  client_ca_certificate_pem string o
  client_certificate_pem string o
  client_private_key_pem string o
  lock_address string o
  lock_method string o
  password string o
  retry_max number o
  retry_wait_max number o
  retry_wait_min number o
  skip_cert_verification bool o
  unlock_address string o
  unlock_method string o
  update_method string o
  username string o
)";

// Returns a path from which libcurl can read `text`, or an empty string and errno. The text is only in memory. It stays
// until the process ends, because libcurl tells the certificates of its open connections apart by their paths.
std::string path_in_memory(const std::string& text) {
  static std::map<std::string, Descriptor> files;
  auto found = files.find(text);
  if (found == files.end()) {
    Descriptor file = memory_file(text);
    if (!file.valid()) return {};
    found = files.emplace(text, std::move(file)).first;
  }
  return fmt::format("/proc/self/fd/{}", found->second.get());
}

// Reads the arguments, each from the settings or else from its environment variable. Errors show no values.
class HttpArguments {
 public:
  HttpArguments(const lang::Value& settings, const std::map<std::string, std::string>& environment)
      : settings_(settings), environment_(environment) {}

  Checked<HttpSettings> read() {
    HttpSettings result;
    result.update = target("address", "update_method", "POST");
    result.lock = target("lock_address", "lock_method", "LOCK");
    result.unlock = target("unlock_address", "unlock_method", "UNLOCK");
    if (text("address").empty())
      diagnostics_.error("Missing backend argument",
                         "The backend \"http\" needs the argument \"address\". Write it into the block, set "
                         "TF_HTTP_ADDRESS, or give it once: terrace init -backend-config='address=...'");
    result.retry_max = count("retry_max", 2);
    result.retry_wait_min = std::chrono::seconds(count("retry_wait_min", 1));
    result.retry_wait_max = std::chrono::seconds(count("retry_wait_max", 30));
    const lang::Value& skips = settings_.attribute("skip_cert_verification");
    result.verify_peer = !skips.has_content() || !skips.as_bool();
    result.tls = {pem("client_ca_certificate_pem"), pem("client_certificate_pem"), pem("client_private_key_pem")};
    if (text("client_certificate_pem").empty() != text("client_private_key_pem").empty())
      diagnostics_.error("Invalid backend argument",
                         "Set both client_certificate_pem and client_private_key_pem, or neither.");
    return {std::move(result), std::move(diagnostics_)};
  }

  HttpTarget target(const char* address, const char* method, const char* default_method) {
    HttpTarget result{text(address), text(method), ""};
    if (result.method.empty()) result.method = default_method;
    if (!std::ranges::all_of(result.method, [](unsigned char c) { return std::isalpha(c) != 0 || c == '-'; }))
      invalid(method, "the name of an HTTP method");
    if (result.url.empty()) return result;
    std::string& url = result.url;
    url = url.substr(0, url.find('#'));
    const std::string scheme = ascii_lower(url.substr(0, url.find("://")));
    if ((scheme != "http" && scheme != "https") || url.size() <= scheme.size() + 3 || origin_of(url).empty()) {
      invalid(address, "a URL that begins with http:// or https://");
      return {};
    }
    url.replace(0, scheme.size(), scheme);
    std::string credentials;
    const std::size_t host = scheme.size() + 3;
    if (const std::size_t at = url.rfind('@', url.find_first_of("/?", host)); at != std::string::npos) {
      credentials = url.substr(host, at - host);
      credentials = percent_decode(credentials) + (credentials.find(':') == std::string::npos ? ":" : "");
      url.erase(host, at + 1 - host);
    }
    if (!text("username").empty()) credentials = text("username") + ":" + text("password");
    if (!credentials.empty()) result.authorization = "Basic " + base64_encode(credentials);
    return result;
  }

 private:
  static std::string variable_for(const char* name) { return "TF_HTTP_" + ascii_upper(name); }

  std::string text(const char* name) const {
    const lang::Value& value = settings_.attribute(name);
    if (value.has_content()) return value.type() == lang::Type::number() ? value.as_number().text() : value.as_string();
    const auto found = environment_.find(variable_for(name));
    return found == environment_.end() ? std::string() : found->second;
  }

  void invalid(const char* name, const std::string& expected) {
    diagnostics_.error("Invalid backend argument",
                       fmt::format("{} of the backend \"http\" must be {}.",
                                   settings_.attribute(name).is_null() ? variable_for(name) : name, expected));
  }

  int count(const char* name, int otherwise) {
    const std::string digits = text(name);
    if (digits.empty()) return otherwise;
    int number = 0;
    const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), number);
    if (error != std::errc() || end != digits.data() + digits.size()) invalid(name, "a whole number");
    return std::max(number, 0);
  }

  std::string pem(const char* name) {
    const std::string content = text(name);
    if (content.empty()) return {};
    if (content.find("-----BEGIN ") == std::string::npos || content.find("ENCRYPTED") != std::string::npos) {
      invalid(name, "the text of a PEM file without a passphrase, not its path");
      return {};
    }
    std::string path = path_in_memory(content);
    if (path.empty()) diagnostics_.error("Failed to load a certificate", fmt::format("{}: {}.", name, strerror(errno)));
    return path;
  }

  const lang::Value& settings_;
  const std::map<std::string, std::string>& environment_;
  Diagnostics diagnostics_;
};

struct HttpServices {
  Loop& loop;
  Network& network;
  Random& random;
  Log& log;
  state::Identity identity;
};

class HttpBackend final : public state::Backend {
 public:
  HttpBackend(HttpServices services, HttpSettings settings, FileSystem& files, const std::string& data_directory)
      : services_(std::move(services)),
        settings_(std::move(settings)),
        files_(files),
        local_prefix_(join_path(data_directory, "http-" + hex_encode(sha256(settings_.update.url)).substr(0, 16))) {}

  std::unique_ptr<state::StateStore> store(const std::string& workspace) override {
    auto endpoint = std::make_shared<HttpEndpoint>(services_.loop, services_.network, services_.log, settings_);
    return std::make_unique<HttpStateStore>(services_.loop, services_.random, services_.identity, std::move(endpoint),
                                            files_, local_prefix_, workspace);
  }

  Task<Checked<std::vector<std::string>>> workspaces() override {
    Checked<std::vector<std::string>> found;
    found.value = {state::kDefaultWorkspace};
    co_return found;
  }

  // The only workspace is the default one, which is never deleted.
  Task<Diagnostics> remove(std::string) override { co_return Diagnostics{}; }

 private:
  HttpServices services_;
  HttpSettings settings_;
  FileSystem& files_;
  std::string local_prefix_;
};

class HttpBackendType final : public state::BackendType {
 public:
  HttpBackendType(HttpServices services, const std::map<std::string, std::string>& environment)
      : services_(std::move(services)),
        environment_(environment),
        arguments_(aws::block_of(aws::parse_rows(kHttpArguments).value())) {}

  const schema::Block& arguments() const override { return arguments_; }
  std::vector<std::string> required() const override { return {}; }  // the address may be in the environment
  std::string state_name(const lang::Value& settings, const std::string&) const override {
    return shown_url(HttpArguments(settings, environment_).target("address", "update_method", "POST").url);
  }

  Task<Checked<std::unique_ptr<state::Backend>>> open(lang::Value given, FileSystem& files,
                                                      std::string data_directory) override {
    Checked<HttpSettings> settings = HttpArguments(given, environment_).read();
    Checked<std::unique_ptr<state::Backend>> result;
    result.diagnostics = std::move(settings.diagnostics);
    if (!result.diagnostics.has_errors())
      result.value = std::make_unique<HttpBackend>(services_, std::move(settings.value), files, data_directory);
    co_return result;
  }

 private:
  HttpServices services_;
  const std::map<std::string, std::string>& environment_;
  schema::Block arguments_;
};

}  // namespace

std::unique_ptr<state::BackendType> make_http_backend(Loop& loop, Network& network, Random& random, Log& log,
                                                      const std::map<std::string, std::string>& environment,
                                                      state::Identity identity) {
  return std::make_unique<HttpBackendType>(HttpServices{loop, network, random, log, std::move(identity)}, environment);
}

}  // namespace terrace::backends
