// A stored version must get the same rendering from every agent, or an upgrade restarts its tasks. The hashes in
// tests/golden/renderings.txt are from the code of release f5ff2612. Never record them again: a new case gets a new
// line.
#include <array>
#include <fstream>
#include <random>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gtest/gtest.h>
#include <re2/re2.h>

#include "app/admission/admission.h"
#include "app/admission/image_fit.h"
#include "app/compat/compose.h"
#include "app/versions/migrations.h"
#include "app/volumes/users.h"
#include "base/json_fields.h"
#include "base/text.h"
#include "compose/cron.h"
#include "node/apps/deploy/lock_ports.h"

namespace terrace::node::renderings_test {

using Json = nlohmann::json;

// In the forms of today's commands, and in those of older ones.
constexpr std::array kSettings = {
    R"({"ports": ["8080:80", "53:53/udp", "9000"]})",
    R"({"ports": ["61000-61990:61000-61990/UDP", "127.0.0.1:81:80"]})",
    R"({"ports": [{"target": 80, "published": 81, "mode": "host"}, {"target": 82, "protocol": "udp"}]})",
    R"({"volumes": ["data:/a", "/srv:/b:ro", "/c"]})",
    R"({"volumes": ["named:/a:ro", "/srv:/b", "/var/run/docker.sock:/s"]})",
    R"({"volumes": [{"type": "volume", "source": "data", "target": "/a/"}, {"type": "volume", "source": "old",
        "target": "/b", "read_only": true}, {"source": "/opt", "target": "/c"}]})",
    R"({"volumes": ["files:/a", "nfs:/b", "cache:/c"]})",
    R"({"volumes": [{"type": "tmpfs", "target": "/t", "tmpfs": {"mode": 1023, "exec": "true"}}]})",
    R"({"configs": [{"source": "site", "target": "/etc/site"}], "secrets": ["key", {"source": "database_url"}]})",
    R"({"secret_environment": [{"variable": "KEY", "source": "key"}]})",
    R"({"environment": ["A=$$b", "AWS_REGION=eu-west-1", "C=${TERRACE_CLUSTER}"], "labels": ["a=b"]})",
    R"({"restart": "on-failure:3", "mem_limit": "64m", "pids_limit": 9, "scale": 2})",
    R"({"security_opt": ["no-new-privileges"], "group_add": [44, "video"]})",
    R"({"logging": {"driver": "local"}, "healthcheck": {"test": ["CMD", "true"], "start_interval": "1s"}})",
    R"({"network_mode": "host"})",
    R"({"networks": {"back": {"aliases": ["x"]}}, "oom_score_adj": 5})",
    R"({"deploy": {"mode": "global"}})",
    R"({"deploy": {"mode": "replicated-job", "replicas": 2}})",
    R"({"deploy": {"replicas": 3, "placement": {"max_replicas_per_node": 1}}})",
    R"({"deploy": {"placement": {"constraints": ["node.labels.role == worker"]}}})",
    R"({"deploy": {"resources": {"reservations": {"cpus": "0.25", "memory": "32m"}}}})",
    R"({"deploy": {"update_config": {"order": "start-first"}}})",
    R"({"deploy": {"rollback_config": {"order": "start-first"}}})",
    R"({"deploy": {"labels": {"terrace.migration": "2", "terrace.needs": "a"}}})",
    R"({"deploy": {"labels": {"terrace.migration": "1"}}})",
    R"({"deploy": {"labels": ["terrace.schedule=@daily"]}})",
    R"({"deploy": {"labels": {"terrace.colocate": "true", "terrace.https": "a.example.com:80"}}})"};

constexpr const char* kDefinitions = R"({
  "volumes": {"data": {}, "named": {"name": "other"}, "old": {"external": {"name": "before"}},
    "files": {"labels": {"terrace.shared": "true"}}, "nfs": {"driver_opts": {"type": "nfs"}},
    "cache": {"labels": {"terrace.disposable": "true"}}},
  "networks": {"back": {"driver": "bridge"}}, "configs": {"site": {"content": "text"}},
  "secrets": {"key": {}, "database_url": {"external": true}}})";

AppFiles stored_version(uint32_t seed) {
  std::mt19937 random(seed);
  Json document = Json::parse(kDefinitions);
  std::string last;
  for (const char* name : {"a", "b", "c", "d"}) {
    Json& service = document["services"][name] = {{"image", name}};
    for (auto count = random() % 7; count > 0; --count)
      service.merge_patch(Json::parse(kSettings.at(random() % kSettings.size())));
    const char* condition = random() % 2 == 0 ? "service_healthy" : "service_started";
    if (!last.empty()) document["x-terrace-order"][name][last] = condition;
    last = name;
  }
  return {{"compose.yaml", json_text(document)}};
}

// The release's confinement did not know the label terrace.colocate, and refused it.
std::string verdict_of_the_release(const Listing& listing, Rendering rendering) {
  RE2::GlobalReplace(&rendering.compose, "colocate", "colocated");
  const Status<AppProblem> admitted = admit_rendering("shop", listing, rendering);
  std::string summary = admitted.ok() ? "" : admitted.error().summary;
  RE2::GlobalReplace(&summary, "colocated", "colocate");
  return summary;
}

using Names = std::set<std::string>;

Composition with_services(Composition composition, const Names& names) {
  Json& services = composition.document["services"];
  for (auto each = services.begin(); each != services.end();)
    each = names.contains(each.key()) ? std::next(each) : services.erase(each);
  return composition;
}

// The release also rendered two parts of a version: that for its migrations, and its first wave.
Names migrations_and_needs(const AppServices& services) {
  Names needed;
  for (const auto& [name, service] : services) {
    if (!service.labels.contains(compose::kMigrationLabel)) continue;
    needed.insert(name);
    for (const std::string& other : split(label_text(service.labels, compose::kNeedsLabel), ',')) needed.insert(other);
  }
  return needed;
}

Names first_wave(const AppServices& services) {
  Names wave, waiting;
  const auto for_each_edge = [&](const auto& visit) {
    for (size_t round = 0; round < services.size(); ++round) {
      for (const auto& [name, service] : services) {
        for (const auto& [other, condition] : service.dependencies) {
          if (services.contains(other)) visit(name, other, condition);
        }
      }
    }
  };
  for_each_edge([&](const std::string& name, const std::string& other, Condition condition) {
    if (condition == Condition::kHealthy || waiting.contains(other)) waiting.insert(name);
  });
  for_each_edge([&](const std::string& name, const std::string& other, Condition condition) {
    if (wave.contains(name) || (condition == Condition::kHealthy && !waiting.contains(other))) wave.insert(other);
  });
  return wave;
}

// Returns what the swarm leader makes of a version: its renderings, and what decides on their additions.
std::string renderings_of(Composition whole, bool is_listed) {
  const Listing listing{
      {"role", "registry/harbor/shop", "logs", ""}, "region", "address", "id", "", {"efs", ""}, "PEM"};
  if (is_listed) apply_listing("shop", listing, whole);
  avoid_unfit_nodes(whole, {{"a", {"amd64"}}}, {{.architecture = "aarch64"}});
  mark_restarts(whole, {{"b", "mark"}});
  const Scales scales = is_listed ? Scales() : Scales{{"d", 2}};
  std::string text;
  for (const VolumeUser& user : users_in(whole, "shop", scales))
    text += fmt::format("{} {} {} {} {} {} {} {} {} {}\n", user.name, user.mounts, user.replicas, user.constraints,
                        user.reserved.cpu, user.reserved.memory, user.ports, user.per_node, user.is_idle,
                        user.is_colocated);
  std::map<std::string, std::set<std::string>> locked;
  const AppServices services = read_services(whole);
  for (const auto& [name, service] : services) {
    const std::set<std::string> volumes = mounts_in("shop", whole, service).volumes;
    if (!volumes.empty() && !service.is_idle() && can_lock(service, 2, name == "a" ? 2 : 1)) locked[name] = volumes;
  }
  ServiceAdditions additions;
  for (const auto& [name, port] : lock_ports("shop", services, locked, {}))
    additions[name] = {name + "@sha256:0", {"hold"}, {{kLockLabel, std::to_string(port)}}, port};
  SecretVersions secrets;
  for (const auto& [key, secret] : whole.secrets) secrets[secret.parameter] = "1";
  text += fmt::format("{}\n", migrations_of(whole));
  for (const Composition& part :
       {whole, with_services(whole, migrations_and_needs(services)), with_services(whole, first_wave(services))}) {
    const Result<Rendering, AppProblem> rendering = render("shop", "v", part, scales, secrets, additions);
    if (!rendering.ok()) return text + rendering.error().summary;
    text += rendering->compose + json_text(Json{rendering->api_settings, rendering->fingerprints, rendering->configs}) +
            verdict_of_the_release(listing, *rendering);
  }
  return text;
}

TEST(AppsRenderings, StoredVersionsGetThoseOfTheRelease) {
  std::ifstream recorded("tests/golden/renderings.txt");
  uint32_t seed = 0;
  for (std::string unlisted, listed; recorded >> seed >> unlisted >> listed;) {
    const AppFiles files = stored_version(seed);
    const Composition version =
        read_composition("shop", files, app::platform_variables("harbor", "1", "region")).value();
    EXPECT_EQ(short_hash(renderings_of(version, false)), unlisted) << seed << ": " << files.at("compose.yaml");
    EXPECT_EQ(short_hash(renderings_of(version, true)), listed) << seed << ": " << files.at("compose.yaml");
  }
  EXPECT_GE(seed, 100U);
}

}  // namespace terrace::node::renderings_test
