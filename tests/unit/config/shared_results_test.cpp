// The instances of a block share the values that do not depend on the instance, so time grows linearly.
#include <gtest/gtest.h>

#include "config/evaluation.h"
#include "support/memory_file_system.h"

namespace terrace::config {
namespace {

using lang::Value;

class SharedResults : public testing::Test, public ResourceValues {
 protected:
  Value resource_value(const ModuleInstance&, const Resource&) override { return resource_; }

  void load(const std::string& expression) {
    files_.put("c/m/main.tf", "output \"o\" { value = 1 }");
    files_.put("c/main.tf",
               "module \"m\" {\nsource = \"./m\"\ncount = 2\n}\nresource \"a_b\" \"c\" { count = 2 }\n"
               "locals { l = " +
                   expression + " }");
    loaded_ = load_configuration(files_, "c");
    ASSERT_TRUE(loaded_.diagnostics.empty());
    lang::FunctionContext functions;
    functions.random = &random_;
    evaluation_ =
        std::make_unique<Evaluation>(*loaded_.value, std::map<std::string, Value>(), functions, *this, "default");
  }

  Value for_instance(int64_t index) {
    const InstanceKey key = index;
    Diagnostics diagnostics;
    Value value = evaluation_->evaluate(*loaded_.value->root->locals.at("l").expression, evaluation_->root(), {&key},
                                        diagnostics);
    EXPECT_TRUE(diagnostics.empty());
    return value;
  }

  static Value with_id(const char* id) { return Value::tuple({Value::object({{"id", Value::string(id)}})}); }

  Value resource_ = with_id("a");

 private:
  test::MemoryFileSystem files_;
  SeededRandom random_{1};
  Checked<std::shared_ptr<Configuration>> loaded_;
  std::unique_ptr<Evaluation> evaluation_;
};

TEST_F(SharedResults, AreComputedOnce) {
  for (const char* expression : {"module.m", "module.m[*].o", "a_b.c[*].id", "concat(a_b.c[*].id, [1])",
                                 "[for x in a_b.c : x.id]", "element([a_b.c[*].id], count.index)"}) {
    load(expression);
    EXPECT_TRUE(for_instance(0).is_copy_of(for_instance(1))) << expression;
  }
}

TEST_F(SharedResults, FollowWhatTheyReferTo) {
  load("a_b.c[*].id");
  EXPECT_EQ(for_instance(0).elements()[0].as_string(), "a");
  resource_ = with_id("b");
  EXPECT_EQ(for_instance(1).elements()[0].as_string(), "b");
}

TEST_F(SharedResults, LeaveOutWhatDiffers) {
  for (const char* expression : {"upper(uuid())", "abs(count.index)", "[for x in [count.index] : abs(x)]"}) {
    load(expression);
    EXPECT_FALSE(for_instance(0).identical(for_instance(1))) << expression;
  }
}

}  // namespace
}  // namespace terrace::config
