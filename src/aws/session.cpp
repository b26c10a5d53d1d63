#include "aws/session.h"

namespace terrace::aws {

// The process's network, with the settings put into each request.
class Session::Connections final : public Network {
 public:
  Connections(Network& network, ConnectionSettings settings) : network_(network), settings_(std::move(settings)) {}

  Task<HttpResult> send(HttpRequest request) override {
    bool is_plain = request.url.starts_with("http://");
    request.proxy = is_plain || settings_.https_proxy.empty() ? settings_.http_proxy : settings_.https_proxy;
    request.no_proxy = settings_.no_proxy;
    request.tls.ca = settings_.ca_bundle;
    request.verify_peer = !settings_.insecure;
    return network_.send(std::move(request));
  }

 private:
  Network& network_;
  ConnectionSettings settings_;
};

Session::Session() = default;
Session::~Session() = default;

Network& Session::network() {
  return *connections_;
}

Task<Result<std::unique_ptr<Session>, std::string>> Session::open(const SessionEffects& effects,
                                                                  SessionSettings settings, Environment environment) {
  auto config = resolve_config(settings.config, environment, effects.files);
  if (!config.ok()) co_return Failure(config.error());
  config->observer = std::move(settings.observer);
  CredentialSettings keys;
  keys.access_key = std::move(settings.access_key);
  keys.secret_key = std::move(settings.secret_key);
  keys.token = std::move(settings.token);
  keys.profile = settings.config.profile;
  keys.files = settings.config.files;
  keys.web_identity = std::move(settings.web_identity);
  keys.assume_roles = std::move(settings.assume_roles);
  keys.skip_metadata_api = settings.skip_metadata_api;
  keys.metadata_endpoint = std::move(settings.metadata_endpoint);
  keys.region = settings.sts_region.empty() ? config->region : settings.sts_region;
  keys.sts_endpoint = custom_endpoint(*config, "sts", "sts");
  keys.use_fips = config->use_fips;
  keys.use_dual_stack = config->use_dual_stack;
  std::string& ca_file = settings.connections.ca_bundle;
  const std::string ca_setting = ca_file.empty() ? "AWS_CA_BUNDLE (or ca_bundle in the profile)" : "custom_ca_bundle";
  if (ca_file.empty()) ca_file = config->ca_bundle;
  if (const std::string* home = environment_value(environment, "HOME"); home != nullptr && ca_file.starts_with("~/"))
    ca_file.replace(0, 1, *home);
  if (!ca_file.empty()) {
    auto bundle = effects.files.read(ca_file);
    if (!bundle.ok()) co_return Failure(ca_setting + ": " + bundle.error().message);
  }
  std::unique_ptr<Session> session(new Session());
  session->connections_ = std::make_unique<Connections>(effects.network, std::move(settings.connections));
  session->credentials_ = std::make_unique<CredentialChain>(effects.loop, *session->connections_, effects.files,
                                                            effects.random, effects.models, effects.processes,
                                                            std::move(environment), std::move(keys), effects.log);
  if (config->region.empty()) config->region = co_await session->credentials_->metadata_region();
  session->client_ = std::make_unique<Client>(effects.loop, *session->connections_, effects.random, effects.models,
                                              *session->credentials_, std::move(config).value(), effects.log);
  co_return session;
}

}  // namespace terrace::aws
