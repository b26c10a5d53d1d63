#include "app/versions/start_checks.h"

#include <set>

#include "app/public_hosts.h"
#include "base/duration.h"
#include "base/json_fields.h"

namespace terrace::inline app {

namespace {

constexpr std::chrono::seconds kStartInterval{1};
constexpr const char* kYear = "8760h";

Duration time_in(const std::string& text) {
  return parse_duration(text).value_or(Duration{0});
}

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

// Docker takes each setting that the file lacks from the image. Once the start period is over, the next check waits for
// a whole interval. So the period lasts at least for that long, unless it is 0s.
void add_start_check(const AppService& typed, const ImageCheck& image, nlohmann::json& service) {
  const nlohmann::json stated = object_at(service, "healthcheck");
  if (!image.exists && !stated.contains("test")) return add_probe(typed, service);
  const std::string of_image =
      image.interval_ms == 0 ? std::to_string(kUsualCheckTime.count()) + "s" : std::to_string(image.interval_ms) + "ms";
  const std::string interval = stated.value("interval", of_image);
  if (time_in(interval) <= kStartInterval) return;
  nlohmann::json& check = service["healthcheck"];
  if (!image.has_start_interval) check.emplace("start_interval", std::to_string(kStartInterval.count()) + "s");
  if (stated.contains("start_period")) {
    const Duration period = time_in(text_at(stated, "start_period"));
    if (period > Duration{0} && period < time_in(interval)) check["start_period"] = interval;
  } else if (!image.has_start_period) {  // or only a short one, which must not become shorter
    check["start_period"] = image.exists && time_in(of_image) > time_in(interval) ? of_image : interval;
  }
}

nlohmann::json probe_mount() {
  return {{"type", "bind"}, {"source", kProbeFolder}, {"target", kProbeMount}, {"read_only", true}};
}

ImageCheck image_check_in(const nlohmann::json& settings) {
  constexpr uint64_t kNanosecondsInMs = 1'000'000;
  const nlohmann::json& check = object_at(settings, "Healthcheck");
  const nlohmann::json& test = list_at(check, "Test");
  const Duration stated = std::chrono::nanoseconds(number_at(check, "Interval"));
  const Duration period = std::chrono::nanoseconds(number_at(check, "StartPeriod"));
  return {!test.empty() && test[0] != "NONE", number_at(check, "Interval") / kNanosecondsInMs,
          period >= (stated == Duration{0} ? kUsualCheckTime : stated), number_at(check, "StartInterval") > 0};
}

}  // namespace terrace::inline app
