// Tests that each fact brings its rule, and that a rule without its fact refuses nothing.
#include "app/admission/admission.h"

#include <tuple>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "app/compat/compose.h"

namespace terrace::admission_test {

Composition version(const std::string& web, const std::string& rest = "") {
  return read_composition("shop", {{"compose.yaml", "services: {web: {image: a, " + web + "}}\n" + rest}}, {}).value();
}

struct Known {
  ListedApps applications = {{"shop", {"role", "registry/harbor/shop", "logs", ""}}};
  HttpsSettings https{"example.com"};
  Scales scales = {{"web", 2}};
  AppsReport report{"2026-01-01T00:00:00Z", {}, {}};
  std::vector<SharedUse> shared;

  Known() {
    AppReport& blog = report.applications.emplace_back();
    blog.name = "blog";
    blog.state = AppState::kRunning;
    blog.services.emplace_back().published["tcp"] = {8080};
    const VolumeReport copy{.name = "db", .app = "blog", .instance = "i-1", .is_used = true, .services = {"web"}};
    shared = shared_uses(storage_uses("shop", version("volumes: ['db:/db']", "volumes: {db: {name: db}}")),
                         reported_uses({copy}));
  }
};

TEST(Admission, EachRuleNeedsItsFact) {
  const Known known;
  const std::string label = "deploy: {labels: {terrace.https: 'a.example.org:80'}}";
  const std::vector<std::tuple<Composition, AdmissionFacts, std::string>> cases = {
      {version("deploy: {mode: global}"), {.scales = &known.scales}, "can't be scaled"},
      {version("volumes: ['/srv:/srv']"), {.applications = &known.applications}, "bind mount"},
      {version("ports: ['8080:80']"), {.report = &known.report}, "8080/tcp"},
      {version("ports: ['8000-8100:8000-8100/TCP']"), {.report = &known.report}, "8080/tcp"},
      {version("ports: [{published: 8080, target: 80}]"), {.report = &known.report}, "8080/tcp"},
      {version(label), {.host_owners = {{"a.example.org", "blog"}}}, "a.example.org"},
      {version(label), {.https = &known.https}, "a.example.org"},
      {version("volumes: ['db:/db']", "volumes: {db: {name: db}}"), {.shared = known.shared}, "share db"},
      {version("deploy: {mode: global}"), {.running = {version("tty: true")}}, "can't be changed"},
      {version("tty: true"), {.architectures = {{"web", {"arm64"}}}, .nodes = {{.architecture = "x86_64"}}}, "image"}};
  for (const auto& [composition, facts, words] : cases) {
    SCOPED_TRACE(composition.document);
    EXPECT_TRUE(admit("shop", composition, {}).ok());
    const Status<AppProblem> admitted = admit("shop", composition, facts);
    ASSERT_FALSE(admitted.ok());
    EXPECT_THAT(admitted.error().summary, testing::HasSubstr(words));
  }
}

TEST(Admission, AConfinedApplicationMayColocateItsReplicas) {
  const Known known;
  EXPECT_TRUE(
      admit("shop", version("deploy: {labels: {terrace.colocate: 'true'}}"), {.applications = &known.applications})
          .ok());
}

TEST(Admission, AnotherApplicationTakesOnlyItsOwnPort) {
  const Known known;
  for (const char* port :
       {"'8080:80/udp'", "'8081:80'", "'8080'", "'7000-8079:7000-8079'", "{published: 8080, target: 80, mode: host}"})
    EXPECT_TRUE(admit("shop", version(std::string("ports: [") + port + "]"), {.report = &known.report}).ok()) << port;
  EXPECT_TRUE(admit("blog", version("ports: ['8080:80']"), {.report = &known.report}).ok());
}

TEST(Admission, AnApplicationHasItsPortsUntilItIsRemoved) {
  using enum AppState;
  Known known;
  for (const AppState state : {kRunning, kDeploying, kFailed, kRolledBack, kDegraded, kRemoving, kUnknown}) {
    known.report.applications[0].state = state;
    EXPECT_EQ(admit("shop", version("ports: ['8080:80']"), {.report = &known.report}).ok(), state == kRemoving)
        << to_string(state);
  }
}

}  // namespace terrace::admission_test
