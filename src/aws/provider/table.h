// A resource type as a table: its arguments and results with their modes and their names in the API, the operations by
// name, and code only where the type differs. One file of src/aws/types/ a type; the provider derives everything else.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json.hpp>

#include "aws/batch.h"
#include "aws/client.h"
#include "aws/provider/rules.h"
#include "base/task.h"
#include "diag/diagnostic.h"
#include "schema/schema.h"

namespace terrace::aws {

using Json = nlohmann::json;

enum class Letters : uint8_t { kAny, kUpper, kLower };

// One argument, result or nested block. Written in a table's text as a line:
//   NAME TYPE MODES [api=NAME] [default=JSON] [RULES: aws/provider/rules.h]
//   block NAME list|set|single [min=N] [max=N] [api=NAME] [new] [computed] [exact] { ... }
//   group NAME { ... }: lines that stand wherever a line says "include NAME"; table_groups.cpp has those of many types
//   rules NAME { ... }: what members of the objects of that attribute must be, a line each: MEMBER RULES
//   timeouts create=10m delete=20m: the block of that name, and how long these operations wait where it is silent
// MODES are letters as in the provider's schema (r required, o optional, c computed), followed by words: new (a change
// replaces the object), secret, wo (write-only), policy (an IAM policy document, compared by meaning), upper and lower
// (AWS has the text in these letters only, so it is planned in them however it is written). api=- is for what the API
// has no member for; without api= the name is the argument's in camel case. prefix_of=NAME stands where that argument
// begins with this one and the rest of it was made up. A block is computed where AWS fills in what the configuration
// leaves out, and what it chose then stays. It is exact where AWS fills in nothing, whatever the modes of its
// arguments say. An optional argument that is left out is stored as "", false, 0 or empty, as hashicorp/aws does; null
// says that it stays null, and zero that it does not although it has api=- or is computed.
struct Row {
  std::string name;
  std::string type;  // as lang's constraints write it; empty for a block
  bool required = false;
  bool optional = false;
  bool computed = false;
  bool force_new = false;
  bool secret = false;
  bool write_only = false;
  bool policy = false;
  Letters letters = Letters::kAny;
  std::string prefix_of;  // the argument that begins with this one, where the rest of it was made up
  std::string api;
  std::optional<Json> default_value;
  std::optional<Json> left_out;  // what is stored where it is null
  std::vector<std::string> one_of;
  std::shared_ptr<const Rules> rules;  // null where it has none
  // Of a block.
  bool is_block = false;
  schema::Nesting nesting = schema::Nesting::kList;
  bool exact = false;
  int min_items = 0;
  int max_items = 0;
  std::vector<Row> rows;
  Duration limit{0};  // of an entry of timeouts

  const Row* find(std::string_view name) const;
};

// Reads a table's text. An error is a mistake in the program; the tests read every table.
Result<std::vector<Row>, std::string> parse_rows(std::string_view text);

// The schema's block of these rows.
schema::Block block_of(const std::vector<Row>& rows);

// "vpc_id" as "VpcId".
std::string camel_case(std::string_view name);

// The members of `shape` that `attributes` set, by the rows' API names: nulls, empty strings and empty collections are
// left out, strings become the booleans and numbers that the shape has, tags maps become lists of Key and Value. What
// the shape has no member for is left out.
Json to_api(const std::vector<Row>& rows, const Json& attributes, const Shape& shape);

// Which blocks from_api takes over: those that the configuration has, and those that are computed; or all, because the
// API has them only where somebody wrote them, so that an import finds them and their absence is drift.
enum class Blocks : uint8_t { kConfigured, kAll };

// `current` with every row that `object` has a member for taken from it. An optional argument that is not computed and
// has no default stays null where the API says nothing more than its zero.
Json from_api(const std::vector<Row>& rows, const Json& object, const Json& current,
              Blocks blocks = Blocks::kConfigured);

// Sets what `rows` call prefix_of another argument: "web-" of "web-2026...", where the name ends in the 26 hexadecimal
// digits that a create adds (and .fifo), and "" of other names.
void fill_prefixes(const std::vector<Row>& rows, Json& state);

class Backend;

// One operation on one object. Attributes are JSON objects by the table's names; unknown values are null.
struct Context {
  Backend& backend;
  const struct ResourceType& type;
  const std::vector<Row>& rows;
  std::string region;
  Json config;
  Json prior;         // null for a create
  Json planned;       // null for a delete
  Json state;         // what exists; hooks fill it, "id" first
  std::string token;  // of a create's intent
  int64_t intent_time_s = 0;
  Diagnostics diagnostics;
  std::function<void(const std::string&)> report = {};  // shows the user a line at once; may be empty
  bool is_denied = false;                               // the last failure was a denial
  bool is_resumable = false;   // the hook failed, but `state` is of a sound object that the next apply can finish
  Json first_prior = nullptr;  // of an update that is repeated after a lost response; `prior` was read since
  // In a refresh, tells whether the configuration has an argument. That is then read, even if its value is the default.
  std::function<bool(const std::string&)> is_written = [](const std::string&) { return false; };

  // A call in the object's region; call_all takes every page. Except in a delete, these and describe() try again while
  // AWS does not know an object that this run has just created.
  Task<ApiResult> call(std::string service, std::string operation, Json params);
  Task<ApiResult> call_all(std::string service, std::string operation, Json params);
  // The object `id` of a kind, batched with others that are asked for at the same time; null where there is none.
  Task<Result<Json, ApiError>> describe(const Kind& kind, std::string id);
  // Says what failed: "creating EC2 VPC (vpc-1): operation error ...". Gives false.
  bool fail(const ApiError& error, std::string what);
  bool fail(std::string what, std::string why);
  bool is_interrupted() const;                         // by Ctrl-C
  bool changed(std::string_view attribute) const;      // between planned and prior or first_prior
  std::string text(std::string_view attribute) const;  // of `state`, else of `planned`; empty where it is null
  std::string described() const;                       // " EC2 VPC (vpc-1)", for messages
};

// Tags by the API that keeps them.
enum class TagStyle : uint8_t { kNone, kEc2, kIamRole, kIamInstanceProfile, kS3Bucket, kS3Object, kOther };

using Hook = Task<bool> (*)(Context&);  // false: failed, diagnostics say why

// Operations, as in ResourceType::reads and changes, that only configurations with this argument need.
struct ArgumentCalls {
  std::string argument;
  std::string reads;
  std::string changes;
};

// What is lost when an object is deleted, and that no configuration brings back. A cluster's guards ask for it.
struct HeldData {
  std::string_view kind;             // "the bucket"; empty if nothing is lost
  const char* name = "id";           // the attribute that names the object
  const char* protection = nullptr;  // the flag with which AWS refuses to delete it
};
inline constexpr HeldData kNoData{};

struct ResourceType {
  // There is no default, so that a new type cannot leave the question out.
  explicit ResourceType(HeldData its_data) : data(its_data) {}

  HeldData data;
  std::string name;
  int64_t schema_version = 0;  // of hashicorp/aws: states are written with it, and those of older versions are read
  bool empty_is_null =
      true;  // "", 0, false and nothing are one to the provider; not to its types on the plugin framework
  const char* table = "";
  const char* service = "ec2";
  const char* title = "";  // "EC2 VPC", for messages
  TagStyle tags = TagStyle::kNone;
  bool regional = true;  // has the argument `region`
  // Every operation that the hooks send, as "ec2:DescribeVpcs ec2:CreateVpc": in `reads` those of a plan, in `changes`
  // what an apply needs beside them. Those that tag objects of kEc2 are the provider's and stand in no table.
  // `terrace permissions` makes policies of them; the test layers/permissions holds them to the code.
  const char* reads = "";
  const char* changes = "";
  std::vector<ArgumentCalls> argument_calls;

  Hook create = nullptr;
  Hook read = nullptr;    // fills state; a null state means that the object is gone
  Hook update = nullptr;  // tags of kEc2 are the provider's own work
  Hook remove = nullptr;
  Hook recover =
      nullptr;  // finds what an intent made: sets state.id and whatever read needs; leaves null where there is nothing
  Hook import = nullptr;  // sets state from state.id where read needs more than the id
  // Changes the plan where the table is not enough. `unknown` has the attributes that are null in `planned` because
  // they are not known yet, less those computed ones that the configuration will give, and takes the names of others.
  void (*plan)(const Json& config, const Json& prior, Json& planned, std::vector<std::string>& unknown,
               std::vector<std::string>& replace) = nullptr;
  // Where it takes AWS to know whether a change can be made in place: adds the attributes whose change from `prior` to
  // `planned` needs another object. Runs after `plan`, and only for changes.
  Task<bool> (*replaces)(Context&, std::vector<std::string>& replace) = nullptr;
  std::vector<Check> checks;         // what no word of the table says
  std::vector<Check> checks_of_new;  // those that hold only where the object is still to be made
};

struct DataSource {
  std::string name;
  const char* table = "";
  Hook read = nullptr;     // config to state
  const char* reads = "";  // as a ResourceType's
  bool regional = true;
  std::vector<Check> checks = {};
};

// The arguments of the provider block.
std::vector<Row> provider_rows();

// Every type that terrace has.
const std::vector<ResourceType>& resource_types();
const std::vector<DataSource>& data_sources();
// One of them, for a data source that reads as it does.
const ResourceType& resource_type(std::string_view name);

}  // namespace terrace::aws
