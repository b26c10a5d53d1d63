#include "app/versions/start_checks.h"

#include <set>

#include "app/public_hosts.h"
#include "base/duration.h"
#include "base/json_fields.h"

namespace terrace::inline app {

namespace {

constexpr std::chrono::seconds kStartInterval{1};
constexpr const char* kUsualInterval = "30s";  // Docker's default
constexpr const char* kYear = "8760h";

// Docker counts no failure in the start period, and waits for the interval after a success. So the probe ends no task.
void add_probe(const AppService& typed, nlohmann::json& service) {
  std::set<int> ports;
  for (const compose::PublicHost& host : hosts_in(typed.labels)) ports.insert(host.port);
  nlohmann::json test = nlohmann::json::array({"CMD", kProbeProgram});
  for (const int port : ports) test.push_back(std::to_string(port));
  service["healthcheck"] = {{"test", test}, {"start_period", kYear}, {"start_interval", "100ms"}, {"interval", kYear}};
  service["volumes"].push_back(probe_mount());
}

}  // namespace

bool needs_start_check(const Composition& composition, const std::string& name, const AppService& service) {
  const nlohmann::json& written = object_at(object_at(composition.document, "services"), name.c_str());
  const nlohmann::json& check = object_at(written, "healthcheck");
  const bool is_off = flag_at(check, "disable") || list_at(check, "test") == nlohmann::json::array({"NONE"});
  return !hosts_in(service.labels).empty() && !is_off && !(check.contains("test") && check.contains("start_interval"));
}

// Docker takes each setting that the file lacks from the image. The start period ends when the first check was due.
void add_start_check(const AppService& typed, const ImageCheck& image, nlohmann::json& service) {
  const nlohmann::json stated = object_at(service, "healthcheck");
  if (!image.exists && !stated.contains("test")) return add_probe(typed, service);
  const std::string interval =
      stated.value("interval", image.interval_ms == 0 ? kUsualInterval : std::to_string(image.interval_ms) + "ms");
  if (parse_duration(interval).value_or(Duration{0}) <= kStartInterval) return;
  if (!image.has_start_period) service["healthcheck"].emplace("start_period", interval);
  if (!image.has_start_interval)
    service["healthcheck"].emplace("start_interval", std::to_string(kStartInterval.count()) + "s");
}

nlohmann::json probe_mount() {
  return {{"type", "bind"}, {"source", kProbeFolder}, {"target", kProbeMount}, {"read_only", true}};
}

ImageCheck image_check_in(const nlohmann::json& settings) {
  constexpr uint64_t kNanosecondsInMs = 1'000'000;
  const nlohmann::json& check = object_at(settings, "Healthcheck");
  const nlohmann::json& test = list_at(check, "Test");
  return {!test.empty() && test[0] != "NONE", number_at(check, "Interval") / kNanosecondsInMs,
          number_at(check, "StartPeriod") > 0, number_at(check, "StartInterval") > 0};
}

}  // namespace terrace::inline app
