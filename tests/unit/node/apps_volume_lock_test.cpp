// Tests which services get a lock, and its port. tests/lab/silence_labs.py shows that Docker waits for it.
#include "node/apps/tasks/volume_lock.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "node/apps/deploy/lock_ports.h"

namespace terrace::node::volume_lock_test {

using Json = nlohmann::json;

// Returns a service of Docker's list that has the volume, and the lock unless `port` is 0.
Json deployed(const std::string& app, const std::string& name, const std::string& volume, int port) {
  Json spec{{"Name", app + "_" + name},
            {"Labels", {{"com.docker.stack.namespace", app}, {"terrace.deploy", "d"}}},
            {"TaskTemplate", {{"ContainerSpec", {{"Mounts", {{{"Type", "volume"}, {"Source", volume}}}}}}}}};
  if (port == 0) return {{"Spec", spec}};
  spec["Labels"][kLockLabel] = std::to_string(port);
  spec["EndpointSpec"]["Ports"].push_back({{"Protocol", "udp"}, {"PublishedPort", port}, {"PublishMode", "host"}});
  return {{"Spec", spec}};
}

AppService service_of(const Json& written) {
  return read_services({Json{{"services", {{"web", written}}}}}).at("web");
}

int port_of(const std::string& name, const Json& services, const Json& own = Json::object()) {
  return lock_ports("shop", {{name, service_of(own)}}, {{name, {"shop_data"}}}, parse_services(services)).at(name);
}

TEST(AppsVolumeLock, IsLeftOutOnlyWhereTheFileAsksForTwoTasksOnANode) {
  const auto with_deploy = [](const char* deploy) { return service_of({{"deploy", Json::parse(deploy)}}); };
  EXPECT_TRUE(can_lock(AppService(), 1, 0));
  EXPECT_TRUE(can_lock(AppService(), 3, 3));
  EXPECT_FALSE(can_lock(AppService(), 3, 2));
  EXPECT_TRUE(can_lock(with_deploy(R"({"placement": {"max_replicas_per_node": 1}})"), 3, 2));
  EXPECT_FALSE(can_lock(with_deploy(R"({"update_config": {"order": "start-first"}})"), 1, 2));
  EXPECT_FALSE(can_lock(with_deploy(R"({"rollback_config": {"order": "start-first"}})"), 1, 2));
}

TEST(AppsVolumeLock, DockerIgnoresANewOneThatComesWithAnotherHold) {
  const auto held = [](int port, const char* hold, const char* image = "a", int replicas = 2) {
    Json service = deployed("shop", "db", "shop_data", port);
    service["Spec"]["Mode"]["Replicated"]["Replicas"] = replicas;
    service["Spec"]["TaskTemplate"]["Placement"]["Constraints"] = Json::array({hold});
    service["Spec"]["TaskTemplate"]["ContainerSpec"]["Image"] = image;
    return parse_service(service);
  };
  EXPECT_TRUE(ignores_new_ports(held(0, "one"), held(61000, "two")));
  EXPECT_FALSE(ignores_new_ports(held(0, "one"), held(61000, "one"))) << "it replaces the tasks itself";
  EXPECT_FALSE(ignores_new_ports(held(0, "one"), held(61000, "two", "b"))) << "the same";
  EXPECT_FALSE(ignores_new_ports(held(61000, "one"), held(61000, "two"))) << "the tasks have it";
  EXPECT_FALSE(ignores_new_ports(held(0, "one", "a", 0), held(61000, "two"))) << "there are none";
}

TEST(AppsVolumeLock, AServiceKeepsItsPortAndTakesNobodyElses) {
  const int first = port_of("db", Json::array());
  EXPECT_EQ(port_of("db", Json::array({deployed("shop", "db", "shop_data", 61999)})), 61999);
  EXPECT_EQ(port_of("postgres", Json::array({deployed("shop", "db", "shop_data", first)})), first) << "renamed";
  EXPECT_NE(port_of("db", Json::array({deployed("blog", "db", "blog_data", first)})), first);
  EXPECT_NE(port_of("db", Json::array(), {{"ports", {fmt::format("{}:53/udp", first)}}}), first);
}

TEST(AppsVolumeLock, EachOfAThousandServicesGetsItsOwnPort) {
  AppServices services;
  std::map<std::string, std::set<std::string>> locked;
  for (int number = 0; number < 1000; ++number) {
    services[std::to_string(number)] = {};
    locked[std::to_string(number)] = {fmt::format("shop_{}", number / 2)};
  }
  std::set<int> ports;
  for (const auto& [name, port] : lock_ports("shop", services, locked, {})) ports.insert(port);
  EXPECT_EQ(std::tuple(ports.size(), *ports.begin(), *ports.rbegin()), std::tuple(1000U, 61000, 61999));
}

TEST(AppsVolumeLock, OnlyAServiceOfAnOlderAgentLacksIt) {
  Json service = deployed("shop", "db", "shop_data", 0);
  EXPECT_TRUE(lacks_lock(parse_service(service)));
  service["Spec"]["Labels"][kLockLabel] = "0";
  EXPECT_FALSE(lacks_lock(parse_service(service)));
  EXPECT_FALSE(lacks_lock(parse_service(deployed("shop", "db", "shop_data", 61000))));
}

TEST(AppsVolumeLock, TheSchedulersComplaintNamesTheVolume) {
  const std::string error = "no suitable node (host-mode port already in use on 1 node)";
  EXPECT_THAT(explain_lock(parse_service(deployed("shop", "db", "shop_data", 61000)), error),
              testing::HasSubstr("volume"));
  EXPECT_EQ(explain_lock(parse_service(deployed("shop", "db", "shop_data", 0)), error), error);
}

}  // namespace terrace::node::volume_lock_test
