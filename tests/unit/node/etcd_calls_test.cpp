// Tests which calls pass the local etcd endpoint, with the bytes that real clients send.
#include "node/etcd/etcd_calls.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <nghttp2/nghttp2.h>

namespace terrace::node {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

const std::string kPreface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";

std::string frame(uint8_t type, uint8_t flags, uint8_t stream, const std::string& content) {
  std::string bytes = {'\0', static_cast<char>(content.size() >> 8U), static_cast<char>(content.size())};
  bytes += std::string{static_cast<char>(type), static_cast<char>(flags), '\0', '\0', '\0', static_cast<char>(stream)};
  return bytes + content;
}

// A gRPC client with an HPACK table: it refers to headers that it has sent before.
class Client {
 public:
  Client() { nghttp2_hd_deflate_new(&table_, 4096); }
  ~Client() { nghttp2_hd_deflate_del(table_); }
  std::string headers(const std::string& path) {
    const auto header = [](const std::string& name, const std::string& value) {
      return nghttp2_nv{reinterpret_cast<uint8_t*>(const_cast<char*>(name.data())),
                        reinterpret_cast<uint8_t*>(const_cast<char*>(value.data())), name.size(), value.size(), 0};
    };
    const std::string names[] = {":method", ":scheme", ":path", "content-type"};
    const std::string values[] = {"POST", "http", path, "application/grpc"};
    std::vector<nghttp2_nv> all;
    for (size_t i = 0; i < 4; ++i) all.push_back(header(names[i], values[i]));
    std::string block(1000, '\0');
    const auto size =
        nghttp2_hd_deflate_hd(table_, reinterpret_cast<uint8_t*>(block.data()), block.size(), all.data(), 4);
    block.resize(static_cast<size_t>(size));
    return block;
  }
  std::string call(const std::string& path, uint8_t stream) {
    return frame(NGHTTP2_HEADERS, NGHTTP2_FLAG_END_HEADERS, stream, headers(path)) +
           frame(NGHTTP2_DATA, NGHTTP2_FLAG_END_STREAM, stream, "message");
  }

 private:
  nghttp2_hd_deflater* table_ = nullptr;
};

TEST(EtcdCalls, KeysWatchesLeasesAndLocksPassAndTheClustersAdministrationDoesNot) {
  for (const char* path :
       {"/etcdserverpb.KV/Range", "/etcdserverpb.Watch/Watch", "/etcdserverpb.Lease/LeaseGrant", "/v3lockpb.Lock/Lock",
        "/etcdserverpb.Cluster/MemberList", "/v3/kv/txn", "/v3/watch", "/version"})
    EXPECT_TRUE(is_for_applications(path)) << path;
  for (const char* path : {"/etcdserverpb.Cluster/MemberAdd", "/etcdserverpb.Cluster/MemberRemove",
                           "/etcdserverpb.Maintenance/Snapshot", "/etcdserverpb.Maintenance/Alarm",
                           "/etcdserverpb.Auth/AuthDisable", "/v3/cluster/member/remove", "/v3/maintenance/snapshot",
                           "/v3/kv/../cluster/member/add", "/v3/kv/%2e%2e/cluster/member/add", "/metrics", "", "*"})
    EXPECT_FALSE(is_for_applications(path)) << path;
}

TEST(EtcdCalls, GrpcPassesUnchangedUntilACallIsRejected) {
  Client client;
  std::string allowed = kPreface + frame(NGHTTP2_SETTINGS, 0, 0, "");
  for (const uint8_t stream : {1, 3}) allowed += client.call("/etcdserverpb.KV/Put", stream);
  const std::string rejected = client.call("/etcdserverpb.Cluster/MemberAdd", 5);
  // The result does not depend on how the bytes are split.
  for (const size_t piece : {size_t{1}, size_t{7}, size_t{10000}}) {
    EtcdCalls calls;
    std::string passed;
    const std::string sent = allowed + rejected;
    for (size_t at = 0; at < sent.size(); at += piece) passed += calls.take(std::string_view(sent).substr(at, piece));
    EXPECT_EQ(passed, allowed);
    EXPECT_TRUE(calls.is_grpc());
    ASSERT_TRUE(calls.rejection(true));
    EXPECT_THAT(*calls.rejection(true), HasSubstr("grpc-status"));
    EXPECT_THAT(*calls.rejection(true), HasSubstr("a member of etcd"));
    EXPECT_EQ(calls.rejection(true)->at(8), 5) << "on the stream of the call";
  }
}

TEST(EtcdCalls, HeadersInSeveralFramesAreReadAsOne) {
  Client client;
  const std::string block = client.headers("/etcdserverpb.Maintenance/Snapshot");
  EtcdCalls calls;
  const std::string begin = kPreface + frame(NGHTTP2_SETTINGS, 0, 0, "");
  EXPECT_EQ(calls.take(begin + frame(NGHTTP2_HEADERS, 0, 1, block.substr(0, 9))), begin);
  EXPECT_FALSE(calls.rejection(false));
  EXPECT_EQ(calls.take(frame(NGHTTP2_CONTINUATION, NGHTTP2_FLAG_END_HEADERS, 1, block.substr(9))), "");
  EXPECT_TRUE(calls.rejection(false));
}

TEST(EtcdCalls, AJsonRequestIsTheOnlyOneOfItsConnection) {
  EtcdCalls calls;
  EXPECT_EQ(calls.take("POST /v3/kv/put HTT"), "");
  EXPECT_EQ(calls.take("P/1.1\r\nHost: a\r\n\r\n{}"),
            "POST /v3/kv/put HTTP/1.1\r\nConnection: close\r\nHost: a\r\n\r\n{}");
  EXPECT_EQ(calls.take("more"), "more");
  for (const char* request : {"POST /v3/cluster/member/add HTTP/1.1\r\n\r\n", "nonsense\r\n\r\n"}) {
    EtcdCalls other;
    EXPECT_EQ(other.take(request), "");
    ASSERT_TRUE(other.rejection(false)) << request;
    EXPECT_THAT(*other.rejection(false), StartsWith("HTTP/1.1 403 Forbidden\r\n"));
  }
}

TEST(EtcdCalls, ResponsesAreForwardedInWholeFrames) {
  std::string bytes = frame(NGHTTP2_DATA, 0, 1, "one") + frame(NGHTTP2_DATA, 0, 1, "two").substr(0, 5);
  EXPECT_EQ(take_frames(&bytes), frame(NGHTTP2_DATA, 0, 1, "one"));
  EXPECT_EQ(bytes.size(), 5U);
  std::string huge = "\xff\xff\xff" + std::string(6, '\0');
  EXPECT_EQ(take_frames(&huge), std::nullopt);
}

}  // namespace
}  // namespace terrace::node
