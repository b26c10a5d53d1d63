// Tests which mounts hold data, constraints, and the changes that a deploy refuses.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "app/versions/changes.h"
#include "app/versions/package.h"
#include "app/volumes/users.h"
#include "base/json_fields.h"
#include "docker/placement.h"

namespace terrace {
namespace volumes_test {

using Json = nlohmann::json;
using testing::ElementsAre;

// The same file, as an older command stored it and as today's does.
std::vector<Composition> both_forms(const std::string& text) {
  const AppFiles files{{"compose.yaml", text}};
  const FileReader read = [&](const std::string& path) {
    return path == "compose.yaml" ? std::optional(text) : std::nullopt;
  };
  return {read_composition("shop", files, {}).value(), package_application("shop", read, {}).value().composition};
}

TEST(AppsMounts, OnlyDataOnTheNodesDiskCounts) {
  for (const Composition& each : both_forms(R"(
services:
  db:
    image: a
    volumes: ["data:/a", "named:/b", "/srv:/c", "/etc:/d:ro", "/e", "nfs:/f", "cache:/g", "/var/run/docker.sock:/h"]
volumes:
  data:
  named: {name: other}
  nfs: {driver_opts: {type: nfs, device: ":/"}}
  cache: {labels: {terrace.disposable: "true"}}
)"))
    EXPECT_THAT(mounts_in("shop", each, read_services(each).at("db")).volumes,
                testing::UnorderedElementsAre(testing::AnyOf("/e", testing::StartsWith("shop_db-e-")), "/srv", "other",
                                              "shop_data"));
}

TEST(AppsChanges, WhatDockerWouldIgnoreIsRefused) {
  const auto file = [](const std::string& network, const std::string& volume, const std::string& mode) {
    return both_forms("services: {web: {image: a, volumes: ['data:/a'], deploy: {mode: " + mode +
                      "}}}\nnetworks: {default: {" + network + "}}\nvolumes: {data: {" + volume + "}}\n");
  };
  const std::vector<Composition> variants[] = {
      file("", "", "replicated"),
      file("internal: true", "", "replicated"),
      file("attachable: true", "", "replicated"),
      file("labels: [a=b, c]", "", "replicated"),
      file("driver_opts: {com.docker.network.driver.mtu: 1400}", "", "replicated"),
      file("ipam: {config: [{subnet: 10.9.0.0/24}]}", "", "replicated"),
      file("", "driver_opts: {type: nfs}", "replicated"),
      file("", "", "global")};
  for (const std::vector<Composition>& before : variants) {
    for (const std::vector<Composition>& after : variants) {
      for (const Composition& running : before)
        EXPECT_EQ(check_change("shop", running, after[1]).ok(), &before == &after) << running.document;
    }
  }
  EXPECT_EQ(check_change("shop", variants[0][1], variants[1][1]).error().summary,
            "The network shop_default can't be changed");
  EXPECT_TRUE(check_change("shop", variants[0][1], file("name: closed, internal: true", "", "replicated")[1]).ok());
}

TEST(AppsPlacement, KnowsEveryAttributeOfDockersScheduler) {
  const Json node{
      {"Status", {{"Addr", "10.10.5.9"}}},
      {"Description",
       {{"Platform", {{"OS", "linux"}, {"Architecture", "x86_64"}}}, {"Engine", {{"Labels", {{"A", "b"}}}}}}}};
  for (const char* each : {"node.platform.os == linux", "Node.Platform.Arch==x86_64", "engine.labels.A == B",
                           "engine.labels.a != b", "node.ip == 10.10.5.9", "node.ip == 10.10.0.0/16"})
    EXPECT_TRUE(satisfies(parse_node(node), {each})) << each;
  for (const char* each : {"node.platform.os != linux", "node.ip == 10.11.0.0/16", "node.ip == x/99", "node.a != b"})
    EXPECT_FALSE(satisfies(parse_node(node), {each})) << each;
}

}  // namespace volumes_test
}  // namespace terrace
