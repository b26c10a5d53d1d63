// Tests the label terrace.https, from a Compose file to HAProxy's configuration.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "app/admission/admission.h"
#include "app/public_hosts.h"
#include "app/versions/package.h"
#include "base/encoding.h"
#include "base/json_fields.h"
#include "compose/https_label.h"
#include "node/apps/tasks/public_services.h"
#include "node/proxy/proxy_step.h"
#include "node/proxy/request_log.h"

namespace terrace::node {
namespace https_test {

using Json = nlohmann::json;
using testing::HasSubstr;

Result<AppPackage, AppProblem> public_web(const std::string& label, const Json& changes = Json::object()) {
  Json document{{"services", {{"web", {{"image", "a"}, {"deploy", {{"labels", {{"terrace.https", label}}}}}}}}}};
  document.merge_patch(changes);
  const FileReader read = [&](const std::string& path) {
    return path == "compose.yaml" ? std::optional(json_text(document)) : std::nullopt;
  };
  return package_application("shop", read, {});
}

Json in_web(const std::string& settings) {
  return {{"services", {{"web", Json::parse(settings)}}}};
}

template <typename Outcome>
std::string refusal(const Outcome& outcome) {
  return outcome.ok() ? "" : outcome.error().summary + ". " + outcome.error().detail;
}

Json docker_service(const std::string& app, const std::string& name, const std::string& label, int day) {
  const Json labels{{kStackLabel, app}, {kDeployLabel, "d"}, {"terrace.https", label}};
  return {{"CreatedAt", fmt::format("2026-01-0{}T00:00:00Z", day)},
          {"Spec", {{"Name", app + "_" + name}, {"Labels", labels}}}};
}

TEST(Https, APublicServiceJoinsTheProxiesAndStartsFirst) {
  const auto package = public_web(" Shop.Example.com. : 8080, example.com:80,");
  ASSERT_EQ(refusal(package), "");
  const Json& document = package->composition.document;
  EXPECT_EQ(document["services"]["web"]["deploy"]["labels"]["terrace.https"], "shop.example.com:8080,example.com:80");
  EXPECT_EQ(document["services"]["web"]["networks"], Json::array({"default", "https"}));
  EXPECT_EQ(document["services"]["web"]["deploy"]["update_config"]["order"], "start-first");
  EXPECT_EQ(document["networks"]["https"], (Json{{"attachable", true}}));
  EXPECT_THAT(package->warnings, testing::ElementsAre(HasSubstr("one replica")));
  EXPECT_FALSE(has_public_services(public_web("")->composition));
}

TEST(Https, TwoTasksNeverShareAVolumeOrAHostPort) {
  for (const char* settings : {R"({"volumes": ["/data"]})", R"({"volumes": ["/srv:/data"]})",
                               R"({"ports": [{"target": 1, "published": 81, "mode": "host"}]})",
                               R"({"deploy": {"update_config": {"order": "stop-first"}}})"}) {
    const auto package = public_web("example.com:80", in_web(settings));
    const Json& deploy = package->composition.document["services"]["web"]["deploy"];
    EXPECT_NE(text_at(object_at(deploy, "update_config"), "order"), "start-first") << settings;
  }
}

TEST(Https, RefusesWhatCannotBeServed) {
  for (const char* label : {"example.com", "https://example.com:80", "example.com:0", "example.com:65536", "web:80",
                            "a.*.example.com:80", "bücher.example.com:80", "a.example.com:1,A.example.com:2"})
    EXPECT_THAT(refusal(public_web(label)), HasSubstr("has the invalid terrace.https")) << label;
  const std::pair<Json, const char*> cases[] = {
      {in_web(R"({"network_mode": "host"})"), "on the host network"},
      {in_web(R"({"labels": {"terrace.https": "a"}})"), "Move it"},
      {in_web(R"({"deploy": {"labels": {"terrace.schedule": "@daily"}}})"), "runs to completion"},
      {Json::parse(R"({"networks": {"https": {}}})"), "a network named https"},
      {Json::parse(R"({"services": {"x": {"image": "a", "deploy": {"labels": ["terrace.https=example.com:1"]}}}})"),
       "Both web and x"}};
  for (const auto& [changes, message] : cases)
    EXPECT_THAT(refusal(public_web("example.com:80", changes)), HasSubstr(message));
}

TEST(Https, AHostIsInTheCertificateAndBelongsToOneApplication) {
  const auto checked = [](const char* label, const char* domain, const char* settings = "{}") {
    const HttpsSettings https{domain, {"eu.example.net"}};
    return refusal(admit("shop", public_web(label, in_web(settings))->composition, {.https = &https}));
  };
  EXPECT_EQ(checked("example.com:1,a.example.com/api:1,a.eu.example.net:1", "example.com"), "");
  for (const char* label : {"a.b.example.com:1", "myexample.com:1", "example.com.org:1"})
    EXPECT_THAT(checked(label, "example.com"), HasSubstr("The certificate is for")) << label;
  EXPECT_THAT(checked("example.com:1", "example.com", R"({"deploy": {"labels": {"terrace.https.redirect": "a.org"}}})"),
              HasSubstr("can't have the host a.org"));
  EXPECT_THAT(checked("example.com:1", "example.com", R"({"deploy": {"labels": {"terrace.https.timeout": "61s"}}})"),
              HasSubstr("https_idle_timeout"));
  EXPECT_THAT(checked("example.com:1", ""), HasSubstr("has no HTTPS"));
  EXPECT_THAT(checked("", "example.com", R"({"ports": ["9981:80"]})"), HasSubstr("can't publish port 9981"));
  EXPECT_EQ(checked("", "", R"({"ports": ["9981:80"]})"), "");
  const Composition composition = public_web("example.com:1")->composition;
  EXPECT_EQ(refusal(admit("shop", composition, {.host_owners = {{"example.com", "shop"}}})), "");
  EXPECT_THAT(refusal(admit("shop", composition, {.host_owners = {{"example.com", "blog"}}})),
              HasSubstr("blog has it"));
}

TEST(Https, APathOrARedirectBelongsToTheApplicationOfItsHost) {
  Json web = docker_service("shop", "web", "example.com:1", 1);
  web["Spec"]["Labels"].update({{"terrace.https.redirect", "www.example.com"}, {"terrace.https.timeout", "5m"}});
  const Routes routes = routes_of(
      parse_services(Json::array({web, docker_service("shop", "api", "example.com/Api/v1:2", 2),
                                  docker_service("blog", "web", "example.com/login:3,www.example.com/a:3", 3)})));
  EXPECT_EQ(routes, (Routes{{"example.com", {"shop", {{"web", 1}}, "", 300}},
                            {"example.com/Api/v1", {"shop", {{"api", 2}}}},
                            {"www.example.com", {"shop", {}, "example.com"}}}));
  EXPECT_EQ(*parse_routes(routes_text(routes)), routes);
  EXPECT_EQ(Json::parse(routes_text(routes))["hosts"].size(), 1U) << "older proxies know no others";
  EXPECT_THAT(
      refusal(admit("blog", public_web("example.com/a:1")->composition, {.host_owners = {{"example.com", "shop"}}})),
      HasSubstr("shop has it"));
}

TEST(Https, APathHasOnlyCharactersThatAreTextInTheProxy) {
  for (int byte = 0; byte < 256; ++byte) {
    const std::string character(1, static_cast<char>(byte));
    const bool is_plain =
        (byte < 128 && std::isalnum(byte) != 0) || std::string("-_./").find(character) != std::string::npos;
    EXPECT_EQ(compose::is_route_name("a.org/x" + character + "y"), is_plain) << byte;
  }
  for (const char* label : {"a.org//a:1", "a.org/..:1", "a.org/a/./b:1", "a.org:1/a", "/a:1", "a.org/*:1"})
    EXPECT_FALSE(compose::parse_https_label(label).ok()) << label;
  for (const auto& [label, name] : {std::pair("A.org./Api/ : 1", "a.org/Api"), std::pair("a.org/:1", "a.org"),
                                    std::pair("a.org/.well-known:1", "a.org/.well-known")})
    EXPECT_EQ(compose::parse_https_label(label)->front().name, name);
}

TEST(Https, TheOlderApplicationKeepsAHostAndARenamedServiceSharesIt) {
  const Routes routes = routes_of(parse_services(
      Json::array({docker_service("blog", "web", "example.com:1", 2), docker_service("shop", "web", "example.com:2", 1),
                   docker_service("shop", "app", "example.com:3", 3)})));
  EXPECT_EQ(routes, (Routes{{"example.com", {"shop", {{"app", 3}, {"web", 2}}}}}));
  EXPECT_EQ(*parse_routes(routes_text(routes)), routes);
}

// Returns the routes after the swarm leader has deployed web with these labels.
Routes routes_with(const std::string& labels, const std::string& password = "swordfish\n") {
  const AppPackage package =
      public_web("a.example.com:80", in_web(R"({"deploy": {"labels": )" + labels + "}}")).value();
  const Rendering rendering = render("shop", "v", package.composition, {}, {{"team", "1"}}).value();
  std::map<std::string, std::string> values;
  for (const NewSecret& each : rendering.secrets) values[each.name] = password;
  const std::string stack = with_secret_variables(rendering, values, "bucket");
  EXPECT_THAT(stack, testing::Not(HasSubstr("swordfish")));
  Json service = docker_service("shop", "web", "", 1);
  service["Spec"]["Labels"].update(Json::parse(stack)["services"]["web"]["deploy"]["labels"]);
  return parse_routes(routes_text(routes_of(parse_services(Json::array({service}))))).value();
}

TEST(Https, APrivateRouteHasOnlyASaltedHashAndIsHiddenFromOlderAgents) {
  const std::string both = R"({"terrace.https.password": "secret://team", "terrace.https.allow": "192.0.2.1 ::1/128"})";
  const Routes routes = routes_with(both);
  const RouteGuard guard = routes.at("a.example.com").guard.value();
  const std::string salt = guard.password.substr(0, guard.password.find(':'));
  EXPECT_EQ(guard, (RouteGuard{salt + ":" + hex_encode(hmac_sha256(salt, "swordfish")), {"192.0.2.1", "::1/128"}}));
  EXPECT_EQ(routes_with(both, "\n").at("a.example.com").guard, RouteGuard()) << "an empty password admits nobody";
  EXPECT_FALSE(routes_with(R"({"terrace.https.password": "", "terrace.https.allow": " "})").at("a.example.com").guard);
  // Those of 0.4.0 read these two parts, and give the whole label to this parser.
  const Json stored = Json::parse(routes_text(routes));
  EXPECT_TRUE(stored.at("hosts").empty() && !stored.contains("more"));
  const AppPackage package = public_web("a.example.com:80", in_web(R"({"deploy": {"labels": )" + both + "}}")).value();
  EXPECT_FALSE(
      compose::parse_https_label(read_services(package.composition).at("web").labels.at("terrace.https")).ok());
}

TEST(Https, AWildcardIsHiddenFromOlderAgents) {
  const Routes routes = routes_with(R"({"terrace.https": "*.Example.com.:1, a.example.com:2, *.example.com/api:3"})");
  EXPECT_EQ(routes, (Routes{{"*.example.com", {"shop", {{"web", 1}}}},
                            {"*.example.com/api", {"shop", {{"web", 3}}}},
                            {"a.example.com", {"shop", {{"web", 2}}}}}));
  // Those of 0.4.0 read these two parts and this label, and refuse the whole of one that has a wildcard.
  const Json stored = Json::parse(routes_text(routes));
  EXPECT_TRUE(stored.at("hosts").size() == 1 && !stored.contains("more"));
  const AppPackage package = public_web("*.example.com:1,a.example.com:2").value();
  EXPECT_EQ(read_services(package.composition).at("web").labels.at("terrace.https"), "a.example.com:2");
  const Routes closed = routes_with(R"({"terrace.https": "*.example.com:1", "terrace.https.allow": "192.0.2.1"})");
  EXPECT_EQ(closed.at("*.example.com").guard, (RouteGuard{"", {"192.0.2.1"}}));
}

TEST(Https, AWildcardIsOneWholeLabelAndNoPartOfARedirect) {
  for (const char* label : {"*:1", "*.:1", "*.com:1", "*a.org:1", "a*.b.org:1", "*.*.a.org:1", "_.a.org:1"})
    EXPECT_THAT(refusal(public_web(label)), HasSubstr("has the invalid terrace.https")) << label;
  const auto redirect = [](const char* label, const std::string& host) {
    return refusal(public_web(label, in_web(R"({"deploy": {"labels": {"terrace.https.redirect": ")" + host + "\"}}}")));
  };
  EXPECT_THAT(redirect("a.org:1", "*.a.org"), HasSubstr("without a wildcard"));
  EXPECT_THAT(redirect("*.a.org:1,a.org:1", "www.a.org"), HasSubstr("Put an exact host first"));
  EXPECT_EQ(redirect("a.org:1,*.a.org:1", "www.a.org"), "");
  EXPECT_THAT(
      refusal(public_web("a.org:1", in_web(R"({"deploy": {"labels": {"terrace.https.wildcards": "*.a.org:1"}}})"))),
      HasSubstr("can't have the label"));
}

TEST(Https, AWildcardIsInTheCertificateAndBelongsToOneApplication) {
  const HttpsSettings https{"example.com", {"eu.example.com"}};
  const auto checked = [&](const char* label, const char* taken) {
    return refusal(admit("shop", public_web(label)->composition, {.https = &https, .host_owners = {{taken, "blog"}}}));
  };
  EXPECT_EQ(checked("*.example.com:1,*.eu.example.com:1", "a.example.com"), "");
  EXPECT_EQ(checked("a.example.com:1", "*.example.com"), "");
  EXPECT_THAT(checked("*.example.com/api:1", "*.example.com"), HasSubstr("blog has it"));
  EXPECT_THAT(checked("*.a.example.com:1", "example.com"), HasSubstr("The certificate is for"));
}

TEST(Https, TheLogOfRequestsNamesTheWildcard) {
  LogLine logged;
  logged.text = "request shop " + proxy_backend("*.example.com/a") + R"( web.1 10.0.0.2 200 3 -- GET "/a")";
  EXPECT_EQ(request_line(logged, "shop", "", "i-1").value().text, "200 3 ms GET *.example.com/a");
}

TEST(Https, ALabelTurnsCompressionOff) {
  EXPECT_TRUE(routes_with("{}").at("a.example.com").compresses);
  EXPECT_FALSE(routes_with(R"({"terrace.https.compress": false})").at("a.example.com").compresses);
  EXPECT_THAT(refusal(public_web("a.org:1", in_web(R"({"deploy": {"labels": {"terrace.https.compress": "gzip"}}})"))),
              HasSubstr("has the invalid terrace.https.compress"));
}

TEST(Https, AGuardThatCannotBeReadAdmitsNobody) {
  const std::string hash = std::string(12, 'a') + ":" + std::string(64, 'b');
  EXPECT_EQ(guard_of(hash, "10.0.0.0/8"), (RouteGuard{hash, {"10.0.0.0/8"}}));
  for (const std::string text : {"", "secret://team", "10.0.0.0/33", "10.0.0.0/8 }", "10.0.0.0/", "a:b\n"}) {
    EXPECT_EQ(guard_of(text, "10.0.0.0/8"), RouteGuard()) << text;
    EXPECT_EQ(guard_of(hash, text), RouteGuard()) << text;
  }
  Json closed = docker_service("shop", "web", "private,example.com:1", 1);
  const Routes renamed =
      routes_of(parse_services(Json::array({closed, docker_service("shop", "app", "example.com:1", 2)})));
  EXPECT_EQ(renamed.at("example.com").guard, RouteGuard());
}

TEST(Https, NamesFromEtcdStayTextInTheConfiguration) {
  const auto words = [](const Routes& routes) {
    return std::ranges::count_if(ProxyConfig{routes, true}.text(), [](char c) {
      return std::isalnum(static_cast<unsigned char>(c)) == 0 && c != '.' && c != '-' && c != '_';
    });
  };
  const Routes plain = {{"a.example.com", {"shop", {{"web", 80}}}}};
  int accepted = 0;
  for (int byte = 0; byte < 256; ++byte) {
    const std::string text = std::string("a") + static_cast<char>(byte) + "b";
    for (const Routes& routes : {Routes{{text + ".com", {"shop", {{"web", 80}}}}},
                                 Routes{{"a.com", {text, {{"web", 80}}}}}, Routes{{"a.com", {"shop", {{text, 80}}}}}}) {
      const Result<Routes> read = parse_routes(routes_text(routes));
      accepted += read.ok() ? 1 : 0;
      EXPECT_TRUE(!read.ok() || words(*read) == words(plain)) << byte;
    }
  }
  EXPECT_EQ(accepted, 38 + 64 + 64);
}

TEST(Https, ABrokenNetworkDoesNotTakeTheNodeFromOtherApplications) {
  ProxyView view;
  view.routes = Routes{{"a.example.com", {"shop", {{"web", 80}}}}, {"b.example.com", {"blog", {{"web", 80}}}}};
  view.exists = view.is_running = true;
  view.health.emplace();
  view.failed_networks = {"blog_https", "shop_https"};
  EXPECT_FALSE(next_proxy_step({}, view).config.is_ready);
  view.networks = {"shop_https"};
  EXPECT_FALSE(next_proxy_step({}, view).config.is_ready) << "a new proxy tries again first";
  view.has_served = true;
  EXPECT_TRUE(next_proxy_step({}, view).config.is_ready);
  view.has_served = false;
  view.unchanged = ProxyPolicy().join_timeout;
  EXPECT_TRUE(next_proxy_step({}, view).config.is_ready);
}

TEST(Https, TheFirstProxyWaitsForAServerOfEachHost) {
  ProxyView view;
  view.routes = Routes{{"a.example.com", {"shop", {{"web", 80}}}}};
  view.exists = view.is_running = true;
  view.networks = {"shop_https"};
  view.health.emplace();
  for (const bool was_ready : {false, true}) {
    for (const bool lacks_servers : {false, true}) {
      for (const bool has_waited : {false, true}) {
        view.has_served = was_ready;
        view.lacks_servers = lacks_servers;
        view.unchanged = has_waited ? ProxyPolicy().join_timeout : Duration{0};
        EXPECT_EQ(next_proxy_step({}, view).config.is_ready, was_ready || !lacks_servers || has_waited);
      }
    }
  }
}

TEST(Https, AHalfConnectedProxyTakesOtherStepsBetweenItsTrials) {
  const ProxyPolicy policy;
  ProxyView view;
  view.routes = Routes{{"a.example.com", {"shop", {{"web", 80}}}}};
  view.exists = view.is_running = view.is_half_connected = true;
  view.health.emplace();
  view.trial = {false, policy.trial_pause};
  EXPECT_EQ(next_proxy_step(policy, view).kind, ProxyStep::Kind::kTry);
  view.trial = {false, policy.trial_pause - std::chrono::milliseconds(1)};
  EXPECT_EQ(next_proxy_step(policy, view).kind, ProxyStep::Kind::kConnect);
  view.health.reset();
  view.unchanged = policy.silence_timeout;
  EXPECT_EQ(next_proxy_step(policy, view).kind, ProxyStep::Kind::kStart);
}

TEST(Https, NoReloadBeginsDuringAnother) {
  const ProxyPolicy policy;
  for (const bool is_leaving : {false, true}) {
    for (const std::string loaded : {"before", "last"}) {
      ProxyView view;
      view.routes.emplace();
      view.is_leaving = is_leaving;
      view.exists = view.is_running = true;
      view.health = {true, loaded};
      const Duration wait = loaded == "last" ? policy.reload_pause : policy.reload_timeout;
      view.reload = {"last", wait - std::chrono::milliseconds(1)};
      EXPECT_EQ(next_proxy_step(policy, view).kind, ProxyStep::Kind::kNothing);
      view.reload = {"last", wait};
      EXPECT_EQ(next_proxy_step(policy, view).kind, ProxyStep::Kind::kLoad);
    }
  }
}

}  // namespace https_test
}  // namespace terrace::node
