#include "node/etcd/member_upgrade.h"

#include "node/etcd/versions.h"
#include "node/runtime/background_task.h"
#include "node/runtime/warn_once.h"
#include "records/catalog.h"

namespace terrace::node {

namespace {

constexpr Duration kUpgradePoll = std::chrono::seconds(3);
// An image that waits for the next reboot may do so for weeks.
constexpr Duration kUpgradeActiveFor = std::chrono::minutes(15);
constexpr Duration kUpgradeIdlePoll = std::chrono::minutes(1);

}  // namespace

Task<void> MemberUpgrade::run() {
  WarnOnce warnings(parts_.log);
  while (true) {
    co_await parts_.loop.sleep(kUpgradePoll);
    const Status<> polled = co_await catch_exceptions(poll());
    warnings.check("upgrading etcd", polled);
  }
}

Task<Status<>> MemberUpgrade::poll() {
  const Result<std::string, FileError> text = parts_.files.read(parts_.image_file);
  const std::string image = image_in_environment(text.ok() ? *text : "");
  const std::optional<EtcdVersion> next = version_of_image(image);
  const std::optional<EtcdVersion> running = parse_etcd_version(parts_.running_version());
  if (!next || !running || next == running) co_return Status<>();

  const Duration now = parts_.loop.clock().monotonic();
  if (image != pending_image_) active_since_ = next_read_ = now;
  pending_image_ = image;
  if (now < next_read_) co_return Status<>();
  if (now - active_since_ >= kUpgradeActiveFor) next_read_ = now + kUpgradeIdlePoll;
  const Result<Stored<UpgradeRequest>> stored = co_await kUpgradeRequest.read(parts_.store);
  if (!stored.ok()) co_return Failure{stored.error()};
  const UpgradeRequest request = stored->value.value_or(UpgradeRequest());
  if (request.image != image || request.member != parts_.instance || request.id == served_request_)
    co_return Status<>();

  next_read_ = now;
  const Result<bool> restarted = co_await parts_.restart();
  if (!restarted.ok()) co_return Failure{restarted.error()};
  if (*restarted) served_request_ = request.id;
  co_return Status<>();
}

}  // namespace terrace::node
