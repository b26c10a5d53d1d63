// Filters the requests to a node's local etcd endpoint. Any process on the node can use that endpoint. So a node that
// runs applications allows their calls, and rejects cluster administration.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace terrace::node {

enum class AllowedCalls { kOfApplications, kAll };

// Returns whether a gRPC method, such as "/etcdserverpb.KV/Range", or a path of the JSON gateway is allowed.
bool is_for_applications(std::string_view path);

// Removes the complete HTTP/2 frames (RFC 9113) from the start of `bytes` and returns them. Returns nullopt if a frame
// is too large.
std::optional<std::string> take_frames(std::string* bytes);

// Parses the bytes that a client sends on one connection, as HTTP/2 (gRPC) or HTTP/1.1 (JSON).
class EtcdCalls {
 public:
  explicit EtcdCalls(AllowedCalls allowed = AllowedCalls::kOfApplications);
  ~EtcdCalls();
  EtcdCalls(const EtcdCalls&) = delete;
  EtcdCalls& operator=(const EtcdCalls&) = delete;

  // Consumes received bytes and returns those that can be forwarded now. Stops before a rejected call.
  std::string take(std::string_view bytes);
  bool is_grpc() const;
  // Returns the final response to a rejected call, or nullopt if none was rejected. `begun` means that the client has
  // already received bytes from a member.
  std::optional<std::string> rejection(bool begun) const;

 private:
  struct Reader;
  std::unique_ptr<Reader> reader_;
};

}  // namespace terrace::node
