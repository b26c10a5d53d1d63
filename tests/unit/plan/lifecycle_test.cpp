// The order of an apply, waiting data sources, import blocks and ignore_changes. Terraform 1.15 gives the same results,
// except where a test says otherwise. `./terrace-dev agree lives` compares the two on random configurations.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "support/stack.h"

namespace terrace {
namespace {

using namespace test;
using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

constexpr std::string_view kCreateFirst = "lifecycle { create_before_destroy = true }";

std::string thing_block(std::string_view label, std::string_view name, std::string_view rest = "") {
  return fmt::format("resource \"thing\" \"{}\" {{\n name = \"{}\"\n {}\n}}\n", label, name, rest);
}

// Applies one configuration, then the other. Returns the provider's calls of the second apply, one at a time.
std::vector<std::string> calls_of_edit(const std::string& before, const std::string& after,
                                       plan::PlanOptions options = {}) {
  Stack stack;
  stack.write(before);
  EXPECT_EQ(first_error(stack.run(true)), "");
  stack.write(after);
  stack.world.cloud.log.clear();
  EXPECT_EQ(first_error(stack.run(true, std::move(options))), "");
  return stack.world.cloud.log;
}

bool is_before(const std::vector<std::string>& calls, const std::string& first, const std::string& second) {
  const auto later = std::ranges::find(calls, second);
  return later != calls.end() && std::ranges::find(calls, first) < later;
}

TEST(Order, AUserIsDeletedBeforeWhatItUsedIsUpdated) {
  const std::string before = thing_block("disk", "disk") + thing_block("mount", "mount", "size = thing.disk.id");
  const std::string after = thing_block("disk", "disk", "size = 2");
  EXPECT_THAT(calls_of_edit(before, after), ElementsAre("delete mount", "update disk"));
}

TEST(Order, ACycleElsewhereKeepsCreateBeforeDestroy) {
  const std::string before = thing_block("key", "key", kCreateFirst) +
                             thing_block("app", "app", "size = thing.key.id") + thing_block("net", "net") +
                             thing_block("subnet", "subnet", "size = thing.net.id") +
                             thing_block("group", "group", "size = thing.subnet.id");
  const std::string after = thing_block("key2", "key2") + thing_block("app", "app", "size = thing.key2.id") +
                            thing_block("net", "net2") + thing_block("group", "group", "size = thing.net.id");
  const std::vector<std::string> calls = calls_of_edit(before, after);
  EXPECT_TRUE(is_before(calls, "update app", "delete key"));
  EXPECT_TRUE(is_before(calls, "delete subnet", "delete net"));
}

// Terraform refuses this plan with "Cycle".
TEST(Order, ContradictingOrdersStillGiveAPlan) {
  const std::string before = thing_block("a", "a") + thing_block("b", "b", "size = thing.a.id");
  const std::string after = thing_block("a", "a2") + thing_block("b", "b2", kCreateFirst);
  const std::vector<std::string> calls = calls_of_edit(before, after);
  EXPECT_TRUE(is_before(calls, "create b2", "delete b"));
  EXPECT_TRUE(is_before(calls, "delete b", "delete a"));
}

TEST(Order, DeletionsKeepTheirOrderInChainsThatTheStateShortens) {
  const auto chain = [](const char* suffix) {
    std::string text = thing_block("t0", "t0");
    for (int i = 1; i < 130; ++i)
      text += thing_block(fmt::format("t{}", i), fmt::format("t{}{}", i, i % 25 == 2 ? suffix : ""),
                          fmt::format("depends_on = [thing.t{}]", i - 1));
    return text;
  };
  const std::vector<std::string> calls = calls_of_edit(chain(""), chain("x"));
  EXPECT_TRUE(is_before(calls, "delete t127", "delete t102"));
  EXPECT_TRUE(is_before(calls, "delete t102", "delete t77"));
}

TEST(Order, ADestroyFollowsANewDependsOn) {
  plan::PlanOptions destroy;
  destroy.mode = plan::Mode::kDestroy;
  EXPECT_THAT(calls_of_edit(thing_block("a", "a") + thing_block("b", "b"),
                            thing_block("a", "a") + thing_block("b", "b", "depends_on = [thing.a]"), destroy),
              ElementsAre("delete b", "delete a"));
}

TEST(Order, ATargetedDestroyTakesTheUsersThatTheStateKnows) {
  plan::PlanOptions destroy;
  destroy.mode = plan::Mode::kDestroy;
  destroy.targets = {"thing.a"};
  const std::string first = thing_block("a", "a");
  EXPECT_THAT(calls_of_edit(first + thing_block("b", "b", "size = thing.a.id") + thing_block("c", "c"),
                            first + thing_block("b", "b") + thing_block("c", "c", "size = thing.a.id"), destroy),
              ElementsAre("delete b", "delete a"));
}

TEST(Targets, TheApplyNoLongerSeesTheInstancesThatItDeletes) {
  Stack stack;
  plan::PlanOptions options;
  options.targets = {"thing.user"};
  for (const char* key : {"old", "new"}) {
    stack.write(thing_block("a", "${each.key}", fmt::format("for_each = toset([\"{}\"])", key)) +
                thing_block("user", "user", "size = join(\",\", values(thing.a)[*].id)"));
    EXPECT_EQ(first_error(stack.run(true, options)), "");
  }
  EXPECT_EQ(stack.world.cloud.objects.at("id-2").at("size"), "id-3");
}

TEST(DataSources, WaitForChangesOfResourcesOnly) {
  const auto is_deferred = [](std::string_view rest) {
    Stack stack;
    stack.write(thing_block("a", "a") + "locals { name = thing.a.name }\n" +
                "data \"thing\" \"waits\" { name = thing.a.id }\n" +
                fmt::format("data \"thing\" \"it\" {{\n name = local.name\n {}\n}}\n", rest));
    const World::Run run = stack.run(false);
    EXPECT_EQ(first_error(run), "");
    return std::ranges::count(run.summary, "read data.thing.it") == 1;
  };
  EXPECT_FALSE(is_deferred(""));
  EXPECT_FALSE(is_deferred("depends_on = [data.thing.waits]"));
  EXPECT_TRUE(is_deferred("depends_on = [thing.a]"));
  EXPECT_TRUE(
      is_deferred("lifecycle {\n postcondition {\n condition = self.id != \"\"\n error_message = \"No.\"\n}\n}"));
}

TEST(Conditions, NothingThatUsesAFailedObjectIsEvaluated) {
  for (const auto& [block, address] : {std::pair{"resource", "thing.a"}, std::pair{"data", "data.thing.a"}}) {
    for (const char* rule : {"precondition", "postcondition"}) {
      for (const char* user :
           {"locals { l = USE }", "output \"o\" { value = USE }", "resource \"thing\" \"b\" { name = USE }"}) {
        std::string text = user;
        text.replace(text.find("USE"), 3, fmt::format("tonumber({}.name)", address));
        text += fmt::format("\nlocals {{ no = false }}\n{} \"thing\" \"a\" {{\n name = \"a\"\n", block);
        text += fmt::format("lifecycle {{\n{} {{\n condition = local.no\n error_message = \"No.\"\n}}\n}}\n}}\n", rule);
        Stack stack;
        stack.write(text);
        const World::Run run = stack.run(false);
        EXPECT_EQ(first_error(run), fmt::format("Resource {} failed: No.", rule)) << text;
        EXPECT_EQ(run.diagnostics.items().size(), 1U) << text;
      }
    }
  }
}

World::Run plan_import(std::string_view repetition, std::string_view import) {
  Stack stack;
  stack.write(fmt::format("resource \"terraform_data\" \"a\" {{\n{}\n}}\nimport {{\n{}\n}}\n", repetition, import));
  return stack.run(false);
}

TEST(ImportBlocks, NeedTheirInstance) {
  for (const auto& [repetition, key] :
       std::vector<std::pair<const char*, const char*>>{{"", "[0]"},
                                                        {"count = 1", ""},
                                                        {"count = 1", "[1]"},
                                                        {"count = 0", "[0]"},
                                                        {"count = 1", "[\"0\"]"},
                                                        {"for_each = { a = 1 }", "[\"b\"]"},
                                                        {"for_each = { a = 1 }", ""}}) {
    const std::string address = fmt::format("terraform_data.a{}", key);
    EXPECT_THAT(first_error(plan_import(repetition, fmt::format("to = {}\nid = \"x\"", address))), HasSubstr(address));
  }
}

TEST(ImportBlocks, RepeatOverListsAndSets) {
  for (const char* elements : {"[\"x\", \"y\"]", "tolist([\"x\", \"x\"])", "toset([1, 0])"}) {
    const World::Run run = plan_import(
        "count = 2",
        fmt::format("for_each = {}\nto = terraform_data.a[each.key]\nid = \"id${{each.value}}\"", elements));
    EXPECT_EQ(first_error(run), "") << elements;
    EXPECT_THAT(run.summary, IsEmpty()) << elements;
  }
  EXPECT_THAT(first_error(plan_import("", "for_each = [1, 2]\nto = terraform_data.a\nid = \"x\"")),
              HasSubstr("Duplicate"));
  EXPECT_THAT(first_error(plan_import("", "for_each = 1\nto = terraform_data.a\nid = \"x\"")),
              HasSubstr("must be a list"));
}

TEST(ImportBlocks, DoNotImportAgainWhatWasDeleted) {
  Stack stack;
  stack.write(thing_block("a", "a"));
  stack.run(true);
  stack.world.cloud.objects.clear();
  stack.write(thing_block("a", "a") + "import {\n to = thing.a\n id = \"id-1\"\n}\n");
  EXPECT_THAT(stack.run(false).summary, Contains("create thing.a"));
}

// Applies a root module that calls the module m, then plans another version of both.
World::Run plan_moves(const std::string& root, const std::string& root_after, const std::string& module_after) {
  Stack stack;
  stack.write(root);
  stack.world.files.put("m/main.tf", "resource \"terraform_data\" \"a\" {}\n");
  EXPECT_EQ(first_error(stack.run(true)), "");
  stack.write(root_after);
  stack.world.files.put("m/main.tf", module_after);
  return stack.run(false);
}

std::string moved_block(std::string_view from, std::string_view to) {
  return fmt::format("moved {{\n from = {}\n to = {}\n}}\n", from, to);
}

TEST(Moves, AModuleGetsAKeyWhileItsResourceIsRenamed) {
  const World::Run run =
      plan_moves("module \"m\" { source = \"./m\" }\n",
                 "module \"m\" {\n source = \"./m\"\n count = 1\n}\n" + moved_block("module.m", "module.m[0]"),
                 "resource \"terraform_data\" \"b\" {}\n" + moved_block("terraform_data.a", "terraform_data.b"));
  EXPECT_EQ(first_error(run), "");
  EXPECT_THAT(run.summary, IsEmpty());
}

TEST(Moves, AResourceLeavesAModuleThatIsRenamed) {
  const World::Run run =
      plan_moves("module \"m\" { source = \"./m\" }\n",
                 "module \"n\" { source = \"./m\" }\nresource \"terraform_data\" \"a\" {}\n" +
                     moved_block("module.m", "module.n") + moved_block("module.m.terraform_data.a", "terraform_data.a"),
                 "");
  EXPECT_EQ(first_error(run), "");
  EXPECT_THAT(run.summary, IsEmpty());
}

TEST(IgnoreChanges, FollowsEveryKindOfValue) {
  const auto changes = [](const char* before, const char* after, const char* ignored) {
    Stack stack;
    World::Run run;
    for (const char* input : {before, after}) {
      stack.write(
          fmt::format("variable \"none\" {{\n type = map(string)\n default = null\n}}\n"
                      "resource \"terraform_data\" \"a\" {{\n input = {}\n lifecycle {{ ignore_changes = [{}] }}\n}}\n",
                      input, ignored));
      run = stack.run(true);
      EXPECT_EQ(first_error(run), "");
    }
    return run.summary;
  };
  EXPECT_THAT(changes("{ c = [{ image = 1 }] }", "{ c = [{ image = 2 }] }", "input.c[0].image"), IsEmpty());
  EXPECT_THAT(changes("tomap({ a = \"1\" })", "var.none", "input[\"a\"]"), IsEmpty());
  EXPECT_THAT(changes("{ a = 1 }", "{}", "input[\"a\"]"), IsEmpty());
  EXPECT_THAT(changes("tomap({ a = { n = 1 } })", "tomap({ a = { n = 2 } })", "input[\"a\"].n"), IsEmpty());
  EXPECT_THAT(changes("tomap({ a = { n = 1, m = 1 } })", "tomap({ a = { n = 1, m = 2 } })", "input[\"a\"].n"),
              Not(IsEmpty()));
  EXPECT_THAT(changes("[1, 1]", "[2, 2]", "input[0]"), Not(IsEmpty()));
  // Terraform ignores a key of a map only if it is written in brackets.
  EXPECT_THAT(changes("tomap({ a = 1 })", "tomap({ a = 2 })", "input.a"), IsEmpty());
}

}  // namespace
}  // namespace terrace
