#include "aws/model.h"

#include <deque>
#include <unordered_map>

#include <nlohmann/json.hpp>

#include "base/json_fields.h"
#include "base/ordered_reader.h"

namespace terrace::aws {

using OrderedJson = nlohmann::ordered_json;

namespace {

bool flag_at(const OrderedJson& json, const char* key) {
  auto found = json.find(key);
  return found != json.end() && found->is_boolean() && found->get<bool>();
}

std::vector<std::string> texts_at(const OrderedJson& json, const char* key) {
  std::vector<std::string> texts;
  auto found = json.find(key);
  if (found == json.end()) return texts;
  if (found->is_string()) texts.push_back(found->get<std::string>());
  if (found->is_array()) {
    for (const OrderedJson& text : *found) texts.push_back(text.get<std::string>());
  }
  return texts;
}

std::optional<ShapeType> type_of(std::string_view name) {
  static const std::unordered_map<std::string_view, ShapeType> kTypes = {
      {"structure", ShapeType::kStructure}, {"list", ShapeType::kList},          {"map", ShapeType::kMap},
      {"string", ShapeType::kString},       {"character", ShapeType::kString},   {"blob", ShapeType::kBlob},
      {"boolean", ShapeType::kBoolean},     {"integer", ShapeType::kInteger},    {"long", ShapeType::kInteger},
      {"short", ShapeType::kInteger},       {"byte", ShapeType::kInteger},       {"float", ShapeType::kFloat},
      {"double", ShapeType::kFloat},        {"timestamp", ShapeType::kTimestamp}};
  auto found = kTypes.find(name);
  if (found == kTypes.end()) return std::nullopt;
  return found->second;
}

// Lays the traits that `json` names over those of `reference`.
void apply_traits(const OrderedJson& json, Reference& reference) {
  for (const auto& [key, value] : json.items()) {
    if (key == "locationName") {
      reference.location_name = value.get<std::string>();
    } else if (key == "queryName") {
      reference.query_name = value.get<std::string>();
    } else if (key == "location") {
      std::string name = value.get<std::string>();
      reference.location = name == "header"        ? Location::kHeader
                           : name == "headers"     ? Location::kHeaders
                           : name == "uri"         ? Location::kUri
                           : name == "querystring" ? Location::kQueryString
                           : name == "statusCode"  ? Location::kStatusCode
                                                   : Location::kBody;
    } else if (key == "timestampFormat") {
      std::string name = value.get<std::string>();
      reference.timestamp_format = name == "iso8601"         ? TimestampFormat::kIso8601
                                   : name == "rfc822"        ? TimestampFormat::kRfc822
                                   : name == "unixTimestamp" ? TimestampFormat::kUnix
                                                             : TimestampFormat::kDefault;
    } else if (key == "payload" && value.is_string()) {
      reference.payload = value.get<std::string>();
    } else if (key == "xmlNamespace") {
      reference.namespace_uri = value.is_object() ? text_at(value, "uri") : value.get<std::string>();
      reference.namespace_prefix = value.is_object() ? text_at(value, "prefix") : std::string();
    } else if (value.is_boolean()) {
      bool set = value.get<bool>();
      if (key == "flattened") reference.flattened = set;
      if (key == "xmlAttribute") reference.xml_attribute = set;
      if (key == "streaming") reference.streaming = set;
      if (key == "eventstream") reference.event_stream = set;
      if (key == "jsonvalue") reference.json_value = set;
      if (key == "idempotencyToken") reference.idempotency_token = set;
      if (key == "sensitive") reference.sensitive = set;
    }
  }
}

// The JSON text of each definition in a section, by its name.
using Section = std::map<std::string_view, std::string_view>;

// A line opens a section, as `"shapes":{`, holds a definition, as `"Tag":{...},`, or closes a section.
std::map<std::string_view, Section> sections_of(std::string_view text) {
  std::map<std::string_view, Section> sections;
  std::string_view section;
  while (!text.empty()) {
    std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(text.size(), line.size() + 1));
    const std::size_t name_end = line.find("\":");
    if (name_end == std::string_view::npos) continue;
    const std::string_view name = line.substr(0, name_end).substr(line.find('"') + 1);
    std::string_view value = line.substr(name_end + 2);
    if (value.ends_with(',')) value.remove_suffix(1);
    if (value == "{") {
      section = name;
    } else {
      sections[section].emplace(name, value);
    }
  }
  return sections;
}

OrderedJson whole_of(const Section& section) {
  OrderedJson whole = OrderedJson::object();
  for (const auto& [name, definition] : section) whole[std::string(name)] = read_ordered_json(definition);
  return whole;
}

}  // namespace

struct ServiceModel::Parser {
  Parser(ServiceModel& of, std::string whole) : model(of), text(std::move(whole)), sections(sections_of(text)) {}

  ServiceModel& model;
  const std::string text;
  std::map<std::string_view, Section> sections;
  std::string error;
  std::deque<Shape> shapes;
  // A shape's own traits, by its name; a use starts from them.
  std::unordered_map<std::string, Reference> own_traits;
  std::map<std::string, Operation, std::less<>> operations;
  std::map<std::string, Paginator, std::less<>> paginators;

  std::optional<OrderedJson> definition(std::string_view section, std::string_view name) {
    const Section& definitions = sections[section];
    auto found = definitions.find(name);
    if (found == definitions.end()) return std::nullopt;
    return read_ordered_json(found->second);
  }

  void fail(std::string message) {
    if (error.empty()) error = std::move(message);
  }

  void declare(const std::string& name, const OrderedJson& json) {
    std::optional<ShapeType> type = type_of(text_at(json, "type"));
    if (!type) return fail("shape " + name + " has the unknown type \"" + text_at(json, "type") + "\"");
    Shape& shape = shapes.emplace_back();
    shape.name = name;
    shape.type = *type;
    shape.document = flag_at(json, "document");
    shape.sensitive = flag_at(json, "sensitive");
    shape.is_exception = flag_at(json, "exception");
    if (auto details = json.find("error"); details != json.end() && details->is_object()) {
      shape.error_code = text_at(*details, "code");
      shape.is_exception = true;
    }
    Reference& traits = own_traits[name];
    traits.shape = &shape;
    apply_traits(json, traits);
    fill(shape, json);  // last, because a member may lead back to this shape
  }

  Reference traits_of(const std::string& name) {
    if (auto found = own_traits.find(name); found != own_traits.end()) return found->second;
    if (auto json = definition("shapes", name)) {
      declare(name, *json);
    } else {
      fail("there is no shape \"" + name + "\"");
    }
    return own_traits[name];
  }

  Reference use(const OrderedJson& json) {
    Reference reference = traits_of(text_at(json, "shape"));
    apply_traits(json, reference);
    return reference;
  }

  void fill(Shape& shape, const OrderedJson& json) {
    std::vector<std::string> required = texts_at(json, "required");
    if (auto members = json.find("members"); members != json.end()) {
      shape.members.reserve(members->size());
      for (const auto& [name, member] : members->items()) {
        bool is_required = std::find(required.begin(), required.end(), name) != required.end();
        auto parameter = member.find("contextParam");
        shape.members.push_back(Member{name, use(member), is_required,
                                       parameter == member.end() ? std::string() : text_at(*parameter, "name")});
      }
    }
    if (auto element = json.find("member"); element != json.end()) shape.element = use(*element);
    if (auto key = json.find("key"); key != json.end()) shape.key = use(*key);
    if (auto value = json.find("value"); value != json.end()) shape.value = use(*value);
    bool whole = shape.type == ShapeType::kList  ? shape.element.shape != nullptr
                 : shape.type == ShapeType::kMap ? shape.key.shape != nullptr && shape.value.shape != nullptr
                                                 : true;
    if (!whole) fail("shape " + shape.name + " does not define its member types");
  }

  void metadata(const OrderedJson& json) {
    static const std::unordered_map<std::string_view, Protocol> kProtocols = {{"ec2", Protocol::kEc2},
                                                                              {"query", Protocol::kQuery},
                                                                              {"rest-xml", Protocol::kRestXml},
                                                                              {"rest-json", Protocol::kRestJson},
                                                                              {"json", Protocol::kJson}};
    auto protocol = kProtocols.find(text_at(json, "protocol"));
    if (protocol == kProtocols.end())
      return fail("the protocol \"" + text_at(json, "protocol") + "\" is not supported");
    model.protocol = protocol->second;
    model.api_version = text_at(json, "apiVersion");
    model.endpoint_prefix = text_at(json, "endpointPrefix");
    model.signing_name = text_at(json, "signingName");
    if (model.signing_name.empty()) model.signing_name = model.endpoint_prefix;
    model.service_id = text_at(json, "serviceId");
    model.target_prefix = text_at(json, "targetPrefix");
    model.json_version = text_at(json, "jsonVersion");
    model.namespace_uri = text_at(json, "xmlNamespace");
    model.query_compatible = json.contains("awsQueryCompatible");
    model.is_s3 = model.service_id == "S3";
  }

  void operation(const std::string& name, const OrderedJson& json) {
    Operation& operation = operations[name];
    operation.name = name;
    operation.method = "POST";
    operation.request_uri = "/";
    if (auto http = json.find("http"); http != json.end()) {
      operation.method = http->value("method", "POST");
      operation.request_uri = http->value("requestUri", "/");
    }
    if (auto endpoint = json.find("endpoint"); endpoint != json.end()) {
      operation.endpoint_prefix = text_at(*endpoint, "hostPrefix");
    }
    if (auto input = json.find("input"); input != json.end()) operation.input = use(*input);
    if (auto output = json.find("output"); output != json.end()) {
      operation.output = use(*output);
      operation.result_wrapper = text_at(*output, "resultWrapper");
    }
    if (auto errors = json.find("errors"); errors != json.end()) {
      for (const OrderedJson& shape : *errors) operation.errors.push_back(use(shape).shape);
    }
    if (auto parameters = json.find("staticContextParams"); parameters != json.end()) {
      for (const auto& [parameter, setting] : parameters->items()) {
        if (flag_at(setting, "value")) operation.endpoint_flags.push_back(parameter);
      }
    }
    operation.checksum_required = flag_at(json, "httpChecksumRequired");
    if (auto checksum = json.find("httpChecksum"); checksum != json.end()) {
      operation.checksum_required = operation.checksum_required || flag_at(*checksum, "requestChecksumRequired");
      operation.checksum_algorithm_member = text_at(*checksum, "requestAlgorithmMember");
    }
    operation.unsigned_payload = flag_at(json, "unsignedPayload") || text_at(json, "authtype") == "v4-unsigned-body";
    operation.unsigned_request = text_at(json, "authtype") == "none";
  }

  void pages(const std::string& name, const OrderedJson& json) {
    Paginator& paginator = paginators[name];
    paginator.input_tokens = texts_at(json, "input_token");
    paginator.output_tokens = texts_at(json, "output_token");
    paginator.result_keys = texts_at(json, "result_key");
    paginator.more_results = text_at(json, "more_results");
  }
};

ServiceModel::ServiceModel(std::string text) : parser_(std::make_unique<Parser>(*this, std::move(text))) {
  parser_->metadata(whole_of(parser_->sections["metadata"]));
  if (auto rules = parser_->sections.find("endpointRules"); rules != parser_->sections.end()) {
    endpoint_rules = std::make_shared<const OrderedJson>(whole_of(rules->second));
  }
}

ServiceModel::~ServiceModel() = default;

const Member* Shape::member(std::string_view name) const {
  for (const Member& member : members) {
    if (member.name == name) return &member;
  }
  return nullptr;
}

const Operation* ServiceModel::operation(std::string_view name) const {
  if (!parser_->operations.contains(name)) {
    auto json = parser_->definition("operations", name);
    if (!json) return nullptr;
    parser_->operation(std::string(name), *json);
  }
  return &parser_->operations.find(name)->second;
}

const Paginator* ServiceModel::paginator(std::string_view operation) const {
  if (!parser_->paginators.contains(operation)) {
    auto json = parser_->definition("pagination", operation);
    if (!json) return nullptr;
    parser_->pages(std::string(operation), *json);
  }
  return &parser_->paginators.find(operation)->second;
}

std::vector<std::string_view> ServiceModel::operation_names() const {
  std::vector<std::string_view> names;
  for (const auto& [name, definition] : parser_->sections["operations"]) names.push_back(name);
  return names;
}

const std::string& ServiceModel::problem() const {
  return parser_->error;
}

const Shape* ServiceModel::error_shape(const Operation* operation, std::string_view code) const {
  auto fits = [&](const Shape& shape) {
    return shape.is_exception && (shape.error_code.empty() ? shape.name : shape.error_code) == code;
  };
  if (operation != nullptr) {
    for (const Shape* shape : operation->errors) {
      if (fits(*shape)) return shape;
    }
  }
  for (const auto& [name, definition] : parser_->sections["shapes"]) {
    if (name != code && definition.find(code) == std::string_view::npos) continue;
    const Shape* shape = parser_->traits_of(std::string(name)).shape;
    if (shape != nullptr && fits(*shape)) return shape;
  }
  return nullptr;
}

}  // namespace terrace::aws
