#include "cluster/secrets/stored_certificates.h"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "aws/objects.h"
#include "base/encoding.h"
#include "base/json_fields.h"
#include "cluster/secrets/certificates.h"

namespace terrace::cluster {

namespace {

// The index sorts before the versions, so it is deleted first.
constexpr const char* kCertificatePrefix = "terrace/certs/";
constexpr const char* kCertificateIndex = "terrace/certs/index.json";
constexpr std::string_view kKeySuffix = "-key.pem";

CertificateFiles digests_of(const CertificateFiles& files) {
  CertificateFiles digests;
  for (const auto& [name, text] : files) digests[name] = hex_encode(sha256(text));
  return digests;
}

std::string version_key(const CertificateFiles& digests) {
  return fmt::format("{}version-{}.json", kCertificatePrefix, hex_encode(sha256(json_text(digests))).substr(0, 16));
}

// Takes known file names only, so that a stored object can't name a path.
CertificateFiles files_in(const nlohmann::json& object) {
  CertificateFiles files;
  for (const std::string& name : certificate_file_names()) {
    std::string text = text_at(object, name.c_str());
    if (!text.empty()) files[name] = std::move(text);
  }
  return files;
}

// Leaves out everything but certificates: some CAs deliver the key in the same file.
CertificateFiles public_part(const CertificateFiles& files) {
  CertificateFiles certificates;
  for (const auto& [name, text] : files) {
    const auto chain = pki::read_certificates(text);
    if (!chain || name.ends_with(kKeySuffix)) continue;
    for (const pki::Certificate& each : *chain) certificates[name] += each.pem;
  }
  return certificates;
}

Failure<aws::ApiError> damaged_object(const std::string& bucket, const std::string& key) {
  aws::ApiError error;
  error.code = "InvalidObject";
  error.message = fmt::format("s3://{}/{} is missing or damaged. Restore its previous version", bucket, key);
  error.service = "s3";
  error.service_id = "S3";
  error.operation = "GetObject";
  return {std::move(error)};
}

// Returns the certificate in the file `name`, or the one that belongs to the key in it.
std::optional<pki::Certificate> certificate_for(const CertificateFiles& files, std::string name) {
  if (name.ends_with(kKeySuffix)) name = name.substr(0, name.size() - kKeySuffix.size()) + ".pem";
  const auto found = files.find(name);
  if (found == files.end()) return std::nullopt;
  Result<pki::Certificate, std::string> certificate = pki::read_certificate(found->second);
  return certificate ? std::optional(std::move(*certificate)) : std::nullopt;
}

// Compares by age. That works only for certificates that terrace issued under one root.
LocalCopy compare_ages(const LocalCertificates& local, const StoredCertificates& stored, const std::string& name) {
  const auto ours = certificate_for(local.files, name), theirs = certificate_for(stored.certificates, name);
  const auto our_root = certificate_for(local.files, "rootCA.pem");
  const auto their_root = certificate_for(stored.certificates, "rootCA.pem");
  if (!ours || !theirs || !our_root || !their_root || !(our_root->public_key == their_root->public_key) ||
      !is_issued_by_terrace(*ours) || !is_issued_by_terrace(*theirs) ||
      ours->validity.not_before == theirs->validity.not_before)
    return LocalCopy::kDiverged;
  return ours->validity.not_before < theirs->validity.not_before ? LocalCopy::kBehind : LocalCopy::kAhead;
}

LocalCopy compare_file(const LocalCertificates& local, const StoredCertificates& stored, const std::string& name,
                       const std::string& digest) {
  const auto theirs = stored.digests.find(name);
  if (theirs == stored.digests.end()) return LocalCopy::kAhead;
  if (theirs->second == digest) return LocalCopy::kSame;
  const LocalCopy by_age = compare_ages(local, stored, name);
  const auto base = local.base.find(name);
  if (base == local.base.end()) return by_age;
  if (base->second == digest) return LocalCopy::kBehind;
  if (base->second != theirs->second) return LocalCopy::kDiverged;
  // A file from an old backup is no change.
  return by_age == LocalCopy::kBehind ? LocalCopy::kBehind : LocalCopy::kAhead;
}

}  // namespace

const char* to_string(LocalCopy copy) {
  switch (copy) {
    case LocalCopy::kMissing:
      return "missing";
    case LocalCopy::kSame:
      return "same";
    case LocalCopy::kAhead:
      return "ahead";
    case LocalCopy::kBehind:
      return "behind";
    case LocalCopy::kDiverged:
      return "diverged";
  }
  return "";
}

LocalCopy compare_certificates(const LocalCertificates& local, const std::optional<StoredCertificates>& stored) {
  if (local.files.empty()) return LocalCopy::kMissing;
  if (!stored) return LocalCopy::kAhead;
  LocalCopy all = LocalCopy::kSame;
  for (const auto& [name, digest] : digests_of(local.files)) {
    const LocalCopy one = compare_file(local, *stored, name, digest);
    if (one != LocalCopy::kSame) all = all == LocalCopy::kSame || all == one ? one : LocalCopy::kDiverged;
  }
  return all;
}

std::string outdated_text(LocalCopy copy) {
  if (copy == LocalCopy::kBehind)
    return "The config bucket has newer certificates than certs/. To download them, run \"terrace certs fetch\".";
  return "The certificates in certs/ and those in the config bucket have both changed. To download the stored ones, "
         "run \"terrace certs fetch\", which keeps a copy of yours.";
}

Result<LocalCertificates, FileError> read_local_certificates(FileSystem& files, const std::string& root) {
  LocalCertificates local;
  for (const std::string& name : certificate_file_names()) {
    Result<std::string, FileError> text = files.read(join_path(join_path(root, kCertificateFolder), name));
    if (!text && !text.error().not_found()) return Failure<FileError>{text.error()};
    if (text && !text->empty()) local.files[name] = std::move(*text);
  }
  if (const Result<std::string, FileError> base = files.read(join_path(root, kCertificateBase)))
    local.base = files_in(checked_json(*base));
  return local;
}

Status<FileError> write_certificate_base(FileSystem& files, const CertificateFiles& stored) {
  const std::string text = json_text(digests_of(stored), 2) + "\n";
  if (const Result<std::string, FileError> known = files.read(kCertificateBase); known && *known == text) return {};
  const Status<FileError> made = make_certificate_folder(files);
  return made ? files.write_atomic(kCertificateBase, text, 0600) : made;
}

Task<Result<std::optional<StoredCertificates>, aws::ApiError>> read_stored_certificates(aws::Backend& backend,
                                                                                        std::string bucket) {
  // A plan asks before the bucket exists, and any account can create a bucket of that name.
  nlohmann::json more;
  more["ExpectedBucketOwner"] = backend.account_id;
  auto reading = aws::read_object(backend, bucket, kCertificateIndex, std::move(more));
  const auto object = co_await reading;
  if (!object) co_return Failure<aws::ApiError>{object.error()};
  std::optional<StoredCertificates> stored;
  if (!object->has_value()) co_return stored;
  const nlohmann::json index = checked_json((*object)->body);
  stored.emplace();
  stored->certificates = files_in(object_at(index, "certificates"));
  stored->digests = files_in(object_at(index, "sha256"));
  stored->etag = (*object)->etag;
  stored->modified = (*object)->modified;
  if (stored->digests.empty()) co_return damaged_object(bucket, kCertificateIndex);
  co_return stored;
}

Task<Result<bool, aws::ApiError>> has_stored_version(aws::Backend& backend, std::string bucket,
                                                     StoredCertificates stored) {
  auto listing = aws::list_objects(backend, std::move(bucket), version_key(stored.digests));
  const auto keys = co_await listing;
  if (!keys) co_return Failure<aws::ApiError>{keys.error()};
  co_return !keys->empty();
}

Error lost_version(const std::string& bucket, const StoredCertificates& stored) {
  return {Error::kDamaged, "The stored keys of the certificates are gone",
          fmt::format("s3://{}/{} has been deleted, so no other operator can fetch them. On a machine that has all of "
                      "certs/, run \"terrace up s3\".",
                      bucket, version_key(stored.digests))};
}

bool is_version(const CertificateFiles& files, const StoredCertificates& stored) {
  return digests_of(files) == stored.digests;
}

Task<Status<aws::ApiError>> store_version(aws::Backend& backend, std::string bucket, CertificateFiles files) {
  nlohmann::json version;
  for (const auto& [name, text] : files) version[name] = base64_encode(text);
  auto writing =
      aws::write_secret_object(backend, bucket, version_key(digests_of(files)), json_text(version), "application/json");
  const auto written = co_await writing;
  if (!written) co_return Failure<aws::ApiError>{written.error()};
  co_return Status<aws::ApiError>();
}

Task<Result<CertificateFiles, aws::ApiError>> download_certificates(aws::Backend& backend, std::string bucket,
                                                                    StoredCertificates stored) {
  const std::string key = version_key(stored.digests);
  auto reading = aws::read_object(backend, bucket, key);
  const auto object = co_await reading;
  if (!object) co_return Failure<aws::ApiError>{object.error()};
  CertificateFiles files;
  if (object->has_value()) files = files_in(checked_json((*object)->body));
  for (auto& [name, text] : files) text = base64_decode(text).value_or("");
  if (digests_of(files) != stored.digests) co_return damaged_object(bucket, key);
  co_return files;
}

Task<Result<bool, aws::ApiError>> store_certificates(aws::Backend& backend, std::string bucket, CertificateFiles files,
                                                     std::optional<StoredCertificates> before) {
  nlohmann::json condition = aws::if_absent();
  if (before) {
    auto downloading = download_certificates(backend, bucket, *before);
    const auto kept = co_await downloading;
    if (!kept) co_return Failure<aws::ApiError>{kept.error()};
    files.insert(kept->begin(), kept->end());
    condition.clear();
    condition["IfMatch"] = before->etag;
  }
  const CertificateFiles digests = digests_of(files);
  const Status<aws::ApiError> version_written = co_await store_version(backend, bucket, files);
  if (!version_written) co_return Failure<aws::ApiError>{version_written.error()};

  nlohmann::json index;
  index["certificates"] = public_part(files);
  index["sha256"] = digests;
  condition["ContentType"] = "application/json";
  auto writing_index = aws::write_object(backend, bucket, kCertificateIndex, json_text(index, 2), std::move(condition));
  const auto index_written = co_await writing_index;
  if (!index_written) co_return Failure<aws::ApiError>{index_written.error()};
  if (index_written->has_value()) co_return true;
  // The condition also fails if the request was retried, or another operator stored the same files.
  auto reading = read_stored_certificates(backend, bucket);
  const auto now = co_await reading;
  if (!now) co_return Failure<aws::ApiError>{now.error()};
  co_return now->has_value() && (*now)->digests == digests;
}

Task<Result<std::vector<std::string>, aws::ApiError>> list_stored_certificates(aws::Backend& backend,
                                                                               std::string bucket) {
  return aws::list_objects(backend, std::move(bucket), kCertificatePrefix);
}

}  // namespace terrace::cluster
