#include "records/apps/databases.h"

#include "records/storage/fields.h"

namespace terrace::inline records {

std::string DatabaseRecord::old_login() const {
  for (const auto& [version, login] : versions) {
    if (login != current.login) return login;
  }
  return {};
}

void describe(Fields& fields, DatabasePassword& password) {
  fields.always("serial", password.serial);
  fields.required("login", password.login);
  fields.required("fingerprint", password.fingerprint);
  fields.optional("requester", password.requester);
}

void describe(Fields& fields, DatabaseRecord& record) {
  fields.required("current", record.current);
  fields.always("stored", record.stored);
  fields.optional("next", record.next);
  fields.always("sent", record.sent);
  fields.always("versions", record.versions);
  fields.always("request", record.request);
  fields.always("failures", record.failures);
  fields.always("failed", record.failed);
  fields.always("error", record.error);
}

void describe(Fields& fields, DatabaseBook& book) {
  fields.required("databases", book);
}

void describe(Fields& fields, RotationRequest& request) {
  fields.required("id", request.id);
  fields.always("serial", request.serial);
  fields.optional("verified", request.verified);
  fields.optional("origin", request.origin);
}

void describe(Fields& fields, DatabaseRoots& roots) {
  fields.required("pem", roots.pem);
}

}  // namespace terrace::inline records
