#include "records/apps/image_digests.h"

#include "records/storage/fields.h"

namespace terrace::inline records {

void describe(Fields& fields, DigestRequest& request) {
  fields.required("images", request.images);
}

void describe(Fields& fields, DigestResponse& response) {
  fields.required("digests", response.digests);
}

}  // namespace terrace::inline records
