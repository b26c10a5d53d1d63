#include "cluster/directory/values_file.h"

#include <gtest/gtest.h>

#include "aws/provider/values.h"
#include "cluster/apps/app_listing.h"
#include "hcl/parser.h"
#include "lang/evaluator.h"

namespace terrace::cluster {
namespace {

nlohmann::json values_in(const std::string& text) {
  const Checked<hcl::File> file = hcl::parse_file(std::make_shared<SourceFile>(SourceFile{"a.tfvars", text}));
  EXPECT_FALSE(file.diagnostics.has_errors()) << text;
  nlohmann::json values = nlohmann::json::object();
  Diagnostics errors;
  for (const hcl::Attribute& each : file.value.body->just_attributes().value)
    values[each.name] = aws::to_json(lang::constant(*each.expression, errors).value_or(lang::Value::string("wrong")));
  return values;
}

TEST(ValuesFile, AnEntryIsAddedHoweverTheOthersAreWritten) {
  for (const std::string written :
       {"", "# applications = { old = {} }\n", "applications = {}", "applications={blog={}}\n",
        "# applications = {}\napplications = { blog = { bucket = true }, } # ours\n",
        "applications = {\r\n  blog = {}\r\n}\r\n", "applications = {\n  # none yet\n}\n",
        "applications = { blog = {\n  bucket = true\n} }\n", "applications = { /* } */ }\n",
        "\uFEFFapplications = { # ours\n  blog = {} # }\n  }\n"}) {
    for (const std::string app : {"shop", "for", "null", "1-shop", "my-shop"}) {
      const std::string text = written + "\nregion = \"applications = {\"";
      nlohmann::json expected = values_in(text);
      expected["applications"][app] = {{"database", true}};
      const std::string longer =
          with_entry(written_value(text, "applications").value_or("{}"), listing_entry(app, true)).value_or("");
      EXPECT_EQ(values_in(with_value(text, "applications", longer)), expected) << text;
    }
  }
  EXPECT_EQ(with_entry("null", "shop = {}"), std::nullopt);
}

TEST(ValuesFile, AValueTakesThePlaceOfItsCommentedLine) {
  EXPECT_EQ(with_value("# domain_x = 1\n# domain   = 2\n# b\n", "domain", "3"), "# domain_x = 1\ndomain = 3\n# b\n");
}

}  // namespace
}  // namespace terrace::cluster
