#include "node/etcd/reboot_lock.h"

#include <algorithm>
#include <charconv>
#include <sstream>

#include <fmt/format.h>
#include <utility>
#include "base/json_fields.h"
#include "base/text.h"
#include "base/try.h"
#include "node/runtime/background_task.h"
#include "node/runtime/warn_once.h"
#include "records/cluster/node_condition.h"

namespace terrace::node {

using Json = nlohmann::json;

namespace {

constexpr Duration kLockLook = std::chrono::seconds(5);
constexpr Duration kLookSpread = std::chrono::seconds(2);
constexpr Duration kLongestTurn = std::chrono::hours(1);
constexpr Duration kLongestAnswer = std::chrono::minutes(10);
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
  for (const RebootHolder& each : holders) {
    list.push_back(Json{{"instance", each.instance}, {"boot", each.boot}, {"since", each.since}});
    if (!each.update.empty()) list.back()["update"] = each.update;
    if (!each.failure.empty()) list.back()["failure"] = each.failure;
  }
  return json_text(Json{{"holders", std::move(list)}});
}

Result<std::vector<RebootHolder>> parse_reboot_holders(const std::string& text) {
  std::vector<RebootHolder> holders;
  try {
    const Json document = need_object(text);
    if (!document.contains("holders")) throw std::invalid_argument("\"holders\" is missing");
    for (const Json& each : list_at(document, "holders"))
      holders.push_back({need_text(each, "instance"), need_text(each, "boot"), need_text(each, "since"),
                         text_at(each, "update"), text_at(each, "failure")});
  } catch (const std::exception& error) {
    return Failure{std::string("the holders of the reboot lock cannot be read: ") + error.what()};
  }
  return holders;
}

std::string reboot_key(const std::string& group) {
  return kPrefix + group;
}

RebootStep next_reboot_step(const RebootView& view) {
  const auto mine = std::ranges::find(view.holders, view.me, &RebootHolder::instance);
  const bool is_held = std::ranges::count(view.holders, kHoldEntry, &RebootHolder::instance) > 0;
  if (mine != view.holders.end()) {
    if (mine->boot != view.boot) {  // it has rebooted
      if (view.well) return RebootStep::kGiveBack;
      return view.is_overdue && mine->failure.empty() ? RebootStep::kFail : RebootStep::kWait;
    }
    const bool is_for_update = mine->update == view.update;
    if (view.is_rebooting) {  // the place stays taken, whatever has changed
      const bool goes_on = view.wanted && view.group_well && (is_for_update || view.update.empty());
      return goes_on ? RebootStep::kReboot : RebootStep::kWait;
    }
    if (is_held || view.is_turn_over || (!view.took_place && !view.in_window)) return RebootStep::kGiveBack;
    if (view.is_unclear) return RebootStep::kWait;
    if (!view.wanted || !is_for_update) return RebootStep::kGiveBack;
    // Another node may have failed since the place was taken.
    return view.group_well ? RebootStep::kReboot : RebootStep::kWait;
  }
  if (!view.wanted) return RebootStep::kNothing;
  const bool may = !is_held && view.in_window && view.group_well && view.holders.size() < view.places;
  return may ? RebootStep::kTake : RebootStep::kWait;
}

RebootLock::RebootLock(const Parts& parts, std::string group, std::string instance, size_t places,
                       std::optional<RebootWindow> window)
    : parts_(parts), group_(std::move(group)), instance_(std::move(instance)), places_(places), window_(window) {}

bool RebootLock::is_within(const std::optional<Duration>& time, Duration length) const {
  return time && parts_.loop.clock().monotonic() - *time < length;
}

Task<bool> RebootLock::may_reboot() {
  if (!is_kept_) co_return false;
  const Duration asked = parts_.loop.clock().monotonic();
  parts_.system.note_request();
  ++open_requests_;
  next_step_->set();
  answer_.reset();
  while (!answer_ && is_within(asked, kLongestAnswer)) {
    const std::shared_ptr<Event> stepped = stepped_;
    Event& done = *stepped;
    co_await done;
  }
  --open_requests_;
  co_return answer_.value_or(false);
}

Task<Status<>> RebootLock::write(std::vector<RebootHolder> holders, uint64_t revision) {
  const std::vector<std::string> endpoints = parts_.endpoints();
  if (endpoints.empty()) co_return Failure{"no etcd endpoint is known yet"};
  const std::string key = reboot_key(group_);
  const std::string text = to_text(holders);
  const Result<bool> written = co_await parts_.etcd.put_if(endpoints.front(), key, text, 0, revision);
  if (!written.ok()) co_return Failure{written.error()};
  if (!*written) co_return Failure{"another node took the lock first"};
  co_return Status<>();
}

Task<RebootView> RebootLock::observe(std::vector<RebootHolder> holders) {
  RebootView view{instance_, boot_identity(parts_.files), std::move(holders), places_};
  const SystemUpdates& system = parts_.system;
  view.took_place = took_place_;
  view.wanted = system.wants_reboot();
  view.update = system.target();
  view.is_unclear = system.is_unclear();
  view.is_rebooting = system.is_rebooting();
  const auto mine = std::ranges::find(view.holders, instance_, &RebootHolder::instance);
  if (mine == view.holders.end() || mine->boot != view.boot) {
    turn_since_.reset();
  } else if (!turn_since_) {
    turn_since_ = parts_.loop.clock().monotonic();
  }
  view.is_turn_over = turn_since_ && !is_within(turn_since_, kLongestTurn);
  view.well = parts_.trouble().empty();
  if (view.well) unhealthy_since_.reset();
  if (!view.well && !unhealthy_since_) unhealthy_since_ = parts_.loop.clock().monotonic();
  view.is_overdue = !view.well && !is_within(unhealthy_since_, kRebootTrialTimeout);
  if (window_) {
    const auto now =
        static_cast<std::time_t>(std::chrono::duration_cast<std::chrono::seconds>(parts_.loop.clock().wall()).count());
    std::tm local{};
    localtime_r(&now, &local);
    view.in_window = window_->contains(local);
  }
  if (view.wanted) view.group_well = co_await parts_.group_well();
  co_return view;
}

Task<Status<>> RebootLock::perform(RebootStep step, RebootView view, uint64_t revision) {
  std::vector<RebootHolder>& holders = view.holders;
  const auto mine = std::ranges::find(holders, instance_, &RebootHolder::instance);
  if (mine == holders.end()) parts_.released();
  if (step == RebootStep::kTake) {
    holders.push_back({instance_, view.boot, rfc3339(parts_.loop.clock().wall()), view.update});
    CO_TRY(co_await write(std::move(holders), revision));
    took_place_ = true;
    next_step_->set();
    parts_.log.write(LogLevel::kInfo, "it is this node's turn to reboot");
  } else if (step == RebootStep::kReboot) {
    took_place_ = false;  // if this reboot does not come, the next attempt needs the window
    Status<> started = co_await parts_.system.reboot();
    // The place stays taken for now: a command that has failed may still have begun the reboot.
    if (!started.ok() && !view.is_rebooting) parts_.end_drain();
    co_return started;
  } else if (step == RebootStep::kFail) {
    mine->failure = one_line(parts_.trouble());
    parts_.log.write(LogLevel::kError, "this node stops the reboots of all others: " + mine->failure);
    CO_TRY(co_await write(std::move(holders), revision));
  } else if (step == RebootStep::kGiveBack) {
    const bool has_rebooted = mine->boot != view.boot;
    std::erase_if(holders, [&](const RebootHolder& each) { return each.instance == instance_; });
    took_place_ = false;
    parts_.end_drain();
    CO_TRY(co_await write(std::move(holders), revision));
    if (view.is_turn_over) parts_.system.note_missed_turn();
    turn_since_.reset();
    parts_.released();
    parts_.log.write(LogLevel::kInfo, has_rebooted ? "the reboot is complete, and the lock is released"
                                                   : "the reboot is cancelled, and the lock is released");
  }
  co_return Status<>();
}

// A missing key has an empty value.
Task<Result<KeyValue>> RebootLock::read(std::string key) {
  const std::vector<std::string> endpoints = parts_.endpoints();
  if (endpoints.empty()) co_return Failure{"no etcd endpoint is known yet"};
  const Result<std::optional<KeyValue>> found = co_await parts_.etcd.get(endpoints.front(), std::move(key));
  if (!found.ok()) co_return Failure{found.error()};
  co_return found->value_or(KeyValue());
}

// Returns the lock's key. It is read first, because the leader lists a failed release before it ends the hold.
Task<Result<KeyValue>> RebootLock::review_updates() {
  co_await parts_.system.refresh();
  Result<KeyValue> lock = co_await read(reboot_key(group_));
  if (!lock.ok()) co_return lock;
  std::set<std::string> failed;
  if (!parts_.system.versions().update.empty()) {
    const Result<KeyValue> list = co_await read(kFailedReleasesKey);
    if (!list.ok()) co_return list;
    for (const auto& release : split(list->value, '\n')) failed.emplace(release);
  }
  const std::vector<RebootHolder> holders = parse_reboot_holders(lock->value).value_or({});
  const bool is_held = std::ranges::count(holders, kHoldEntry, &RebootHolder::instance) > 0;
  co_await parts_.system.review(is_held, std::move(failed));
  co_return lock;
}

Task<RebootStep> RebootLock::step() {
  const bool has_request = open_requests_ > 0;
  const Result<KeyValue> stored = co_await review_updates();
  if (!stored.ok()) {
    if (!parts_.endpoints().empty()) problem_ = stored.error().message;
    answer_ = false;
    co_return RebootStep::kWait;
  }
  // Any node can write the key. A damaged value has no holders, or it would stop all reboots.
  std::vector<RebootHolder> holders = parse_reboot_holders(stored->value).value_or({});
  const RebootView view = co_await observe(std::move(holders));
  RebootStep step = next_reboot_step(view);
  const bool is_for_zincati = parts_.system.waits_for_zincati();
  const bool has_turn = is_for_zincati && (step == RebootStep::kTake || step == RebootStep::kReboot);
  if (step == RebootStep::kReboot) {
    // A drain between two requests of an updater would only keep the tasks away.
    const bool may_reboot_now = has_request || !is_for_zincati;
    bool is_drained = false;
    if (may_reboot_now || view.is_rebooting) is_drained = co_await parts_.let_go();
    if (!is_drained || !may_reboot_now) step = RebootStep::kWait;
  }
  const Status<> done = co_await perform(step, view, stored->mod_revision);
  problem_ = done.ok() ? "" : done.error().message;
  if (has_request && (!has_turn || !done.ok() || step == RebootStep::kReboot)) answer_ = has_turn && done.ok();
  co_return step;
}

Task<void> RebootLock::round() {
  (void)co_await step();
}

Task<void> RebootLock::keep() {
  WarnOnce warnings(parts_.log);
  is_kept_ = true;
  while (true) {
    const Status<> done = co_await catch_exceptions(round());
    if (!done.ok()) problem_ = done.error().message;
    warnings.check("the reboot lock", problem_.empty() ? Status<>() : Failure{problem_});
    std::exchange(stepped_, std::make_shared<Event>(parts_.loop))->set();
    const Duration pause = kLockLook + std::chrono::duration_cast<Duration>(kLookSpread * parts_.random.uniform());
    parts_.loop.spawn(set_after(parts_.loop, pause, next_step_));
    Event& due = *next_step_;
    co_await due;
    next_step_ = std::make_shared<Event>(parts_.loop);
  }
}

}  // namespace terrace::node
