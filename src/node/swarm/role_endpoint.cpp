#include "node/swarm/role_endpoint.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include "aws/timestamp.h"
#include "aws/to_error.h"
#include "base/json_fields.h"
#include "base/text.h"
#include "docker/labels.h"
#include "node/runtime/background_task.h"

namespace terrace::node {

namespace {

// Not ECS's port 80: the swarm takes a published port at every address of a node. No application may publish this one.
constexpr Duration kRoleRenewalMargin = std::chrono::minutes(30);  // of the hour that a chained role lasts
constexpr Duration kRolePollInterval = std::chrono::seconds(30);
constexpr Duration kRoleRetryDelay = std::chrono::seconds(5);

Page role_error(int status, const char* code, const std::string& message) {
  return {status, "application/json", json_text({{"code", code}, {"message", message}}) + "\n"};
}

}  // namespace

RoleEndpoint::RoleEndpoint(const Parts& parts)
    : parts_(parts),
      server_(parts.loop, parts.readiness,
              HttpServer::SlowAnswer([this](PageRequest request) { return respond(std::move(request)); })) {}

Task<Status<>> RoleEndpoint::listen() {
  const std::string& address = parts_.settings.role_address;
  Command command;
  command.arguments = {"ip", "address", "replace", address + "/32", "scope", "host", "dev", "lo"};
  std::string output;
  std::function<void(std::string_view)> collect = [&output](std::string_view piece) { output += piece; };
  const Status<> added = co_await parts_.processes.run(std::move(command), std::move(collect));
  if (!added.ok()) co_return Failure{fmt::format("ip address: {} {}", added.error().message, trim(output))};
  co_return server_.listen(fmt::format("{}:{}", address, kRolePort));
}

Task<void> RoleEndpoint::run() {
  const std::string any;
  while (true) {
    const Status<> listening = co_await catch_exceptions(listen());
    warnings_.check("serving the applications' roles", listening);
    if (listening.ok()) break;
    const Result<std::set<std::string>> users = co_await applications_with(any);
    listen_error_ = users.ok() && !users->empty() ? listening.error().message : "";
    co_await parts_.loop.sleep(kRolePollInterval);
  }
  listen_error_.clear();
  while (true) {
    co_await parts_.loop.sleep(kRolePollInterval);
    const Status<> renewed = co_await catch_exceptions(renew());
    warnings_.check("renewing the applications' roles", renewed);
  }
}

std::string RoleEndpoint::problem() const {
  if (!listen_error_.empty()) return "Tasks can't get their AWS roles: " + listen_error_;
  for (const auto& [app, role] : roles_) {
    if (!role.error.empty()) return fmt::format("The node can't assume the role of {}: {}", app, role.error);
  }
  return {};
}

// Docker sets the label with the service's name, APP_SERVICE, whatever the Compose file or the image says.
Task<Result<std::set<std::string>>> RoleEndpoint::applications_with(std::string id) {
  const std::string label = kCredentialsLabel + (id.empty() ? "" : "=" + id);
  // A task may ask before Docker lists it as running.
  const std::string path = docker_path("/containers/json", {{"label", {label}}}) + (id.empty() ? "" : "&all=1");
  const DockerEngine::Response found = co_await parts_.docker.get(path);
  if (!found.ok()) co_return Failure{found.error().message};
  std::set<std::string> apps;
  for (const nlohmann::json& container : *found) {
    const std::string service = text_at(object_at(container, "Labels"), kServiceNameLabel);
    if (const size_t end = service.find('_'); end != std::string::npos) apps.insert(service.substr(0, end));
  }
  co_return apps;
}

Task<void> RoleEndpoint::assume_role(std::string app) {
  const Settings& settings = parts_.settings;
  const Clock& clock = parts_.loop.clock();
  const std::string arn =
      fmt::format("arn:{}:iam::{}:role/{}-app-{}", parts_.client.partitions().of_region(settings.region).id,
                  settings.account, settings.cluster, app);
  nlohmann::json params{{"RoleArn", arn}, {"RoleSessionName", settings.instance}};
  const aws::ApiResult response = co_await parts_.client.call("sts", "AssumeRole", std::move(params));
  Role& role = roles_[app];
  role.error = response.ok() ? "" : aws::to_error(response.error()).message;
  role.retry_at = clock.monotonic() + kRoleRetryDelay;
  if (!response.ok()) {
    warnings_.warn(arn, role.error);
    co_return;
  }
  warnings_.reset(arn);
  const nlohmann::json& keys = object_at(*response, "Credentials");
  const Duration expires = aws::timestamp_at(keys, "Expiration");
  role.expires = clock.monotonic() + (expires - parts_.client.clock_offset() - clock.wall());
  role.document = json_text({{"RoleArn", arn},
                             {"AccessKeyId", text_at(keys, "AccessKeyId")},
                             {"SecretAccessKey", text_at(keys, "SecretAccessKey")},
                             {"Token", text_at(keys, "SessionToken")},
                             {"Expiration", rfc3339(expires)}});
}

Task<Status<>> RoleEndpoint::renew() {
  if (roles_.empty()) co_return Status<>();
  const std::string any;
  const Result<std::set<std::string>> users = co_await applications_with(any);
  if (!users.ok()) co_return Failure{users.error()};
  std::erase_if(roles_, [&](const auto& each) { return !users->contains(each.first); });
  for (const std::string& app : *users) {
    const auto role = roles_.find(app);
    if (role != roles_.end() && role->second.expires - parts_.loop.clock().monotonic() <= kRoleRenewalMargin)
      co_await assume_role(app);
  }
  co_return Status<>();
}

Task<Page> RoleEndpoint::respond(PageRequest request) {
  static const RE2 kPath("/v2/credentials/([0-9a-f-]{36})");
  std::string id;
  Result<std::set<std::string>> apps = std::set<std::string>();
  if (RE2::FullMatch(request.path, kPath, &id)) apps = co_await applications_with(id);
  if (!apps.ok()) co_return role_error(503, "ServiceUnavailable", "Docker does not respond: " + apps.error().message);
  if (apps->size() != 1) co_return role_error(403, "InvalidIdInRequest", "No task on this node has this ID.");
  const std::string app = *apps->begin();
  const Clock& clock = parts_.loop.clock();
  if (clock.monotonic() >= std::max(roles_[app].expires, roles_[app].retry_at)) co_await assume_role(app);
  const Role& role = roles_[app];
  if (clock.monotonic() >= role.expires) co_return role_error(503, "ServiceUnavailable", role.error);
  co_return Page{200, "application/json", role.document};
}

}  // namespace terrace::node
