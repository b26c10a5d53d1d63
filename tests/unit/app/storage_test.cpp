// Tests each kind of shared data, in each pair of its spellings.
#include "app/volumes/sharing.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "app/compat/compose.h"

namespace terrace::storage_test {

std::string with_volume(const std::string& definition) {
  return fmt::format("services: {{web: {{image: a, volumes: ['data:/data']}}}}\nvolumes: {{data: {}}}", definition);
}
std::string with_options(const std::string& options) {
  return with_volume("{driver_opts: {" + options + "}}");
}
std::string with_settings(const std::string& settings) {
  return "services: {web: {image: a, " + settings + "}}";
}
StorageUses uses_of(const std::string& app, const std::string& text) {
  return storage_uses(app, read_composition(app, {{"compose.yaml", text}}, {}).value());
}

// The files of one group name the same data, or a part of it.
std::vector<std::vector<std::string>> spellings() {
  return {{with_volume("{name: uploads}"), with_volume("{external: true, name: uploads}"),
           with_volume("{name: uploads, labels: {terrace.disposable: 'true'}}"),
           with_settings("volumes: ['/var/lib/docker/volumes/uploads/_data:/data']")},
          {with_options("type: none, o: bind, device: /srv/shop"),
           with_options("type: bind, o: 'rw,rbind', device: /srv/shop/"),
           with_options("o: bind, device: /srv/x/../shop/files"), with_settings("volumes: ['/srv//shop:/data']"),
           with_settings("volumes: ['/srv/shop:/data'], deploy: {mode: global}")},
          {with_options("type: none, o: bind, device: /srv/shop-staging")},
          {with_options("type: nfs, o: 'addr=files.example.com,rw', device: ':/exports/shop'"),
           with_options("type: nfs4, o: 'soft, addr=Files.Example.com.', device: ':/exports/shop/'"),
           with_options("type: nfs, device: 'files.example.com:/exports/shop/uploads'")},
          {with_options("type: nfs, o: 'addr=other.example.com', device: ':/exports/shop'")},
          {with_options("type: cifs, device: //files.example.com/Share"),
           with_options("type: cifs, device: //FILES.example.com/share/a")},
          {with_options("type: ext4, device: /dev/xvdf")},
          {with_settings("environment: {A: 'postgres://shop:pw@db.example.com/shop'}"),
           with_settings("environment: {B: 'postgresql+psycopg://other:p@w@DB.example.com:5432/shop?sslmode=require'}"),
           with_settings("environment: ['C=jdbc:postgresql://db.example.com/shop']"),
           with_settings("environment: {D: '-Durl=jdbc:postgresql://db.example.com/shop -Da=b'}"),
           with_settings("command: [serve, 'postgres://db.example.com/shop']")},
          {with_settings("environment: {A: 'postgres://shop:pw@db.example.com/staging'}")},
          {with_settings("environment: {A: 'mysql://shop:pw@[fd00::1]:3306/shop'}")},
          {with_settings("environment: {A: 'postgres://shop:pw@db/shop'}"),
           "services: {web: {image: a, environment: {A: 'postgres://db/shop'}}, db: {image: a}}\nnetworks: {default: "
           "{name: all}}"}};
}

TEST(Storage, ACopyIsRefusedExactlyIfItHasTheSourcesData) {
  const std::vector<std::vector<std::string>> groups = spellings();
  for (const std::vector<std::string>& sources : groups) {
    for (const std::vector<std::string>& copies : groups) {
      for (const std::string& source : sources) {
        for (const std::string& copy : copies) {
          const auto checked = check_copy(uses_of("shop", source), uses_of("staging", copy), false);
          EXPECT_EQ(checked.ok(), &sources != &copies) << source << "\n" << copy;
          EXPECT_THAT(checked.ok() ? "" : checked.error().message, testing::Not(testing::HasSubstr("pw")));
        }
      }
    }
  }
}

TEST(Storage, WhatEachApplicationHasForItselfIsNotShared) {
  for (const std::string& text :
       {with_volume("{}"), with_options("type: nfs, o: 'addr=nas,ro', device: ':/a'"),
        with_settings("networks: {default: {aliases: [db.local]}}, environment: {A: 'redis://db.local'}"),
        with_options("type: tmpfs, device: tmpfs"), with_volume("{labels: {terrace.shared: 'true'}}"),
        with_settings("volumes: ['/srv:/srv:ro', '/var/run/docker.sock:/s', '/etc/localtime:/etc/localtime']"),
        with_settings(
            "environment: {A: 'postgres://u:p.w@web/shop', B: 'redis://127.0.0.1', C: 'https://a.example.com'}")})
    EXPECT_THAT(shared_uses(uses_of("staging", text), uses_of("shop", text)), testing::IsEmpty()) << text;
}

TEST(Storage, ADeployedCopyMayShareWhatTheRestoreLeavesAlone) {
  const auto check = [](const std::string& text) {
    return check_copy(uses_of("shop", text), uses_of("staging", text), true);
  };
  EXPECT_FALSE(check(with_options("o: bind, device: /srv/shop")).ok());
  EXPECT_EQ(check(with_options("type: nfs, device: 'a.example.com:/shop'")).value().size(), 1U);
  EXPECT_EQ(check(with_settings("volumes: ['/var/log:/log']")).value().size(), 1U);
}

}  // namespace terrace::storage_test
