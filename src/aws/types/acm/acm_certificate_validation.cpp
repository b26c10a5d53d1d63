// aws_acm_certificate_validation: no object of AWS's, but the wait until a certificate is issued.
#include <set>

#include "aws/timestamp.h"
#include "aws/types/common.h"

namespace terrace::aws::types::aws_acm_certificate_validation {

namespace {

constexpr const char* kTable = R"(
  certificate_arn string r new
  id string oc api=-
  region string oc new api=-
  validation_record_fqdns set(string) o new api=-
  timeouts create=75m
)";

Task<bool> describe(Context& c, Json& certificate) {
  Json params = one_member("CertificateArn", c.state["certificate_arn"]);
  ApiResult answer = co_await c.backend.batches().share("acm", "DescribeCertificate", params, c.region);
  certificate = nullptr;
  if (!answer && is_code(answer.error(), {"ResourceNotFoundException"})) co_return true;
  if (!answer) co_return c.fail(answer.error(), "reading the certificate of");
  certificate = answer->value("Certificate", Json::object());
  co_return true;
}

std::string plain_name(std::string name) {
  if (name.ends_with('.')) name.pop_back();
  return name;
}

// What keeps these records from proving the certificate's domains; empty for nothing.
std::string problem_with(const Json& records, const Json& certificate) {
  std::set<std::string> given;
  for (const Json& record : records) given.insert(plain_name(record.get<std::string>()));
  std::string missing;
  for (const Json& option : certificate.value("DomainValidationOptions", Json::array())) {
    std::string method = text_at(option, "ValidationMethod");
    if (method != "DNS")
      return "DNS records can't be used, because the validation method is " + method +
             ": remove validation_record_fqdns";
    std::string record = plain_name(text_at(option.value("ResourceRecord", Json::object()), "Name"));
    if (!record.empty() && !given.contains(record))
      missing += (missing.empty() ? "" : ", ") + record + " for " + text_at(option, "DomainName");
  }
  return missing.empty() ? ""
                         : "validation_record_fqdns lacks " + missing +
                               "; create a record for each of the certificate's domain_validation_options";
}

// The domains whose proof ACM has not seen.
std::string unproven(const Json& certificate) {
  std::string names;
  for (const Json& option : certificate.value("DomainValidationOptions", Json::array())) {
    if (text_at(option, "ValidationStatus") == "SUCCESS") continue;
    names += (names.empty() ? "" : ", ") + text_at(option, "DomainName");
  }
  return names;
}

// The time of its issue, as "2030-01-02 03:04:05 +0000 UTC".
std::string issued_at(const Json& certificate) {
  std::optional<Duration> moment = parse_timestamp(text_at(certificate, "IssuedAt"));
  std::string text = rfc3339(moment.value_or(Duration{0}));
  text[text.find('T')] = ' ';
  text.pop_back();
  return text + " +0000 UTC";
}

Task<bool> create(Context& c) {
  for (Wait wait(c);;) {
    Json certificate;
    bool ok = co_await describe(c, certificate);
    if (!ok) co_return false;
    if (certificate.is_null()) co_return c.fail("waiting for", "there is no such certificate");
    std::string status = text_at(certificate, "Status"), type = text_at(certificate, "Type");
    if (type != "AMAZON_ISSUED")
      co_return c.fail("waiting for",
                       "a certificate of the type " + type + " needs no validation: remove this resource");
    const Json records = c.planned["validation_record_fqdns"];
    std::string problem = records.is_array() && !records.empty() ? problem_with(records, certificate) : "";
    if (!problem.empty()) co_return c.fail("waiting for", problem);
    if (status == "ISSUED") {
      c.state["id"] = issued_at(certificate);
      co_return true;
    }
    if (status != "PENDING_VALIDATION") {
      std::string why = text_at(certificate, status == "REVOKED" ? "RevocationReason" : "FailureReason");
      co_return c.fail(
          "waiting for",
          "ACM will not issue the certificate: its status is " + status + (why.empty() ? "" : ", " + why) +
              (why == "CAA_ERROR" ? ". A CAA record of the domain or of a parent must allow amazon.com" : "") +
              ". The next apply requests a new certificate");
    }
    if (wait.is_over("waiting for", "ACM has not validated " + unproven(certificate),
                     "it keeps trying for 72 hours, so run \"terrace up\" or the apply again"))
      co_return false;
    co_await wait.pause();
  }
}

Task<bool> read(Context& c) {
  Json certificate;
  bool ok = co_await describe(c, certificate);
  if (!ok) co_return false;
  if (certificate.is_null() || text_at(certificate, "Status") != "ISSUED") c.state = nullptr;
  co_return true;
}

Task<bool> remove(Context&) {
  co_return true;
}

// After an interrupted create there is nothing to find: waiting again is as good. An import takes an issued
// certificate.
Task<bool> recover(Context& c) {
  if (!c.token.empty() || text_at(c.planned, "certificate_arn").empty()) co_return true;
  c.state["certificate_arn"] = c.planned["certificate_arn"];
  Json certificate;
  const bool ok = co_await describe(c, certificate);
  if (ok && text_at(certificate, "Status") == "ISSUED") c.state["id"] = issued_at(certificate);
  co_return ok;
}

}  // namespace

ResourceType acm_certificate_validation() {
  ResourceType type(kNoData);
  type.name = "aws_acm_certificate_validation";
  type.table = kTable;
  type.service = "acm";
  type.title = "ACM Certificate Validation";
  type.create = create;
  type.read = read;
  type.remove = remove;
  type.recover = recover;
  type.reads = "acm:DescribeCertificate";
  return type;
}

}  // namespace terrace::aws::types::aws_acm_certificate_validation
