// What is advised for an error's code.
#include "aws/provider/advice.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace terrace::aws {
namespace {

using testing::HasSubstr;
using testing::IsEmpty;

std::string advice_on(std::string code, std::string operation = "ec2:CreateVpc", std::string message = "") {
  ApiError error;
  error.code = std::move(code);
  error.message = std::move(message);
  error.service = operation.substr(0, operation.find(':'));
  error.operation = operation.substr(operation.find(':') + 1);
  return advice(error);
}

TEST(Advice, TheFirstRowThatFitsCounts) {
  EXPECT_THAT(advice_on("VpcLimitExceeded"), HasSubstr("quota"));
  EXPECT_THAT(advice_on("RequestLimitExceeded"), HasSubstr("Too many requests"));  // not a quota
  EXPECT_THAT(advice_on("BucketAlreadyExists"), HasSubstr("unique across all AWS accounts"));
  EXPECT_THAT(advice_on("EntityAlreadyExists"), HasSubstr("terrace import"));
  EXPECT_THAT(advice_on("InvalidAMIID.NotFound"), HasSubstr("terrace up"));
  EXPECT_THAT(advice_on("InvalidSubnetID.NotFound"), HasSubstr("terrace up"));
}

TEST(Advice, NamesThePermissionAsIamDoes) {
  EXPECT_THAT(advice_on("UnauthorizedOperation"), HasSubstr("the permission ec2:CreateVpc,"));
  EXPECT_THAT(advice_on("AccessDenied", "s3:HeadBucket"), HasSubstr("the permission s3:ListBucket,"));
  EXPECT_THAT(advice_on("AccessDenied", "autoscaling:CreateAutoScalingGroup",
                        "User: ada is not authorized to perform: iam:PassRole on resource: r"),
              HasSubstr("the permission iam:PassRole,"));
}

TEST(Advice, DependsOnTheOperation) {
  EXPECT_THAT(advice_on("OperationNotPermitted", "elb:CreateLoadBalancer"), HasSubstr("AWS Support"));
  EXPECT_THAT(advice_on("OperationNotPermitted", "elbv2:DeleteLoadBalancer"), HasSubstr("protected"));
  EXPECT_THAT(advice_on("OperationNotPermitted", "ec2:CreateSubnet"), IsEmpty());
  EXPECT_THAT(advice_on("ResourceInUseException", "dynamodb:CreateTable"), HasSubstr("terrace import"));
  EXPECT_THAT(advice_on("ResourceInUseException", "acm:DeleteCertificate"), HasSubstr("still uses this one"));
  EXPECT_THAT(advice_on("IpAddressInUse", "efs:CreateMountTarget"), HasSubstr("Choose another one"));
  EXPECT_THAT(advice_on("DBSnapshotAlreadyExists", "rds:DeleteDBInstance"), HasSubstr("final_snapshot_identifier"));
  EXPECT_THAT(advice_on("LimitExceeded", "iam:PutRolePolicy", "Maximum policy size exceeded"), HasSubstr("Shorten"));
  EXPECT_THAT(advice_on("LimitExceeded", "iam:CreateRole"), HasSubstr("quota"));
}

TEST(Advice, NamesTheVariableThatTheFreePlanNeeds) {
  EXPECT_THAT(advice_on("FreeTierRestrictionError", "rds:CreateDBInstance", "The backup retention period exceeds"),
              HasSubstr("rds_backup_days = 1"));
  EXPECT_THAT(advice_on("FreeTierRestrictionError", "rds:CreateDBInstance", "This instance size isn't available"),
              HasSubstr("rds_instance_class"));
}

TEST(Advice, NamesTheVariableForADatabaseWithoutCapacity) {
  for (const char* code : {"InsufficientDBInstanceCapacity", "InvalidVPCNetworkStateFault"})
    EXPECT_THAT(advice_on(code, "rds:CreateDBInstance", "no zones with sufficient capacity"),
                HasSubstr("rds_instance_class"));
}

TEST(Advice, IsTheSameForACallAndForAFailedLaunch) {
  const struct {
    const char *code, *message, *advised;
  } refusals[] = {
      {"VcpuLimitExceeded", "You have requested more vCPU capacity than your current vCPU limit of 5", "vCPUs"},
      {"InvalidParameterCombination", "The specified instance type is not eligible for Free Tier.", "Free plan"},
      {"PendingVerification", "Your request for accessing resources in this region is being validated", "verifying"},
      {"InsufficientInstanceCapacity", "We currently do not have sufficient t3.micro capacity", "another type"}};
  for (const auto& [code, message, advised] : refusals) {
    EXPECT_THAT(launch_advice(std::string(message) + " Launching EC2 instance failed."), HasSubstr(advised));
    EXPECT_EQ(launch_advice(message), advice_on(code, "ec2:RunInstances", message));
  }
  EXPECT_THAT(launch_advice("Something else"), IsEmpty());
}

TEST(Advice, IsSilentWhereNothingIsKnown) {
  EXPECT_THAT(advice_on("InvalidParameterValue"), IsEmpty());
  ApiError lost;
  lost.kind = ApiError::Kind::kNetwork;
  lost.message = "NotFound";
  EXPECT_THAT(advice(lost), IsEmpty());
  EXPECT_EQ(with_advice(lost), lost.describe());
}

}  // namespace
}  // namespace terrace::aws
