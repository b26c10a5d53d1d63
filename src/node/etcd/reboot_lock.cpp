#include "node/etcd/reboot_lock.h"

#include <algorithm>
#include <charconv>
#include <sstream>

#include <fmt/format.h>
#include "base/json_fields.h"
#include "node/runtime/background_task.h"
#include "node/runtime/supervisor.h"
#include "node/runtime/warn_once.h"

namespace terrace::node {

using Json = nlohmann::json;

namespace {

constexpr Duration kLockLook = std::chrono::seconds(5);
constexpr Duration kLookSpread = std::chrono::seconds(2);
constexpr Duration kRebootLimit = std::chrono::minutes(1);
constexpr Duration kAskedFor = std::chrono::minutes(15);  // Zincati asks every five
constexpr size_t kHoldersAtOnce = 20;
constexpr int kMinutesOfDay = 24 * 60;
constexpr int kWeek = 7 * kMinutesOfDay;
constexpr const char* kPrefix = "terrace/reboot/";
constexpr const char* kDays[] = {"Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"};

std::optional<int> number(std::string_view text) {
  int value = 0;
  const auto [end, fault] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (fault != std::errc() || end != text.data() + text.size() || value < 0) return std::nullopt;
  return value;
}

// "3h", "90m", "1h30m" in minutes.
std::optional<int> minutes_of(std::string_view text) {
  int total = 0;
  while (!text.empty()) {
    const size_t unit = text.find_first_not_of("0123456789");
    if (unit == std::string_view::npos) return std::nullopt;
    const std::optional<int> amount = number(text.substr(0, unit));
    if (!amount || *amount > kWeek || (text[unit] != 'h' && text[unit] != 'm')) return std::nullopt;
    total += *amount * (text[unit] == 'h' ? 60 : 1);
    text.remove_prefix(unit + 1);
  }
  return total;
}

}  // namespace

bool RebootWindow::contains(const std::tm& local) const {
  const int period = day ? kWeek : kMinutesOfDay;
  const int now = (day ? local.tm_wday * kMinutesOfDay : 0) + local.tm_hour * 60 + local.tm_min;
  const int begin = (day ? *day * kMinutesOfDay : 0) + start;
  const int since = ((now - begin) % period + period) % period;
  return since < length;
}

Result<RebootWindow> parse_reboot_window(const std::string& text) {
  const auto refuse = [&](const std::string& why) {
    return Failure{fmt::format("\"{}\" is not a valid reboot window: {}. Write it as \"05:30 3h\", or \"Sun 05:30 3h\"",
                               text, why)};
  };
  std::istringstream stream(text);
  std::vector<std::string> words;
  for (std::string word; stream >> word;) words.push_back(word);
  RebootWindow window;
  if (words.size() == 3) {
    const auto day = std::find(std::begin(kDays), std::end(kDays), words[0]);
    if (day == std::end(kDays)) return refuse("\"" + words[0] + "\" is not one of Sun, Mon, Tue, Wed, Thu, Fri, Sat");
    window.day = static_cast<int>(day - std::begin(kDays));
    words.erase(words.begin());
  }
  if (words.size() != 2) return refuse("it needs a start and a length");
  const size_t colon = words[0].find(':');
  const std::optional<int> hour = number(words[0].substr(0, colon));
  const std::optional<int> minute = colon == std::string::npos ? std::nullopt : number(words[0].substr(colon + 1));
  if (!hour || !minute || *hour > 23 || *minute > 59) return refuse("\"" + words[0] + "\" is not a valid time");
  window.start = *hour * 60 + *minute;
  const std::optional<int> length = minutes_of(words[1]);
  if (!length || *length == 0 || *length > (window.day ? kWeek : kMinutesOfDay))
    return refuse("\"" + words[1] + "\" is not a valid duration");
  window.length = *length;
  return window;
}

std::optional<RebootWindow> window_of(const Settings& settings) {
  Result<RebootWindow> window = parse_reboot_window(settings.reboot_window);
  return window.ok() ? std::optional(*window) : std::nullopt;
}

std::string to_text(const std::vector<RebootHolder>& holders) {
  Json list = Json::array();
  for (const RebootHolder& each : holders)
    list.push_back(Json{{"instance", each.instance}, {"boot", each.boot}, {"since", each.since}});
  return json_text(Json{{"holders", std::move(list)}});
}

Result<std::vector<RebootHolder>> parse_reboot_holders(const std::string& text) {
  std::vector<RebootHolder> holders;
  try {
    const Json document = need_object(text);
    if (!document.contains("holders")) throw std::invalid_argument("\"holders\" is missing");
    for (const Json& each : list_at(document, "holders"))
      holders.push_back({need_text(each, "instance"), need_text(each, "boot"), need_text(each, "since")});
  } catch (const std::exception& error) {
    return Failure{std::string("the holders of the reboot lock cannot be read: ") + error.what()};
  }
  return holders;
}

std::string reboot_key(const std::string& group) {
  return kPrefix + group;
}

RebootStep next_reboot_step(const RebootView& view) {
  const auto mine = std::find_if(view.holders.begin(), view.holders.end(),
                                 [&](const RebootHolder& each) { return each.instance == view.me; });
  if (mine != view.holders.end()) {
    if (mine->boot != view.boot) return view.well ? RebootStep::kGiveBack : RebootStep::kWait;  // it has rebooted
    if (!view.wanted || (!view.took_place && !view.in_window)) return RebootStep::kGiveBack;
    // Another node may have failed since the place was taken.
    return view.group_well ? RebootStep::kReboot : RebootStep::kWait;
  }
  if (!view.wanted) return RebootStep::kNothing;
  const bool may = view.in_window && view.group_well && view.holders.size() < view.places;
  return may ? RebootStep::kTake : RebootStep::kWait;
}

RebootLock::RebootLock(const Parts& parts, std::string root, std::string group, std::string instance, size_t places,
                       std::optional<RebootWindow> window)
    : parts_(parts),
      root_(std::move(root)),
      group_(std::move(group)),
      instance_(std::move(instance)),
      places_(places),
      window_(window) {}

Task<int> RebootLock::run_tool(std::vector<std::string> arguments) {
  const Result<int> code = co_await run_to_end(parts_.loop, std::move(arguments), kRebootLimit);
  co_return code.ok() ? *code : 127;
}

bool RebootLock::may_reboot() {
  asked_ = parts_.loop.clock().monotonic();
  return granted_;
}

Task<Status<>> RebootLock::write(std::vector<RebootHolder> holders, uint64_t revision) {
  const std::vector<std::string> endpoints = parts_.endpoints();
  if (endpoints.empty()) co_return Failure{"no etcd endpoint is known yet"};
  const std::string key = reboot_key(group_);
  const std::string text = to_text(holders);
  const std::string endpoint = endpoints.front();
  const Result<bool> written = co_await parts_.etcd.put_if(endpoint, key, text, 0, revision);
  if (!written.ok()) co_return Failure{written.error()};
  if (!*written) co_return Failure{"another node took the lock first"};
  co_return Status<>();
}

Task<Status<>> free_places_of_the_gone(EtcdClient& etcd, std::string endpoint,
                                       std::function<Task<Result<bool>>(std::string)> is_gone, Log& log) {
  for (const char* role : {"etcd", "worker", "admiral"}) {
    const std::string key = reboot_key(role);
    const Result<std::optional<KeyValue>> found = co_await etcd.get(endpoint, key);
    if (!found.ok()) co_return Failure{found.error()};
    if (!*found) continue;
    const KeyValue& group = **found;
    const Result<std::vector<RebootHolder>> holders = parse_reboot_holders(group.value);
    if (!holders.ok()) continue;  // the next node that reboots overwrites it
    std::vector<RebootHolder> left;
    size_t asked = 0;
    for (const RebootHolder& each : *holders) {
      // Whoever may write to etcd may have put thousands there: the rest waits for the next looks.
      if (++asked > kHoldersAtOnce) {
        left.push_back(each);
        continue;
      }
      std::string instance = each.instance;
      const Result<bool> gone = co_await is_gone(std::move(instance));
      if (!gone.ok()) co_return Failure{gone.error()};
      if (*gone) {
        log.write(LogLevel::kInfo,
                  fmt::format("{} held a reboot lock in {} and no longer exists", each.instance, group.key));
      } else {
        left.push_back(each);
      }
    }
    if (left.size() == holders->size()) continue;
    // Where somebody else changed it meanwhile, the next look takes the place.
    const std::string text = to_text(left);
    const Result<bool> written = co_await etcd.put_if(endpoint, group.key, text, 0, group.mod_revision);
    if (!written.ok()) co_return Failure{written.error()};
  }
  co_return Status<>();
}

Task<RebootStep> RebootLock::step() {
  granted_ = false;
  const std::vector<std::string> endpoints = parts_.endpoints();
  if (endpoints.empty()) co_return RebootStep::kWait;
  const std::string endpoint = endpoints.front();
  const std::string key = reboot_key(group_);
  const Result<std::optional<KeyValue>> found = co_await parts_.etcd.get(endpoint, key);
  if (!found.ok()) {
    problem_ = found.error().message;
    co_return RebootStep::kWait;
  }
  RebootView view;
  uint64_t revision = 0;
  if (*found) {
    // Any node can write the key. A damaged value has no holders, or it would stop all reboots.
    Result<std::vector<RebootHolder>> holders = parse_reboot_holders((*found)->value);
    if (holders.ok()) view.holders = std::move(*holders);
    revision = (*found)->mod_revision;
  }
  view.me = instance_;
  view.boot = boot_identity(parts_.files);
  view.places = places_;
  const bool asked = asked_ && parts_.loop.clock().monotonic() - *asked_ < kAskedFor;
  // Flatcar's update engine creates this file when it has staged an update.
  const bool own = parts_.files.exists(join_path(root_, "run/reboot-required"));
  view.took_place = took_place_;
  view.wanted = own || asked;
  view.well = parts_.well();
  if (window_) {
    const auto now =
        static_cast<std::time_t>(std::chrono::duration_cast<std::chrono::seconds>(parts_.loop.clock().wall()).count());
    std::tm local{};
    localtime_r(&now, &local);
    view.in_window = window_->contains(local);
  }
  if (view.wanted) view.group_well = co_await parts_.group_well();
  RebootStep step = next_reboot_step(view);
  if (step == RebootStep::kReboot) {
    const bool may = co_await parts_.let_go();
    if (!may) step = RebootStep::kWait;
  }
  std::vector<RebootHolder> holders = view.holders;
  problem_.clear();
  granted_ = step == RebootStep::kReboot && asked;
  if (step == RebootStep::kTake) {
    holders.push_back({instance_, view.boot, rfc3339(parts_.loop.clock().wall())});
    const Status<> taken = co_await write(std::move(holders), revision);
    problem_ = taken.ok() ? "" : taken.error().message;
    took_place_ = taken.ok();
    if (taken.ok()) parts_.log.write(LogLevel::kInfo, "it is this node's turn to reboot");
  } else if (step == RebootStep::kReboot && own) {
    parts_.log.write(LogLevel::kInfo, "rebooting");
    std::vector<std::string> reboot = {"systemctl", "reboot"};
    const int code = co_await run_tool(std::move(reboot));
    if (code != 0) problem_ = fmt::format("systemctl reboot failed with {}", code);
  } else if (step == RebootStep::kGiveBack) {
    std::erase_if(holders, [&](const RebootHolder& each) { return each.instance == instance_; });
    const Status<> given = co_await write(std::move(holders), revision);
    problem_ = given.ok() ? "" : given.error().message;
    took_place_ = false;
    if (given.ok()) parts_.log.write(LogLevel::kInfo, "the reboot is complete, and the lock is released");
  }
  co_return step;
}

Task<void> RebootLock::round() {
  (void)co_await step();
}

Task<void> RebootLock::keep() {
  WarnOnce warnings(parts_.log);
  while (true) {
    const Status<> done = co_await catch_exceptions(round());
    if (!done.ok()) problem_ = done.error().message;
    warnings.check("the reboot lock", problem_.empty() ? Status<>() : Failure{problem_});
    Duration pause = kLockLook + std::chrono::duration_cast<Duration>(kLookSpread * parts_.random.uniform());
    co_await parts_.loop.sleep(pause);
  }
}

}  // namespace terrace::node
