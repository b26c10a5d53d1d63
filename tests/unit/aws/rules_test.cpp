// The validation rules of tables: valid values pass up to their bounds, and errors name the invalid argument.
#include "aws/provider/rules.h"

#include <sstream>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "aws/provider/forms.h"
#include "aws/provider/provider.h"
#include "aws/provider/table.h"
#include "aws/provider/values.h"

namespace terrace::aws {
namespace {

using lang::Value;
using testing::HasSubstr;

// Returns the errors of a configuration, one per line; "" for a valid one.
std::string errors_of(const std::string& table, const Json& config) {
  const std::vector<Row> rows = parse_rows(table).value();
  const Diagnostics diagnostics = broken_rules(rows, {}, from_json(config, block_of(rows).implied_type()));
  std::string text;
  for (const Diagnostic& each : diagnostics.items()) text += each.summary + ": " + each.detail + "\n";
  return text;
}

struct Case {
  const char* row;
  std::vector<Json> right, wrong;
};

TEST(Rules, HoldUpToTheirBounds) {
  const std::string long_name(64, 'a');
  const std::vector<Case> cases = {
      {"x number o range=0..900", {0, 900}, {-1, 901}},
      {"x number o range=1..", {1, 99999999}, {0}},
      {"x number o range=0|7..30", {0, 7, 30}, {1, 6, 31}},
      {"x string o range=1..10", {"1", "10", ""}, {"0", "11", "ten"}},
      {"x number o one_of=10|30 step=60", {10, 30, 60, 120}, {20, 61}},
      {"x string o length=1..64", {"a", long_name}, {"", long_name + "a"}},
      {"x string o one_of=gp2|gp3", {"gp2", "gp3"}, {"", "GP2", "io1"}},
      {"x string o one_of=gp2|", {"gp2", ""}, {"gp3"}},
      {"x string o upper one_of=HTTP|TCP", {"http", "TCP"}, {"UDP"}},
      {"x set(string) o one_of=a|b", {Json::array(), {"a", "b"}}, {{"a", "c"}}},
      {"x list(string) o items=2..3", {{"a", "b"}, {"a", "b", "c"}}, {{"a"}, {"a", "b", "c", "d"}}},
      {"x map(string) o is=one_line", {{{"a", "b"}}}, {{{"a", "b\nc"}}, {{"a\r\nb", "c"}}}},
  };
  for (const Case& each : cases) {
    for (const Json& value : each.right) EXPECT_EQ(errors_of(each.row, {{"x", value}}), "") << each.row << " " << value;
    for (const Json& value : each.wrong)
      EXPECT_THAT(errors_of(each.row, {{"x", value}}), HasSubstr("Invalid value for ")) << each.row << " " << value;
  }
}

TEST(Rules, KnowTheFormsOfValues) {
  const std::vector<Case> cases = {
      {"account", {"123456789012"}, {"", "12345678901", "1234567890123", "12345678901x"}},
      {"number", {"", "0", "-1.5", ".5", "1e3"}, {"one", "1,5", "."}},
      {"header_name", {"X-Forwarded-For", "a"}, {"", "a b", std::string(41, 'a')}},
      {"http_method", {"GET", "M-SEARCH"}, {"", "GET /"}},
      {"queue_name", {"", "jobs-1_"}, {"a.b", "a b"}},
      {"basic_statistic", {"Sum", "SampleCount"}, {"", "sum"}},
      {"http_status", {"200", "404", "599"}, {"", "99", "302", "2000"}},
      {"arn",
       {"", "arn:aws:iam::123456789012:role/x", "arn:aws-cn:s3:::bucket", "arn:aws:iam::aws:policy/ReadOnlyAccess",
        "arn:aws:sns:us-west-2:123456789012:a:b"},
       {"role", "arn:aws:iam::1:role/x", "arn:aws:iam::123456789012:", "arn:aws:sns:here:123456789012:a",
        "arn:other:s3:::b"}},
      {"json", {"", "{}", "[]", R"({"a": 1})"}, {R"({"a":1)", "no"}},
      {"object", {"{}", R"({"Version": "2012-10-17"})"}, {"", "[]", "1", "no"}},
      {"network4",
       {"10.0.0.0/16", "0.0.0.0/0", "10.0.0.1/32"},
       {"", "10.0.0.0", "10.20.1.0/16", "10.0.0.0/33", "10.0.0.0/-1", "10.0.0.0/16 ", "2001:db8::/64"}},
      {"network6",
       {"::/0", "2001:db8::/64", "2001:DB8:0::/64"},
       {"", "2001:db8::1/64", "2001:db8::/129", "10.0.0.0/16"}},
      {"vpc_block", {"10.0.0.0/16", "10.0.0.0/28"}, {"10.0.0.0/15", "10.0.0.0/29", "10.0.1.0/16"}},
      {"address4", {"10.0.0.4"}, {"", "10.0.0", "10.0.0.256", "10.0.0.4/32", "::1"}},
      {"address6", {"::1", "2001:db8::4"}, {"", "10.0.0.4", "2001:db8::/64"}},
      {"acl_protocol", {"tcp", "TCP", "all", "-1", "0", "255"}, {"", "256", "-2", "none"}},
      {"duration", {"0", "30m", "1h30m"}, {"", "30", "1 h"}},
      {"iso_duration", {"P90D", "P1Y2M", "PT1H"}, {"", "90D"}},
      {"rfc3339",
       {"2030-01-31T12:00:00Z", "2030-01-31T12:00:00+01:00", "2030-01-31T12:00:00.5Z"},
       {"", "2030-01-31", "2030-13-31T12:00:00Z", "2030-01-31T24:00:00Z"}},
      {"utc", {"2030-01-31T12:00:00Z"}, {"", "2030-01-31T12:00:00+01:00"}},
      {"daily_window", {"03:00-04:00", "23:30-00:30"}, {"", "3:00-4:00", "24:00-01:00"}},
      {"weekly_window", {"sun:03:00-sun:04:00", "Mon:00:00-Mon:03:00"}, {"", "03:00-04:00", "day:03:00-day:04:00"}},
      {"iam_name", {"role", "a+=,.@-_Z9"}, {"a b", "a/b", "Ünö"}},
      {"iam_path", {"/", "/a/", "/a/b/"}, {"", "a", "/a", "a/"}},
      {"lb_name", {"a", "a-b", "A9"}, {"", "-a", "a-", "a_b"}},
      {"lb_prefix", {"web-", "w"}, {"", "-a", "a_"}},
      {"db_name", {"a", "a-b1"}, {"", "1a", "A", "a--b", "a-"}},
      {"kms_alias", {"alias/a", "alias/a/b_c-d"}, {"", "a", "alias/", "alias/aws/s3"}},
      {"template_id", {"lt-0123abc"}, {"", "lt-", "template"}},
      {"traffic_port", {"traffic-port", "80"}, {"", "0", "http"}},
      {"percentage_or_off", {"off", "0", "100"}, {"", "101", "-1", "on"}},
      {"statistic", {"p95", "p99.9", "tm90", "IQM", "TM(10%:90%)", "PR(:300)"}, {"", "95", "average"}},
      {"base64", {"", "YQ==", "YWI=", "YWJj"}, {"YQ", "a b", "YQ==x"}},
      {"elb_target", {"TCP:22", "HTTP:80/", "HTTPS:443/health"}, {"", "80", "TCP:22/x", "HTTP:80"}},
      {"https_url",
       {"https://example.com", "https://example.com/a"},
       {"", "http://example.com", "https://example.com?a=b"}},
      {"regex", {"", "^a+$"}, {"(", "["}},
  };
  for (const Case& each : cases) {
    const Form* form = form_named(each.row);
    ASSERT_NE(form, nullptr) << each.row;
    for (const Json& text : each.right) EXPECT_TRUE(is_of(*form, text)) << each.row << " " << text;
    for (const Json& text : each.wrong) EXPECT_FALSE(is_of(*form, text)) << each.row << " " << text;
  }
}

TEST(Rules, ReportPathValueAndRule) {
  EXPECT_EQ(
      errors_of("cidr_block string o is=network4", {{"cidr_block", "10.20.1.0/16"}}),
      "Invalid value for cidr_block: The value is \"10.20.1.0/16\". It must be an IPv4 CIDR block such as 10.0.0.0/16. "
      "Did you mean \"10.20.0.0/16\"?\n");
  EXPECT_EQ(errors_of("block rule list {\n days number o range=1..\n}", {{"rule", {{{"days", 1}}, {{"days", 0}}}}}),
            "Invalid value for rule[1].days: The value is 0. It must be at least 1.\n");
  EXPECT_EQ(errors_of("ingress set(object({port=number})) o\n rules ingress {\n port range=0..65535\n }",
                      {{"ingress", {{{"port", 70000}}}}}),
            "Invalid value for ingress.port: The value is 70000. It must be from 0 to 65535.\n");
}

TEST(Rules, NeverShowSensitiveValues) {
  EXPECT_EQ(errors_of("password string o secret length=8..", {{"password", "hunter2"}}),
            "Invalid value for password: The value is sensitive and not shown. It must have at least 8 characters.\n");
  const std::vector<Row> rows = parse_rows("name string o is=network4\nnames list(string) o length=1..2").value();
  const Value secret = Value::string("10.0.1.0/16").with_marks(lang::Marks::kSensitive);
  const Value list = Value::list(lang::Type::string(), {Value::string("hunter2")}).with_marks(lang::Marks::kSensitive);
  const Diagnostics diagnostics = broken_rules(rows, {}, Value::object({{"name", secret}, {"names", list}}));
  ASSERT_EQ(diagnostics.items().size(), 2U);
  for (const Diagnostic& each : diagnostics.items())
    EXPECT_THAT(each.detail, testing::AllOf(HasSubstr("is sensitive"), testing::Not(HasSubstr("10.0.1")),
                                            testing::Not(HasSubstr("hunter2"))));
}

TEST(Rules, ReportConflictingAndRequiredArguments) {
  const char* table =
      "a string o conflicts=b\nb string o\nc string o with=d\nd number o\ne string o one_with=f\nf list(string) o";
  auto with = [&](const Json& more) {
    Json config = {{"e", "x"}};
    config.update(more);
    return errors_of(table, config);
  };
  EXPECT_EQ(with({{"a", "x"}, {"c", "x"}, {"d", 0}}), "");
  EXPECT_EQ(with({{"a", "x"}, {"b", ""}}),
            "Conflicting arguments: a can't be set together with b. Remove one of them.\n");
  EXPECT_EQ(with({{"c", "x"}}), "Missing required argument: c is set, and it needs d. Set both or none of them.\n");
  EXPECT_EQ(with({{"f", {"x"}}}), "Conflicting arguments: Only one of e and f can be set. Remove f.\n");
  EXPECT_EQ(with({{"e", nullptr}}), "Missing required argument: One of e and f must be set.\n");
}

// One argument that is unknown until apply does not delay the checks of the others.
TEST(Rules, RunOnceTheirArgumentsAreKnown) {
  const std::vector<Row> rows =
      parse_rows("delay number o range=0..900\nname string o\nfifo bool o\npolicy string o one_with=arn\narn string o")
          .value();
  const std::vector<Check> checks = {{"", "name fifo", [](const Json& queue) -> std::string {
                                        return queue["name"] == "jobs" && queue["fifo"] == true ? "name needs .fifo"
                                                                                                : "";
                                      }}};
  auto count = [&](Value name, Value policy) {
    return broken_rules(rows, checks,
                        Value::object({{"arn", Value::null(lang::Type::string())},
                                       {"delay", Value::number(int64_t{901})},
                                       {"fifo", Value::boolean(true)},
                                       {"name", std::move(name)},
                                       {"policy", std::move(policy)}}))
        .items()
        .size();
  };
  const Value unknown = Value::unknown(lang::Type::string());
  EXPECT_EQ(count(Value::string("jobs"), unknown), 2U);  // the delay and the name
  EXPECT_EQ(count(unknown, unknown), 1U);                // the delay
  EXPECT_EQ(count(unknown, Value::null(lang::Type::string())), 2U);
}

void expect_siblings(const std::vector<Row>& rows, const std::string& path) {
  auto has = [&](const std::string& name) {
    return std::any_of(rows.begin(), rows.end(), [&](const Row& row) { return row.name == name; });
  };
  for (const Row& row : rows) {
    expect_siblings(row.rows, path + row.name + ".");
    EXPECT_TRUE(row.prefix_of.empty() || has(row.prefix_of)) << path << row.name;
    if (!row.rules) continue;
    for (const auto* names : {&row.rules->conflicts, &row.rules->with, &row.rules->one_with, &row.rules->any_with}) {
      for (const std::string& name : *names) EXPECT_TRUE(has(name)) << path << row.name << " speaks of " << name;
    }
  }
}

void expect_needs(const std::vector<Check>& checks, const std::vector<Row>& rows, const std::string& type) {
  for (const Check& check : checks) {
    const std::string block = check.block;
    auto found = std::find_if(rows.begin(), rows.end(), [&](const Row& row) { return row.name == block; });
    ASSERT_TRUE(block.empty() || found != rows.end()) << type << " has no block " << block;
    // An attribute of objects has its members in its type.
    if (!block.empty() && !found->is_block) continue;
    std::istringstream needs(check.needs);
    for (std::string name; needs >> name;) {
      if (name.ends_with('*')) name.pop_back();
      const std::vector<Row>& inside = block.empty() ? rows : found->rows;
      EXPECT_TRUE(std::any_of(inside.begin(), inside.end(), [&](const Row& row) { return row.name == name; }))
          << type << " " << block << " has no " << name;
    }
  }
}

TEST(Rules, SpeakOfArgumentsThatExist) {
  for (const ResourceType& type : resource_types()) {
    const std::vector<Row> rows = parse_rows(type.table).value();
    expect_siblings(rows, type.name + ".");
    expect_needs(type.checks, rows, type.name);
  }
  for (const DataSource& source : data_sources()) {
    const std::vector<Row> rows = parse_rows(source.table).value();
    expect_siblings(rows, "data." + source.name + ".");
    expect_needs(source.checks, rows, "data." + source.name);
  }
}

TEST(Rules, InvalidRulesAreReported) {
  for (const char* word : {"range=1", "range=5..1", "length=..", "is=nothing", "is=", "step=x", "conflicts="})
    EXPECT_EQ(parse_rows(std::string("a string o ") + word).error(), std::string("a: unknown option ") + word);
}

TEST(Groups, ExpandWhereTheyAreIncluded) {
  const char* table =
      "group limit {\n block size list {\n most number o range=1..9\n }\n}\n"
      "include tags\ninclude limit\nblock inner list {\n include limit\n}";
  const std::vector<Row> rows = parse_rows(table).value();
  ASSERT_EQ(rows.size(), 4U);
  EXPECT_EQ(rows[1].name, "tags_all");
  EXPECT_EQ(rows[2].find("most")->rules->range.most, 9);
  EXPECT_EQ(rows[3].find("size")->find("most")->rules->range.most, 9);
  EXPECT_EQ(parse_rows("include nothing").error(), "include nothing: no such group");
  EXPECT_EQ(parse_rows("group a {\n include a\n}\ninclude a").error(), "include a: no such group");
  EXPECT_EQ(parse_rows("group a {\n b bool o").error(), "a closing brace is missing");
}

TEST(Names, ApplyTheirPrefix) {
  const std::vector<Row> rows = parse_rows("name string oc\nname_prefix string oc prefix_of=name").value();
  auto prefix = [&](const char* name, Json known = nullptr) {
    Json state = {{"name", name}, {"name_prefix", known}};
    fill_prefixes(rows, state);
    return state["name_prefix"];
  };
  EXPECT_EQ(prefix("web-20261223143000123400000001"), "web-");
  EXPECT_EQ(prefix("web-0123456789abcdef0123456789.fifo"), "web-");
  EXPECT_EQ(prefix("web"), "");
  EXPECT_EQ(prefix("0123456789abcdef0123456789"), "");
  EXPECT_EQ(prefix("web-0123456789abcdef012345678x"), "");
  EXPECT_EQ(prefix("web-20261223143000123400000001", "we"), "we");
}

TEST(Values, MembersOfMapsThatAreNullAreNotThere) {
  const Value null = Value::null(lang::Type::string());
  const Value tags = Value::map(lang::Type::string(), {{"Name", Value::string("shop")}, {"Team", null}});
  const Value object = Value::object({{"name", null}, {"tags", tags}});
  EXPECT_EQ(to_json(object), (Json{{"name", nullptr}, {"tags", {{"Name", "shop"}}}}));
  const Value whole = without_null_members(object);
  EXPECT_EQ(whole.attribute("tags").length(), 1U);
  EXPECT_TRUE(whole.attribute("name").is_null());
  EXPECT_TRUE(without_null_members(whole).identical(whole));
}

}  // namespace
}  // namespace terrace::aws
