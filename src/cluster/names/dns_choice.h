// Chooses where the records of a new cluster's domain go, from the account's zones and the public DNS.
#pragma once

#include <string>

#include "cluster/host.h"
#include "cluster/names/domains.h"

namespace terrace::cluster {

struct DnsChoice {
  PublicDomain domain;
  bool is_guess = false;  // no zone of the account serves the domain
};

// Never chooses a way that hides or replaces a record.
Result<DnsChoice> choose_dns(const Host& host, aws::Backend& backend, const std::string& domain);

// Returns sentences about what the cluster and its operator each do for the domain.
std::string dns_text(const PublicDomain& domain);

}  // namespace terrace::cluster
