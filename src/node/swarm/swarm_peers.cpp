#include "node/swarm/swarm_peers.h"

#include <algorithm>

namespace terrace::node {

namespace {

constexpr Duration kConfirmedListingAge = std::chrono::seconds(10);  // no instance boots and joins in less
constexpr Duration kStrangerIsNewFor = std::chrono::minutes(2);
constexpr size_t kParallelStatusRequests = 64;
constexpr uint64_t kMaxReportedGeneration = 1U << 30U;  // a forged one must not make the counter overflow

// Returns the instances that are, were or will be managers, with their addresses.
std::map<std::string, std::string> watched_managers(const SwarmView& view) {
  std::map<std::string, std::string> watched;
  if (view.state) {
    watched = view.state->managers;
    if (!view.state->forming.empty()) watched.emplace(view.state->forming, "");
  }
  for (const SwarmEntry& each : view.engine.entries) {
    const auto role = each.labels.find("role");
    const auto label = each.labels.find("instance");
    if (role != each.labels.end() && role->second == "etcd" && label != each.labels.end())
      watched.emplace(label->second, each.address);
  }
  return watched;
}

// Returns the workers that no group lists, though Docker calls them ready. Their tasks would start elsewhere only after
// three missed heartbeats.
std::set<std::string> unlisted_workers(const SwarmView& view) {
  std::set<std::string> unlisted;
  if (!view.engine.leads()) return unlisted;
  const SwarmIndex index(view);
  for (const SwarmEntry& each : view.engine.entries) {
    if (each.ready && !each.promoted && each.labels.contains("instance") && index.labeled(each) == nullptr)
      unlisted.insert(each.labels.at("instance"));
  }
  return unlisted;
}

std::vector<SwarmPeer> listed_peers(const GroupListing& listing) {
  std::vector<SwarmPeer> peers;
  for (const auto& [role, group] : listing.groups) {
    for (const Instance& each : group.instances) {
      if (each.address.empty()) continue;
      SwarmPeer& peer = peers.emplace_back();
      peer.instance = each.id;
      peer.address = each.address;
      peer.role = role;
      peer.zone = each.zone;
      // Before the hook holds an instance, its load balancer still drains connections to it.
      if (each.lifecycle.starts_with("Terminating:")) peer.leaving = Leaving::kScaleIn;
    }
  }
  return peers;
}

// Removes this etcd node from the view's peers, and returns it. A listing may lack it.
SwarmPeer take_own(SwarmView* view) {
  SwarmPeer me;
  if (const SwarmPeer* listed = view->find(view->me)) me = *listed;
  std::erase_if(view->peers, [&](const SwarmPeer& each) { return each.instance == view->me; });
  me.instance = view->me;
  me.address = view->address;
  me.role = "etcd";
  me.contact = Contact::kDirect;
  return me;
}

// Sets the status that a node reports. A termination that AWS has announced stays.
void set_reported_status(const SwarmStatus& status, SwarmPeer* peer) {
  peer->membership = status.membership;
  peer->disk = status.disk;
  if (peer->leaving == Leaving::kNo) peer->leaving = status.leaving;
}

}  // namespace

// After an error the registry counts as empty: whoever can write to etcd can make it too large to read.
Task<void> SwarmPeers::read_registry() {
  if (registered_) co_return;
  Result<std::vector<SwarmPeer>> nodes = co_await registry_.nodes();
  registered_.emplace();
  if (!nodes.ok()) co_return;
  for (SwarmPeer& each : *nodes) {
    const std::string instance = each.instance;
    registered_->emplace(instance, std::move(each));
  }
}

const SwarmPeer* SwarmPeers::registered(const std::string& instance) const {
  const auto found = registered_->find(instance);
  return found == registered_->end() ? nullptr : &found->second;
}

Task<void> SwarmPeers::ask_next(std::vector<SwarmPeer*>* queue) {
  while (!queue->empty()) {
    SwarmPeer* peer = queue->back();
    queue->pop_back();
    const SwarmRegistry::Response response = co_await registry_.ask(peer->instance, peer->address);
    peer->contact = response.contact;
    if (response.contact == Contact::kDirect) set_reported_status(response.status, peer);
  }
}

Task<void> SwarmPeers::ask_all(std::vector<SwarmPeer*> peers) {
  std::vector<SwarmPeer*> queue = peers;
  TaskGroup requests(loop_);
  for (size_t i = 0; i < std::min(peers.size(), kParallelStatusRequests); ++i) requests.add(ask_next(&queue));
  co_await requests.join();
  for (SwarmPeer* peer : peers) {
    if (peer->is_etcd() ? policy_.ask_members : policy_.ask_workers) continue;
    co_await read_registry();
    if (const SwarmPeer* entry = registered(peer->instance)) set_reported_status(*entry, peer);
  }
}

Task<DiskAnswers> SwarmPeers::ask_for_disks(std::vector<SwarmPeer> peers) {
  std::vector<SwarmPeer*> asked;
  asked.reserve(peers.size());
  for (SwarmPeer& each : peers) asked.push_back(&each);
  co_await ask_all(std::move(asked));
  DiskAnswers answers;
  for (const SwarmPeer& each : peers)
    if (each.contact == Contact::kDirect && each.disk) answers[each.instance] = *each.disk;
  co_return answers;
}

Task<bool> SwarmPeers::list(SwarmStatus mine, bool confirm, SwarmView* view) {
  registered_.reset();
  Duration max_age = confirm ? kConfirmedListingAge : kIdleListingAge;
  if (has_new_stranger_) max_age = kBusyListingAge;
  const ClusterGroups::Listed listed = co_await groups_.list(max_age);
  if (listed.ok()) listing_ = *listed;
  if (listing_ != nullptr) view->peers = listed_peers(*listing_);
  SwarmPeer me = take_own(view);
  std::vector<SwarmPeer*> members;
  for (SwarmPeer& each : view->peers)
    if (each.is_etcd()) members.push_back(&each);
  co_await ask_all(std::move(members));
  set_reported_status(mine, &me);
  view->peers.push_back(std::move(me));
  co_return listed.ok() && listing_->find("etcd") != nullptr;
}

Task<void> SwarmPeers::find_gone(SwarmView* view) {
  const std::map<std::string, std::string> watched = watched_managers(*view);
  std::set<std::string> silent;
  for (const auto& [instance, address] : watched) {
    const SwarmPeer* peer = view->find(instance);
    if (peer == nullptr || peer->contact == Contact::kNone) silent.insert(instance);
  }
  std::set<std::string> doubted = listing_ == nullptr ? std::set<std::string>() : unlisted_workers(*view);
  doubted.insert(silent.begin(), silent.end());
  if (!doubted.empty()) view->terminated = co_await groups_.terminated(std::move(doubted));
  view->gone = view->terminated;
  const GroupView* group = listing_ == nullptr ? nullptr : listing_->find("etcd");
  if (group == nullptr) co_return;
  // An instance stays gone until it is listed again. So frequent listings are needed only while absences are counted.
  std::erase_if(gone_, [&](const std::string& instance) {
    const Instance* listed = group->find(instance);
    return !silent.contains(instance) || (listed != nullptr && !listed->leaving());
  });
  silent_.clear();
  for (const std::string& instance : silent) {
    if (!gone_.contains(instance) && !view->terminated.contains(instance))
      silent_.push_back(Member{0, instance, watched.at(instance)});
  }
  count_absences(view->me);
  view->gone.insert(gone_.begin(), gone_.end());
}

void SwarmPeers::count_absences(const std::string& me) {
  const GroupView* group = listing_->find("etcd");
  if (group == nullptr) return;
  const Policy policy;
  absences_.observe(*group, me, silent_, policy, listing_->time);
  for (const Member& each : silent_)
    if (absences_.gone(each.name, policy)) gone_.insert(each.name);
}

Task<void> SwarmPeers::poll_absences(std::string me) {
  if (!absences_.is_counting()) co_return;
  const ClusterGroups::Listed listed = co_await groups_.list(kBusyListingAge);
  if (!listed.ok()) co_return;
  listing_ = *listed;
  count_absences(me);
}

// Asks the workers that the registry shows as leaving or orphaned, and those that would get tasks again.
Task<void> SwarmPeers::ask_workers(SwarmView* view) {
  co_await read_registry();
  const SwarmIndex index(*view);
  std::unordered_set<const SwarmPeer*> drained;
  for (const SwarmEntry& each : view->engine.entries)
    if (each.drained || each.is_handing_over()) drained.insert(index.owner(each));
  std::vector<SwarmPeer*> workers;
  for (SwarmPeer& each : view->peers) {
    if (each.is_etcd() || each.leaving != Leaving::kNo) continue;
    const SwarmPeer* entry = registered(each.instance);
    if (entry != nullptr && !policy_.roles_from_aws && !entry->is_etcd()) each.role = entry->role;
    each.may_be_leaving = entry != nullptr && entry->leaving != Leaving::kNo;
    if (each.may_be_leaving || drained.contains(&each) || (entry != nullptr && index.lacks_entry(*entry)))
      workers.push_back(&each);
  }
  co_await ask_all(workers);
  for (SwarmPeer* each : workers) {
    if (each->contact == Contact::kDirect) each->may_be_leaving = false;
  }
}

// A node that has just joined may be newer than the listing. One that AWS never lists must not cause requests for ever.
void SwarmPeers::watch_strangers(const SwarmView& view) {
  has_new_stranger_ = false;
  std::map<std::string, Duration> strangers;
  if (view.engine.leads()) {
    std::unordered_set<std::string_view> addresses;
    for (const SwarmPeer& each : view.peers) addresses.insert(each.address);
    const Duration now = loop_.clock().monotonic();
    for (const SwarmEntry& each : view.engine.entries) {
      if (!each.ready || each.labels.contains("instance") || addresses.contains(each.address)) continue;
      const auto known = strangers_.find(each.id);
      const Duration since = known == strangers_.end() ? now : known->second;
      strangers.emplace(each.id, since);
      has_new_stranger_ = has_new_stranger_ || now - since < kStrangerIsNewFor;
    }
  }
  strangers_ = std::move(strangers);
}

Task<void> SwarmPeers::complete(SwarmView* view) {
  co_await find_gone(view);
  watch_strangers(*view);
  if (!view->etcd_responds) co_return;
  if (view->engine.leads()) co_await ask_workers(view);
  if (view->state) co_return;
  // Without a state, the registry shows whether there has been a swarm.
  co_await read_registry();
  for (const auto& [instance, entry] : *registered_) {
    if (entry.membership && entry.membership->record.generation < kMaxReportedGeneration)
      view->reported_generation = std::max(view->reported_generation, entry.membership->record.generation);
  }
}

}  // namespace terrace::node
