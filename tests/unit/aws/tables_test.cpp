// Every table of a resource type or data source is well-formed, knows its hooks, and names what hashicorp/aws names.
#include <fstream>
#include <map>
#include <set>
#include <sstream>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "aws/models.h"
#include "aws/provider/provider.h"
#include "aws/provider/table.h"

namespace terrace::aws {
namespace {

TEST(Tables, EveryTypeIsWholeAndNamedOnce) {
  std::set<std::string> names;
  for (const ResourceType& type : resource_types()) {
    SCOPED_TRACE(type.name);
    EXPECT_TRUE(names.insert(type.name).second);
    Result<std::vector<Row>, std::string> rows = parse_rows(type.table);
    ASSERT_TRUE(rows.ok()) << rows.error();
    EXPECT_NE(type.create, nullptr);
    EXPECT_NE(type.read, nullptr);
    EXPECT_NE(type.remove, nullptr);
    EXPECT_NE(type.recover, nullptr) << "a killed create could not be found again";
    bool has_tags = false;
    bool has_region = false;
    for (const Row& row : *rows) {
      has_tags = has_tags || row.name == "tags_all";
      has_region = has_region || row.name == "region";
    }
    EXPECT_EQ(has_tags, type.tags != TagStyle::kNone);
    EXPECT_EQ(has_region, type.regional);
  }
  EXPECT_EQ(names.size(), 101U);
  EXPECT_EQ(data_sources().size(), 56U);
}

TEST(Tables, EveryServiceHasAModel) {
  Models models;
  for (const ResourceType& type : resource_types()) EXPECT_NE(models.service(type.service), nullptr) << type.name;
}

// Every attribute as "path.name type modes" and every block as "path.name nesting min..max".
void list_block(const schema::Block& block, const std::string& path, std::set<std::string>& out) {
  for (const schema::Attribute& attribute : block.attributes) {
    std::string type = attribute.type.constraint_text();
    std::erase(type, ' ');
    out.insert(path + attribute.name + " " + type + " " + (attribute.required ? "r" : "") +
               (attribute.optional ? "o" : "") + (attribute.computed ? "c" : ""));
  }
  for (const schema::NestedBlock& nested : block.blocks) {
    const char* nesting = nested.nesting == schema::Nesting::kList  ? "list"
                          : nested.nesting == schema::Nesting::kSet ? "set"
                                                                    : "single";
    out.insert(path + nested.name + " " + nesting + " " + std::to_string(nested.min_items) + ".." +
               std::to_string(nested.max_items));
    list_block(nested.block, path + nested.name + ".", out);
  }
}

// What one list has and the other lacks, a line each.
std::string differences(const std::set<std::string>& ours, const std::set<std::string>& theirs) {
  std::string text;
  for (const std::string& line : ours) text += theirs.contains(line) ? "" : "\n  ours:     " + line;
  for (const std::string& line : theirs) text += ours.contains(line) ? "" : "\n  provider: " + line;
  return text;
}

// Reads the recorded schema of hashicorp/aws: for each type, its lines in the form of `list_block`.
std::map<std::string, std::set<std::string>> recorded_schema() {
  std::map<std::string, std::set<std::string>> types;
  std::ifstream file("tests/golden/agree/schema.txt");
  for (std::string line; std::getline(file, line);) {
    const std::size_t space = line.find(' ');
    if (!line.starts_with('#')) types[line.substr(0, space)].insert(line.substr(space + 1));
  }
  return types;
}

TEST(Tables, AreTheProvidersSchema) {
  const std::map<std::string, std::set<std::string>> recorded = recorded_schema();
  auto compare = [&recorded](const std::string& name, const char* table) {
    const auto theirs = recorded.find(name);
    ASSERT_TRUE(theirs != recorded.end())
        << "No schema is recorded for " << name << ". Run ./terrace-dev agree -record with any resource type.";
    std::set<std::string> ours;
    list_block(block_of(parse_rows(table).value()), "", ours);
    EXPECT_EQ(differences(ours, theirs->second), "") << name;
  };
  for (const ResourceType& type : resource_types()) compare(type.name, type.table);
  for (const DataSource& source : data_sources()) compare(std::string("data.") + source.name, source.table);
  EXPECT_EQ(recorded.size(), resource_types().size() + data_sources().size());
}

void list_secrets(const schema::Block& block, const std::string& path, std::vector<std::string>& out) {
  for (const schema::Attribute& attribute : block.attributes) {
    if (attribute.sensitive || attribute.write_only)
      out.push_back(path + attribute.name + (attribute.write_only ? " write-only" : ""));
  }
  for (const schema::NestedBlock& nested : block.blocks) list_secrets(nested.block, path + nested.name + ".", out);
}

// As `terraform providers schema` says of hashicorp/aws.
TEST(Tables, CallSensitiveWhatTheProviderDoes) {
  std::vector<std::string> secrets;
  for (const ResourceType& type : resource_types())
    list_secrets(block_of(parse_rows(type.table).value()), type.name + ".", secrets);
  for (const DataSource& source : data_sources())
    list_secrets(block_of(parse_rows(source.table).value()), "data." + source.name + ".", secrets);
  EXPECT_THAT(secrets,
              testing::UnorderedElementsAre(
                  "aws_acm_certificate.private_key", "aws_alb_listener.default_action.authenticate_oidc.client_secret",
                  "aws_alb_listener_rule.action.authenticate_oidc.client_secret", "aws_db_instance.password",
                  "aws_db_instance.password_wo write-only", "aws_iam_access_key.secret",
                  "aws_iam_access_key.ses_smtp_password_v4", "aws_iam_server_certificate.private_key",
                  "aws_lb_listener.default_action.authenticate_oidc.client_secret",
                  "aws_lb_listener_rule.action.authenticate_oidc.client_secret",
                  "aws_secretsmanager_secret_version.secret_binary", "aws_secretsmanager_secret_version.secret_string",
                  "aws_secretsmanager_secret_version.secret_string_wo write-only", "aws_ssm_parameter.value",
                  "aws_ssm_parameter.value_wo write-only", "data.aws_secretsmanager_secret_version.secret_binary",
                  "data.aws_secretsmanager_secret_version.secret_string", "data.aws_ssm_parameter.value"));
}

// What `shape` reaches, itself included.
void reach(const Shape* shape, std::set<const Shape*>& found) {
  if (shape == nullptr || !found.insert(shape).second) return;
  for (const Member& member : shape->members) reach(member.reference.shape, found);
  for (const Reference* part : {&shape->element, &shape->key, &shape->value}) reach(part->shape, found);
}

void expect_known(const std::vector<Row>& rows, const std::set<const Shape*>& shapes, const std::string& path) {
  for (const Row& row : rows) {
    bool argument = row.is_block ? row.nesting != schema::Nesting::kSingle : row.required || row.optional;
    if (row.api == "-" || !argument) continue;
    std::set<const Shape*> inside;
    bool known = false;
    for (const Shape* shape : shapes) {
      const Member* member = shape->member(row.api);
      if (member == nullptr) continue;
      known = true;
      const Shape* target = member->reference.shape;
      while (target->type == ShapeType::kList) target = target->element.shape;
      inside.insert(target);
    }
    EXPECT_TRUE(known) << path << row.name << ": no operation of this type has a member " << row.api;
    if (row.is_block) expect_known(row.rows, inside, path + row.name + ".");
  }
}

// An argument under a name that the API does not have would be left out without a word.
TEST(Tables, OperationsKnowEveryArgumentByItsName) {
  Models models;
  for (const ResourceType& type : resource_types()) {
    std::set<const Shape*> shapes;
    std::istringstream operations(std::string(type.reads) + " " + type.changes);
    for (std::string each; operations >> each;) {
      const Operation* operation =
          models.service(each.substr(0, each.find(':')))->operation(each.substr(each.find(':') + 1));
      ASSERT_NE(operation, nullptr) << type.name << ": " << each;
      reach(operation->input.shape, shapes);
      reach(operation->output.shape, shapes);
    }
    expect_known(parse_rows(type.table).value(), shapes, type.name + ".");
  }
}

TEST(Tables, WhatIsWrongInATableIsTold) {
  EXPECT_EQ(parse_rows("a string o\nb string").error(), "b: NAME TYPE MODES is expected");
  EXPECT_EQ(parse_rows("a string x").error(), "a: no mode");
  EXPECT_EQ(parse_rows("a string o sideways").error(), "a: unknown option sideways");
  EXPECT_EQ(parse_rows("block b list {\n a string o\n").error(), "a closing brace is missing");
}

TEST(Tables, ArgumentsGoOutAndComeBackByTheirApiNames) {
  std::vector<Row> rows = parse_rows(R"(
    cidr_block string o
    amazon_provided bool o api=AmazonProvidedIpv6CidrBlock
    internal string o api=-
  )")
                              .value();
  Models models;
  const Shape& shape = *models.service("ec2")->operation("CreateVpc")->input.shape;
  Json attributes = {{"cidr_block", "10.0.0.0/16"}, {"amazon_provided", true}, {"internal", "x"}};
  Json params = to_api(rows, attributes, shape);
  EXPECT_EQ(params, (Json{{"CidrBlock", "10.0.0.0/16"}, {"AmazonProvidedIpv6CidrBlock", true}}));
  Json back = from_api(rows, params, Json{{"cidr_block", nullptr}, {"amazon_provided", nullptr}, {"internal", "x"}});
  EXPECT_EQ(back, attributes);
  // AWS says false where nothing was asked for: that is nothing, not a change.
  Json unset = from_api(rows, Json{{"AmazonProvidedIpv6CidrBlock", false}}, Json{{"amazon_provided", nullptr}});
  EXPECT_TRUE(unset["amazon_provided"].is_null());
}

TEST(Tables, AZeroThatIsNotTheDefaultIsRead) {
  std::vector<Row> rows = parse_rows("weight number o default=1").value();
  EXPECT_EQ(from_api(rows, Json{{"Weight", 0}}, Json{{"weight", nullptr}}), (Json{{"weight", 0}}));
}

}  // namespace
}  // namespace terrace::aws
