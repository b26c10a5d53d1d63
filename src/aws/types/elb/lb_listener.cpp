// aws_lb_listener
#include "aws/provider/table.h"
#include "aws/types/elb/lb.h"
#include "aws/types/elb/lb_actions.h"

namespace terrace::aws::types::aws_lb_listener {

namespace {

constexpr const char* kTable = R"(
  group session {
    scope string oc
    session_cookie_name string oc
    session_timeout number oc
  }
  alpn_policy string o one_of=HTTP1Only|HTTP2Only|HTTP2Optional|HTTP2Preferred|None api=-
  arn string c api=ListenerArn
  certificate_arn string o api=- is=arn
  id string oc api=-
  load_balancer_arn string r new is=arn
  port number o range=1..65535
  protocol string oc upper one_of=HTTP|HTTPS|TCP|TLS|UDP|TCP_UDP|GENEVE|QUIC|TCP_QUIC
  region string oc new api=-
  routing_http_request_x_amzn_mtls_clientcert_header_name string oc api=-
  routing_http_request_x_amzn_mtls_clientcert_issuer_header_name string oc api=-
  routing_http_request_x_amzn_mtls_clientcert_leaf_header_name string oc api=-
  routing_http_request_x_amzn_mtls_clientcert_serial_number_header_name string oc api=-
  routing_http_request_x_amzn_mtls_clientcert_subject_header_name string oc api=-
  routing_http_request_x_amzn_mtls_clientcert_validity_header_name string oc api=-
  routing_http_request_x_amzn_tls_cipher_suite_header_name string oc api=-
  routing_http_request_x_amzn_tls_version_header_name string oc api=-
  routing_http_response_access_control_allow_credentials_header_value string oc api=-
  routing_http_response_access_control_allow_headers_header_value string oc api=-
  routing_http_response_access_control_allow_methods_header_value string oc api=-
  routing_http_response_access_control_allow_origin_header_value string oc api=-
  routing_http_response_access_control_expose_headers_header_value string oc api=-
  routing_http_response_access_control_max_age_header_value string oc api=-
  routing_http_response_content_security_policy_header_value string oc api=-
  routing_http_response_server_enabled bool oc api=-
  routing_http_response_strict_transport_security_header_value string oc api=-
  routing_http_response_x_content_type_options_header_value string oc api=-
  routing_http_response_x_frame_options_header_value string oc api=-
  ssl_policy string oc
  include tags
  tcp_idle_timeout_seconds number oc api=- range=60..6000
  block default_action list min=1 api=DefaultActions {
    include lb_action
  }
  block mutual_authentication list max=1 {
    advertise_trust_store_ca_names string oc one_of=on|off
    ignore_client_certificate_expiry bool o
    mode string r one_of=off|passthrough|verify
    trust_store_arn string o is=arn
  }
  timeouts create=5m update=5m
)";

constexpr Kind kListeners{"elbv2", "DescribeListeners", "", "ListenerArns", "Listeners", "ListenerArn", 20};

constexpr unsigned kHttp = 1, kHttps = 2, kStream = 4;  // by the protocol
constexpr unsigned kWeb = kHttp | kHttps;
constexpr KeyedAttribute kAttributes[] = {
    {"routing_http_request_x_amzn_mtls_clientcert_header_name",
     "routing.http.request.x_amzn_mtls_clientcert.header_name", kHttps},
    {"routing_http_request_x_amzn_mtls_clientcert_issuer_header_name",
     "routing.http.request.x_amzn_mtls_clientcert_issuer.header_name", kHttps},
    {"routing_http_request_x_amzn_mtls_clientcert_leaf_header_name",
     "routing.http.request.x_amzn_mtls_clientcert_leaf.header_name", kHttps},
    {"routing_http_request_x_amzn_mtls_clientcert_serial_number_header_name",
     "routing.http.request.x_amzn_mtls_clientcert_serial_number.header_name", kHttps},
    {"routing_http_request_x_amzn_mtls_clientcert_subject_header_name",
     "routing.http.request.x_amzn_mtls_clientcert_subject.header_name", kHttps},
    {"routing_http_request_x_amzn_mtls_clientcert_validity_header_name",
     "routing.http.request.x_amzn_mtls_clientcert_validity.header_name", kHttps},
    {"routing_http_request_x_amzn_tls_cipher_suite_header_name",
     "routing.http.request.x_amzn_tls_cipher_suite.header_name", kHttps},
    {"routing_http_request_x_amzn_tls_version_header_name", "routing.http.request.x_amzn_tls_version.header_name",
     kHttps},
    {"routing_http_response_access_control_allow_credentials_header_value",
     "routing.http.response.access_control_allow_credentials.header_value", kWeb},
    {"routing_http_response_access_control_allow_headers_header_value",
     "routing.http.response.access_control_allow_headers.header_value", kWeb},
    {"routing_http_response_access_control_allow_methods_header_value",
     "routing.http.response.access_control_allow_methods.header_value", kWeb},
    {"routing_http_response_access_control_allow_origin_header_value",
     "routing.http.response.access_control_allow_origin.header_value", kWeb},
    {"routing_http_response_access_control_expose_headers_header_value",
     "routing.http.response.access_control_expose_headers.header_value", kWeb},
    {"routing_http_response_access_control_max_age_header_value",
     "routing.http.response.access_control_max_age.header_value", kWeb},
    {"routing_http_response_content_security_policy_header_value",
     "routing.http.response.content_security_policy.header_value", kWeb},
    {"routing_http_response_server_enabled", "routing.http.response.server.enabled", kWeb},
    {"routing_http_response_strict_transport_security_header_value",
     "routing.http.response.strict_transport_security.header_value", kWeb},
    {"routing_http_response_x_content_type_options_header_value",
     "routing.http.response.x_content_type_options.header_value", kWeb},
    {"routing_http_response_x_frame_options_header_value", "routing.http.response.x_frame_options.header_value", kWeb},
    {"tcp_idle_timeout_seconds", "tcp.idle_timeout.seconds", kStream}};

// A certificate that was just made is not known to the load balancers yet.
constexpr const char* kNotYet = "CertificateNotFound|UnsupportedCertificate";

bool is_application(const Json& attributes) {
  return text_at(attributes, "load_balancer_arn").find("loadbalancer/app/") != std::string::npos;
}

// The protocol as written, or what it is where nothing is; gateway load balancers have no other than GENEVE.
std::string protocol_of(const Json& attributes) {
  std::string protocol = text_at(attributes, "protocol");
  if (!protocol.empty()) return protocol;
  if (!is_application(attributes)) return {};
  return text_at(attributes, "certificate_arn").empty() ? "HTTP" : "HTTPS";
}
unsigned kind_of(const Json& attributes) {
  std::string protocol = protocol_of(attributes);
  return protocol == "HTTP"                      ? kHttp
         : protocol == "HTTPS"                   ? kHttps
         : protocol.empty() || protocol == "TCP" ? kStream
                                                 : 0;
}

Json listener_params(Context& c, const char* operation) {
  Json said = effective_actions(c, "default_action");
  Json params = to_api(c.rows, said, input_shape(c, "elbv2", operation));
  std::string protocol = protocol_of(c.planned);
  if (!protocol.empty()) params["Protocol"] = protocol;
  if (!text_at(c.planned, "certificate_arn").empty())
    params["Certificates"] = Json::array({one_member("CertificateArn", c.planned["certificate_arn"])});
  if (!text_at(c.planned, "alpn_policy").empty())
    params["AlpnPolicy"] = Json::array({text_at(c.planned, "alpn_policy")});
  return params;
}

Task<bool> put_attributes(Context& c) {
  const unsigned kind = kind_of(c.planned);
  Json list = keyed_changes(c, kAttributes, kind);
  // Listeners tell who serves unless they are told not to.
  const char* server = "routing_http_response_server_enabled";
  if (c.prior.is_null() && (kind & kWeb) != 0 && c.planned[server] == Json(false))
    list.push_back(keyed_value("routing.http.response.server.enabled", false));
  bool ok = co_await put_keyed(c, "ModifyListenerAttributes", "ListenerArn", std::move(list));
  co_return ok;
}

Task<bool> create(Context& c) {
  Json params = listener_params(c, "CreateListener");
  bool ok = co_await create_tagged(c, "CreateListener", kListeners, std::move(params), kNotYet);
  if (ok) ok = co_await put_attributes(c);
  co_return ok;
}

Task<bool> read(Context& c) {
  Json before = c.state;
  Result<Json, ApiError> found = co_await c.describe(kListeners, c.text("id"));
  if (!found) co_return c.fail(found.error(), "reading");
  const Json& listener = *found;
  if (listener.is_null()) {
    c.state = nullptr;
    co_return true;
  }
  c.state = from_api(c.rows, listener, c.state);
  c.state["id"] = listener["ListenerArn"];
  take_actions(c, "default_action", listener.value("DefaultActions", Json::array()), before);
  if (c.state["protocol"].is_null()) c.state["protocol"] = "";
  bool encrypted = text_at(c.state, "protocol") == "HTTPS" || text_at(c.state, "protocol") == "TLS";
  if (!encrypted || c.state["ssl_policy"].is_null()) c.state["ssl_policy"] = text_at(before, "ssl_policy");
  const Json certificates = listener.value("Certificates", Json::array());
  take_text(c, "certificate_arn", certificates.empty() ? "" : text_at(certificates[0], "CertificateArn"));
  const Json alpn = listener.value("AlpnPolicy", Json::array());
  take_text(c, "alpn_policy", alpn.empty() ? "" : alpn[0].get<std::string>());
  // A listener of TLS has none, and the operation refuses it.
  if (text_at(c.state, "protocol") != "TLS") {
    Json params = one_member("ListenerArn", c.state["id"]);
    ApiResult attributes = co_await c.backend.batches().share("elbv2", "DescribeListenerAttributes", params, c.region);
    // Some partitions have no such operation.
    if (!attributes && !is_code(attributes.error(), {"InvalidAction"}))
      co_return c.fail(attributes.error(), "reading attributes of");
    if (attributes)
      take_keyed(c, kAttributes, kind_of(c.state), keyed_values(attributes->value("Attributes", Json::array())));
  }
  bool ok = co_await read_lb_tags(c);
  co_return ok;
}

Task<bool> update(Context& c) {
  bool own = false;
  for (const char* name :
       {"alpn_policy", "certificate_arn", "default_action", "mutual_authentication", "port", "protocol", "ssl_policy"})
    own = own || c.changed(name);
  if (own) {
    Json params = listener_params(c, "ModifyListener");
    params["ListenerArn"] = c.state["id"];
    if (c.changed("mutual_authentication") && c.planned["mutual_authentication"].empty())
      params["MutualAuthentication"] = one_member("Mode", "off");
    if (c.changed("alpn_policy") && text_at(c.planned, "alpn_policy").empty())
      params["AlpnPolicy"] = Json::array({"None"});
    ApiResult done = co_await call_while(c, "elbv2", "ModifyListener", std::move(params), kNotYet);
    if (!done) co_return c.fail(done.error(), "updating");
  }
  bool ok = co_await put_attributes(c);
  if (ok) ok = co_await update_lb_tags(c);
  co_return ok;
}

Task<bool> remove(Context& c) {
  Json params = one_member("ListenerArn", c.state["id"]);
  ApiResult done = co_await c.call("elbv2", "DeleteListener", std::move(params));
  if (!done && !is_code(done.error(), {"ListenerNotFound"})) co_return c.fail(done.error(), "deleting");
  co_return true;
}

// A balancer has one listener a port; it does not tell when it was made, so its tags must agree.
Task<bool> recover(Context& c) {
  if (text_at(c.planned, "load_balancer_arn").empty()) co_return true;
  Json params = one_member("LoadBalancerArn", c.planned["load_balancer_arn"]);
  ApiResult all = co_await c.backend.batches().share_all("elbv2", "DescribeListeners", params, c.region);
  if (!all && is_code(all.error(), {"LoadBalancerNotFound"})) co_return true;
  if (!all) co_return c.fail(all.error(), "looking for");
  for (const Json& listener : all->value("Listeners", Json::array())) {
    if (listener.value("Port", Json()) != c.planned["port"]) continue;
    Result<bool, ApiError> ours = co_await has_lb_tags(c, text_at(listener, "ListenerArn"));
    if (!ours) co_return c.fail(ours.error(), "looking for");
    if (*ours) c.state["id"] = listener["ListenerArn"];
  }
  co_return true;
}

void plan(const Json& config, const Json& prior, Json& planned, std::vector<std::string>& unknown,
          std::vector<std::string>&) {
  // Attributes of listeners of another protocol say nothing here.
  for (const KeyedAttribute& each : kAttributes) {
    if (!text_at(planned, "protocol").empty() && (each.kinds & kind_of(planned)) == 0 &&
        !config[each.attribute].is_null())
      planned[each.attribute] = prior.is_object() ? prior[each.attribute] : Json(nullptr);
  }
  if (prior.is_object() && prior["protocol"] != planned["protocol"] && config["ssl_policy"].is_null())
    unknown.push_back("ssl_policy");
}

}  // namespace

ResourceType lb_listener() {
  ResourceType type(kNoData);
  type.name = "aws_lb_listener";
  type.table = kTable;
  type.service = "elbv2";
  type.title = "ELBv2 Listener";
  type.tags = TagStyle::kOther;
  type.create = create;
  type.read = read;
  type.update = update;
  type.remove = remove;
  type.recover = recover;
  type.plan = plan;
  type.checks = {action_checks("default_action")};
  type.reads = "elbv2:DescribeListenerAttributes elbv2:DescribeListeners elbv2:DescribeTags";
  type.changes =
      "elbv2:AddTags elbv2:CreateListener elbv2:DeleteListener elbv2:ModifyListener "
      "elbv2:ModifyListenerAttributes elbv2:RemoveTags";
  return type;
}

}  // namespace terrace::aws::types::aws_lb_listener
