// Answers the requests for a run's output (records/apps/run_output.h) with pages from the task's node, and passes those
// on its input (records/apps/run_input.h) to that node. Runs on the swarm leader, and holds one page at a time.
#pragma once

#include <map>
#include <string>

#include "base/loop.h"
#include "base/random.h"
#include "docker/docker_view.h"
#include "node/apps/state/observed_state.h"
#include "node/apps/tasks/tickets.h"
#include "node/etcd/etcd_client.h"
#include "node/runtime/warn_once.h"
#include "records/apps/run_output.h"
#include "records/storage/bucket_store.h"

namespace terrace::node {

struct OutputSource {
  std::string node;  // its instance
  std::string address;
  std::string container;
};
// Fails with the page that says why there is none.
Result<OutputSource, OutputPage> find_output(const DockerView& docker, const std::string& app, const std::string& run);

class OutputRelay {
 public:
  struct Parts {
    Loop& loop;
    TaskGroup& tasks;
    BucketStore& store;
    Network& network;
    Random& random;
    EtcdClient& etcd;
    std::string endpoint;
    std::string address;  // of this node
    const ObservedState& observed;
    Log& log;
  };
  explicit OutputRelay(Parts parts) : parts_(std::move(parts)) {}

  // Answers all requests in the background. If it is already doing so, it lists them again afterwards. Also deletes the
  // pages that their readers have left, whichever leader wrote them.
  void start();
  // Returns whether the key is that of a request, a page or an answer.
  static bool owns(const std::string& key);

 private:
  // A page as its node has sent it. Otherwise the page that says why there is none.
  struct SentPage {
    std::string text;
    bool has_more = false;
  };
  using Fetched = Result<SentPage, OutputPage>;

  Task<void> run();
  Task<void> answer_all();
  Task<Status<>> answer(std::string app, std::string id);
  Task<Fetched> page_of(std::string app, OutputRequest request);
  Task<Status<>> answer_input(std::string app, std::string id);
  Task<InputAnswer> pass_on(std::string app, InputRequest request, std::string page);
  // Returns the body of the response. Fails with kNotFound if the node's agent lacks the path.
  Task<Result<std::string>> ask_node(OutputSource source, const char* path, const char* tickets, std::string ticket);

  Parts parts_;
  WarnOnce warnings_{parts_.log};
  std::map<std::string, Duration> pages_;  // since when each key is known; monotonic
  Duration expects_until_{0};              // monotonic: a reader is about to ask for its next page
  bool is_running_ = false;
  bool has_news_ = false;  // start() was called since the last listing
};

}  // namespace terrace::node
