// Fuzzes the parsers of the language. Accepted input must survive a round trip through the writer.
#include <gtest/gtest.h>

#include "config/module_source.h"
#include "config/version_constraints.h"
#include "hcl/format.h"
#include "hcl/json.h"
#include "hcl/parser.h"
#include "lang/evaluator.h"
#include "lang/json.h"
#include "lang/yaml.h"
#include "support/fuzz.h"

namespace terrace::config {
namespace {

void run(const std::vector<std::string>& good, const test::FuzzTarget& read) {
  EXPECT_EQ(test::fuzz(good, read), "");
}

std::vector<std::string> files() {
  return test::samples("tests/golden/hcl/format.txt", "\n=====\n");
}
std::vector<std::string> expressions() {
  return test::samples("tests/golden/console/expressions.txt", "\n>>> ");
}

bool parses(const std::string& text) {
  return !hcl::parse_file(std::make_shared<SourceFile>(SourceFile{"x.tf", text})).diagnostics.has_errors();
}

TEST(Fuzz, Hcl) {
  run(files(), [](const std::string& text) -> std::string {
    if (!parses(text)) return "";
    return parses(hcl::format(text)) ? "" : "formatted it is no longer valid: " + hcl::format(text);
  });
}

TEST(Fuzz, Expression) {
  run(expressions(), [](const std::string& text) {
    const SourceFile source{"x", text};
    const Checked<hcl::ExpressionPtr> parsed = hcl::parse_expression(source);
    Diagnostics diagnostics;
    if (parsed.value) (void)lang::constant(*parsed.value, diagnostics);
    return std::string();
  });
}

TEST(Fuzz, Template) {
  run(expressions(), [](const std::string& text) {
    const SourceFile source{"x", text};
    (void)hcl::parse_template(source);
    return std::string();
  });
}

const std::vector<std::string> kJson = {
    "{\"variable\": {\"a\": {\"default\": \"${b}\", \"type\": \"list(string)\"}}, \"locals\": [{\"x\": 1.5e3}, "
    "{\"//\": null}]}",
    "[1, -2.5, \"a\\u00e9\\n\", true, false, null, {\"k\": [], \"l\": {}}]"};

TEST(Fuzz, HclJson) {
  run(kJson, [](const std::string& text) {
    const auto source = std::make_shared<SourceFile>(SourceFile{"x.tf.json", text});
    for (const bool literal : {false, true}) (void)hcl::parse_json_file(source, literal).value.body->just_attributes();
    return std::string();
  });
}

TEST(Fuzz, Json) {
  run(kJson, [](const std::string& text) -> std::string {
    const Result<lang::Value, std::string> value = lang::decode_json(text);
    if (!value) return "";
    const Result<lang::Value, std::string> again = lang::decode_json(lang::encode_json(*value));
    return again && again->identical(*value) ? "" : "comes back otherwise: " + lang::encode_json(*value);
  });
}

TEST(Fuzz, Yaml) {
  std::vector<std::string> good = test::samples("tests/golden/console/files/plain.txt", "\n");
  good.insert(good.end(), {"a: 1\nb: [x, true, null, 1.5]\nc: {d: ~}\n", "- a\n- b: |\n    x\n    y\n- >-\n  z\n",
                           "x: &a {k: 1}\ny:\n  <<: *a\n  l: !!str 2\n", "\"q\\n\": 'it''s'\n? long\n: 2001-01-01\n"});
  run(good, [](const std::string& text) -> std::string {
    // The reference writes this character into blocks unescaped, and only its own reader treats it as a line break.
    const bool odd_line_end = text.find("\xe2\x80\xa8") != std::string::npos;
    const Result<lang::Value, std::string> value = lang::decode_yaml(text);
    if (!value || odd_line_end) return "";
    const Result<lang::Value, std::string> again = lang::decode_yaml(lang::encode_yaml(*value));
    return again && again->identical(*value) ? "" : "comes back otherwise: " + lang::encode_yaml(*value);
  });
}

TEST(Fuzz, Versions) {
  run({">= 1.5, < 2.0", "~> 1.2.3-beta1+meta", "1.0", "!= 3, = 2.1"},
      test::round_trip(parse_version_constraints, constraints_text));
}

TEST(Fuzz, Addresses) {
  run({"module.a[\"k\"].aws_vpc.main[0]", "data.aws_ami.x", "a.b.c[\"\\n$${\"]",
       "git::https://me:pw@example.com/a.git//sub?ref=v1", "hashicorp/consul/aws//modules/x", "./local"},
      [](const std::string& text) {
        const SourceFile source{"x", text};
        (void)hcl::parse_expression(source);
        (void)parse_module_source(text);
        return std::string();
      });
}

}  // namespace
}  // namespace terrace::config
