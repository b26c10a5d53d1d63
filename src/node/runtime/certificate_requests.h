// How nodes that may not read the CA come by certificates: they put a request into the bucket, the leader's node signs
// what comes from the cluster's own instances (docs/internals/node.md, Certificates).
#pragma once

#include <map>
#include <set>
#include <string>

#include "aws/client.h"
#include "node/runtime/certificates.h"
#include "node/runtime/settings.h"
#include "node/runtime/warn_once.h"
#include "records/catalog.h"
#include "records/storage/bucket_store.h"

namespace terrace::node {

// The instance that the request `key` must come from: what stands behind its last colon.
std::string requester_of(const std::string& key);

// Asks for a certificate and fetches it.
class CertificateRequester {
 public:
  CertificateRequester(aws::Client& client, BucketStore& store, const Clock& clock, NodeCertificate& certificate)
      : client_(client), store_(store), clock_(clock), certificate_(certificate) {}
  // One look: takes the answer if it is there and fits, else asks if it is time to. The error says what stands in the
  // way; it is empty while an answer is awaited.
  Task<Status<>> step();
  // Returns how long to wait before the next step while an answer is awaited.
  Duration poll_interval() const { return std::chrono::seconds(unanswered_ < 3 ? 2 : 10); }

 private:
  Task<Result<bool>> take_answer();
  Task<Status<>> ask();

  aws::Client& client_;
  BucketStore& store_;
  const Clock& clock_;
  NodeCertificate& certificate_;
  std::optional<Duration> asked_;  // monotonic
  int unanswered_ = 0;             // requests since the last answer
  std::string role_id_;
};

// Signs what others ask for, by a CA that the node itself trusts. The leader's node runs it.
class CertificateSigner {
 public:
  CertificateSigner(Loop& loop, aws::Client& client, BucketStore& store, Random& random, std::string cluster,
                    const NodeCertificate& own, Log& log)
      : loop_(loop),
        client_(client),
        store_(store),
        clock_(loop.clock()),
        random_(random),
        cluster_(std::move(cluster)),
        own_(own),
        log_(log) {}
  // Answers up to 100 of the requests that are there, and removes them. One that is refused is removed, too, and
  // logged; one that cannot be answered now does not keep the others from it. The error says what keeps all of them.
  // EC2 is not asked about the instances in `running`.
  Task<Status<>> answer_all(std::set<std::string> running = {});
  // Sets the CA to sign with. Without one, it is read for each batch of requests.
  void use(std::optional<Authority> authority) { authority_ = std::move(authority); }
  // Whether EC2 has this instance, running, with the cluster's tag.
  Task<Result<bool>> is_ours(std::string instance);

 private:
  // Answers the requests of `queue`, one after the other, until it is empty.
  Task<void> drain(std::vector<ListedObject>& queue, const Authority& authority, const std::set<std::string>& running);
  // The error says why this one cannot be answered now.
  Task<Status<>> answer(const Authority& authority, ListedObject object, bool is_running);
  // The certificate, or what is wrong with the request.
  Result<std::string> judge(const Authority& authority, const std::string& instance, const std::string& request);

  Loop& loop_;
  aws::Client& client_;
  BucketStore& store_;
  const Clock& clock_;
  Random& random_;
  std::string cluster_;
  const NodeCertificate& own_;  // of the node that signs
  Log& log_;
  std::optional<Authority> authority_;
  size_t next_ = 0;  // where the next batch starts in the listing, so that no request waits for ever
  WarnOnce warnings_{log_};
};

}  // namespace terrace::node
