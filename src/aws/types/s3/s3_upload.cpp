#include "aws/types/s3/s3_upload.h"

#include <algorithm>

#include "aws/provider/backend.h"

namespace terrace::aws::types {

namespace {

constexpr std::size_t kMaxParts = 10'000;  // AWS's limit per object
constexpr int kAtOnce = 4;

struct Upload {
  Context& context;
  Json target;  // members common to all requests
  Json::binary_t body;
  std::size_t part_size;
  Json parts;  // in the format of CompleteMultipartUpload
  std::size_t next = 0;
  std::optional<ApiError> error;
};

Task<void> send_parts(Upload& upload) {
  while (!upload.error && upload.next < upload.parts.size()) {
    const std::size_t index = upload.next++;
    const std::size_t from = index * upload.part_size, to = std::min(from + upload.part_size, upload.body.size());
    Json params = upload.target;
    params["PartNumber"] = index + 1;
    params["Body"] = bytes_value(std::string_view(reinterpret_cast<const char*>(upload.body.data()) + from, to - from));
    ApiResult sent = co_await upload.context.call("s3", "UploadPart", std::move(params));
    if (!sent) {
      upload.error = sent.error();
      co_return;
    }
    Json& part = upload.parts[index];
    part["PartNumber"] = index + 1;
    for (const auto& [member, value] : sent->items()) {
      if (member == "ETag" || member.starts_with("Checksum")) part[member] = value;
    }
  }
}

// Aborts the unfinished uploads of a killed run, whose parts AWS keeps billing.
Task<void> abort_unfinished(Context& c, const Json& location) {
  Json params = one_member("Bucket", location["Bucket"]);
  params["Prefix"] = location["Key"];
  ApiResult all = co_await c.call("s3", "ListMultipartUploads", std::move(params));
  if (!all) co_return;  // the permission may be missing, and the upload does not need it
  for (const Json& each : all->value("Uploads", Json::array())) {
    if (each.value("Key", Json()) != location["Key"]) continue;
    Json one = location;
    one["UploadId"] = each["UploadId"];
    (void)co_await c.call("s3", "AbortMultipartUpload", std::move(one));
  }
}

}  // namespace

Task<ApiResult> put_in_parts(Context& c, Json params) {
  Json location = one_member("Bucket", params["Bucket"]);
  location["Key"] = params["Key"];
  co_await abort_unfinished(c, location);
  Json::binary_t body = std::move(params["Body"].get_binary());
  params.erase("Body");
  const Json algorithm = params.value("ChecksumAlgorithm", Json());
  ApiResult begun =
      co_await call_while(c, "s3", "CreateMultipartUpload", std::move(params), "OperationAborted", kPropagation);
  if (!begun) co_return begun;
  location["UploadId"] = (*begun)["UploadId"];
  const std::size_t part_size = std::max(kPartSize, body.size() / kMaxParts + 1);
  const std::size_t count = (body.size() + part_size - 1) / part_size;
  Upload upload{c, location, std::move(body), part_size, Json::array(), 0, std::nullopt};
  if (!algorithm.is_null()) upload.target["ChecksumAlgorithm"] = algorithm;
  upload.parts.get_ref<Json::array_t&>().resize(count);
  TaskGroup group(c.backend.loop());
  for (int i = 0; i < kAtOnce; ++i) group.add(send_parts(upload));
  co_await group.join();
  if (upload.error) {
    (void)co_await c.call("s3", "AbortMultipartUpload", std::move(location));
    co_return Failure<ApiError>{*upload.error};
  }
  location["MultipartUpload"] = one_member("Parts", std::move(upload.parts));
  ApiResult done = co_await c.call("s3", "CompleteMultipartUpload", std::move(location));
  co_return done;
}

}  // namespace terrace::aws::types
