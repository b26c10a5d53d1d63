// What the provider's plans know about certificates.
#pragma once

#include "base/json_fields.h"

namespace terrace::aws::types {

// Returns whether ACM will never issue or renew this aws_acm_certificate, so that only a new one helps.
inline bool is_abandoned_certificate(const nlohmann::json& certificate) {
  const std::string status = text_at(certificate, "status");
  return text_at(certificate, "type") == "AMAZON_ISSUED" &&
         (status == "FAILED" || status == "REVOKED" || status == "EXPIRED");
}

}  // namespace terrace::aws::types
