// The resources of each action, and policies in documents of the size that AWS takes.
#include "cluster/account/operator_policy.h"

#include <set>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "aws/provider/table.h"

namespace terrace::cluster {
namespace {

OrderedJson statement(const std::string& sid, int actions) {
  OrderedJson made{{"Sid", sid}, {"Effect", "Allow"}, {"Action", OrderedJson::array()}, {"Resource", "*"}};
  for (int i = 0; i < actions; ++i) made["Action"].push_back("ec2:Operation" + std::to_string(i) + sid);
  return made;
}

OrderedJson policy(std::vector<OrderedJson> statements) {
  return OrderedJson{{"Version", "2012-10-17"}, {"Statement", std::move(statements)}};
}

std::multiset<std::string> actions_of(const OrderedJson& document) {
  std::multiset<std::string> actions;
  for (const OrderedJson& each : document["Statement"]) {
    for (const OrderedJson& action : each["Action"]) actions.insert(action.get<std::string>());
  }
  return actions;
}

const PolicyNames kHarbor{"aws", "amazonaws.com", "us-west-2", {"123456789012"}, "harbor"};

PolicyScope only_scope(const aws::Permission& permission, const PolicyNames& names, const std::string& stack = "") {
  const std::vector<PolicyScope> scopes = scopes_of(permission, stack, names, Powers::kPlan);
  EXPECT_EQ(scopes.size(), 1U) << permission.action;
  return scopes.at(0);
}

TEST(PolicyScopes, ResourcesHaveTheirExactNamesInTheClustersAccountsAndPartition) {
  using testing::ElementsAre;
  const aws::Permission user{"iam", "iam:GetUser", ""};
  EXPECT_THAT(only_scope(user, kHarbor).resources,
              testing::Contains("arn:aws:iam::123456789012:user/harbor-deployment"));
  const aws::Permission bucket{"s3", "s3:GetBucketTagging", ""};
  EXPECT_THAT(only_scope(bucket, {"aws-cn", "amazonaws.com.cn", "cn-north-1", {"1", "2"}, "harbor"}, "mine").resources,
              ElementsAre("arn:aws-cn:s3:::1-harbor-mine", "arn:aws-cn:s3:::1-harbor-mine-*",
                          "arn:aws-cn:s3:::2-harbor-mine", "arn:aws-cn:s3:::2-harbor-mine-*"));
  // An action whose name begins as another's is not that one.
  EXPECT_EQ(only_scope({"iam", "iam:ListRoles", ""}, kHarbor).sid, "AnyDescription");
}

TEST(PolicyScopes, WhatAServiceDoesForTheCallerIsBoundToIt) {
  const auto wanted = [](const aws::Permission& permission, const char* key, const PolicyNames& names = kHarbor) {
    return only_scope(permission, names).condition.at("StringEquals").at(key);
  };
  EXPECT_EQ(wanted({"iam", "iam:PassRole", "ec2"}, "iam:PassedToService"), "ec2.amazonaws.com");
  EXPECT_EQ(wanted({"iam", "iam:PassRole", "ec2"}, "iam:PassedToService",
                   {"aws-cn", "amazonaws.com.cn", "cn-north-1", {}, "harbor"}),
            nlohmann::json::array({"ec2.amazonaws.com", "ec2.amazonaws.com.cn"}));
  EXPECT_EQ(wanted({"kms", "kms:CreateGrant", "rds"}, "kms:ViaService"), "rds.us-west-2.amazonaws.com");
  EXPECT_EQ(wanted({"iam", "iam:CreateServiceLinkedRole", "rds"}, "iam:AWSServiceName"), "rds.amazonaws.com");
}

TEST(PolicyScopes, EveryActionOfEveryTypeHasOneAndAnUnknownActionHasNone) {
  std::vector<std::string> operations;
  for (const aws::ResourceType& type : aws::resource_types()) {
    std::ranges::copy(aws::operations_of(type, false), std::back_inserter(operations));
    for (const aws::ArgumentCalls& calls : type.argument_calls)
      std::ranges::copy(aws::operations_in(calls.reads + " " + calls.changes), std::back_inserter(operations));
  }
  for (const aws::DataSource& source : aws::data_sources())
    std::ranges::copy(aws::operations_in(source.reads), std::back_inserter(operations));
  for (const std::string& operation : std::set(operations.begin(), operations.end())) {
    for (const aws::Permission& permission : aws::permissions_of(operation))
      EXPECT_FALSE(scopes_of(permission, "mine", kHarbor, Powers::kEverything).empty()) << permission.action;
  }
  EXPECT_TRUE(scopes_of({"iam", "iam:CreateAccountAlias", ""}, "", kHarbor, Powers::kEverything).empty());
  EXPECT_TRUE(scopes_of({"lambda", "lambda:DeleteFunction", ""}, "", kHarbor, Powers::kEverything).empty());
}

TEST(SplitPolicy, OneThatFitsStaysWhole) {
  OrderedJson whole = policy({statement("A", 3), statement("B", 4)});
  EXPECT_EQ(split_policy(whole), std::vector<OrderedJson>{whole});
}

TEST(SplitPolicy, StatementsStayWholeWhereTheyFitAndNothingIsLost) {
  OrderedJson whole = policy({statement("A", 10), statement("B", 10), statement("C", 200), statement("D", 1)});
  std::vector<OrderedJson> documents = split_policy(whole, 1000);
  std::multiset<std::string> together;
  std::set<std::string> sids;
  for (const OrderedJson& document : documents) {
    EXPECT_LE(policy_size(document), 1000U);
    EXPECT_EQ(document["Version"], "2012-10-17");
    std::multiset<std::string> actions = actions_of(document);
    together.insert(actions.begin(), actions.end());
    for (const OrderedJson& each : document["Statement"]) {
      EXPECT_TRUE(sids.insert(each["Sid"].get<std::string>()).second) << each["Sid"];
      EXPECT_EQ(each["Effect"], "Allow");
    }
  }
  EXPECT_EQ(together, actions_of(whole));
  EXPECT_EQ(documents.front()["Statement"].size(), 2U);
}

TEST(SplitPolicy, TheSizeIsThatWithoutWhiteSpace) {
  EXPECT_EQ(policy_size(OrderedJson::parse(R"({ "Version": "2012-10-17",
                                                "Statement": [ ] })")),
            std::string(R"({"Version":"2012-10-17","Statement":[]})").size());
}

}  // namespace
}  // namespace terrace::cluster
