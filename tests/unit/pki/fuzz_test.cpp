// Fuzzes keys, certificates and requests with corrupt bytes inside a valid PEM block.
#include <gtest/gtest.h>

#include "base/encoding.h"
#include "pki/certificate.h"
#include "pki/openssh.h"
#include "support/fuzz.h"

namespace terrace::pki {
namespace {

std::string fuzz_pem(const std::string& pem, const std::function<bool(const std::string&)>& read) {
  const std::size_t begin = pem.find('\n') + 1, end = pem.rfind("-----END");
  std::string body = pem.substr(begin, end - begin);
  std::erase(body, '\n');
  const auto block = [&](const std::string& bytes) {
    return pem.substr(0, begin) + base64_encode(bytes) + "\n" + pem.substr(end);
  };
  const std::string good = base64_decode(body).value();
  if (!read(block(good))) return "the good one is refused";
  return test::fuzz({good}, [&](const std::string& bytes) { return (void)read(block(bytes)), ""; });
}

TEST(Fuzz, Keys) {
  SeededRandom random(1);
  for (const KeyKind kind : {KeyKind::kEcdsaP256, KeyKind::kEd25519, KeyKind::kRsa}) {
    EXPECT_EQ(fuzz_pem(openssh_private(*make_key(kind, 1024), "ada", random),
                       [](const std::string& pem) { return (void)openssh_public_half(pem), read_openssh(pem).ok(); }),
              "");
  }
}

TEST(Fuzz, Certificates) {
  SeededRandom random(1);
  const PrivateKey key = *make_key(KeyKind::kEcdsaP256);
  CertificatePlan plan;
  plan.subject.common_name = "node";
  plan.names = {{"node.example.com"}, {"10.10.1.5", "2001:db8::1"}, {"spiffe://example/node"}};
  plan.validity = valid_from_now(VirtualClock(std::chrono::seconds(1'780'000'000)), std::chrono::hours(1));
  plan.key_usages = {"digitalSignature"};
  EXPECT_EQ(fuzz_pem(*self_sign(plan, key, random), [](const std::string& pem) { return read_certificate(pem).ok(); }),
            "");
  EXPECT_EQ(fuzz_pem(*make_request(plan.subject, plan.names, key),
                     [](const std::string& pem) { return read_request(pem).ok(); }),
            "");
}

}  // namespace
}  // namespace terrace::pki
