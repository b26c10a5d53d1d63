// Fuzzes states, journals and locks, as a full disk, an editor or another program could leave them.
#include <gtest/gtest.h>

#include "state/address.h"
#include "state/journal.h"
#include "state/value_json.h"
#include "support/fuzz.h"

namespace terrace::state {
namespace {

TEST(Fuzz, State) {
  std::vector<std::string> good = test::samples("tests/golden/state/terraform_data.tfstate");
  good.push_back(test::samples("tests/golden/plan/small/terraform.tfstate").at(0));
  const auto parse = [](const std::string& text) {
    Checked<State> read = parse_state(text, "x.tfstate");
    return read.diagnostics.has_errors() ? std::nullopt : std::optional(std::move(read.value));
  };
  EXPECT_EQ(test::fuzz(good, test::round_trip(parse, serialize_state)), "");
}

TEST(Fuzz, StoredValues) {
  const std::string typed =
      R"({"value":{"a":[1,2.5],"b":{"k":true},"c":[null,"x"]},)"
      R"("type":["object",{"a":["set","number"],"b":["map","bool"],"c":["tuple",["dynamic","string"]]}]})";
  const std::string paths =
      R"([[{"type":"get_attr","value":"a"},{"type":"index","value":{"value":0,"type":"number"}}]])";
  ASSERT_TRUE(decode_value(typed, lang::Type::dynamic()).ok());
  ASSERT_TRUE(decode_paths(paths).ok());
  const auto read = [](const std::string& text) {
    (void)decode_value(text, lang::Type::dynamic());
    (void)decode_whole(text, lang::Type::dynamic());
    (void)decode_paths(text);
    return "";
  };
  EXPECT_EQ(test::fuzz({typed, paths}, read), "");
}

TEST(Fuzz, Journal) {
  const std::vector<std::string> good = test::samples("tests/golden/state/killed.journal");
  const auto read = [](const std::string& text) -> std::string {
    State state;
    Checked<JournalContent> content = parse_journal(text, "j", state);
    state.lineage = content.value.lineage;
    if (content.diagnostics.has_errors() || replay(content.value, "j", state).has_errors()) return "";
    return parse_state(serialize_state(state), "s").diagnostics.has_errors() ? "leads to a state that can't be read"
                                                                             : "";
  };
  State pool;
  ASSERT_FALSE(parse_journal(good.at(0), "j", pool).value.outcomes.empty());
  EXPECT_EQ(test::fuzz(good, read), "");
}

TEST(Fuzz, Lock) {
  const std::string lock =
      R"({"ID":"1","Operation":"OperationTypeApply","Info":"","Who":"ada@host","Version":"1.11.4",)"
      R"("Created":"2026-01-02T03:04:05Z","Path":"terraform.tfstate"})";
  EXPECT_EQ(test::fuzz({lock}, [](const std::string& text) { return (void)parse_lock_info(text), ""; }), "");
}

TEST(Fuzz, StateAddresses) {
  const auto read = [](const std::string& text) { return (void)parse_address(text), ""; };
  EXPECT_EQ(test::fuzz({R"(module.a["k\n$${"].module.b[0].aws_vpc.main["x"])", "data.aws_ami.x[12]"}, read), "");
}

}  // namespace
}  // namespace terrace::state
