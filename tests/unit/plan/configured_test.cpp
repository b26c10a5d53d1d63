// Configurations of files, planned and applied; states compared with what stock Terraform wrote for the same files.
#include "plan/configured.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cctype>

#include "base/file_system.h"
#include "plan/validate.h"
#include "support/stack.h"

namespace terrace {
namespace {

using namespace test;
using testing::ElementsAre;
using testing::IsEmpty;

// UUIDs by the order in which they appear, no serial or version: what two runs of different programs have in common.
std::string normal(const std::string& state) {
  std::string out;
  std::map<std::string, std::string> names;
  for (size_t i = 0; i < state.size();) {
    bool uuid = i + 36 <= state.size() && state[i + 8] == '-' && state[i + 13] == '-' && state[i + 18] == '-' &&
                state[i + 23] == '-';
    for (size_t j = 0; uuid && j < 36; ++j)
      uuid = std::isxdigit(static_cast<unsigned char>(state[i + j])) || state[i + j] == '-';
    if (uuid) {
      std::string& name = names[state.substr(i, 36)];
      if (name.empty()) name = "uuid-" + std::to_string(names.size());
      out += name;
      i += 36;
    } else {
      out += state[i++];
    }
  }
  for (const char* member : {"\"serial\": ", "\"terraform_version\": "}) {
    const size_t at = out.find(member);
    out.erase(at, out.find('\n', at) - at);
  }
  return out;
}

std::string golden(const std::string& path) {
  SystemFileSystem files;
  Result<std::string, FileError> text = files.read(std::string("tests/golden/plan/") + path);
  return text.ok() ? *text : "";
}

TEST(Configured, MakesTheStateThatTerraformMakes) {
  Stack stack;
  stack.write(golden("small/main.tf"));
  stack.world.files.put("m/main.tf", golden("small/m/main.tf"));
  World::Run run = stack.run(true);
  EXPECT_EQ(first_error(run), "");
  EXPECT_EQ(run.applied.added, 9);
  EXPECT_EQ(normal(run.state), normal(golden("small/terraform.tfstate")));
  World::Run again = stack.run(true);
  EXPECT_FALSE(again.changes);
  EXPECT_EQ(again.state, run.state);
  plan::PlanOptions destroy;
  destroy.mode = plan::Mode::kDestroy;
  World::Run gone = stack.run(true, destroy);
  EXPECT_EQ(first_error(gone), "");
  EXPECT_EQ(gone.applied.destroyed, 9);
}

TEST(Configured, GoesOnFromAStateThatTerraformMade) {
  Stack stack;
  stack.write(golden("small/main.tf"));
  stack.world.files.put("m/main.tf", golden("small/m/main.tf"));
  stack.world.files.put("terraform.tfstate", golden("small/terraform.tfstate"));
  World::Run run = stack.run(true);
  EXPECT_EQ(first_error(run), "");
  EXPECT_THAT(run.summary, IsEmpty());
  EXPECT_FALSE(run.changes);
  EXPECT_EQ(run.state, golden("small/terraform.tfstate"));
}

TEST(Configured, UnknownCountIsAnErrorAtItsPlace) {
  Stack stack;
  stack.write(R"(
resource "terraform_data" "a" {
}
resource "terraform_data" "b" {
  count = terraform_data.a.id == "x" ? 1 : 0
}
)");
  World::Run run = stack.run(false);
  EXPECT_EQ(first_error(run).substr(0, 22), "Invalid count argument");
}

TEST(Configured, LifecycleOfFiles) {
  Stack stack;
  stack.write(R"(
resource "thing" "a" {
  name = "a"
  size = "1"
}
resource "thing" "b" {
  name = "b"
  size = "1"
  lifecycle {
    ignore_changes       = [size]
    replace_triggered_by = [thing.a.size]
  }
}
)");
  World::Run first = stack.run(true);
  EXPECT_EQ(first_error(first), "");
  stack.write(R"(
resource "thing" "a" {
  name = "a"
  size = "2"
}
resource "thing" "b" {
  name = "b"
  size = "7"
  lifecycle {
    ignore_changes       = [size]
    replace_triggered_by = [thing.a.size]
    prevent_destroy      = false
  }
}
)");
  World::Run second = stack.run(true);
  EXPECT_EQ(first_error(second), "");
  EXPECT_THAT(second.summary, ElementsAre("update thing.a", "delete-create thing.b"));
  stack.write(R"(
resource "thing" "a" {
  name = "a"
  size = "2"
}
)");
  World::Run third = stack.run(true);
  EXPECT_THAT(third.summary, ElementsAre("delete thing.b"));
  stack.write(R"(
resource "thing" "a" {
  name = "z"
  size = "2"
  lifecycle {
    prevent_destroy = true
  }
}
)");
  EXPECT_EQ(first_error(stack.run(false)).substr(0, 28), "Instance cannot be destroyed");
}

TEST(Configured, RulesOfBlocksAndModulesAreChecked) {
  Stack stack;
  stack.write(R"(
resource "thing" "a" {
  name = "a"
  lifecycle {
    postcondition {
      condition     = self.id != "id-1"
      error_message = "Not that one."
    }
  }
}
resource "thing" "b" {
  name = thing.a.id
}
)");
  World::Run run = stack.run(true);
  EXPECT_EQ(first_error(run), "Resource postcondition failed: Not that one.");
  EXPECT_THAT(run.applied.skipped, ElementsAre("thing.b"));
  stack.world.files.put("m/main.tf", R"(
variable "size" {
  type = number
  validation {
    condition     = var.size > 2
    error_message = "Too small."
  }
}
)");
  stack.write("module \"m\" {\n  source = \"./m\"\n  size   = 1\n}\n");
  EXPECT_NE(first_error(stack.run(false)).find("Too small."), std::string::npos);
}

// The object at an address in a state's text, up to the next one.
std::string stored(const World::Run& run, const std::string& name) {
  const size_t at = run.state.find("\"name\": \"" + name + "\"");
  return at == std::string::npos ? "" : run.state.substr(at, run.state.find("\"mode\"", at) - at);
}

TEST(Configured, WhatIsIgnoredStaysSecret) {
  Stack stack;
  auto write = [&stack](const std::string& input, const std::string& ignored) {
    stack.write(R"(
variable "secret" {
  default   = "hunter2"
  sensitive = true
}
resource "terraform_data" "a" {
  input = )" + input +
                R"(
  lifecycle {
    ignore_changes = )" +
                ignored + R"(
  }
})");
  };
  write("{ user = \"ann\", password = var.secret }", "[]");
  EXPECT_EQ(first_error(stack.run(true)), "");
  for (const char* ignored : {"[input]", "[input[\"password\"]]", "all"}) {
    write("{ user = \"ann\", password = \"x\" }", ignored);
    World::Run run = stack.run(true);
    EXPECT_EQ(first_error(run), "");
    EXPECT_THAT(run.summary, IsEmpty()) << ignored;
    EXPECT_THAT(stored(run, "a"), testing::HasSubstr("\"value\": \"password\""));
  }
  // What is not ignored follows the configuration, marks included.
  write("{ user = var.secret, password = \"x\" }", "[input.password]");
  World::Run run = stack.run(true);
  EXPECT_THAT(run.summary, ElementsAre("update terraform_data.a"));
  EXPECT_THAT(stored(run, "a"), testing::HasSubstr("\"value\": \"user\""));
}

TEST(Configured, WhatIsIgnoredIsSoWhereTheApplyTellsTheRest) {
  Stack stack;
  auto write = [&stack](const std::string& name, const std::string& secret) {
    stack.write("resource \"thing\" \"a\" {\n  name = \"" + name +
                "\"\n}\nresource \"thing\" \"b\" {\n  name = \"b\"\n  size = thing.a.id\n  secret = \"" + secret +
                "\"\n  lifecycle {\n    ignore_changes = [secret]\n  }\n}\n");
  };
  write("one", "first");
  EXPECT_EQ(first_error(stack.run(true)), "");
  write("two", "second");
  World::Run run = stack.run(true);
  EXPECT_EQ(first_error(run), "");
  EXPECT_THAT(run.summary, ElementsAre("delete-create thing.a", "update thing.b"));
  EXPECT_THAT(stored(run, "b"), testing::HasSubstr("\"secret\": \"first\""));
  EXPECT_THAT(stored(run, "b"), testing::HasSubstr("\"size\": \"id-3\""));
}

TEST(Configured, OutputsThatWaitForWhatWasNotDoneKeepTheirValues) {
  Stack stack;
  auto write = [&stack](const std::string& name) {
    stack.write("resource \"thing\" \"slow\" {\n  name = \"" + name + R"("
}
resource "thing" "after" {
  name = "after"
  size = thing.slow.id
}
resource "thing" "last" {
  name       = "last"
  size       = ")" +
                name + R"("
  depends_on = [thing.after]
}
locals {
  unknown = thing.after.size
}
output "unknown" {
  value = local.unknown
}
output "known" {
  value = thing.last.size
}
output "free" {
  value = ")" + name +
                R"("
})");
  };
  write("one");
  EXPECT_EQ(first_error(stack.run(true)), "");
  write("two");
  apply::Interrupt interrupt;
  stack.world.cloud.after_create = [&interrupt] { interrupt.requested = true; };
  apply::Options options;
  options.interrupt = &interrupt;
  World::Run run = stack.run(true, {}, options);
  EXPECT_THAT(run.applied.skipped, ElementsAre("thing.after", "thing.last"));
  const std::string outputs = run.state.substr(0, run.state.find("\"resources\""));
  EXPECT_THAT(outputs, testing::HasSubstr("\"unknown\": {\n      \"value\": \"id-1\""));
  EXPECT_THAT(outputs, testing::HasSubstr("\"known\": {\n      \"value\": \"one\""));
  EXPECT_THAT(outputs, testing::HasSubstr("\"free\": {\n      \"value\": \"two\""));
}

TEST(Configured, WhatTurnsOutUnchangedIsNeitherDoneNorCounted) {
  Stack stack;
  stack.write(R"(
resource "terraform_data" "a" {
  input = "x"
}
resource "terraform_data" "b" {
  input = terraform_data.a.output
})");
  EXPECT_EQ(first_error(stack.run(true)), "");
  plan::PlanOptions options;
  options.replaces = {"terraform_data.a"};
  World::Run run = stack.run(true, options);
  EXPECT_THAT(run.summary, ElementsAre("delete-create terraform_data.a", "update terraform_data.b"));
  EXPECT_EQ(run.applied.added, 1);
  EXPECT_EQ(run.applied.changed, 0);
  EXPECT_EQ(run.applied.destroyed, 1);
}

TEST(Configured, TriggersNameWhatThereIs) {
  Stack stack;
  auto plan = [&stack](const std::string& trigger, const std::string& count) {
    stack.write("resource \"terraform_data\" \"t\" {\n  count = " + count +
                "\n}\nresource \"terraform_data\" \"a\" {\n  lifecycle {\n    replace_triggered_by = [" + trigger +
                "]\n  }\n}\n");
    return first_error(stack.run(false));
  };
  EXPECT_EQ(plan("terraform_data.t[0]", "1"), "");
  EXPECT_EQ(plan("terraform_data.t", "1"), "");
  EXPECT_EQ(plan("terraform_data.t[7].input", "1"), "no change found for terraform_data.t[7] in the root module: ");
  EXPECT_EQ(plan("terraform_data.t[\"0\"]", "1"), "no change found for terraform_data.t[\"0\"] in the root module: ");
  EXPECT_EQ(plan("terraform_data.t", "0"), "no change found for terraform_data.t in the root module: ");
}

TEST(Configured, TriggersAreThoseOfTheSameModule) {
  Stack stack;
  stack.world.files.put("m/main.tf", R"(
variable "name" {}
resource "thing" "t" {
  name = var.name
}
resource "thing" "a" {
  name = "a"
  lifecycle {
    replace_triggered_by = [thing.t]
  }
})");
  auto write = [&stack](const std::string& keys) {
    stack.write("module \"m\" {\n  source = \"./m\"\n  for_each = " + keys + "\n  name = each.value\n}\n");
  };
  write("{ x = \"1\", y = \"1\" }");
  EXPECT_EQ(first_error(stack.run(true)), "");
  write("{ x = \"1\", y = \"2\" }");
  EXPECT_THAT(stack.run(true).summary,
              ElementsAre("delete-create module.m[\"y\"].thing.a", "delete-create module.m[\"y\"].thing.t"));
  write("{ x = \"1\" }");
  World::Run run = stack.run(false);
  for (const plan::ResourceChange& change : run.all) {
    if (change.action == plan::Action::kDelete) {
      EXPECT_EQ(change.reason, plan::ActionReason::kDeleteBecauseNoModule);
    }
  }
  EXPECT_EQ(run.summary.size(), 2u);
}

TEST(Configured, AnInfiniteNumberIsNeverStored) {
  Stack stack;
  for (const char* text : {"output \"a\" {\n  value = [{ bits = log(0, 2) }]\n}",
                           "resource \"terraform_data\" \"a\" {\n  input = { bits = [log(0, 2)] }\n}"}) {
    stack.write(text);
    EXPECT_EQ(first_error(stack.run(true)).substr(0, 17), "Infinite number: ");
  }
  stack.write(R"(
resource "terraform_data" "a" {
  input = 0
}
output "a" {
  value = log(terraform_data.a.output, 2)
})");
  World::Run run = stack.run(true);
  EXPECT_EQ(first_error(run).substr(0, 17), "Infinite number: ");
  EXPECT_NE(run.state, "");
  stack.write("");
  EXPECT_EQ(first_error(stack.run(true)), "");
}

TEST(Validate, FindsWhatNeedsNoValues) {
  World world;
  VirtualWaiter waiter(world.clock);
  Loop loop(world.clock, &waiter);
  providers::Registry registry;
  registry.add("registry.terraform.io/hashicorp/thing",
               [&world, &loop] { return std::make_unique<ThingProvider>(world.cloud, loop); });
  auto check = [&world, &registry](const std::string& text) {
    world.files.put("main.tf", text);
    Checked<std::shared_ptr<config::Configuration>> configuration = config::load_configuration(world.files, ".");
    Checked<config::ObjectGraph> graph = config::build_object_graph(*configuration.value);
    Diagnostics diagnostics = plan::validate(*configuration.value, graph.value, {}, registry);
    return diagnostics.empty() ? std::string() : diagnostics.items()[0].summary;
  };
  std::string variable = "variable \"n\" {\n  type = number\n}\n";
  EXPECT_EQ(check(variable + "resource \"thing\" \"a\" {\n  count = var.n\n  name = \"x\"\n}\n"), "");
  EXPECT_EQ(
      check(variable + "resource \"thing\" \"a\" {\n  name = var.n\n}\noutput \"o\" {\n  value = thing.a.id\n}\n"), "");
  EXPECT_EQ(check("resource \"thing\" \"a\" {\n}\n"), "Missing required argument");
  EXPECT_EQ(check("resource \"thing\" \"a\" {\n  name = \"x\"\n  colour = 1\n}\n"), "Unsupported argument");
  EXPECT_EQ(check("resource \"thing_other\" \"a\" {\n}\n"), "Invalid resource type");
  EXPECT_EQ(check("resource \"google_x\" \"a\" {\n}\n"), "Provider not available");
  // Where there is no object, nothing has to make it.
  EXPECT_EQ(check("resource \"thing_other\" \"a\" {\n  count = 0\n}\n"), "");
  EXPECT_EQ(check("resource \"google_x\" \"a\" {\n  for_each = {}\n}\n"), "");
  EXPECT_EQ(check(variable + "resource \"thing_other\" \"a\" {\n  count = var.n\n}\n"), "");
}

TEST(Configured, WhatTheProgramLacksMattersOnlyWhereThereIsAnObject) {
  Stack stack;
  stack.write(R"(
resource "google_thing" "x" {
  count = 0
}
resource "thing_other" "y" {
  count = 0
  name  = "n"
}
data "thing_other" "z" {
  for_each = {}
}
resource "thing" "a" {
  name = try(google_thing.x[0].id, thing_other.y[0].id, data.thing_other.z["k"].id, "none")
}
output "all" {
  value = concat(google_thing.x[*].id, thing_other.y[*].id, values(data.thing_other.z)[*].id)
}
)");
  World::Run run = stack.run(true);
  EXPECT_EQ(first_error(run), "");
  EXPECT_EQ(run.applied.added, 1);
  stack.write("resource \"thing_other\" \"y\" {\n  count = 1\n}\n");
  EXPECT_NE(first_error(stack.run(false)).find("does not support resource type \"thing_other\""), std::string::npos);
}

TEST(Configured, AProviderThatIsNotBuiltInIsNamed) {
  Stack stack;
  stack.write("resource \"google_thing\" \"x\" {\n}\n");
  std::string error = first_error(stack.run(false));
  EXPECT_NE(error.find("registry.terraform.io/hashicorp/google"), std::string::npos) << error;
  EXPECT_NE(error.find("run \"terrace init\""), std::string::npos) << error;
}

TEST(Configured, ManyUsersOfALocalThatUsesManyMeetInOnePlace) {
  std::string text = "locals {\n  all = [\n";
  for (int i = 0; i < 50; ++i) text += "    terraform_data.a" + std::to_string(i) + ".output,\n";
  text += "  ]\n}\n";
  for (int i = 0; i < 50; ++i) {
    text += "resource \"terraform_data\" \"a" + std::to_string(i) + "\" {\n  input = " + std::to_string(i) + "\n}\n";
    text += "resource \"terraform_data\" \"b" + std::to_string(i) + "\" {\n  input = local.all[" + std::to_string(i) +
            "]\n}\n";
  }
  Stack stack;
  stack.write(text);
  World::Run run = stack.run(true);
  EXPECT_EQ(first_error(run), "");
  EXPECT_EQ(run.applied.added, 100);
  EXPECT_FALSE(stack.run(false).changes);
}

TEST(Configured, AFailureIsSaidOnceWhateverFollowsFromIt) {
  Stack stack;
  stack.write(R"(
resource "terraform_data" "a" {
  input = "x"
  lifecycle {
    precondition {
      condition     = terraform_data.first.input == 2
      error_message = "the cause"
    }
  }
}
resource "terraform_data" "first" { input = 1 }
locals { a = terraform_data.a.output }
resource "terraform_data" "b" { count = length(local.a) }
resource "terraform_data" "c" { for_each = toset(terraform_data.b[*].id) }
output "o" { value = length(terraform_data.c) }
)");
  const World::Run run = stack.run(false);
  ASSERT_EQ(run.diagnostics.items().size(), 1U);
  EXPECT_EQ(run.diagnostics.items()[0].detail, "the cause");
}

}  // namespace
}  // namespace terrace
