// The operations on the cluster's ssh key. It lies in three places: keys/ of the cluster directory (0600), EC2's key
// pairs (the public half), and the config bucket (encrypted by KMS), from where another operator's machine gets it.
#pragma once

#include <optional>
#include <string>
#include "cluster/cluster_directory.h"
#include "cluster/consent.h"
#include "cluster/secrets/stored_key.h"

namespace terrace::cluster {

// Where the key is.
struct KeyPlaces {
  std::optional<std::string> local;   // the private key's text
  std::optional<std::string> stored;  // the same in the config bucket
  std::optional<KeyPair> pair;

  // Returns the public half of the local key, if that is one.
  std::optional<std::string> half() const;
  bool pair_is_other() const { return pair && half() && !is_same_key(pair->public_key, *half()); }
  bool stored_is_other() const { return stored && local && *stored != *local; }
  bool is_everywhere() const { return local && stored && pair && !pair_is_other() && !stored_is_other(); }
};

Result<KeyPlaces> find_ssh_key(Directory& directory);
// Leaves every step alone that is done already, so that an interrupted run goes on.
Result<KeyPlaces> create_ssh_key(Directory& directory);
// The two halves of that for `terrace up`, which stores the key itself. The first only writes to keys/.
Status<> write_ssh_key(Directory& directory);
Status<> import_ssh_key(Directory& directory);
// Undoes write_ssh_key(), unless AWS may have the key: another run may have used it meanwhile.
void discard_ssh_key(Directory& directory);
Status<> delete_ssh_key(Directory& directory, Consent consent);
Status<> add_ssh_key_to_agent(Directory& directory);
Status<> fetch_ssh_key(Directory& directory);

}  // namespace terrace::cluster
