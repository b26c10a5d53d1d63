// The copy of certs/ in the config bucket, and how a machine's certs/ compares with it.
//
// Each version is one object with all files, encrypted with KMS. An index names the current version. It has no secret,
// so a plan can read it with the read-only policy. It is replaced by a conditional write, so one of two operators wins.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "aws/provider/backend.h"
#include "base/file_system.h"

namespace terrace::cluster {

inline constexpr const char* kCertificateBase = "certs/.stored.json";  // holds LocalCertificates::base

using CertificateFiles = std::map<std::string, std::string>;  // by file name: "site.pem"

struct LocalCertificates {
  CertificateFiles files;
  CertificateFiles base;  // the files' digests when this machine last stored or fetched them
};

struct StoredCertificates {
  CertificateFiles certificates;  // without the keys
  CertificateFiles digests;       // of all files
  std::string etag;
  std::string modified;
};

// How the local files compare with the stored ones. A file that is missing locally makes no difference.
enum class LocalCopy : uint8_t {
  kMissing,  // there is no local file
  kSame,
  kAhead,     // changed on this machine, or nothing is stored
  kBehind,    // changed by another operator
  kDiverged,  // changed by both
};
// "missing", "same", "ahead", "behind", "diverged".
const char* to_string(LocalCopy copy);
LocalCopy compare_certificates(const LocalCertificates& local, const std::optional<StoredCertificates>& stored);
inline bool is_outdated(LocalCopy copy) {
  return copy == LocalCopy::kBehind || copy == LocalCopy::kDiverged;
}
// Returns the cause and the command for a copy that is_outdated().
std::string outdated_text(LocalCopy copy);

// Reads certs/ of the cluster directory `root`.
Result<LocalCertificates, FileError> read_local_certificates(FileSystem& files, const std::string& root = {});
// Records in certs/ that the bucket has `stored`.
Status<FileError> write_certificate_base(FileSystem& files, const CertificateFiles& stored);

Task<Result<std::optional<StoredCertificates>, aws::ApiError>> read_stored_certificates(aws::Backend& backend,
                                                                                        std::string bucket);
// Returns whether the bucket has the version that the index names. Unlike a download, this needs no access to KMS.
Task<Result<bool, aws::ApiError>> has_stored_version(aws::Backend& backend, std::string bucket,
                                                     StoredCertificates stored);
// Returns the error for one that it lacks.
Error lost_version(const std::string& bucket, const StoredCertificates& stored);
// Returns whether `files` are all files of that version.
bool is_version(const CertificateFiles& files, const StoredCertificates& stored);
// Writes a version without changing the index.
Task<Status<aws::ApiError>> store_version(aws::Backend& backend, std::string bucket, CertificateFiles files);

// Returns all files of that version, with the keys.
Task<Result<CertificateFiles, aws::ApiError>> download_certificates(aws::Backend& backend, std::string bucket,
                                                                    StoredCertificates stored);
// Stores `files` as the version after `before`, whose other files are kept. Returns false if another operator has
// stored a version since.
Task<Result<bool, aws::ApiError>> store_certificates(aws::Backend& backend, std::string bucket, CertificateFiles files,
                                                     std::optional<StoredCertificates> before);
// Returns the keys of the index and of all versions.
Task<Result<std::vector<std::string>, aws::ApiError>> list_stored_certificates(aws::Backend& backend,
                                                                               std::string bucket);

}  // namespace terrace::cluster
