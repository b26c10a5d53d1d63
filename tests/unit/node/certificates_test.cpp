#include "node/runtime/certificates.h"

#include <gtest/gtest.h>

#include "support/memory_file_system.h"

namespace terrace::node {
namespace {

constexpr std::chrono::seconds kOneHour = std::chrono::hours(1);

class Certificates : public testing::Test {
 protected:
  Authority authority(const std::string& cluster = "harbor") {
    return *parse_authority(*make_authority(cluster, clock_, random_));
  }
  void give(NodeCertificate& node, const Authority& from) {
    const std::string made = *certify(from, node.holder(), node.key()->public_key(), kCertificateLife, clock_, random_);
    ASSERT_TRUE(node.write(made, from.bundle()).ok());
  }

  VirtualClock clock_;
  SeededRandom random_{7};
  test::MemoryFileSystem files_;
  Holder holder_{"i-1", {"10.10.1.5", "127.0.0.1"}};
  NodeCertificate node_{files_, clock_, random_, "/tls", holder_};
};

TEST_F(Certificates, AServerStandsForItsAddressesAndAClientForItsName) {
  const Authority ca = authority();
  give(node_, ca);
  const pki::Certificate server = *pki::read_certificate(files_.text("/tls/node.pem"));
  const pki::Moment now = std::chrono::duration_cast<pki::Moment>(clock_.wall());
  EXPECT_TRUE(pki::verify(server, {{ca.certificates.front()}, {}, now, pki::Purpose::kServer, "10.10.1.5"}).ok());
  EXPECT_FALSE(pki::verify(server, {{ca.certificates.front()}, {}, now, pki::Purpose::kServer, "10.10.1.6"}).ok());

  const std::string text = *certify(ca, {"i-2", {}}, node_.key()->public_key(), kCertificateLife, clock_, random_);
  const pki::Certificate client = *pki::read_certificate(text);
  EXPECT_EQ(client.subject.common_name, "i-2");
  EXPECT_TRUE(pki::verify(client, {{ca.certificates.front()}, {}, now, pki::Purpose::kClient, {}}).ok());
  EXPECT_FALSE(pki::verify(client, {{ca.certificates.front()}, {}, now, pki::Purpose::kServer, {}}).ok());
}

TEST_F(Certificates, ItIsDueAtHalfOfItsLifeAndValidToItsEnd) {
  const Authority ca = authority();
  EXPECT_TRUE(node_.due(&ca));
  EXPECT_FALSE(node_.valid());
  give(node_, ca);
  EXPECT_FALSE(node_.due(&ca));
  EXPECT_TRUE(node_.valid());
  EXPECT_EQ(node_.left(), kCertificateLife);
  clock_.advance(kCertificateLife / 2);
  EXPECT_TRUE(node_.due(&ca));
  EXPECT_TRUE(node_.due(nullptr));
  EXPECT_TRUE(node_.valid());
  clock_.advance(kCertificateLife / 2 + kOneHour);
  EXPECT_FALSE(node_.valid());
  EXPECT_EQ(node_.left(), std::chrono::seconds(0));
}

// A clock whose wall time can be put right while the other one goes on.
class AdjustedClock final : public Clock {
 public:
  explicit AdjustedClock(const Clock& clock) : clock_(clock) {}
  Duration wall() const override { return clock_.wall() + correction; }
  Duration monotonic() const override { return clock_.monotonic(); }
  Duration correction{0};

 private:
  const Clock& clock_;
};

TEST_F(Certificates, ItIsLookedAtSoonAfterTheClockWasPutRight) {
  AdjustedClock machine(clock_);
  const NodeCertificate node(files_, machine, random_, "/tls", holder_);
  give(node_, authority());
  VirtualWaiter waiter(clock_);
  Loop loop(clock_, &waiter);
  loop.run(node.rest(loop));
  EXPECT_EQ(clock_.monotonic(), std::chrono::minutes(10));
  const auto put_right = [&]() -> Task<void> {
    const Duration later = std::chrono::seconds(60);
    co_await loop.sleep(later);
    machine.correction = -std::chrono::hours(24);
  };
  loop.spawn(put_right());
  loop.run(node.rest(loop));
  EXPECT_LE(clock_.monotonic(), std::chrono::minutes(10) + std::chrono::seconds(70));
}

TEST_F(Certificates, ACaThatHasNothingInCommonWithTheOneBeforeIsNotTrusted) {
  const std::string first = *make_authority("harbor", clock_, random_);
  EXPECT_TRUE(node_.trusts(*parse_authority(first)));
  give(node_, *parse_authority(first));
  const std::string other = *make_authority("harbor", clock_, random_);
  EXPECT_FALSE(node_.trusts(*parse_authority(other)));
  EXPECT_TRUE(node_.trusts(*parse_authority(parse_authority(first)->bundle() + other)));
}

TEST_F(Certificates, AnotherCaAnotherNameOrAnotherAddressAsksForANewOne) {
  const Authority ca = authority();
  give(node_, ca);
  const Authority other = authority();
  EXPECT_TRUE(node_.due(&other));
  EXPECT_TRUE(NodeCertificate(files_, clock_, random_, "/tls", {"i-2", holder_.addresses}).due(&ca));
  EXPECT_TRUE(NodeCertificate(files_, clock_, random_, "/tls", {"i-1", {"10.10.1.6", "127.0.0.1"}}).due(&ca));
}

TEST_F(Certificates, ADamagedFileIsNoticedAtOnce) {
  give(node_, authority());
  for (const std::string& path : {node_.paths().certificate, node_.paths().key}) {
    const std::string whole = files_.text(path);
    for (const size_t size : {whole.size(), whole.size() / 2, whole.size(), size_t{0}, whole.size()}) {
      ASSERT_TRUE(files_.write_atomic(path, whole.substr(0, size), 0600).ok());
      EXPECT_EQ(node_.valid(), size == whole.size()) << path << " " << size;
    }
  }
}

TEST_F(Certificates, TheKeyIsMadeOnceAndIsForItsOwnerAlone) {
  const std::string first = node_.key()->pem();
  EXPECT_EQ(node_.key()->pem(), first);
  EXPECT_EQ(files_.mode("/tls/node.key"), 0600U);
}

TEST_F(Certificates, AnAuthorityMayTrustAnotherWhileItIsReplaced) {
  const std::string old_text = *make_authority("harbor", clock_, random_);
  const std::string new_text = *make_authority("harbor", clock_, random_);
  const std::string old_certificate = parse_authority(old_text)->bundle();
  const Result<Authority> both = parse_authority(old_certificate + new_text);
  ASSERT_TRUE(both.ok());
  EXPECT_EQ(both->certificates.size(), 2U);
  EXPECT_TRUE(both->certificates.front().public_key == both->key.public_key());
}

TEST_F(Certificates, ItLeadsToEachCaThatCertifiesTheOneThatSignedIt) {
  const Authority root = authority();
  const pki::PrivateKey key = *pki::make_key(pki::KeyKind::kEcdsaP256);
  pki::CertificatePlan plan;
  plan.subject.common_name = "another etcd CA";
  plan.validity = root.certificates.front().validity;
  plan.is_ca = true;
  const std::string below = *pki::sign(plan, key.public_key(), root.certificates.front(), root.key, random_);
  give(node_, *parse_authority(below + root.bundle() + key.pem()));
  const std::vector<pki::Certificate> shown = *pki::read_certificates(files_.text("/tls/node.pem"));
  ASSERT_EQ(shown.size(), 2U);
  const pki::Moment now = std::chrono::duration_cast<pki::Moment>(clock_.wall());
  EXPECT_TRUE(pki::verify(shown[0], {root.certificates, {shown[1]}, now, pki::Purpose::kServer, {}}).ok());
  // A CA that stands for itself is known to who trusts it.
  give(node_, root);
  EXPECT_EQ(pki::read_certificates(files_.text("/tls/node.pem"))->size(), 1U);
}

// A root, a CA below it, and the one that takes its place, as an operator publishes them.
TEST_F(Certificates, ACaOfBeforeIsOutWhenItsChangeIsOver) {
  const Authority root = authority("root");
  const pki::Certificate& top = root.certificates.front();
  pki::CertificatePlan plan;
  plan.subject.common_name = "harbor etcd CA";
  plan.validity = top.validity;
  plan.is_ca = true;
  plan.path_length = 1;
  const pki::PrivateKey old_key = *pki::make_key(pki::KeyKind::kEcdsaP256);
  const pki::PrivateKey new_key = *pki::make_key(pki::KeyKind::kEcdsaP256);
  const std::string old_ca = *pki::sign(plan, old_key.public_key(), top, root.key, random_);
  const std::string new_ca = *pki::sign(plan, new_key.public_key(), top, root.key, random_);
  const pki::Certificate old_certificate = *pki::read_certificate(old_ca);
  const std::string crossed = *pki::sign(plan, new_key.public_key(), old_certificate, old_key, random_);
  const std::string new_alone = pki::read_certificate(new_ca)->pem;

  // What an etcd trusts that was started before the change: neither the root, nor anything that leads to it.
  give(node_, *parse_authority(old_ca + top.pem + old_key.pem()));
  const std::string before = files_.text("/tls/ca.pem");
  EXPECT_EQ(before, old_certificate.pem);

  Authority changing = *parse_authority(new_ca + top.pem + old_ca + crossed + new_key.pem());
  give(node_, changing);
  EXPECT_EQ(files_.text("/tls/ca.pem"), new_alone + old_certificate.pem + pki::read_certificate(crossed)->pem);
  const std::vector<pki::Certificate> shown = *pki::read_certificates(files_.text("/tls/node.pem"));
  const pki::Moment now = std::chrono::duration_cast<pki::Moment>(clock_.wall());
  const std::vector<pki::Certificate> others(shown.begin() + 1, shown.end());
  EXPECT_TRUE(pki::verify(shown[0], {*pki::read_certificates(before), others, now, pki::Purpose::kClient, {}}).ok());

  // A client that trusts the root alone, and tries one way only, gets there, too.
  ASSERT_EQ(shown.size(), 4U);
  for (size_t i = 0; i < 2; ++i) EXPECT_TRUE(pki::issued_by(shown[i], shown[i + 1]));
  EXPECT_TRUE(pki::issued_by(shown[2], top));

  changing.end_change();
  EXPECT_TRUE(node_.due(&changing));
  give(node_, changing);
  EXPECT_FALSE(node_.due(&changing));
  EXPECT_EQ(files_.text("/tls/ca.pem"), new_alone);
  // Whoever has the key of before may show its certificate, too, which the root has signed.
  const Holder thief{"i-9", {"10.10.1.9"}};
  const std::string stolen = *certify(*parse_authority(old_ca + old_key.pem()), thief, new_key.public_key(),
                                      kCertificateLife, clock_, random_);
  const pki::Verification check{
      *pki::read_certificates(files_.text("/tls/ca.pem")), {old_certificate, top}, now, pki::Purpose::kClient, {}};
  EXPECT_FALSE(pki::verify(*pki::read_certificate(stolen), check).ok());
}

// Such a one was made by an earlier version: what comes after it can be believed by the root alone.
TEST_F(Certificates, TheRootIsTrustedForACaThatMayNotCertifyItsSuccessor) {
  const Authority root = authority("root");
  pki::CertificatePlan plan;
  plan.subject.common_name = "harbor etcd CA";
  plan.validity = root.certificates.front().validity;
  plan.is_ca = true;
  plan.path_length = 0;
  const pki::PrivateKey key = *pki::make_key(pki::KeyKind::kEcdsaP256);
  const std::string ca = *pki::sign(plan, key.public_key(), root.certificates.front(), root.key, random_);
  give(node_, *parse_authority(ca + root.bundle() + key.pem()));
  EXPECT_EQ(pki::read_certificates(files_.text("/tls/ca.pem"))->size(), 2U);
}

TEST_F(Certificates, AMemberGetsANewOneWhereItsOwnDoesNotNameItAsOne) {
  const Authority ca = authority();
  give(node_, ca);
  const pki::Certificate member = *pki::read_certificate(files_.text("/tls/node.pem"));
  EXPECT_EQ(member.names.dns, (std::vector<std::string>{"i-1", kMemberName}));
  pki::CertificatePlan plan;  // as an earlier agent made it
  plan.subject.common_name = "i-1";
  plan.validity = member.validity;
  plan.names = {{"i-1"}, holder_.addresses, {}};
  plan.extended_key_usages = {"serverAuth", "clientAuth"};
  const std::string earlier = *pki::sign(plan, node_.key()->public_key(), ca.certificates.front(), ca.key, random_);
  ASSERT_TRUE(node_.write(earlier, ca.bundle()).ok());
  EXPECT_TRUE(node_.valid()) << "it serves until the new one is there";
  EXPECT_TRUE(node_.due(nullptr));
  const Holder worker{"i-2", {}};
  const std::string client = *certify(ca, worker, node_.key()->public_key(), kCertificateLife, clock_, random_);
  EXPECT_TRUE(pki::read_certificate(client)->names.dns.empty());
}

TEST_F(Certificates, WhatIsNoAuthorityIsSaidToBeNone) {
  EXPECT_FALSE(parse_authority("").ok());
  const std::string text = *make_authority("harbor", clock_, random_);
  EXPECT_NE(parse_authority(text.substr(0, text.find("-----BEGIN PRIVATE KEY"))).error().message.find("key"),
            std::string::npos);
  const std::string other = *make_authority("harbor", clock_, random_);
  const std::string mixed = parse_authority(text)->bundle() + parse_authority(other)->key.pem();
  EXPECT_EQ(parse_authority(mixed).error().message, "the CA's key does not match any of its certificates");
}

}  // namespace
}  // namespace terrace::node
