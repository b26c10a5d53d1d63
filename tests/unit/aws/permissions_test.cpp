// What IAM calls the operations of the tables.
#include "aws/provider/permissions.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "aws/models.h"
#include "aws/provider/table.h"

namespace terrace::aws {
namespace {

using testing::AllOf;
using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

std::vector<std::string> actions_of(std::string_view operation) {
  std::vector<std::string> actions;
  for (const Permission& permission : permissions_of(operation))
    actions.push_back(permission.action + (permission.through.empty() ? "" : "@" + permission.through));
  return actions;
}

TEST(Permissions, AnOperationIsItsOwnActionWithTheServicesPrefix) {
  EXPECT_THAT(actions_of("ec2:DescribeVpcs"), ElementsAre("ec2:DescribeVpcs"));
  EXPECT_THAT(actions_of("elbv2:CreateListener"), ElementsAre("elasticloadbalancing:CreateListener"));
  EXPECT_THAT(actions_of("efs:DeleteFileSystem"), ElementsAre("elasticfilesystem:DeleteFileSystem"));
  EXPECT_THAT(actions_of("cloudwatch:PutMetricAlarm"), ElementsAre("cloudwatch:PutMetricAlarm"));
}

TEST(Permissions, S3NamesItsActionsItsOwnWay) {
  EXPECT_THAT(actions_of("s3:HeadBucket"), ElementsAre("s3:ListBucket"));
  EXPECT_THAT(actions_of("s3:GetBucketEncryption"), ElementsAre("s3:GetEncryptionConfiguration"));
  EXPECT_THAT(actions_of("s3:DeleteObjects"), ElementsAre("s3:DeleteObject", "s3:DeleteObjectVersion"));
  EXPECT_THAT(actions_of("s3:ListObjectVersions"), ElementsAre("s3:ListBucketVersions"));
  EXPECT_THAT(actions_of("s3:GetObject"), ElementsAre("s3:GetObject", "s3:ListBucket", "kms:Decrypt@s3"));
  EXPECT_THAT(actions_of("s3:PutBucketTagging"), ElementsAre("s3:PutBucketTagging"));
}

TEST(Permissions, WhatAwsAsksForBesideTheActionIsThere) {
  EXPECT_THAT(actions_of("autoscaling:CreateAutoScalingGroup"),
              AllOf(Contains("ec2:RunInstances"), Contains("ec2:CreateTags"), Contains("iam:PassRole@ec2"),
                    Contains("iam:CreateServiceLinkedRole@autoscaling")));
  EXPECT_THAT(actions_of("rds:CreateDBInstance"),
              AllOf(Contains("secretsmanager:CreateSecret@rds"), Contains("kms:CreateGrant@rds")));
  EXPECT_THAT(actions_of("efs:CreateFileSystem"), Contains("elasticfilesystem:TagResource"));
}

TEST(Permissions, TagsOfEc2AreTheProvidersOwnWork) {
  for (const ResourceType& type : resource_types()) {
    if (type.name != "aws_subnet") continue;
    EXPECT_THAT(operations_of(type, true), ElementsAre("ec2:DescribeSubnets"));
    EXPECT_THAT(operations_of(type, false), AllOf(Contains("ec2:CreateSubnet"), Contains("ec2:DeleteTags")));
  }
}

TEST(Permissions, EveryTypeNamesOperationsThatExistAndNoActionIsAPattern) {
  Models models;
  for (const ResourceType& type : resource_types()) {
    SCOPED_TRACE(type.name);
    EXPECT_FALSE(operations_in(type.reads).empty());
    bool is_wait = type.name == "aws_acm_certificate_validation";
    EXPECT_EQ(operations_in(type.changes).empty(), is_wait);
    for (const std::string& operation : operations_of(type, false)) {
      std::size_t colon = operation.find(':');
      ASSERT_NE(colon, std::string::npos) << operation;
      const ServiceModel* service = models.service(operation.substr(0, colon));
      ASSERT_NE(service, nullptr) << operation;
      EXPECT_NE(service->operation(operation.substr(colon + 1)), nullptr) << operation;
      for (const Permission& permission : permissions_of(operation)) {
        EXPECT_THAT(permission.action, AllOf(HasSubstr(":"), Not(HasSubstr("*"))));
      }
    }
  }
}

}  // namespace
}  // namespace terrace::aws
