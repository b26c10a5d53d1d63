#include "cluster/selftest/selftest_app.h"

#include <algorithm>

#include <fmt/format.h>
#include <re2/re2.h>
#include <nlohmann/json.hpp>

#include "aws/timestamp.h"
#include "base/age.h"
#include "base/json_fields.h"
#include "base/text.h"

namespace terrace::cluster {

namespace {

using Json = nlohmann::json;

// "$$" is Compose's way to write "$". etcd counts the writes of a key in its version, and a restore sets that back.
constexpr const char* kProbe = R"sh(while true; do
  etcd=$$(timeout 5 wget -qO- --post-data '{"key":"c2VsZnRlc3Q=","value":"MQ==","prev_kv":true}' \
    http://127.0.0.1:2379/v3/kv/put 2>&1)
  echo "etcd=$$etcd web=$$(timeout 5 wget -qO- http://127.0.0.1:8080/ 2>&1)" \
    "proxy=$$(timeout 5 wget -qO- --header 'Host: selftest.invalid' http://127.0.0.1:9980/ 2>&1)" \
    "$$(grep MemAvailable /proc/meminfo)"
  sleep 2
done)sh";
constexpr const char* kFetch =
    R"sh(while true; do echo "fetched=$$(timeout 10 wget -qO- http://server:8080/large | wc -c)"; sleep 2; done)sh";

constexpr const char* kOnWorkers = "node.labels.role == worker";

std::string on_node(const std::string& id) {
  return "node.labels.instance == " + id;
}

Json service(const SelftestApp& app, const std::string& script, const std::string& constraint) {
  return {{"image", app.image},
          {"command", Json::array({"sh", "-c", script})},
          {"stop_signal", "SIGKILL"},
          {"deploy", {{"mode", "global"}, {"placement", {{"constraints", Json::array({constraint})}}}}}};
}

int64_t number_after(const std::string& text, const RE2& pattern) {
  int64_t number = 0;
  return RE2::PartialMatch(text, pattern, &number) ? number : 0;
}

}  // namespace

std::string compose_file(const SelftestApp& app) {
  const std::string serve = fmt::format(
      "mkdir -p /www && echo answers >/www/index.html && head -c {} /dev/urandom >/www/large && "
      "exec httpd -f -p 8080 -h /www",
      kLargeFileBytes);
  Json services = {{"web", service(app, serve, kOnWorkers)}};
  services["web"]["ports"] =
      Json::array({{{"target", 8080}, {"published", 8080}, {"mode", app.uses_routing_mesh ? "ingress" : "host"}}});
  if (app.is_public) services["web"]["deploy"]["labels"]["terrace.https"] = fmt::format("{}:8080", kSelftestDomain);
  if (!app.pair.empty()) {
    services["server"] = service(app, serve, on_node(app.pair[0]));
    services["client"] = service(app, kFetch, on_node(app.pair[1]));
  }
  for (Json& each : services) each["deploy"]["endpoint_mode"] = app.uses_routing_mesh ? "vip" : "dnsrr";
  // Logs do not tell the tasks of a global service apart, so each worker of a pair gets its own service.
  const std::vector<std::string> places =
      app.pair.empty() ? std::vector<std::string>{kOnWorkers} : std::vector{on_node(app.pair[0]), on_node(app.pair[1])};
  for (std::size_t i = 0; i < places.size(); ++i) {
    Json& probe = services[fmt::format("probe{}", i + 1)] = service(app, kProbe, places[i]);
    probe["network_mode"] = "host";
  }
  return json_text({{"services", std::move(services)}}, 2) + "\n";
}

std::string listed_compose_file(const SelftestApp& app, bool has_database) {
  // The version with a database runs until the removal, which deletes the policy for logs. So it logs nothing.
  const std::string log = has_database ? "" : fmt::format("echo {}; ", kListedSelftestLine);
  Json task = service(app, fmt::format("while true; do {}sleep 2; done", log), kOnWorkers);
  task["deploy"]["endpoint_mode"] = "dnsrr";
  // Docker stores a health check's output, so this one prints no secret.
  std::string test = R"(wget -qO- "$$AWS_CONTAINER_CREDENTIALS_FULL_URI" | grep -q SecretAccessKey)";
  Json file = Json::object();
  if (has_database) {
    test += " && grep -q ^postgresql:// /run/secrets/database_url";
    task["secrets"] = Json::array({"database_url"});
    file["secrets"]["database_url"]["external"] = true;
  }
  // A new role takes a while to reach all of AWS.
  task["healthcheck"] = {{"test", Json::array({"CMD", "sh", "-c", test})}, {"interval", "2s"}, {"start_period", "2m"}};
  file["services"]["task"] = std::move(task);
  return json_text(file, 2) + "\n";
}

std::string job_compose_file(const std::string& image) {
  Json file;
  file["services"]["job"] = {{"image", image}, {"deploy", {{"mode", "replicated-job"}, {"endpoint_mode", "dnsrr"}}}};
  return json_text(file, 2) + "\n";
}

std::vector<ProbeLine> probe_lines(const std::string& output, int64_t since_s) {
  static const RE2 kWrites(R"re("version": ?"(\d+)")re");
  static const RE2 kFree(R"(MemAvailable: +(\d+))");
  static const RE2 kFetched(R"(^fetched=(\d+))");
  std::vector<ProbeLine> lines;
  for (const std::string& each : split(output, '\n')) {
    const Json line = checked_json(each);
    const std::optional<Duration> time = aws::parse_timestamp(text_at(line, "time"));
    if (!time || whole_seconds(*time) < since_s) continue;
    const std::string text = text_at(line, "text");
    lines.push_back({text_at(line, "task"), whole_seconds(*time), number_after(text, kWrites),
                     text.find("web=answers") != std::string::npos, number_after(text, kFree),
                     number_after(text, kFetched), text.find("proxy=answers") != std::string::npos});
  }
  std::stable_sort(lines.begin(), lines.end(), [](const auto& a, const auto& b) { return a.time_s < b.time_s; });
  return lines;
}

}  // namespace terrace::cluster
