// PluginProvider with a real program: tests/harness/plugins_provider.py.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "base/curl_network.h"
#include "plugins/combined.h"
#include "plugins/host.h"
#include "plugins/program.h"
#include "providers/table_provider.h"

namespace terrace::plugins {
namespace {

using lang::Type;
using lang::Value;
using testing::HasSubstr;
using testing::Not;

class PluginProviderTest : public testing::Test {
 protected:
  PluginProviderTest() {
    std::string folder = std::filesystem::temp_directory_path() / "plugins-XXXXXX";
    folder_ = ::mkdtemp(folder.data());
    loop_.set_waiter(&network_);
    program_.source = "registry.terraform.io/test/example";
    program_.version = "1.0.0";
    program_.path = std::filesystem::absolute("tests/harness/plugins_provider.py");
  }
  ~PluginProviderTest() override {
    provider_.reset();
    host_.reset();
    std::filesystem::remove_all(folder_);
  }

  HostSettings settings() const { return {"1.11.4", folder_ + "/cache", 10}; }

  // Starts a provider that stores its objects in `folder_`.
  schema::Provider& start() {
    host_ = std::make_unique<PluginHost>(loop_, network_, files_, random_, log_, settings());
    const Diagnostics loaded = load_schemas({program_}, *host_);
    EXPECT_FALSE(loaded.has_errors()) << loaded.items()[0].summary << "\n" << loaded.items()[0].detail;
    provider_ = make_plugin_provider(program_, *host_);
    const Diagnostics configured = loop_.run(provider_->configure(Value::object({{"folder", Value::string(folder_)}})));
    EXPECT_FALSE(configured.has_errors()) << configured.items()[0].summary << "\n" << configured.items()[0].detail;
    return *provider_;
  }

  Value thing(const std::vector<Value::Member>& arguments) const {
    Value value = schema::empty_value(provider_->schema().resources.at("example_thing").block);
    for (const auto& [name, argument] : arguments) value = value.with_attribute(name, argument);
    return value;
  }

  schema::PlanResponse plan(const Value& prior, const Value& config) {
    const schema::TypeSchema& type = provider_->schema().resources.at("example_thing");
    schema::PlanRequest request{"example_thing", prior, schema::proposed_new(type.block, prior, config), config, ""};
    return loop_.run(provider_->plan_resource(std::move(request)));
  }

  schema::ApplyResponse create(const Value& config) {
    const Value none = Value::null(provider_->schema().resources.at("example_thing").implied_type);
    schema::PlanResponse planned = plan(none, config);
    EXPECT_FALSE(planned.diagnostics.has_errors()) << planned.diagnostics.items()[0].detail;
    return loop_.run(provider_->apply_resource(
        schema::ApplyRequest{"example_thing", none, planned.planned, config, planned.private_data, ""}));
  }

  size_t things() const {
    size_t count = 0;
    for (const auto& entry : std::filesystem::directory_iterator(folder_)) count += entry.path().extension() == ".json";
    return count;
  }

  std::string folder_;
  SystemClock clock_;
  SystemFileSystem files_;
  SystemRandom random_;
  NoLog log_;
  Loop loop_{clock_, nullptr};
  CurlNetwork network_{loop_, {}};
  PluginProgram program_;
  std::unique_ptr<PluginHost> host_;
  std::unique_ptr<schema::Provider> provider_;
};

TEST_F(PluginProviderTest, ResourceLifecycle) {
  schema::Provider& provider = start();
  const Value config = thing({{"name", Value::string("a")}, {"token", Value::string("once")}});
  EXPECT_TRUE(provider.validate_resource("example_thing", config).empty());
  const schema::ApplyResponse made = create(config);
  ASSERT_FALSE(made.diagnostics.has_errors()) << made.diagnostics.items()[0].detail;
  EXPECT_EQ(made.new_state.attribute("size").as_number().text(), "1");
  EXPECT_TRUE(made.new_state.attribute("token").is_null());
  EXPECT_EQ(made.private_data, "planned+applied+token");
  EXPECT_EQ(things(), 1u);

  const schema::ReadResponse read =
      loop_.run(provider.read_resource({"example_thing", made.new_state, made.private_data}));
  EXPECT_TRUE(read.new_state.identical(made.new_state));
  EXPECT_EQ(read.private_data, made.private_data);
  EXPECT_TRUE(plan(read.new_state, config).planned.identical(read.new_state));
  const schema::PlanResponse other =
      plan(read.new_state, thing({{"name", Value::string("a")}, {"color", Value::string("red")}}));
  ASSERT_EQ(other.requires_replace.size(), 1u);
  EXPECT_EQ(lang::path_text(other.requires_replace[0]), ".color");

  const schema::ImportResponse imported =
      loop_.run(provider.import_resource("example_thing", made.new_state.attribute("id").as_string()));
  ASSERT_EQ(imported.objects.size(), 1u);
  const Value none = Value::null(made.new_state.type());
  const schema::ApplyResponse gone =
      loop_.run(provider.apply_resource({"example_thing", made.new_state, none, none, made.private_data, ""}));
  EXPECT_FALSE(gone.diagnostics.has_errors());
  EXPECT_TRUE(gone.new_state.is_null());
  EXPECT_EQ(things(), 0u);
}

TEST_F(PluginProviderTest, ProviderDiagnosticsAreShown) {
  schema::Provider& provider = start();
  const Value config = thing({{"name", Value::string("a")},
                              {"size", Value::number(13)},
                              {"secret_name", Value::string("hunter22").with_marks(lang::Marks::kSensitive)}});
  const Diagnostics reported = provider.validate_resource("example_thing", config);
  ASSERT_TRUE(reported.has_errors());
  EXPECT_EQ(reported.items()[0].summary, "Invalid size");
  EXPECT_EQ(reported.items()[0].detail, "13 is not allowed for (sensitive value).");
  // The object exists, and the response also carries the error.
  const schema::ApplyResponse half = create(thing({{"name", Value::string("b")}, {"behavior", Value::string("half")}}));
  EXPECT_TRUE(half.diagnostics.has_errors());
  EXPECT_TRUE(half.new_state.has_content());
  const schema::ApplyResponse other =
      create(thing({{"name", Value::string("c")}, {"behavior", Value::string("inconsistent")}}));
  ASSERT_TRUE(other.diagnostics.has_errors());
  EXPECT_THAT(other.diagnostics.items()[0].detail, HasSubstr("name: the new value differs from the plan"));
  EXPECT_FALSE(
      create(thing({{"name", Value::string("d")}, {"behavior", Value::string("loud")}})).diagnostics.has_errors());
}

TEST_F(PluginProviderTest, ACrashLeavesTheIntentOpen) {
  schema::Provider& provider = start();
  const schema::ApplyResponse response =
      create(thing({{"name", Value::string("a")}, {"behavior", Value::string("crash")}}));
  ASSERT_TRUE(response.diagnostics.has_errors());
  EXPECT_EQ(response.diagnostics.items()[0].summary, "Provider test/example ended unexpectedly");
  EXPECT_THAT(response.diagnostics.items()[0].detail, HasSubstr("exit status 2 during the call ApplyResourceChange"));
  EXPECT_THAT(response.diagnostics.items()[0].detail, HasSubstr("panic: the thing is broken"));
  EXPECT_TRUE(response.unsettled);
  EXPECT_EQ(things(), 1u);
  EXPECT_TRUE(provider.validate_resource("example_thing", thing({{"name", Value::string("b")}})).has_errors());
}

// The large values exceed the socket's buffer and HTTP/2's window, so the responses arrive interleaved and in pieces.
TEST_F(PluginProviderTest, BlockingCallsEndAmongConcurrentOnes) {
  schema::Provider& provider = start();
  const auto call = [](schema::Provider& to, Value config, int& answered) -> Task<void> {
    const Value none = Value::null(config.type());
    schema::PlanRequest request{"example_thing", none, config, config, ""};
    Task<schema::PlanResponse> planning = to.plan_resource(request);
    const schema::PlanResponse response = co_await planning;
    const bool is_valid = to.validate_resource("example_thing", config).empty();
    answered += is_valid && response.planned.attribute("name").identical(config.attribute("name")) ? 1 : 0;
  };
  int answered = 0;
  TaskGroup calls(loop_);
  for (size_t i = 0; i < 100; ++i)
    calls.add(call(provider, thing({{"name", Value::string(std::string(i % 10 == 0 ? 500'000 : i, 'x'))}}), answered));
  loop_.run(calls.join());
  EXPECT_EQ(answered, 100);
}

TEST_F(PluginProviderTest, ALostObjectIsNamedWithoutItsSecrets) {
  schema::Provider& provider = start();
  schema::RecoverRequest request;
  request.type = "example_thing";
  request.planned = thing({{"name", Value::string("a")}, {"secret_name", Value::string("hunter22")}});
  const schema::ReadResponse response = loop_.run(provider.recover_create(request));
  ASSERT_EQ(response.diagnostics.items().size(), 1u);
  EXPECT_FALSE(response.diagnostics.has_errors());
  EXPECT_THAT(response.diagnostics.items()[0].detail, HasSubstr("name = \"a\""));
  EXPECT_THAT(response.diagnostics.items()[0].detail, Not(HasSubstr("hunter22")));
}

TEST_F(PluginProviderTest, SchemasAreKept) {
  start();
  provider_.reset();
  host_.reset();
  // The cached schema is available even if the plugin no longer runs.
  ::setenv("EXAMPLE_PROTOCOL", "none", 1);
  host_ = std::make_unique<PluginHost>(loop_, network_, files_, random_, log_, settings());
  EXPECT_FALSE(load_schemas({program_}, *host_).has_errors());
  provider_ = make_plugin_provider(program_, *host_);
  EXPECT_TRUE(provider_->schema().resources.contains("example_thing"));
  const Diagnostics reported = provider_->validate_resource("example_thing", thing({{"name", Value::string("a")}}));
  ::unsetenv("EXAMPLE_PROTOCOL");
  ASSERT_TRUE(reported.has_errors());
  EXPECT_EQ(reported.items()[0].summary, "Provider test/example could not be started");
  EXPECT_THAT(reported.items()[0].detail, HasSubstr("ValueError"));
}

TEST_F(PluginProviderTest, OtherProgramsAreRejected) {
  const std::vector<std::pair<std::string, std::string>> programs = {
      {"echo hello", "Its output began with: hello"},
      {"echo '1|4|unix|/tmp/x|grpc'", "version 4 of the plugin protocol"},
      {"echo broken >&2; exit 3", "exit status 3 during start-up"}};
  host_ = std::make_unique<PluginHost>(loop_, network_, files_, random_, log_, settings());
  for (const auto& [script, message] : programs) {
    program_.path = folder_ + "/program" + std::to_string(&message - &programs[0].second);
    std::ofstream(program_.path) << "#!/bin/sh\n" << script << "\n";
    std::filesystem::permissions(program_.path, std::filesystem::perms::owner_all);
    const Diagnostics reported = load_schemas({program_}, *host_);
    ASSERT_TRUE(reported.has_errors()) << script;
    EXPECT_THAT(reported.items()[0].detail, HasSubstr(message));
  }
  program_.path = folder_ + "/missing";
  EXPECT_THAT(load_schemas({program_}, *host_).items()[0].detail, HasSubstr("No such file or directory"));
}

TEST_F(PluginProviderTest, ASettingThatTheExternalHalfLacksIsAnError) {
  start();
  providers::Tables none;
  provider_ = combine(providers::make_table_provider(std::move(none)), make_plugin_provider(program_, *host_), {});
  const Value absent = Value::null(provider_->schema().resources.at("example_thing").implied_type);
  for (const Value& role : {Value::string("admin"), Value::null(Type::string())}) {
    (void)loop_.run(provider_->configure(Value::object({{"folder", Value::string(folder_)}, {"role", role}})));
    EXPECT_EQ(plan(absent, thing({{"name", Value::string("a")}})).diagnostics.has_errors(), !role.is_null());
  }
}

}  // namespace
}  // namespace terrace::plugins
