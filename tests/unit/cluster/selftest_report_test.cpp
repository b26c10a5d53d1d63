#include "cluster/selftest/selftest_report.h"

#include <gtest/gtest.h>

namespace terrace::cluster {
namespace {

TEST(SelftestReport, IdentitiesAndSecretsAreRedacted) {
  const std::pair<std::string, std::string> cases[] = {
      {"bucket 210987654321-shop-config", "bucket <account>-shop-config"},
      {"arn:aws:sts::210987654321:assumed-role/Admin/ada@example.com is",
       "arn:aws:sts::<account>:assumed-role/<name> is"},
      {"arn:aws-cn:iam::210987654321:user/ada", "arn:aws-cn:iam::<account>:user/<name>"},
      {"key AKIAIOSFODNN7EXAMPLE.", "key <key id>."},
      {"locked by ada@tower since", "locked by <user> since"},
      {"203.0.113.7/32 and 10.10.1.5 and 172.32.0.1", "<address>/32 and 10.10.1.5 and <address>"},
      {"message: " + std::string(300, 'x'), "message: <token>"},
      {"join SWMTKN-1-abc-def", "join <token>"},
      {"-----BEGIN EC PRIVATE KEY-----\nabc\n-----END EC PRIVATE KEY----- end", "<PEM block> end"},
      {"the secret s3(r+t", "the secret <redacted>"},
      {"i-0a123456789012bcd", "i-0a123456789012bcd"},
  };
  for (const auto& [text, expected] : cases) EXPECT_EQ(redacted(text, {"s3(r+t", ""}), expected);
}

}  // namespace
}  // namespace terrace::cluster
