#include "state/state.h"

#include <gtest/gtest.h>

#include "base/file_system.h"
#include "state/version.h"

namespace terrace::state {
namespace {

std::string golden(const std::string& name) {
  SystemFileSystem files;
  Result<std::string, FileError> text = files.read(std::string("tests/golden/state/") + name);
  return text.ok() ? *text : "";
}

TEST(State, WritesTheBytesThatTerraformWrites) {
  std::string text = golden("terraform_data.tfstate");
  ASSERT_FALSE(text.empty());
  Checked<State> state = parse_state(text, "terraform.tfstate");
  ASSERT_FALSE(state.diagnostics.has_errors());
  const std::string& writer = state.value.terraform_version;  // each program names itself
  EXPECT_EQ(serialize_state(state.value), text.replace(text.find(writer), writer.size(), kTerraformVersion));
}

TEST(State, KeepsKeysDeposedObjectsAndPrivateData) {
  State state;
  state.lineage = "lineage";
  state.serial = 3;
  ResourceAddress address{"module.m[\"a\"]", Mode::kManaged, "aws_vpc", "main"};
  auto object = std::make_shared<Object>();
  object->schema_version = 1;
  object->attributes = R"({"id":"vpc-1","n":1e3})";
  object->private_data = std::string("\x00\xFFz", 3);
  object->tainted = true;
  object->dependencies = state.dependencies({"aws_vpc.other"});
  state.at(address, int64_t{10}, "provider[\"p\"]").current = object;
  state.at(address, int64_t{9}, "provider[\"p\"]").deposed["00000001"] = object;
  std::string text = serialize_state(state);
  Checked<State> again = parse_state(text, "s");
  ASSERT_FALSE(again.diagnostics.has_errors());
  EXPECT_TRUE(same_content(state, again.value));
  EXPECT_EQ(again.value.find(address, int64_t{10})->current->private_data, object->private_data);
  EXPECT_EQ(serialize_state(again.value), text);
  EXPECT_LT(text.find("\"deposed\": \"00000001\""), text.find("\"index_key\": 10"));
}

TEST(State, RefusesANewerFormatAndATruncatedFile) {
  Checked<State> newer = parse_state(R"({"version": 5, "terraform_version": "9.0.0", "something": [})", "s");
  ASSERT_TRUE(newer.diagnostics.has_errors());
  EXPECT_NE(newer.diagnostics.items()[0].detail.find("format version 5"), std::string::npos);
  std::string text = golden("terraform_data.tfstate");
  for (size_t size = 0; size + 2 < text.size(); size += 97) {
    EXPECT_TRUE(parse_state(text.substr(0, size), "s").diagnostics.has_errors()) << size;
  }
  EXPECT_FALSE(parse_state(R"({"version": 4, "terraform_version": "9.9.9", "resources": [], "outputs": {}})", "s")
                   .diagnostics.has_errors());
}

TEST(State, ForgetsNoObjectOfAFileThatWasMergedByHand) {
  const auto merged = [](int first, int second) {
    std::string resources;
    for (const int index : {first, second})
      resources +=
          R"(,{"mode":"managed","type":"t","name":"n","provider":"p","instances":[{"attributes":{},"index_key":)" +
          std::to_string(index) + "}]}";
    return parse_state(R"({"version":4,"resources":[)" + resources.substr(1) + "]}", "s");
  };
  EXPECT_EQ(merged(0, 1).value.resources.begin()->second.instances.size(), 2u);
  ASSERT_TRUE(merged(1, 1).diagnostics.has_errors());
  EXPECT_NE(merged(1, 1).diagnostics.items()[0].detail.find("t.n[1] appears twice"), std::string::npos);
}

TEST(State, ReadsEscapesAndSpacesWhereverTheyAre) {
  const std::string object = R"({"attributes": { "a b" :
      [ "\" \\", 1 ] }, "depend\u0065ncies": )";
  const auto read = [&](const std::string& first, const std::string& second) {
    return parse_state(R"({"version":4,"resources":[{"instances":[)" + object + first + R"(,"index_key":"\n"},)" +
                           object + second + R"(}],"mode":"m\u0061naged","type":"t","name":"n","provider":"p"}]})",
                       "s");
  };
  const Checked<State> state = read(R"([ "t.\u0061" ])", R"([ "t.\u0061" , "t.b"])");
  ASSERT_FALSE(state.diagnostics.has_errors());
  const Instance* keyed = state.value.find({"", Mode::kManaged, "t", "n"}, "\n");
  ASSERT_NE(keyed, nullptr);
  EXPECT_EQ(keyed->current->attributes, R"({"a b":["\" \\",1]})");
  EXPECT_EQ(*keyed->current->dependencies->at(0), "t.a");
  EXPECT_EQ(state.value.find({"", Mode::kManaged, "t", "n"}, {})->current->dependencies->size(), 2u);
  for (const char* wrong : {"[1]", "{}", R"(["a\x"])", R"(["a\u00"])", "[\"\t\"]", R"(["a"]])"})
    EXPECT_TRUE(read(R"(["a"])", wrong).diagnostics.has_errors()) << wrong;
}

TEST(State, AddressesReadAsTerraformWritesThem) {
  ResourceAddress address{"module.a[0]", Mode::kData, "aws_ami", "x"};
  EXPECT_EQ(address.instance_text(InstanceKey(std::string("k\"${1}"))), "module.a[0].data.aws_ami.x[\"k\\\"$${1}\"]");
  EXPECT_EQ(address.instance_text(InstanceKey(int64_t{3})), "module.a[0].data.aws_ami.x[3]");
  // Nothing of a key reaches a terminal as it is.
  EXPECT_EQ(key_text(std::string("a\x1b[2J\n")), "[\"a\\u001b[2J\\n\"]");
}

TEST(State, KnowsHashicorpsProvidersByOpenTofusName) {
  auto with = [](const std::string& provider) {
    return R"({"version": 4, "serial": 1, "lineage": "l", "resources": [{"mode": "managed", "type": "t", "name": "n",
               "provider": ")" +
           provider + R"(", "instances": [{"schema_version": 0, "attributes": {}}]}]})";
  };
  auto read = [&](const std::string& provider) {
    Checked<State> state = parse_state(with(provider), "s");
    return state.value.resources.empty() ? "" : state.value.resources.begin()->second.provider;
  };
  EXPECT_EQ(read(R"(module.a.provider[\"registry.opentofu.org/hashicorp/aws\"].west)"),
            R"(module.a.provider["registry.terraform.io/hashicorp/aws"].west)");
  EXPECT_EQ(read(R"(provider[\"registry.opentofu.org/else/aws\"])"), R"(provider["registry.opentofu.org/else/aws"])");
}

}  // namespace
}  // namespace terrace::state
