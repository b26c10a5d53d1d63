#include "cluster/names/dns.h"

#include <arpa/inet.h>
#include <arpa/nameser.h>
#include <netdb.h>
#include <resolv.h>

#include <array>
#include <cstdlib>

#include "base/text.h"
#include "cluster/emulation.h"

namespace terrace::cluster {

namespace {

// `server` is "ADDRESS" or "ADDRESS:PORT".
bool use_dns_server(struct __res_state& resolver, const std::string& server) {
  const std::size_t colon = server.find(':');
  const long port = colon == std::string::npos ? NS_DEFAULTPORT : std::strtol(server.c_str() + colon + 1, nullptr, 10);
  sockaddr_in& address = resolver.nsaddr_list[0];
  address.sin_family = AF_INET;
  address.sin_port = htons(static_cast<uint16_t>(port));
  resolver.nscount = 1;
  return port > 0 && port <= UINT16_MAX && inet_pton(AF_INET, server.substr(0, colon).c_str(), &address.sin_addr) == 1;
}

DnsValues ask_dns(const std::string& server, const std::string& name, DnsType type) {
  struct __res_state resolver {};
  if (res_ninit(&resolver) != 0) return Failure{std::string("this machine has no resolver")};
  resolver.retry = 1;
  const bool has_server = server.empty() || use_dns_server(resolver, server);
  std::string response(NS_MAXMSG, '\0');
  const int size = !has_server ? -1
                               : res_nquery(&resolver, name.c_str(), ns_c_in, static_cast<int>(type),
                                            reinterpret_cast<unsigned char*>(response.data()), NS_MAXMSG);
  const int error = resolver.res_h_errno;
  res_nclose(&resolver);
  if (!has_server) return Failure{std::string("TERRACE_DNS_SERVER is not an IPv4 address with an optional port")};
  if (size < 0 && (error == HOST_NOT_FOUND || error == NO_DATA)) return std::set<std::string>();
  if (size < 0) return Failure{std::string("the lookup failed or timed out")};
  response.resize(static_cast<size_t>(size));
  return values_in_response(response, type);
}

// Returns an empty string if the record is malformed.
std::string value_of_record(const ns_msg& message, const ns_rr& record, DnsType type) {
  const std::string data(reinterpret_cast<const char*>(ns_rr_rdata(record)), ns_rr_rdlen(record));
  std::array<char, NS_MAXDNAME> text{};
  if (type == DnsType::kCaa) {  // flags, the length of the tag, the tag, the value
    const std::size_t length = data.size() < 2 ? 0 : static_cast<unsigned char>(data[1]);
    if (length == 0 || data.size() < 2 + length) return {};
    return ascii_lower(data.substr(2, length) + " " + data.substr(2 + length));
  }
  const bool is_valid =
      type == DnsType::kA
          ? data.size() == NS_INADDRSZ && inet_ntop(AF_INET, data.data(), text.data(), text.size()) != nullptr
          : dn_expand(ns_msg_base(message), ns_msg_end(message), ns_rr_rdata(record), text.data(), text.size()) > 0;
  return is_valid ? plain_name(text.data()) : "";
}

}  // namespace

std::string plain_name(std::string_view name) {
  std::string plain = ascii_lower(name.ends_with('.') ? name.substr(0, name.size() - 1) : name);
  return plain.starts_with("\\052") ? plain.replace(0, 4, "*") : plain;
}

DnsValues values_in_response(const std::string& response, DnsType type) {
  ns_msg message{};
  const Failure malformed{std::string("the response is malformed")};
  if (ns_initparse(reinterpret_cast<const unsigned char*>(response.data()), static_cast<int>(response.size()),
                   &message) != 0)
    return malformed;
  std::set<std::string> values;
  for (int i = 0; i < ns_msg_count(message, ns_s_an); ++i) {
    ns_rr record{};
    if (ns_parserr(&message, ns_s_an, i, &record) != 0) return malformed;
    if (record.type != static_cast<uint16_t>(type)) continue;
    if (values.insert(value_of_record(message, record, type)).first->empty()) return malformed;
  }
  return values;
}

Resolver resolver_for(aws::Backend& backend) {
  const aws::Environment environment = aws::process_environment();
  const std::string* server = aws::environment_value(environment, "TERRACE_DNS_SERVER");
  if (server == nullptr && is_emulated(backend)) return nullptr;
  return [server = server == nullptr ? "" : *server](const std::string& name, DnsType type) {
    return ask_dns(server, name, type);
  };
}

}  // namespace terrace::cluster
