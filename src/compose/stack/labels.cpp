// Checks the labels that begin with "terrace.": their names, places and values. Stored versions are not checked again.
#include <algorithm>
#include <array>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/duration.h"
#include "base/json_fields.h"
#include "base/text.h"
#include "compose/cron.h"
#include "compose/https_label.h"
#include "compose/image_settings.h"
#include "compose/labels.h"
#include "compose/stack/stack.h"

namespace terrace::compose {

namespace {

using Json = nlohmann::json;

enum class LabelPlace : uint8_t { kService, kVolume, kContainer, kElsewhere };
enum class LabelValue : uint8_t {
  kText,
  kBoolean,
  kDuration,
  kSchedule,
  kPaths
};  // the step that uses a text checks it

struct KnownLabel {
  std::string_view name;
  LabelPlace place;
  LabelValue value;
};

constexpr std::array<KnownLabel, 17> kKnownLabels = {{
    {kAlarmLabel, LabelPlace::kService, LabelValue::kText},
    {kBackupLabel, LabelPlace::kService, LabelValue::kSchedule},
    {kColocateLabel, LabelPlace::kService, LabelValue::kBoolean},
    {kDisposableLabel, LabelPlace::kVolume, LabelValue::kBoolean},
    {kDisposablePathsLabel, LabelPlace::kService, LabelValue::kPaths},
    {kHttpsLabel, LabelPlace::kService, LabelValue::kText},
    {kHttpsTimeoutLabel, LabelPlace::kService, LabelValue::kDuration},
    {kAllowLabel, LabelPlace::kService, LabelValue::kText},
    {kCompressLabel, LabelPlace::kService, LabelValue::kBoolean},
    {kOpenLabel, LabelPlace::kService, LabelValue::kBoolean},
    {kPasswordLabel, LabelPlace::kService, LabelValue::kText},
    {kRedirectLabel, LabelPlace::kService, LabelValue::kText},
    {kRebalanceLabel, LabelPlace::kService, LabelValue::kBoolean},
    {kScheduleLabel, LabelPlace::kService, LabelValue::kText},
    {kSharedLabel, LabelPlace::kVolume, LabelValue::kBoolean},
    {kTimeoutLabel, LabelPlace::kService, LabelValue::kDuration},
    {kWatchLabel, LabelPlace::kService, LabelValue::kDuration},
}};
constexpr std::string_view kLabelPrefix = "terrace.";
constexpr size_t kMaxLabelTextShown = 100;

[[noreturn]] void refuse_unknown_label(const std::string& owner, const std::string& label, const std::string& plain) {
  std::vector<std::string_view> names;
  for (const KnownLabel& known : kKnownLabels) names.push_back(known.name);
  const auto distance = [&](std::string_view name) { return edit_distance(plain.substr(0, kMaxLabelTextShown), name); };
  const std::string_view nearest = *std::ranges::min_element(names, {}, distance);
  throw AppProblem{fmt::format("{} can't have the label \"{}\"", owner, label.substr(0, kMaxLabelTextShown)),
                   distance(nearest) < 3
                       ? fmt::format("Did you mean \"{}\"?", nearest)
                       : fmt::format("Of terrace's labels, you can set only {}.", fmt::join(names, ", "))};
}

void check_label_value(const std::string& owner, const KnownLabel& label, Json& value) {
  const std::string text = value.get<std::string>();
  const auto invalid = [&](const char* fix) {
    return AppProblem{
        fmt::format("{} has the invalid {} \"{}\"", owner, label.name, text.substr(0, kMaxLabelTextShown)), fix};
  };
  if (label.value == LabelValue::kBoolean) {
    value = ascii_lower(text);
    if (value != "true" && value != "false") throw invalid(R"(Write "true" or "false".)");
  } else if (label.value == LabelValue::kDuration) {
    const Result<Duration, std::string> duration = parse_duration(text);
    if (!duration.ok() || *duration < std::chrono::seconds(1))
      throw invalid("Write a duration of a second or more, such as 90s, 15m or 2h.");
  } else if (label.value == LabelValue::kPaths) {
    if (!parse_disposable_paths(text)) throw invalid(R"(Write paths in the container, such as "/app,/cache".)");
  } else if (label.value == LabelValue::kSchedule) {
    const std::string plain = ascii_lower(trim(text));
    value = plain == "false" ? kNoBackups : plain;  // YAML 1.1 reads off as false
    if (value != kNoBackups && !CronLine::parse(plain).ok())
      throw invalid(R"(Write "off", or a cron line such as "@hourly" or "0 3 * * *".)");
  }
}

void check_labels_of(const std::string& owner, Json& holder, LabelPlace place) {
  if (object_at(holder, "labels").empty()) return;
  for (auto& [label, value] : holder["labels"].items()) {
    const std::string plain = ascii_lower(std::string(trim(label)));
    if (!plain.starts_with(kLabelPrefix)) continue;
    if (label == kSelinuxLabel && value == "disable" && place == LabelPlace::kService) continue;
    const auto* const known = std::ranges::find(kKnownLabels, label, &KnownLabel::name);
    if (known == kKnownLabels.end()) refuse_unknown_label(owner, label, plain);
    if (known->place != place)
      throw AppProblem{fmt::format("{} has {} {}", owner, label,
                                   place == LabelPlace::kContainer ? "among the labels of its containers"
                                                                   : "where it has no effect"),
                       known->place == LabelPlace::kService ? "Move it to the labels under a service's \"deploy\"."
                                                            : "Move it to the labels of a volume."};
    check_label_value(owner, *known, value);
  }
}

}  // namespace

void check_labels(Project& project) {
  std::string backups;
  for_each_service(project, [&](const std::string& name, Json& service) {
    project.problems.attempt([&] { check_labels_of(name, service, LabelPlace::kContainer); });
    if (!service.contains("deploy")) return;
    check_labels_of(name, service["deploy"], LabelPlace::kService);
    const Json& labels = object_at(service["deploy"], "labels");
    const std::string own = text_at(labels, kBackupLabel);
    if (!own.empty() && !backups.empty() && own != backups)
      throw AppProblem{fmt::format("{} has another {} than an earlier service", name, kBackupLabel),
                       "The label is for the whole application. Set it on one service."};
    if (!own.empty()) backups = own;
    if (labels.contains(kWatchLabel) && !labels.contains(kAlarmLabel))
      project.warnings.add(kIdleLabel, {name, {kWatchLabel}, "", {kAlarmLabel}});
  });
  for (const std::string kind : {"volume", "network", "config", "secret"}) {
    const LabelPlace place = kind == "volume" ? LabelPlace::kVolume : LabelPlace::kElsewhere;
    for (const auto& each : project.document[kind + "s"].items())
      project.problems.attempt(
          [&] { check_labels_of(fmt::format("The {} {}", kind, each.key()), each.value(), place); });
  }
}

}  // namespace terrace::compose
