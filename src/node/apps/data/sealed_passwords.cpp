#include "node/apps/data/sealed_passwords.h"

#include <algorithm>

#include "base/try.h"
#include "node/runtime/certificates.h"
#include "pki/encryption.h"

namespace terrace::node {

Task<Result<bool>> seal_backup_password(aws::Client& client, Random& random, DurableStore& bucket, std::string cluster,
                                        std::string app, BackupKey key) {
  const Result<Authority> authority = co_await read_authority(client, cluster, false, client.loop().clock(), random);
  if (!authority.ok()) co_return Failure{authority.error()};
  const std::vector<pki::Certificate>& chain = authority->certificates;
  const auto root = std::ranges::find_if(chain, [&](const pki::Certificate& each) {
    return each.public_key != chain.front().public_key && pki::issued_by(chain.front(), each);
  });
  if (root == chain.end()) co_return false;
  const Result<std::string, std::string> sealed = pki::seal(key.password_of(app), *root);
  if (!sealed.ok()) co_return Failure{"sealing the password: " + sealed.error()};
  const auto record = sealed_password(app, key.id(), *root);
  CO_TRY(co_await record.write(bucket, *sealed));
  co_return true;
}

}  // namespace terrace::node
