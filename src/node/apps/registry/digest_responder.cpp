#include "node/apps/registry/digest_responder.h"

#include "base/try.h"
#include "compose/syntax.h"
#include "node/apps/registry/images.h"
#include "node/runtime/background_task.h"
#include "records/catalog.h"

namespace terrace::node {

void DigestResponder::reconcile(const std::set<std::string>& keys) {
  constexpr Duration kLifetime = std::chrono::minutes(2);
  const Duration now = parts_.clock.monotonic();
  std::erase_if(due_, [&](const auto& each) { return !keys.contains(each.first); });
  for (const std::string& key : keys) {
    Duration& due = due_.try_emplace(key, kDigestRequest.names_in(key) ? now : now + kLifetime).first->second;
    if (now < due) continue;
    due = now + kLifetime;
    parts_.tasks.add(log_exceptions(parts_.log, handle(key)));
  }
}

Task<void> DigestResponder::handle(std::string key) {
  if (const std::optional<std::vector<std::string>> names = kDigestRequest.names_in(key)) {
    const Status<> answered = co_await answer(names->front(), names->back());
    warnings_.check("answering a request for digests", answered);
  }
  const Status<> erased = co_await parts_.store.erase(key);
  warnings_.check("deleting a request for digests, or its response", erased);
}

Task<Status<>> DigestResponder::answer(std::string app, std::string id) {
  const auto asked = kDigestRequest.of(app).of(id);
  Result<Stored<DigestRequest>> request = co_await asked.read(parts_.store, IfDamaged::kNoValue);
  if (!request.ok()) co_return Failure{request.error()};
  if (!request->value) co_return Status<>();
  std::set<std::string>& images = request->value->images;
  std::optional<ListedApp> listed;
  if (const ListedApp* found = parts_.stacks.find(app)) listed = *found;
  std::erase_if(images, [&](const std::string& image) {  // those of other applications
    return listed && listed->is_in_cluster_registry(image) && compose::repository_of(image) != listed->repository;
  });
  const Result<Logins> logins = co_await read_image_logins(parts_.client, parts_.cluster, listed, images);
  warnings_.check("reading the logins for digests", logins);
  if (!logins.ok()) images.clear();
  DigestResponse response;
  for (const std::string& image : images) {
    const Result<ServedImage> served = co_await look_up_image(parts_.docker, image, *logins);
    if (served.ok() && !served->digest.empty()) response.digests[image] = served->digest;
  }
  const auto record = kDigestResponse.of(app).of(id);
  co_return co_await record.write(parts_.store, std::move(response));
}

}  // namespace terrace::node
