// Deletes an EC2 Instance Connect Endpoint, whose state follows the request only after a while.
#include "unit/aws/scripted_aws.h"

namespace terrace::aws {
namespace connect_endpoint_test {

struct ConnectEndpointTest : ProviderTest {
  // Deletes an endpoint that goes through these states, and stays in the last. Returns the diagnostics.
  std::string remove_through(const std::vector<std::string>& states) {
    EXPECT_EQ(configure(), "");
    const std::string operation = "DescribeInstanceConnectEndpoints";
    for (const std::string& state : states) {
      answers[operation] =
          "<Response><instanceConnectEndpointSet><item><instanceConnectEndpointId>eice-1"
          "</instanceConnectEndpointId><state>" +
          state + "</state></item></instanceConnectEndpointSet></Response>";
      first[operation].push_back({200, {}, answers[operation]});
    }
    return apply("aws_ec2_instance_connect_endpoint", {{"id", "eice-1"}}, nullptr);
  }
};

TEST_F(ConnectEndpointTest, ADeletionWaitsWhileAwsShowsTheOldState) {
  EXPECT_EQ(remove_through({"create-complete", "create-failed", "delete-in-progress", "delete-complete"}), "");
  EXPECT_TRUE(first["DescribeInstanceConnectEndpoints"].empty());
}

TEST_F(ConnectEndpointTest, AFailedDeletionIsReportedAtOnce) {
  EXPECT_THAT(remove_through({"delete-in-progress", "delete-failed"}), testing::HasSubstr("state is delete-failed"));
}

TEST_F(ConnectEndpointTest, ADeletionThatNeverBeginsTimesOut) {
  EXPECT_THAT(remove_through({"create-complete"}), testing::HasSubstr("state is still create-complete"));
}

}  // namespace connect_endpoint_test
}  // namespace terrace::aws
