// A node that asks for its certificate through the bucket.
#include "node/runtime/certificate_requests.h"

#include <fmt/format.h>
#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "base/loop.h"
#include "node/runtime/journal.h"
#include "support/memory_file_system.h"
#include "support/scripted_network.h"

namespace terrace::node {
namespace {

aws::ClientConfig near() {
  aws::ClientConfig config;
  config.region = "eu-west-1";
  return config;
}

// The leader's node before a bucket with requests.
class CertificateSignerTest : public testing::Test {
 protected:
  CertificateSignerTest() {
    const std::string own = *certify(ca_, own_.holder(), own_.key()->public_key(), kCertificateLife, clock_, random_);
    EXPECT_TRUE(own_.write(own, ca_.bundle()).ok());
    network_.otherwise([this](const HttpRequest& request) { return answer(request); });
  }

  HttpResult answer(const HttpRequest& request) {
    const auto asks = [&](const char* what) {
      return request.url.find(what) != std::string::npos || request.body.find(what) != std::string::npos;
    };
    std::string body;
    int status = 200;
    if (request.method == "GET" && asks("list-type=2")) {
      body = "<ListBucketResult><IsTruncated>false</IsTruncated>" + listed_ + "</ListBucketResult>";
    } else if (request.method == "GET") {
      read_.push_back(request.url.substr(request.url.find("i-")));
      status = read_.back() == refused_ ? 403 : 200;
      body = status == 200 ? requests_[read_.back()]
                           : "<Error><Code>AccessDenied</Code><RequestId>" + random_.uuid() + "</RequestId></Error>";
    } else if (asks("DescribeInstances")) {
      body = "<DescribeInstancesResponse><reservationSet><item/></reservationSet></DescribeInstancesResponse>";
    } else if (asks("ssm") || asks("Parameter")) {
      body = nlohmann::json{{"Parameter", {{"Value", ca_.bundle() + ca_.key.pem()}}}}.dump();
    } else if (request.method == "PUT") {
      written_.push_back(request.url.substr(request.url.rfind('/') + 1));
    } else if (request.method == "DELETE") {
      erased_.push_back(request.url.substr(request.url.find("i-")));
    }
    return HttpResult(HttpResponse{status, {}, body});
  }

  void ask(const std::string& instance, uint64_t size, const std::string& storage_class) {
    listed_ += fmt::format(
        "<Contents><Key>etcd/requests/AROA:{}</Key><Size>{}</Size><StorageClass>{}</StorageClass></Contents>", instance,
        size, storage_class);
    pki::Subject subject;
    subject.common_name = instance;
    requests_[instance] = *pki::make_request(subject, {}, *own_.key());
  }

  VirtualClock clock_;
  VirtualWaiter waiter_{clock_};
  Loop loop_{clock_, &waiter_};
  test::ScriptedNetwork network_;
  SeededRandom random_{3};
  aws::Models models_;
  aws::StaticCredentials keys_{aws::Credentials{"KEY", "SECRET", "", {}, ""}};
  Journal log_{clock_, "test"};
  aws::Client client_{loop_, network_, random_, models_, keys_, near(), log_};
  BucketStore store_{client_, "bucket"};
  test::MemoryFileSystem files_;
  NodeCertificate own_{files_, clock_, random_, "/tls", {"i-1", {"10.0.0.1"}}};
  Authority ca_ = *parse_authority(*make_authority("harbor", clock_, random_));
  CertificateSigner signer_{loop_, client_, store_, random_, "harbor", own_, log_};
  std::string listed_;
  std::map<std::string, std::string> requests_;
  std::string refused_;
  std::vector<std::string> read_, written_, erased_;
};

// A node may write anything at its own key.
TEST_F(CertificateSignerTest, NoRequestKeepsTheOthersFromTheirs) {
  ask("i-large", 150'000'000, "STANDARD");
  ask("i-cold", 500, "GLACIER");
  ask("i-denied", 500, "STANDARD");
  ask("i-good", 500, "STANDARD");
  refused_ = "i-denied";
  const Status<> done = loop_.run(signer_.answer_all());
  EXPECT_TRUE(done.ok()) << done.error().message;
  EXPECT_EQ(read_, (std::vector<std::string>{"i-denied", "i-good"})) << "the others are refused unread";
  EXPECT_EQ(written_, std::vector<std::string>{"i-good.pem"});
  EXPECT_EQ(erased_, (std::vector<std::string>{"i-large", "i-cold", "i-good"}));
}

TEST_F(CertificateSignerTest, ARenewalCostsNoManagementEvent) {
  ask("i-good", 500, "STANDARD");
  signer_.use(ca_);
  ASSERT_TRUE(loop_.run(signer_.answer_all({"i-good"})).ok());
  EXPECT_EQ(written_, std::vector<std::string>{"i-good.pem"});
  for (const HttpRequest& each : network_.requests()) EXPECT_NE(each.method, "POST") << each.url;
}

TEST_F(CertificateSignerTest, BatchesTakeTurns) {
  for (int i = 0; i < 150; ++i) ask("i-" + std::to_string(i), 500, "GLACIER");
  ASSERT_TRUE(loop_.run(signer_.answer_all()).ok());
  EXPECT_EQ(erased_.size(), 100U);
  ASSERT_TRUE(loop_.run(signer_.answer_all()).ok());  // the listing still has all of them
  EXPECT_EQ(std::set<std::string>(erased_.begin(), erased_.end()).size(), 150U);
}

class CertificateRequesterTest : public testing::Test {
 protected:
  // What the leader's node has signed for this one, `ahead` of the right time.
  std::string signed_ahead(Duration ahead) {
    VirtualClock clock;
    const Authority ca = *parse_authority(*make_authority("harbor", clock, random_));
    clock.advance(ahead);
    return *certify(ca, certificate_.holder(), certificate_.key()->public_key(), kCertificateLife, clock, random_) +
           ca.bundle();
  }

  // Whether one look, which finds this answer in the bucket, asks for another.
  bool asks_after(const std::string& answer) {
    bool asked = false;
    network_.otherwise([&](const HttpRequest& request) {
      asked = asked || request.url.find("etcd/requests/") != std::string::npos;
      const std::string who =
          "<GetCallerIdentityResponse><GetCallerIdentityResult><UserId>AROA:i-1</UserId></GetCallerIdentityResult>"
          "</GetCallerIdentityResponse>";
      const std::string body = request.method == "GET" ? answer : request.method == "POST" ? who : "";
      return HttpResult(HttpResponse{200, {}, body});
    });
    const Status<> done = loop_.run(requester_.step());
    EXPECT_TRUE(done.ok()) << done.error().message;
    return asked;
  }

  VirtualClock clock_;
  VirtualWaiter waiter_{clock_};
  Loop loop_{clock_, &waiter_};
  test::ScriptedNetwork network_;
  SeededRandom random_{1};
  aws::Models models_;
  aws::StaticCredentials keys_{aws::Credentials{"KEY", "SECRET", "", {}, ""}};
  Journal log_{clock_, "test"};
  aws::Client client_{loop_, network_, random_, models_, keys_, near(), log_};
  BucketStore store_{client_, "bucket"};
  test::MemoryFileSystem files_;
  NodeCertificate certificate_{files_, clock_, random_, "/tls", {"i-1", {}}};
  CertificateRequester requester_{client_, store_, clock_, certificate_};
};

TEST_F(CertificateRequesterTest, TakesWhatWasSignedForIt) {
  EXPECT_FALSE(asks_after(signed_ahead(Duration(0))));
  EXPECT_TRUE(certificate_.valid());
}

TEST_F(CertificateRequesterTest, AsksAgainWhereAClockWasPutBack) {
  EXPECT_TRUE(asks_after(signed_ahead(std::chrono::hours(240))));
  EXPECT_FALSE(certificate_.valid());
}

}  // namespace
}  // namespace terrace::node
