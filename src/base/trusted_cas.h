// The CAs that sign servers' certificates. AWS's clients may have their own: aws/session.h.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "base/descriptor.h"
#include "base/file_system.h"

namespace terrace {

struct TrustedCas {
  std::string file;                    // PEM; empty for the system's file
  bool has_system_folder = true;       // libcurl also looks there
  std::shared_ptr<Descriptor> merged;  // keeps `file` in memory

  // Configures a handle of libcurl, for servers and for proxies.
  void apply_to(void* easy) const;
};

// As in Terraform, SSL_CERT_FILE replaces the system's file, and the folders in SSL_CERT_DIR its folder. CURL_CA_BUNDLE
// counts like SSL_CERT_FILE. `look_up` has the shape of getenv. Relative paths start from `directory`.
TrustedCas trusted_cas(FileSystem& files, const std::function<const char*(const char*)>& look_up,
                       const std::string& directory = {});

}  // namespace terrace
