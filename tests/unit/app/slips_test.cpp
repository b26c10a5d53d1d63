// Slips in a Compose file are errors, and no message repeats a secret.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "app/versions/package.h"
#include "base/message_secrets.h"
#include "compose/keys.h"

namespace terrace {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

Result<AppPackage, AppProblem> package_of_file(const std::string& text) {
  const FileReader read = [&](const std::string& path) {
    return path == "compose.yaml" ? std::optional(text) : std::nullopt;
  };
  return package_application("shop", read, {}, {});
}

std::string messages_about(const std::string& text) {
  const Result<AppPackage, AppProblem> package = package_of_file(text);
  if (package.ok()) return fmt::format("{}", fmt::join(package->warnings, "\n"));
  std::string all = package.error().summary + "\n" + package.error().detail;
  for (const auto& each : package.error().more) all += "\n" + each.summary + "\n" + each.detail;
  return all;
}

TEST(AppsSlips, AnOpenQuoteIsAnErrorInEachEncodingAndWithEachEnd) {
  for (const char* start : {"\"", "'", "!override \"", "&a '"}) {
    for (const char* end : {"\n", "\r\n", "\n\n  ", "\n# a\n"}) {
      const std::string text =
          fmt::format("services:\n  web:\n    image: a\n    command: {}b\n    volumes: [d:/d]{}", start, end);
      std::string little = "\xFF\xFE", big = "\xFE\xFF";
      for (const char c : text) {
        little += {c, '\0'};
        big += {'\0', c};
      }
      for (const std::string& each : {text, little, big})
        EXPECT_THAT(messages_about(each), HasSubstr("line 4, column 14: the quote is not closed")) << text;
    }
  }
  for (const char* last : {"\"b\"", "'b\n      c'\n", "|\n      b", ">+\n      b\n\n"})
    EXPECT_TRUE(package_of_file(fmt::format("services:\n  web:\n    image: a\n    command: {}", last)).ok()) << last;
}

TEST(AppsSlips, NoKeyRepeatsAVariableOrAPassword) {
  for (const auto& [key, unused] : compose::compose_keys().child("services")->children) {
    for (const char* secret : {"PW=hunter2", "postgres://ada:hunter2@db/shop"}) {
      for (const std::string& value : {std::string(secret), fmt::format("[\"{}\"]", secret)}) {
        const std::string text = fmt::format("services:\n  web:\n    <<: {{image: a}}\n    {}: {}\n", key, value);
        EXPECT_THAT(messages_about(text), Not(HasSubstr("hunter2"))) << text;
      }
    }
  }
}

TEST(AppsSlips, NoMisplacedValueIsRepeated) {
  for (const char* rest : {"    environment:\n      a=1\n      pw=hunter2\n", "    environment: [pw hunter2]\n",
                           "    environment: {A: a$hunter2}\n", "    pw=hunter2: a\n", "secrets: {pw: hunter2}\n",
                           "secrets: {pw: {environment: hunter2}}\n"}) {
    const std::string messages = messages_about(std::string("services:\n  web:\n    image: a\n") + rest);
    EXPECT_THAT(messages, AllOf(Not(HasSubstr("hunter2")), Not(testing::IsEmpty()))) << rest;
  }
}

TEST(AppsSlips, MessagesKeepWhatIsNoSecret) {
  for (const char* same :
       {"Write NAME=VALUE, or \"HOST=ADDRESS\".", "https://a.example.com:8443/b@c", "git@host:a/b", "a:1@sha256:0"})
    EXPECT_EQ(without_variable_values(without_url_passwords(same)), same);
  EXPECT_EQ(without_url_passwords("Cannot read \"https:/a:1b/@c@d/e\"."), "Cannot read \"https:/a:...@d/e\".");
  EXPECT_EQ(without_variable_values("It has \"PW=aB\", and A=1."), "It has \"PW=...\", and A=....");
}

TEST(AppsSlips, ATypedValueIsHiddenWholeIfAnotherIsAPartOfIt) {
  for (const char* other : {"pw=abcd", "-var=pw=abcde", "w=abcd", "x=1234"}) {
    EXPECT_EQ(without_typed_values("Not pw=abcdex=1234y.", {other, "pw=abcdex=1234y"}), "Not pw=....") << other;
    EXPECT_EQ(without_typed_values("Not pw=abcdex=1234y.", {"pw=abcdex=1234y", other}), "Not pw=....") << other;
  }
}

}  // namespace
}  // namespace terrace
