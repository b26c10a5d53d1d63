// What the nodes of a cluster show each other: the CA in the parameter store, this node's key and certificate on its
// disk, certificates signed for others. The node's program and the operator's etcd commands include it.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "aws/client.h"
#include "base/file_system.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/network.h"
#include "base/random.h"
#include "pki/certificate.h"

namespace terrace::node {

// "/harbor/etcd/ca"
std::string ca_parameter(const std::string& cluster);

// The CA of the etcd cluster: whom to trust, and what to sign with.
struct Authority {
  std::vector<pki::Certificate> certificates;  // the signing one first
  pki::PrivateKey key;
  std::string bundle() const;  // the certificates as PEM
  // Drops the CA before this one, with what that certified.
  void end_change();
};

// What of a bundle a node trusts: the CA that signs and, while that changes, the one before. Not the root above it, by
// which every CA of before would stay good; but for a CA that may not certify its successor, which nodes could not
// believe otherwise.
std::string trusted_of(const std::vector<pki::Certificate>& bundle);

// A CA for `cluster` as the parameter holds it: certificates, then the key.
Result<std::string> make_authority(const std::string& cluster, const Clock& clock, Random& random);
Result<Authority> parse_authority(const std::string& pem);

// Whom a certificate stands for. Without addresses it is for clients only.
struct Holder {
  std::string instance;
  std::vector<std::string> addresses;
};
inline constexpr std::chrono::seconds kCertificateLife = std::chrono::hours(48);
// In the certificate of each member of etcd, and in no other: by it peers know each other.
inline constexpr const char* kMemberName = "member.etcd.terrace.internal";
// With less than this left, whoever should have signed another has not for half a day: the node is not well.
inline constexpr std::chrono::seconds kCertificateOverdue = kCertificateLife / 4;
Result<std::string> certify(const Authority& authority, const Holder& holder, const pki::PublicKey& key,
                            std::chrono::seconds life, const Clock& clock, Random& random);

// Reads the CA; where there is none and `make` is set, makes one on condition that there still is none. The CA before
// it ends when it was published for long enough: every node has a new certificate by then.
Task<Result<Authority>> read_authority(aws::Client& client, std::string cluster, bool make, const Clock& clock,
                                       Random& random);

// This node's own files: a key made once, a certificate that is made anew when half of its life is over.
class NodeCertificate {
 public:
  NodeCertificate(FileSystem& files, const Clock& clock, Random& random, std::string folder, Holder holder);

  TlsFiles paths() const;
  // Whether the files hold a certificate for the holder that is valid now.
  bool valid() const { return left() > std::chrono::seconds(0); }
  // Whether it is time for another: none is valid, more than half of its life is over, or `authority` (where there is
  // one) is not what signed it.
  bool due(const Authority* authority) const;
  // How long the certificate still holds; 0 where none is valid.
  std::chrono::seconds left() const;
  // Until it is time to look at a valid certificate again: for ten minutes, or until it is not valid any more because
  // the machine's clock was put right.
  Task<void> rest(Loop& loop) const;
  // Whether this node trusts one of the CA's certificates already, or nobody yet. What a CA signs that is foreign to
  // the running cluster nobody there believes, and etcd reads whom to trust only when it starts.
  bool trusts(const Authority& authority) const;
  // The key; made where there is none.
  Result<pki::PrivateKey> key();
  // Writes what was signed for the key, and the bundle of the CA that did.
  Status<> write(const std::string& certificate, const std::string& bundle);
  const Holder& holder() const { return holder_; }

 private:
  struct ParsedFiles {
    std::string certificate_text;
    std::string key_text;
    std::optional<pki::Certificate> certificate;
  };

  std::optional<pki::Certificate> current() const;
  std::optional<pki::Certificate> parse(const std::string& certificate_text, const std::string& key_text) const;
  std::string known_bundle() const;

  FileSystem& files_;
  const Clock& clock_;
  Random& random_;
  TlsFiles paths_;
  std::string folder_;
  std::string bundle_;  // the file of the CA's bundle, of which ca.pem is what is trusted
  Holder holder_;
  mutable ParsedFiles parsed_;  // each health check reads the files, and parsing them is slow
};

}  // namespace terrace::node
