// The API models: shapes, operations and paginators of one AWS service, read from JSON in botocore's form. The codec,
// the client, and the test that checks resource tables against the API include it.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "base/result.h"

namespace terrace::aws {

enum class ShapeType : uint8_t { kStructure, kList, kMap, kString, kBlob, kBoolean, kInteger, kFloat, kTimestamp };
enum class Location : uint8_t { kBody, kHeader, kHeaders, kUri, kQueryString, kStatusCode };
enum class Protocol : uint8_t { kEc2, kQuery, kRestXml, kRestJson, kJson };
enum class TimestampFormat : uint8_t { kDefault, kIso8601, kRfc822, kUnix };

struct Shape;

// One use of a shape: as a member, as a list's element, as a map's key or value, as an operation's input. The traits
// are the shape's own, overlaid by those that stand at the use.
struct Reference {
  const Shape* shape = nullptr;  // null where there is none
  std::string location_name;     // empty where none is modelled: the member's own name holds
  std::string query_name;
  std::string namespace_uri;
  std::string namespace_prefix;
  std::string payload;  // of a structure: the member that is the whole body; empty for none
  Location location = Location::kBody;
  TimestampFormat timestamp_format = TimestampFormat::kDefault;
  bool flattened = false;
  bool xml_attribute = false;
  bool streaming = false;
  bool event_stream = false;
  bool json_value = false;
  bool idempotency_token = false;
  bool sensitive = false;
};

struct Member {
  std::string name;
  Reference reference;
  bool required = false;
  std::string endpoint_parameter;  // of the endpoint rules, where it is one: "Bucket"
};

struct Shape {
  std::string name;
  ShapeType type = ShapeType::kStructure;
  std::vector<Member> members;  // of a structure, in the model's order
  Reference element;            // of a list
  Reference key;                // of a map
  Reference value;              // of a map
  bool document = false;
  bool sensitive = false;
  // Of exceptions.
  bool is_exception = false;
  std::string error_code;

  // The member called `name`, or null.
  const Member* member(std::string_view name) const;
};

struct Operation {
  std::string name;
  std::string method;           // POST
  std::string request_uri;      // "/{Bucket}/{Key+}?tagging"
  std::string endpoint_prefix;  // "{AccountId}." before the host; mostly empty
  Reference input;              // shape null where there is none
  Reference output;
  std::string result_wrapper;
  std::vector<const Shape*> errors;
  bool checksum_required = false;         // an MD5 or modern checksum of the body must be sent
  std::string checksum_algorithm_member;  // the input member that chooses the algorithm; empty for none
  bool unsigned_payload = false;
  bool unsigned_request = false;            // authtype none
  std::vector<std::string> endpoint_flags;  // parameters of the endpoint rules that it sets to true
};

// How an operation's answers continue, as in botocore's paginators-1.json. Expressions are dotted paths, `a || b`
// alternatives, `[-1]` for the last element.
struct Paginator {
  std::vector<std::string> input_tokens;
  std::vector<std::string> output_tokens;
  std::vector<std::string> result_keys;
  std::string more_results;
};

// A command needs few of a service's operations. So each is parsed when it is first asked for, with its shapes.
class ServiceModel {
 public:
  // Takes a botocore service-2.json as tools/trim_models.py writes it: with one definition on each line, and with
  // "pagination" and "endpointRules" beside "operations".
  explicit ServiceModel(std::string text);
  ~ServiceModel();

  Protocol protocol = Protocol::kJson;
  std::string api_version;
  std::string endpoint_prefix;
  std::string signing_name;
  std::string service_id;     // "Auto Scaling"
  std::string target_prefix;  // of json
  std::string json_version;   // "1.0", "1.1"
  std::string namespace_uri;  // of the whole service
  bool query_compatible = false;
  std::shared_ptr<const nlohmann::ordered_json> endpoint_rules;  // null where the model comes without
  bool is_s3 = false;  // buckets in paths or hosts, paths escaped once, errors without a body

  const Operation* operation(std::string_view name) const;
  const Paginator* paginator(std::string_view operation) const;
  // The exception that `code` names on the wire: of the operation first, then of the service; null where none does.
  const Shape* error_shape(const Operation* operation, std::string_view code) const;
  std::vector<std::string_view> operation_names() const;
  // What is missing or wrong in the definitions that are parsed so far; empty for nothing.
  const std::string& problem() const;

 private:
  struct Parser;
  std::unique_ptr<Parser> parser_;
};

}  // namespace terrace::aws
