#include "aws/provider/forms.h"

#include <arpa/inet.h>

#include <array>
#include <charconv>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "aws/types/ec2/protocols.h"
#include "base/duration.h"
#include "base/json_fields.h"
#include "base/patterns.h"

namespace terrace::aws {

namespace {

using Address = std::array<unsigned char, sizeof(in6_addr)>;

bool is_address(const std::string& text, int family) {
  Address address{};
  return inet_pton(family, text.c_str(), address.data()) == 1;
}

// Accepts any spelling: 2001:DB8::/64 is 2001:db8::/64.
bool is_network(const std::string& text, int family) {
  const std::string network = network_of(text, family);
  if (network.empty()) return false;
  Address written{}, first{};
  inet_pton(family, text.substr(0, text.find('/')).c_str(), written.data());
  inet_pton(family, network.substr(0, network.find('/')).c_str(), first.data());
  return written == first;
}

bool is_network4(const std::string& text) {
  return is_network(text, AF_INET);
}

bool is_vpc_block(const std::string& text) {
  constexpr int kLargest = 16, kSmallest = 28;
  int length = 0;
  if (!is_network4(text)) return false;
  std::from_chars(text.data() + text.find('/') + 1, text.data() + text.size(), length);
  return length >= kLargest && length <= kSmallest;
}

bool is_acl_protocol(const std::string& text) {
  constexpr int kLast = 255;
  const std::string number = types::protocol_number(text);
  int value = 0;
  auto [end, error] = std::from_chars(number.data(), number.data() + number.size(), value);
  return error == std::errc() && end == number.data() + number.size() && value >= -1 && value <= kLast;
}

constexpr Form kForms[] = {
    // General AWS formats. An empty string means unset for an ARN, a number or a flag.
    {"account", "be an AWS account: 12 digits", R"(\d{12})"},
    {"arn", "be an ARN: arn:aws:SERVICE:REGION:ACCOUNT:RESOURCE, where the account has 12 digits",
     R"((?:arn:aws(?:-[a-z]+)*:[^:]*:(?:[a-z]{2}(?:-[a-z]+)+-\d{1,2})?:)"
     R"((?:aws|aws-managed|third-party|aws-marketplace|partner-managed|\d{12}|cw.{10})?:(?s:.+))?)"},
    {"base64", "be base64, as returned by filebase64() and base64encode()",
     R"((?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?)"},
    {"empty", "be empty", ""},
    {"flag", "be true or false", "|true|false"},
    {"integer", "be a whole number", R"([+-]?\d+|)"},
    {"number", "be a number", R"([+-]?(?:\d+\.?\d*|\.\d+)(?:[eE][+-]?\d+)?|)"},
    {"regex", "be a regular expression of RE2", nullptr,
     [](const std::string& text) { return RE2(text, RE2::Quiet).ok(); }},
    {"one_line", "have no line break", R"([^\r\n]*)"},
    {"no_final_period", "not end with a period", R"((?s:.*[^.])?)"},
    {"not_zero", "be 1 or more", R"(-?0*[1-9]\d*)"},
    // JSON
    {"json", "be JSON, as returned by jsonencode()", nullptr,
     [](const std::string& text) { return text.empty() || !checked_json(text).is_discarded(); }},
    {"object", "be a JSON object, as returned by jsonencode({...})", nullptr,
     [](const std::string& text) { return checked_json(text).is_object(); }},
    // Addresses
    {"address4", "be an IPv4 address such as 10.0.0.4", nullptr,
     [](const std::string& text) { return is_address(text, AF_INET); }},
    {"address6", "be an IPv6 address such as 2001:db8::4", nullptr,
     [](const std::string& text) { return is_address(text, AF_INET6); }},
    {"network4", "be an IPv4 CIDR block such as 10.0.0.0/16", nullptr, is_network4},
    {"network6", "be an IPv6 CIDR block such as 2001:db8::/64", nullptr,
     [](const std::string& text) { return is_network(text, AF_INET6); }},
    {"vpc_block", "be an IPv4 CIDR block from /16 to /28, such as 10.0.0.0/16", nullptr, is_vpc_block},
    {"acl_protocol", "be a protocol such as tcp, a number from 0 to 255, or -1 for all", nullptr, is_acl_protocol},
    {"acl_action", "be allow or deny", "(?i)allow|deny"},
    {"traffic_port", "be a port or \"traffic-port\"", "traffic-port|[1-9]\\d{0,4}"},
    {"url_path", "begin with /", "/.*|"},
    {"header_name", "be the name of an HTTP header, of at most 40 characters", R"([\w!#$%&'*+,.^`|~\-]{1,40})"},
    {"http_method", "be an HTTP method such as GET", R"([A-Za-z_\-]{1,40})"},
    {"http_status", "be a status such as 200, 404 or 503", R"([245]\d\d)"},
    {"https_url", "be an address such as https://example.com", R"(https://[^/?#]+[^?]*)"},
    {"elb_target", "look like HTTP:80/health or TCP:22", R"((?:HTTP|HTTPS):\d+/.*|(?:TCP|SSL):\d+)"},
    // Times
    {"duration", "be a duration such as 30m or 1h30m", nullptr,
     [](const std::string& text) { return parse_duration(text).ok(); }},
    {"iso_duration", "be a duration such as P90D",
     R"(P(?:\d+Y)?(?:\d+M)?(?:\d+W)?(?:\d+D)?(?:T(?:\d+H)?(?:\d+M)?(?:\d+S)?)?)"},
    {"rfc3339", "be a time such as 2030-01-31T12:00:00Z",
     R"(\d{4}-(?:0[1-9]|1[0-2])-(?:0[1-9]|[12]\d|3[01])T(?:[01]\d|2[0-3]):[0-5]\d:[0-5]\d(?:\.\d+)?(?:Z|[+-]\d\d:\d\d))"},
    {"utc", "be a time in UTC such as 2030-01-31T12:00:00Z",
     R"(\d{4}-(?:0[1-9]|1[0-2])-(?:0[1-9]|[12]\d|3[01])T(?:[01]\d|2[0-3]):[0-5]\d:[0-5]\dZ)"},
    {"daily_window", "be a time of the day such as 03:00-04:00",
     R"((?:[01]\d|2[0-3]):[0-5]\d-(?:[01]\d|2[0-3]):[0-5]\d)"},
    {"weekly_window", "be a time of the week such as sun:03:00-sun:04:00",
     R"((?i)(?:mon|tue|wed|thu|fri|sat|sun):(?:[01]\d|2[0-3]):[0-5]\d-(?:mon|tue|wed|thu|fri|sat|sun):(?:[01]\d|2[0-3]):[0-5]\d)"},
    // Names
    {"bus_arn", "be the name of an event bus, with only letters, digits and /.-_, or its ARN",
     R"(arn:aws(?:-[a-z]+)*:events:[a-z0-9\-]+:\d{12}:event-bus/[/.\-_A-Za-z0-9]+)"},
    {"bus_name", "have only letters, digits and /.-_", R"([/.\-_A-Za-z0-9]+)"},
    {"custom_profile", "begin with AWSRDSCustom", "AWSRDSCustom.*"},
    {"db_name", "have only lowercase letters, digits and single hyphens, and begin with a letter",
     "[a-z](?:-?[a-z0-9])*"},
    {"hook_name", "have only letters, digits and -_/", R"([A-Za-z0-9\-_/]+)"},
    {"iam_name", "have only letters, digits and +=,.@_-", R"([\w+=,.@\-]*)"},
    {"iam_path", "begin and end with /, and have only letters, digits and /,.+@=_-", R"(/(?:[0-9A-Za-z/,.+@=_\-]*/)?)"},
    {"kms_alias", "begin with alias/ and have only letters, digits and _/- after it", nullptr,
     [](const std::string& text) {
       return !text.starts_with("alias/aws/") && RE2::FullMatch(text, R"(alias/[\w/\-]+)");
     }},
    {"lb_name", "have only letters, digits and hyphens, and not begin or end with a hyphen",
     "[0-9A-Za-z](?:[0-9A-Za-z-]*[0-9A-Za-z])?"},
    {"lb_prefix", "have only letters, digits and hyphens, and not begin with a hyphen", "[0-9A-Za-z][0-9A-Za-z-]*"},
    {"log_group_name", "have only letters, digits and _-/.#", R"([.\-_/#A-Za-z0-9]+)"},
    {"parameter_group_name", "have only lowercase letters, digits, periods and single hyphens, and begin with a letter",
     "[a-z](?:-?[a-z0-9.])*"},
    {"queue_name", "have only letters, digits, hyphens and underscores", R"([\w\-]*)"},
    {"role_name", "be the role's name, not its ARN", nullptr,
     [](const std::string& text) { return !text.starts_with("arn:"); }},
    {"rule_description", "have only letters, digits, spaces and _.:/()#,@[]+=&;{}!$*-",
     R"([0-9A-Za-z_ .:/()#,@\[\]+=&;{}!$*\-]*)"},
    {"rule_name", "have only letters, digits and _.-", R"([0-9A-Za-z_.\-]+)"},
    {"secret_name", "have only letters, digits and /_+=.@-", R"([0-9A-Za-z/_+=.@\-]+)"},
    {"snapshot_name", "have only letters, digits and single hyphens, and begin with a letter",
     "[A-Za-z](?:-?[A-Za-z0-9])*"},
    {"subnet_group_name", "have only lowercase letters, digits, spaces and _.-", R"([ .0-9a-z\-_]+)"},
    {"tag_filter", "have only letters, digits and ._*-", R"([0-9A-Za-z._*\-]+)"},
    {"template_id", "begin with lt- and have only letters and digits after it", "lt-[0-9a-z]+"},
    {"template_name", "have only letters, digits and ().-/_", R"([0-9A-Za-z().\-/_]+)"},
    // Service-specific values
    {"alarm_action", "be an ARN", R"(arn:[\w\-]+:automate:[\w\-]+:ec2:(?:reboot|recover|stop|terminate))"},
    {"basic_statistic", "be SampleCount, Average, Sum, Minimum, Maximum or a percentile such as p95",
     "SampleCount|Average|Sum|Minimum|Maximum"},
    {"count_or_off", "be a whole number or \"off\"", R"(\d+|off)"},
    {"low_samples", "be evaluate or ignore", "(?i)evaluate|ignore"},
    {"missing_data", "be one of missing, ignore, breaching or notBreaching",
     "(?i)missing|ignore|breaching|notbreaching"},
    {"percentage_or_off", "be a whole number from 0 to 100 or \"off\"", R"(0*(?:100|\d{1,2})|off)"},
    {"statistic", "be a percentile such as p95 or another extended statistic of CloudWatch",
     R"((?i)(?:p|tm|tc|ts|wm)(?:100|\d{1,2}(?:\.\d{1,10})?)|iqm|(?:pr|tm|tc|ts|wm)\((?:\d+(?:\.\d+)?%?)?:(?:\d+(?:\.\d+)?%?)?\))"},
};

}  // namespace

const Form* form_named(std::string_view name) {
  for (const Form& form : kForms) {
    if (form.name == name) return &form;
  }
  return nullptr;
}

bool is_of(const Form& form, const std::string& text) {
  if (form.holds != nullptr) return form.holds(text);
  return RE2::FullMatch(text, *compiled_pattern(form.pattern));
}

std::string network_of(const std::string& text, int family) {
  constexpr int kByte = 8;
  const std::size_t slash = text.find('/');
  const int all = kByte * static_cast<int>(family == AF_INET ? sizeof(in_addr) : sizeof(in6_addr));
  Address address{};
  if (slash == std::string::npos || inet_pton(family, text.substr(0, slash).c_str(), address.data()) != 1) return {};
  int length = -1;
  auto [end, error] = std::from_chars(text.data() + slash + 1, text.data() + text.size(), length);
  if (error != std::errc() || end != text.data() + text.size() || length < 0 || length > all) return {};
  for (int bit = length; bit < all; ++bit)
    address[static_cast<std::size_t>(bit / kByte)] &= static_cast<unsigned char>(~(0x80 >> (bit % kByte)));
  std::array<char, INET6_ADDRSTRLEN> shown{};
  inet_ntop(family, address.data(), shown.data(), shown.size());
  return fmt::format("{}/{}", shown.data(), length);
}

}  // namespace terrace::aws
