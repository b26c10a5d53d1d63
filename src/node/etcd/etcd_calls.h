// What passes through the endpoint for etcd on a node that is no member. Whoever is on that node may use it, so it
// carries what applications need and no administration of the cluster. The forwarder reads each connection with it.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace terrace::node {

// Whether the endpoint carries it: a gRPC method as "/etcdserverpb.KV/Range", or a path of the JSON gateway.
bool is_for_applications(std::string_view path);

// The whole frames at the beginning of `bytes`, which lose them (RFC 9113). The error of too large a one is nothing.
std::optional<std::string> take_frames(std::string* bytes);

// What a client sends on one connection, by HTTP/2 (gRPC) or HTTP/1.1 (JSON), as it comes.
class EtcdCalls {
 public:
  EtcdCalls();
  ~EtcdCalls();
  EtcdCalls(const EtcdCalls&) = delete;
  EtcdCalls& operator=(const EtcdCalls&) = delete;

  // Takes what has come, and gives what may go on now: it ends before a call that is refused.
  std::string take(std::string_view bytes);
  bool is_grpc() const;
  // The bytes to answer with and end, where a call was refused. `begun`: the client has had bytes of a member before.
  std::optional<std::string> refusal(bool begun) const;

 private:
  struct Reader;
  std::unique_ptr<Reader> reader_;
};

}  // namespace terrace::node
