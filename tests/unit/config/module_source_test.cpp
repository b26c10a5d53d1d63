#include "config/module_source.h"

#include <gtest/gtest.h>

#include "base/text.h"
#include "config/bucket_source.h"
#include "config/installed_modules.h"
#include "support/memory_file_system.h"

namespace terrace::config {
namespace {

// What Terraform writes into modules.json for each.
TEST(ModuleSource, IsRecordedAsTerraformDoes) {
  const std::pair<const char*, const char*> kCases[] = {
      {"./local", "./local"},
      {"../up//down", "../up//down"},
      {"terraform-aws-modules/vpc/aws", "registry.terraform.io/terraform-aws-modules/vpc/aws"},
      {"terraform-aws-modules/iam/aws//modules/iam-role",
       "registry.terraform.io/terraform-aws-modules/iam/aws//modules/iam-role"},
      {"Registry.Example.com:8443/ours/Vpc/aws//a", "registry.example.com:8443/ours/Vpc/aws//a"},
      {"github.com/hashicorp/example", "git::https://github.com/hashicorp/example.git"},
      {"github.com/hashicorp/example//sub?ref=v1", "git::https://github.com/hashicorp/example.git//sub?ref=v1"},
      {"github.com/hashicorp/example/sub/deep", "git::https://github.com/hashicorp/example.git//sub/deep"},
      {"git@github.com:hashicorp/example.git", "git::ssh://git@github.com/hashicorp/example.git"},
      {"git::ssh://user@host/repository.git?ref=main&depth=1", "git::ssh://user@host/repository.git?ref=main&depth=1"},
      {"git::https://host/repository.git//sub?ref=v1", "git::https://host/repository.git//sub?ref=v1"},
      {"/opt/modules//vpc", "file:///opt/modules//vpc"},
      {"file:///opt/vpc.zip", "file:///opt/vpc.zip"},
      {"b.s3.amazonaws.com/k/a.zip", "s3::https://s3.amazonaws.com/b/k/a.zip"},
      {"s3::b.s3.amazonaws.com/a.zip", "s3::https://s3.amazonaws.com/b/a.zip"},
      {"b.s3.eu-west-1.amazonaws.com/k/a.zip", "s3::https://s3.eu-west-1.amazonaws.com/b/k/a.zip"},
      {"s3-eu-west-1.amazonaws.com/b/k/a.zip//sub?version=1",
       "s3::https://s3-eu-west-1.amazonaws.com/b/k/a.zip//sub?version=1"},
      {"https://host/module.zip", "https://host/module.zip"},
      {"https://host/module.tar.gz//sub", "https://host/module.tar.gz//sub"},
  };
  for (const auto& [source, recorded] : kCases) {
    const Result<ModuleSource, std::string> parsed = parse_module_source(source);
    ASSERT_TRUE(parsed.ok()) << source << ": " << parsed.error();
    EXPECT_EQ(parsed->text(), recorded);
  }
}

TEST(ModuleSource, SaysWhatIsWrong) {
  EXPECT_NE(parse_module_source("nope").error().find("use \"./nope\" instead"), std::string::npos);
  EXPECT_EQ(parse_module_source("github.com/a").error(), "GitHub URLs should be github.com/username/repo.");
  EXPECT_NE(parse_module_source("gcs::https://bucket/a.zip").error().find("not by \"gcs::\""), std::string::npos);
  for (const char* source :
       {"s3::", "s3::bucket/a.zip", "s3::https://s3.amazonaws.com/bucket", "s3::https://b.s3.amazonaws.com/"})
    EXPECT_NE(parse_module_source(source).error().find("a bucket and a key"), std::string::npos) << source;
  EXPECT_NE(
      parse_module_source("s3::https://host/b/a.zip?aws_access_key_secret=x").error().find("can't contain credentials"),
      std::string::npos);
}

TEST(BucketSource, KnowsEachFormOfAddress) {
  const std::pair<const char*, const char*> kCases[] = {
      {"https://s3.amazonaws.com/b/k/a.zip", "|us-east-1||b|k/a.zip|"},
      {"https://s3-eu-west-1.amazonaws.com/b/a%20b.zip?version=v%2B1", "|eu-west-1||b|a b.zip|v+1"},
      {"https://s3.us-gov-west-1.amazonaws.com/b/k?aws_profile=ci", "|us-gov-west-1|ci|b|k|"},
      {"https://my.b.s3.cn-north-1.amazonaws.com.cn/k", "|cn-north-1||my.b|k|"},
      {"http://minio:9000/b/k?region=here", "http://minio:9000|here||b|k|"},
      {"https://s3.amazonaws.com.example.com/b/k", "https://s3.amazonaws.com.example.com|us-east-1||b|k|"},
  };
  for (const auto& [url, parts] : kCases) {
    const Result<BucketSource, std::string> source = parse_bucket_source(url);
    ASSERT_TRUE(source.ok()) << url;
    EXPECT_EQ(
        joined({source->endpoint, source->region, source->profile, source->bucket, source->key, source->version}, "|"),
        parts);
  }
}

TEST(ModuleSource, ShowsNoPassword) {
  EXPECT_EQ(parse_module_source("git::https://me:hunter2@host/a.git//b?ref=c")->shown_package(),
            "git::https://me:...@host/a.git?ref=c");
  EXPECT_EQ(parse_module_source("git::https://me@host:8443/a.git")->shown_package(), "git::https://me@host:8443/a.git");
}

TEST(InstalledModules, ComeBackAsTheyWere) {
  test::MemoryFileSystem files;
  const std::string path = installed_modules_path(".terraform");
  EXPECT_TRUE(read_installed_modules(files, path)->empty());
  InstalledModules modules;
  modules[""] = {"", "", "."};
  modules["vpc"] = {"registry.terraform.io/a/b/c", "1.2.3", ".terraform/modules/vpc"};
  files.put(path, to_text(modules));
  const InstalledModules read = *read_installed_modules(files, path);
  EXPECT_EQ(to_text(read), files.text(path));
  EXPECT_EQ(read.at("vpc").version, "1.2.3");
  files.put(path, "{\"Modules\": 1}");
  EXPECT_NE(read_installed_modules(files, path).error().find("modules.json is not a valid list of modules"),
            std::string::npos);
}

}  // namespace
}  // namespace terrace::config
