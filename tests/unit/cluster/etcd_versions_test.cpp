#include "cluster/etcd/etcd_versions.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace terrace::cluster {
namespace {

using testing::HasSubstr;

node::EtcdVersion release(const char* text) {
  return node::parse_etcd_version(text).value();
}

std::vector<node::EtcdVersion> releases(std::initializer_list<const char*> texts) {
  std::vector<node::EtcdVersion> versions;
  for (const char* text : texts) versions.push_back(release(text));
  return versions;
}

std::string refusal_text(const Diagnostics& diagnostics) {
  return diagnostics.empty() ? "" : diagnostics.items()[0].summary + ": " + diagnostics.items()[0].detail;
}

TEST(EtcdVersions, TheImageIsReadAsSystemdReadsIt) {
  for (const char* text : {"ETCD_IMAGE=e:v3.5.36", "# ETCD_IMAGE=e:v1.0.0\r\n ETCD_IMAGE = \"e:v3.5.36\" \r\n",
                           "ETCD_IMAGE=e:v3.4.0\nETCD_IMAGE='e:v3.5.36'\nOLD_ETCD_IMAGE=x\n"})
    EXPECT_EQ(node::image_in_environment(text), "e:v3.5.36") << text;
  for (const char* image : {"e:v3.5.36", "host:5000/e:3.5.36-0", "e:v3.5.36@sha256:00"})
    EXPECT_EQ(node::version_of_image(image), release("3.5.36")) << image;
  for (const char* image : {"", "e", "e:latest", "e:v3.6", "e:v3.6.x", "e:v3.06.1", "host:3.5.36/e", "e@sha256:3.5.3"})
    EXPECT_EQ(node::version_of_image(image), std::nullopt) << image;
}

TEST(EtcdVersions, AMirrorKeepsItsName) {
  EXPECT_EQ(image_with_version("3.5.36.example:1/e:v3.5.36-amd64", release("3.6.2")),
            "3.5.36.example:1/e:v3.6.2-amd64");
  EXPECT_EQ(image_with_version("e:v3.5.36@sha256:00", release("3.6.2")), std::nullopt);
  EXPECT_EQ(image_with_version("e:v3.6.2@sha256:00", release("3.6.2")), "e:v3.6.2@sha256:00");
}

TEST(EtcdVersions, AnUpgradeFollowsTheGuide) {
  const auto refusal = [](std::initializer_list<const char*> running, const char* target) {
    return refusal_text(check_upgrade(releases(running), release(target), release("3.6.18")));
  };
  EXPECT_EQ(refusal({"3.5.32"}, "3.6.18"), "");
  EXPECT_EQ(refusal({"3.5.36", "3.6.18"}, "3.6.19"), "");
  EXPECT_EQ(refusal({"3.5.21"}, "3.5.36"), "");
  EXPECT_THAT(refusal({"3.5.31", "3.5.36"}, "3.6.18"), HasSubstr("terrace etcd upgrade -to=3.5.36"));
  EXPECT_THAT(refusal({"3.5.36"}, "3.7.0"), HasSubstr("terrace etcd upgrade -to=3.6.18"));
  EXPECT_THAT(refusal({"3.5.36"}, "4.6.0"), HasSubstr("cannot skip"));
  EXPECT_THAT(refusal({"3.4.23"}, "3.6.18"), HasSubstr("Upgrade to 3.5 first"));
  EXPECT_THAT(refusal({"3.6.18"}, "3.7.0"), HasSubstr("supports etcd up to 3.6"));
  EXPECT_THAT(refusal({"3.5.36", "3.6.18"}, "3.5.36"), HasSubstr("does not downgrade"));
}

TEST(EtcdVersions, WhatHasBegunIsCompletedFirst) {
  const auto target = [](std::initializer_list<const char*> running, const char* of_file) {
    return default_upgrade_target(releases(running), release(of_file), release("3.6.18")).text();
  };
  EXPECT_EQ(target({"3.5.36"}, "3.5.36"), "3.6.18");
  EXPECT_EQ(target({"3.5.21", "3.5.36"}, "3.5.36"), "3.5.36");
  EXPECT_EQ(target({"3.5.36", "3.6.4"}, "3.6.4"), "3.6.4");
  EXPECT_EQ(target({"3.6.30"}, "3.5.36"), "3.6.30");
}

TEST(EtcdVersions, AnApplyKeepsTheMinorVersion) {
  const auto refusal = [](const char* stored, std::initializer_list<const char*> running, const char* image) {
    return refusal_text(check_image_edit({stored, releases(running), {}}, image));
  };
  EXPECT_EQ(refusal("e:v3.5.21", {"3.5.21"}, "mirror/e:v3.5.36"), "");
  EXPECT_EQ(refusal("e:v3.5.99", {"3.5.36"}, "e:v3.5.36"), "");
  EXPECT_EQ(refusal("e:v3.6.99", {"3.5.36", "3.5.36"}, "e:v3.5.36"), "");  // no member has changed over
  EXPECT_EQ(refusal("e:latest", {"3.5.36"}, "e:latest"), "");
  EXPECT_THAT(refusal("e:v3.5.36", {"3.5.36"}, "e:v3.6.18"), HasSubstr("terrace etcd upgrade"));
  EXPECT_THAT(refusal("e:v3.5.36", {}, "e:v3.7.0"), HasSubstr("cannot skip"));
  EXPECT_THAT(refusal("e:v3.6.18", {"3.5.36", "3.6.18"}, "e:v3.5.36"), HasSubstr("restore ETCD_IMAGE=e:v3.6.18"));
  EXPECT_THAT(refusal("e:v3.6.18", {}, "e:v3.5.36"), HasSubstr("does not start"));
  EXPECT_THAT(refusal("e:latest", {"3.6.18"}, "e:v3.5.36"), HasSubstr("does not start"));
  for (const char* image : {"e:latest", ""}) EXPECT_THAT(refusal("e:v3.6.18", {}, image), HasSubstr("has no version"));
  EXPECT_EQ(refusal_text(check_image_edit({"e:v3.5.36", {}, {"1", "e:v3.6.18", "e:v3.5.36", ""}}, "e:v3.6.18")), "");
}

}  // namespace
}  // namespace terrace::cluster
