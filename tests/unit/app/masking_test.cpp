// Tests that no password is left in a printed version.
#include "app/render/masking.h"

#include <random>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "app/render/description.h"
#include "app/versions/package.h"

namespace terrace {
namespace masking_test {

using Json = nlohmann::json;

AppPackage version_with(const std::string& variable, const std::string& password, const std::string& use) {
  const AppFiles files = {{".env", fmt::format("{}='{}'\n", variable, password)},
                          {"compose.yaml", fmt::format(fmt::runtime(use), "${" + variable + "}", variable)}};
  const FileReader read = [&](const std::string& path) {
    return files.contains(path) ? std::optional(files.at(path)) : std::nullopt;
  };
  return package_application("shop", read, {}).value();
}

TEST(Masking, NoPasswordOfEitherVersionIsLeftAndOnlyAChangeShows) {
  const std::vector<std::string> variables = {
      "DB_PASSWORD", "db_pass", "STRIPE_SECRET_KEY", "SECRET_KEY_BASE", "APP_KEY", "MYSQL_PWD", "apikey", "AUTH_TOKEN"};
  const std::vector<std::string> uses = {
      "services: {{test: {{image: a, env_file: .env}}}}",
      "services: {{a: {{image: a, environment: [{1}], command: 'mysql -p{0}', labels: {{b: 'x{0}y'}}}}}}",
      "services: {{a: {{image: a, environment: {{URL: 'postgres://ada:{0}@db/shop'}}}}}}",
      "services: {{a: {{image: a, command: [redis, --requirepass, '{0}'], healthcheck: {{test: 'cli -a {0}'}}}}}}",
      "services: {{a: {{image: a, command: [sh, -c, 'serve --db-password={0}; serve --api-key {0}']}}}}",
      "services: {{a: {{image: a, configs: [b]}}}}\nconfigs: {{b: {{content: 'a: 1\n\n  password: \"{0}\"'}}}}",
      "services: {{a: {{image: a, volumes: [b:/b]}}}}\nvolumes: {{b: {{driver_opts: {{o: 'a,pass={0}'}}}}}}"};
  std::mt19937 dice(1);
  const auto password = [&] { return fmt::format("Zq{:x}{}k{:x}", dice(), "+/=_.*!@"[dice() % 8], dice()); };
  for (int round = 0; round < 200; ++round) {
    const std::string &variable = variables[dice() % variables.size()], &use = uses[dice() % uses.size()];
    const std::string old = password(), next = dice() % 2 == 0 ? old : password();
    const AppPackage package = version_with(variable, next, use);
    Json before = describe_version(version_with(variable, old, use).composition);
    Json after = describe_version(package.composition);
    mask_passwords({&before, &after}, package.passwords);
    const std::string printed = before.dump() + after.dump();
    for (const std::string& each : {old, next}) {
      EXPECT_THAT(printed, testing::Not(testing::HasSubstr(each.substr(0, 7))));
      EXPECT_THAT(printed, testing::Not(testing::HasSubstr(each.substr(each.size() - 6))));
    }
    EXPECT_EQ(before == after, old == next) << printed;
  }
}

TEST(Masking, LeavesWhatIsNoPassword) {
  const Json plain = Json::parse(R"({"services": {"db": {"image": "postgres:17", "command": ["--token-ttl", "60"],
      "environment": {"DB_PASSWORD": "secret://db", "DB_PASSWORD_FILE": "/run/secrets/db", "RANDOM_PASSWORD": "yes",
                      "TLS_KEY": "/etc/key.pem", "URL": "http://db:80/a@b", "EMPTY_TOKEN": ""}}},
      "configs": {"site": {"content": "proxy_pass http://web;\nssl_certificate_key /a;\npassword = $PASSWORD\n"}}})");
  Json masked = plain;
  mask_passwords({&masked}, {"postgres", "db"});
  EXPECT_EQ(masked, plain);
}

}  // namespace masking_test
}  // namespace terrace
