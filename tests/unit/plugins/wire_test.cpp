// Messages, values and schemas as external providers send them.
#include <gtest/gtest.h>

#include "plugins/consistency.h"
#include "plugins/diagnostics.h"
#include "plugins/schemas.h"
#include "plugins/values.h"
#include "plugins/wire.h"
#include "support/fuzz.h"

namespace terrace::plugins {
namespace {

using lang::Number;
using lang::Type;
using lang::Value;

std::string bytes(std::initializer_list<int> all) {
  std::string text;
  for (const int byte : all) text += static_cast<char>(byte);
  return text;
}

TEST(Wire, FollowsTheSpecification) {
  // The examples of the documentation of protocol buffers.
  EXPECT_EQ(MessageWriter().number(1, 150).str(), bytes({0x08, 0x96, 0x01}));
  EXPECT_EQ(MessageWriter().text(2, "testing").str(), bytes({0x12, 0x07}) + "testing");
  EXPECT_EQ(MessageWriter().number(1, 0).text(2, "").str(), "");
  EXPECT_EQ(MessageWriter().message(3, "").str(), bytes({0x1A, 0x00}));
}

TEST(Wire, PassesOverFieldsOfOtherTypes) {
  const std::string message =
      bytes({0x09, 1, 2, 3, 4, 5, 6, 7, 8, 0x15, 1, 2, 3, 4}) + MessageWriter().number(3, 7).str();
  MessageReader reader(message);
  uint64_t found = 0;
  while (reader.next()) {
    if (reader.field() == 3) found = reader.number();
  }
  EXPECT_EQ(found, 7u);
  EXPECT_FALSE(reader.failed());
}

TEST(Wire, TornMessagesFail) {
  const std::string whole = MessageWriter().number(1, 300).text(2, "testing").str();
  for (const size_t length : {1u, 2u, 4u, 5u, 8u}) {
    MessageReader reader(std::string_view(whole).substr(0, length));
    while (reader.next()) {
    }
    EXPECT_TRUE(reader.failed()) << length;
  }
}

void expect_round_trip(const Value& value, const Type& type) {
  const Result<Value, std::string> back = from_msgpack(to_msgpack(value, type), type);
  ASSERT_TRUE(back.ok()) << back.error();
  EXPECT_TRUE(back->identical(value)) << type.constraint_text();
}

TEST(Values, ComeBackAsTheyWere) {
  const Type object = Type::object({{"a", Type::string(), false}, {"b", Type::list(Type::number()), false}});
  expect_round_trip(Value::string("é"), Type::string());
  expect_round_trip(Value::boolean(true), Type::boolean());
  for (const char* number :
       {"0", "-7", "0.5", "0.1", "9223372036854775807", "18446744073709551615", "123456789012345678901234567890.5"})
    expect_round_trip(Value::number(*Number::parse(number)), Type::number());
  expect_round_trip(Value::null(object), object);
  expect_round_trip(Value::unknown(object), object);
  expect_round_trip(Value::object(object, {Value::unknown(Type::string()), Value::list(Type::number(), {})}), object);
  expect_round_trip(Value::set(Type::string(), {Value::string("x"), Value::string("y")}), Type::set(Type::string()));
  expect_round_trip(Value::map(Type::number(), {{"k", Value::number(1)}}), Type::map(Type::number()));
  expect_round_trip(Value::tuple({Value::string("x"), Value::number(2)}), Type::dynamic());
  expect_round_trip(Value::dynamic(), Type::dynamic());
}

TEST(Values, AreWrittenAsProvidersExpect) {
  EXPECT_EQ(to_msgpack(Value::unknown(Type::string()), Type::string()), bytes({0xD4, 0x00, 0x00}));
  EXPECT_EQ(to_msgpack(Value::null(Type::string()), Type::string()), bytes({0xC0}));
  // The type comes first, as binary, then the value.
  EXPECT_EQ(to_msgpack(Value::string("x"), Type::dynamic()),
            bytes({0x92, 0xC4, 0x08}) + "\"string\"" + bytes({0xA1}) + "x");
  // The number is sent exactly, as digits.
  EXPECT_EQ(to_msgpack(Value::number(*Number::parse("0.1")), Type::number()), bytes({0xA3}) + "0.1");
  EXPECT_EQ(to_msgpack(Value::string("x").with_marks(lang::Marks::kSensitive), Type::string()), bytes({0xA1}) + "x");
}

TEST(Values, AnUnknownMayBeRefinedAsNotNull) {
  const Result<Value, std::string> value = from_msgpack(bytes({0xC7, 0x03, 0x0C, 0x81, 0x01, 0xC2}), Type::string());
  ASSERT_TRUE(value.ok());
  EXPECT_TRUE(value->is_refined_not_null());
}

TEST(Values, ErrorsNameThePath) {
  const Type type = Type::object({{"a", Type::list(Type::number()), false}});
  const Type written = Type::object({{"a", Type::list(Type::boolean()), false}});
  const std::string sent =
      to_msgpack(Value::object(written, {Value::list(Type::boolean(), {Value::boolean(true)})}), written);
  const Result<Value, std::string> value = from_msgpack(sent, type);
  ASSERT_FALSE(value.ok());
  EXPECT_EQ(value.error(), "a[0]: a number is required");
  EXPECT_FALSE(from_msgpack("\xC1", type).ok());
}

TEST(Values, EveryFormatOfANumberIsRead) {
  const std::vector<std::pair<std::string, std::string>> numbers = {
      {bytes({0x7F}), "127"},
      {bytes({0xE0}), "-32"},
      {bytes({0xCC, 0xFF}), "255"},
      {bytes({0xCD, 1, 0}), "256"},
      {bytes({0xCE, 0xFF, 0, 0, 0}), "4278190080"},
      {"\xCF" + std::string(8, '\xFF'), "18446744073709551615"},
      {bytes({0xD0, 0x80}), "-128"},
      {bytes({0xD1, 0x7F, 0xFF}), "32767"},
      {bytes({0xD2, 0xFF, 0xFF, 0, 0}), "-65536"},
      {"\xD3" + std::string(8, '\xFF'), "-1"},
      {bytes({0xCA, 0x3F, 0xC0, 0, 0}), "1.5"},
      {bytes({0xCB, 0xC0, 0x04, 0, 0, 0, 0, 0, 0}), "-2.5"},
      {bytes({0xD9, 1, '1'}), "1"},
      {bytes({0xDA, 0, 1, '2'}), "2"},
      {bytes({0xDB, 0, 0, 0, 1, '3'}), "3"}};
  for (const auto& [sent, text] : numbers) EXPECT_EQ(from_msgpack(sent, Type::number())->as_number().text(), text);
}

TEST(Values, WhatAStateCannotStoreIsRefused) {
  EXPECT_EQ(from_msgpack(bytes({0xCA, 0x7F, 0xC0, 0, 0}), Type::number()).error(), "a finite number is required");
  EXPECT_EQ(from_msgpack(bytes({0xCA, 0x7F, 0x80, 0, 0}), Type::number()).error(), "a finite number is required");
  std::string deep;
  for (int i = 0; i < 1000; ++i) deep += bytes({0x92, 0xC4, 0x09}) + "\"dynamic\"";
  EXPECT_EQ(from_msgpack(deep + "\xC0", Type::dynamic()).error(), "the value is nested more than 900 levels deep");
  const Value mixed = Value::list(Type::dynamic(), {Value::number(1), Value::string("x")});
  EXPECT_EQ(from_msgpack(to_msgpack(mixed, mixed.type()), mixed.type()).error(),
            "[1]: all elements must have the same type");
  EXPECT_FALSE(
      from_dynamic_value(to_dynamic_value(Value::string("cut"), Type::string()).substr(0, 4), Type::string()).ok());
}

std::string attribute(const char* name, const char* type, int mode) {
  return MessageWriter().text(1, name).text(2, type).number(mode, 1).str();
}

std::string thing_schema() {
  const std::string nested = MessageWriter().message(1, attribute("x", R"("string")", 5)).number(3, 2).str();
  const std::string list = MessageWriter().text(1, "list").number(5, 1).message(10, nested).str();
  const std::string inner = MessageWriter().message(2, attribute("port", R"("number")", 4)).str();
  const std::string rule = MessageWriter().text(1, "rule").message(2, inner).number(3, 3).number(5, 4).str();
  const std::string block = MessageWriter()
                                .message(2, attribute("b", R"(["map","string"])", 6))
                                .message(2, attribute("a", R"("string")", 7))
                                .message(2, list)
                                .message(3, rule)
                                .str();
  return MessageWriter()
      .text(1, "example_thing")
      .message(2, MessageWriter().number(1, 3).message(2, block).str())
      .str();
}

TEST(Fuzz, ProviderAnswers) {
  const Value value =
      Value::object({{"a", Value::set(Type::number(), {Value::number(1), Value::unknown(Type::number())})},
                     {"b", Value::map(Type::string(), {{"k", Value::string("x")}})}});
  const auto read = [&](const std::string& text) {
    for (const Type& type : {value.type(), Type::dynamic()}) (void)from_msgpack(text, type);
    (void)read_diagnostics(text, 2);
    return (void)read_schemas(text, 6), "";
  };
  EXPECT_EQ(test::fuzz({MessageWriter().message(2, thing_schema()).str(), to_msgpack(value, value.type()),
                        to_msgpack(value, Type::dynamic())},
                       read),
            "");
}

TEST(Schemas, AreThoseOfTheProvider) {
  const std::string type = thing_schema();
  const Checked<schema::ProviderSchema> read = read_schemas(MessageWriter().message(2, type).str(), 6);
  EXPECT_TRUE(read.diagnostics.empty());
  const schema::TypeSchema& thing = read.value.resources.at("example_thing");
  EXPECT_EQ(thing.version, 3);
  EXPECT_EQ(thing.implied_type.constraint_text(),
            "object({a=string, b=map(string), list=list(object({x=string})), rule=set(object({port=number}))})");
  EXPECT_TRUE(thing.block.find_attribute("a")->sensitive);
  EXPECT_TRUE(thing.block.find_attribute("b")->computed);
  EXPECT_TRUE(thing.block.find_attribute("list")->nested->block.find_attribute("x")->optional);
  EXPECT_EQ(thing.block.find_block("rule")->max_items, 4);
  EXPECT_TRUE(read_schemas(MessageWriter().message(2, type.substr(0, 40)).str(), 6).diagnostics.has_errors());
}

TEST(Schemas, AreTheSameOnDemand) {
  const std::string response = MessageWriter().message(2, thing_schema()).str();
  EXPECT_EQ(read_schemas_on_demand(response, 6).resources.at("example_thing").implied_type.constraint_text(),
            read_schemas(response, 6).value.resources.at("example_thing").implied_type.constraint_text());
}

TEST(Schemas, ContradictoryOnesAreRefused) {
  const auto member = [](const char* name) {
    return MessageWriter().message(2, attribute(name, R"("string")", 5)).str();
  };
  const auto nested = [](const std::string& block) {
    return MessageWriter().message(3, MessageWriter().text(1, "a").message(2, block).str()).str();
  };
  const auto is_accepted = [](const std::string& block, int64_t version) {
    const std::string schema = MessageWriter().number(1, static_cast<uint64_t>(version)).message(2, block).str();
    const std::string entry = MessageWriter().text(1, "example_thing").message(2, schema).str();
    return !read_schemas(MessageWriter().message(2, entry).str(), 6).diagnostics.has_errors();
  };
  std::string deep;
  for (int i = 0; i < 200; ++i) deep = nested(deep);
  EXPECT_TRUE(is_accepted(member("b") + nested(member("a")), 1));
  EXPECT_FALSE(is_accepted(member("a"), -1));
  for (const std::string& block :
       {member("a") + member("a"), member("a") + nested(""), nested("") + nested(""), member(""), member("\xFF"), deep})
    EXPECT_FALSE(is_accepted(block, 1));
}

TEST(Answers, DiagnosticsNameTheirArgument) {
  const std::string steps = MessageWriter()
                                .message(1, MessageWriter().text(1, "rule").str())
                                .message(1, bytes({0x18, 0x00}))
                                .message(1, MessageWriter().text(1, "port").str())
                                .str();
  const std::string one = MessageWriter().number(1, 2).text(2, "Bad value").text(3, "Too low.").message(4, steps).str();
  const Diagnostic diagnostic = read_diagnostic(one);
  EXPECT_EQ(diagnostic.severity, Severity::kWarning);
  EXPECT_EQ(diagnostic.detail, "Too low.\n\nThis is about the argument rule[0].port.");
}

TEST(Answers, SecretsAreNotQuoted) {
  Diagnostics diagnostics;
  diagnostics.error("hunter22 is short", "Not hunter22!");
  hide_secrets(diagnostics, Value::object({{"a", Value::string("hunter22").with_marks(lang::Marks::kSensitive)}}));
  EXPECT_EQ(diagnostics.items()[0].summary, "(sensitive value) is short");
  EXPECT_EQ(diagnostics.items()[0].detail, "Not (sensitive value)!");
}

schema::Block thing_block() {
  schema::Attribute name;
  name.name = "name";
  name.type = Type::string();
  name.required = true;
  schema::Attribute size;
  size.name = "size";
  size.type = Type::number();
  size.optional = size.computed = true;
  schema::Block block;
  block.attributes = {name, size};
  return block;
}

Value thing(const char* name, Value size) {
  return Value::object({{"name", Value::string(name)}, {"size", std::move(size)}});
}

TEST(Consistency, PlansKeepConfiguredValues) {
  const schema::Block block = thing_block();
  const Value none = Value::null(block.implied_type());
  const Value config = thing("a", Value::null(Type::number()));
  EXPECT_TRUE(check_planned("p", block, none, config, thing("a", Value::unknown(Type::number()))).empty());
  EXPECT_TRUE(check_planned("p", block, none, config, thing("a", Value::number(3))).empty());
  const Diagnostics wrong = check_planned("p", block, none, config, thing("b", Value::number(3)));
  ASSERT_TRUE(wrong.has_errors());
  EXPECT_NE(wrong.items()[0].detail.find("name: the planned value differs from the configuration"), std::string::npos);
  // The prior value may be equivalent.
  EXPECT_TRUE(check_planned("p", block, thing("A", Value::number(3)), config, thing("A", Value::number(3))).empty());
}

TEST(Consistency, AppliesKeepPlannedValues) {
  const Value planned = thing("a", Value::unknown(Type::number()));
  EXPECT_TRUE(check_applied("p", planned, thing("a", Value::number(3))).empty());
  const Diagnostics wrong = check_applied("p", planned, thing("secret", Value::number(3)));
  ASSERT_TRUE(wrong.has_errors());
  EXPECT_EQ(wrong.items()[0].detail.find("secret"), std::string::npos);
}

}  // namespace
}  // namespace terrace::plugins
