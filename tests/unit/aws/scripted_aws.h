// Runs the provider against a scripted AWS, on a virtual clock.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "aws/provider/provider.h"
#include "aws/provider/table.h"
#include "aws/provider/values.h"
#include "base/encoding.h"
#include "support/memory_file_system.h"
#include "support/scripted_network.h"

namespace terrace::aws {

class NoProcesses final : public ProcessRunner {
 public:
  Result<std::string, std::string> run(const std::string&) override { return Failure(std::string("none")); }
};

// A provider and a scripted AWS.
struct ProviderTest : testing::Test {
  VirtualClock clock;
  VirtualWaiter waiter{clock};
  Loop loop{clock, &waiter};
  test::ScriptedNetwork network;
  test::MemoryFileSystem files;
  SeededRandom random{5};
  Models models;
  NoProcesses processes;
  NoLog log;
  ProviderPool pool{SessionEffects{loop, network, files, random, models, processes, log},
                    {{"AWS_ACCESS_KEY_ID", "a"}, {"AWS_SECRET_ACCESS_KEY", "b"}, {"AWS_REGION", "eu-west-1"}}};
  std::unique_ptr<schema::Provider> provider = make_aws_provider(pool, "");
  std::map<std::string, std::string> answers;             // by operation; other operations return an empty result
  std::map<std::string, std::deque<HttpResponse>> first;  // sent before those, in order
  std::vector<std::string> operations;                    // in the order of the requests
  std::map<std::string, std::string> sent;                // the last request of each operation, decoded

  ProviderTest() {
    network.otherwise([this](const HttpRequest& request) -> HttpResult {
      std::size_t action = request.body.find("Action=");
      std::string operation = action == std::string::npos ? request.url : request.body.substr(action + 7);
      operation = operation.substr(0, operation.find('&'));
      operations.push_back(operation);
      sent[operation] = percent_decode(request.body);
      if (std::deque<HttpResponse>& next = first[operation]; !next.empty()) {
        HttpResponse answer = std::move(next.front());
        next.pop_front();
        return answer;
      }
      auto found = answers.find(operation);
      return HttpResponse{200, {}, found == answers.end() ? "<" + operation + "Response/>" : found->second};
    });
  }

  Json block = {{"skip_credentials_validation", true}, {"skip_requesting_account_id", true}};
  // Configures the provider with `block`, and returns the diagnostics as text.
  std::string configure() {
    lang::Value config = from_json(block, provider->schema().provider.implied_type());
    Diagnostics diagnostics = provider->validate_provider(config);
    if (!diagnostics.has_errors()) diagnostics = loop.run(provider->configure(config));
    return text_of(diagnostics);
  }
  static std::string text_of(const Diagnostics& diagnostics) {
    std::string text;
    for (const Diagnostic& each : diagnostics.items()) text += each.summary + "\n" + each.detail + "\n";
    return text;
  }

  const lang::Type& type_of(const char* type) { return provider->schema().resources.at(type).implied_type; }
  // Applies the change from `prior` to `planned`; either may be null. Returns the diagnostics as text.
  std::string apply(const char* type, const Json& prior, const Json& planned) {
    schema::ApplyRequest request;
    request.type = type;
    request.prior = from_json(prior, type_of(type));
    request.planned = request.config = from_json(planned, type_of(type));
    request.intent_token = "00000000-0000-4000-8000-000000000000";
    return text_of(loop.run(provider->apply_resource(std::move(request))).diagnostics);
  }
  // Refreshes an object and returns its new state.
  Json read(const char* type, const Json& state) {
    schema::ReadRequest request;
    request.type = type;
    request.current = from_json(state, type_of(type));
    schema::ReadResponse response = loop.run(provider->read_resource(std::move(request)));
    EXPECT_EQ(text_of(response.diagnostics), "");
    return to_json(response.new_state);
  }
};

// Converts `given` to a value of the block. Missing arguments are null, missing blocks empty.
inline lang::Value whole(const schema::Block& block, const Json& given) {
  lang::Value value = schema::empty_value(block);
  for (const auto& [name, content] : given.items()) {
    const schema::NestedBlock* nested = block.find_block(name);
    const lang::Type type = value.attribute(name).type();
    if (!nested || !content.is_array()) {
      value = value.with_attribute(name, from_json(content, type));
      continue;
    }
    std::vector<lang::Value> objects;
    for (const Json& each : content) objects.push_back(whole(nested->block, each));
    value = value.with_attribute(name, nested->nesting == schema::Nesting::kSet
                                           ? lang::Value::set(type.element(), std::move(objects))
                                           : lang::Value::list(type.element(), std::move(objects)));
  }
  return value;
}

// Sets one argument in a configuration. A path such as "root_block_device.volume_size" reaches into a block.
inline Json with_argument(Json others, const std::string& path, const Json& value) {
  const std::size_t dot = path.find('.');
  const std::string name = path.substr(0, dot);
  if (dot == std::string::npos) {
    others[name] = value;
  } else {
    const Json inner = others.contains(name) ? others[name][0] : Json::object();
    others[name] = Json::array({with_argument(inner, path.substr(dot + 1), value)});
  }
  return others;
}

// Plans of one type.
struct PlansTest : ProviderTest {
  std::string type;
  const schema::TypeSchema& schema() { return provider->schema().resources.at(type); }
  schema::PlanResponse plan(const lang::Value& prior, const Json& config) {
    const lang::Value desired = whole(schema().block, config);
    return loop.run(
        provider->plan_resource({type, prior, schema::proposed_new(schema().block, prior, desired), desired, ""}));
  }
  // Returns the object that `config` creates, as an older state holds it: with null for omitted arguments.
  lang::Value made(const Json& config) {
    Json json = to_json(plan(lang::Value::null(schema().implied_type), config).planned);
    json["id"] = "x";
    return whole(schema().block, json);
  }
  std::string change(const lang::Value& prior, const Json& config) {
    schema::PlanResponse response = plan(prior, config);
    if (!response.requires_replace.empty()) return "replace";
    return response.planned.identical(prior) ? "nothing" : "update";
  }
};

}  // namespace terrace::aws
