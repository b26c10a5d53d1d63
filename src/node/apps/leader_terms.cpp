#include "node/apps/leader_terms.h"

#include <utility>

namespace terrace::node {

namespace {

Task<void> keep_until_joined(std::shared_ptr<Applications> term) {
  co_await term->join();
}

}  // namespace

Task<void> LeaderTerms::reconcile(bool became_leader) {
  if (became_leader) end();
  // Two deploys would share a folder, and the new term would cache records that the last one is about to write.
  if (const std::shared_ptr<Applications> last = last_.lock(); last && last->is_busy()) co_return;
  if (!current_) current_ = std::make_shared<Applications>(parts_);
  co_await current_->reconcile();
}

void LeaderTerms::end() {
  if (!current_) return;
  last_ = current_;
  parts_.loop.spawn(keep_until_joined(std::exchange(current_, nullptr)));
}

}  // namespace terrace::node
