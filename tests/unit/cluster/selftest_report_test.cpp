#include "cluster/selftest/selftest_report.h"

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "cluster/selftest/disk_checks.h"
#include "cluster/selftest/selftest_cluster.h"

namespace terrace::cluster {
namespace {

TEST(SelftestReport, HasTheTimeOfEachStepOfADisk) {
  std::vector<DiskEvent> events = {{90, "kept", "vol-1", "i-1", ""},      {104, "waiting", "vol-1", "i-1", ""},
                                   {150, "free", "vol-1", "i-1", ""},     {150, "clear", "vol-1", "i-1", ""},
                                   {151, "attach", "vol-7", "i-7", ""},   {158, "attach", "vol-1", "i-1", ""},
                                   {160, "retiring", "vol-0", "i-1", ""}, {161, "mount", "vol-1", "i-1", ""}};
  EXPECT_EQ(disk_step_times(events, "i-1", 100), "");
  events.push_back({170, "arrived", "vol-1", "i-1", ""});
  EXPECT_EQ(disk_step_times(events, "i-1", 100),
            "noticing the termination 4s, a new worker 46s, the detachment 0s, the release of the new worker's own "
            "disk 8s, the attachment 3s, the mount and Docker's start 9s");
}

TEST(SelftestReport, IdentitiesAndSecretsAreRedacted) {
  const std::pair<std::string, std::string> cases[] = {
      {"bucket 210987654321-shop-config", "bucket <account>-shop-config"},
      {"arn:aws:sts::210987654321:assumed-role/Admin/ada@example.com is",
       "arn:aws:sts::<account>:assumed-role/<name> is"},
      {"arn:aws-cn:iam::210987654321:user/ada", "arn:aws-cn:iam::<account>:user/<name>"},
      {"succeeded  user/ada  federated-user/ada", "succeeded  user/<name>  federated-user/<name>"},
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
  // The self-test also passes the account as a literal.
  for (const auto& [text, expected] : cases)
    EXPECT_EQ(redacted(text, {"210987654321"}).find("ada"), std::string::npos) << text;
}

TEST(SelftestReport, ItEndsWithWhatWasNotTested) {
  using Outcome = CheckResult::Outcome;
  const std::string report = selftest_report(
      "", {{Outcome::kLeftOut, "", "", "skipped"}, {Outcome::kFailed, "", "output\n", "broken"}}, {"unreached"});
  EXPECT_LT(report.find("broken"), report.find("output"));
  EXPECT_LT(report.find("output"), report.find("skipped"));
  EXPECT_TRUE(report.ends_with("unreached\n"));
}

TEST(SelftestReport, ACommandsJsonIsFoundAmongItsOtherLines) {
  const auto json_in = [](const std::string& output) { return CommandRun{0, "", output}.json().dump(); };
  for (const std::string before : {"", "[1m2s] Waiting\n", "Warning: a {brace}\n"}) {
    for (const std::string after : {"", "Warning: late\n"}) {
      EXPECT_EQ(json_in(before + "{\n  \"a\": 1\n}\n" + after), R"({"a":1})");
      EXPECT_EQ(json_in(before + "[\n  1\n]\n" + after), "[1]");
      EXPECT_EQ(json_in(before + "{\"cut\": \n" + after), "{}");
      EXPECT_EQ(json_in(before + after), "{}");
    }
  }
}

}  // namespace
}  // namespace terrace::cluster
