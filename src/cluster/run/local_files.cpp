#include "cluster/run/local_files.h"

#include <algorithm>

#include <fmt/format.h>

#include "aws/objects.h"
#include "base/own_process.h"
#include "cluster/directory/ignored_files.h"
#include "cluster/parameters.h"
#include "cluster/secrets/site_certificate.h"
#include "cluster/secrets/stored_key.h"
#include "cluster/state_values.h"
#include "pki/openssh.h"

namespace terrace::cluster {

namespace {

class LocalFileSharing {
 public:
  LocalFileSharing(Directory& directory, FileSystem& disk) : directory_(directory), disk_(disk) {}

  Status<> record_ignored() {
    const bool has_shared_states = std::ranges::any_of(directory_.stacks().stacks(), [](const auto& stack) {
      const std::optional<config::Backend>& backend = stack.second.configuration->root->backend;
      return backend && backend->type != "local";
    });
    return on_disk("Cannot record the files that git ignores",
                   record_ignored_files(disk_, find_ignored_files(disk_, directory_.processes, working_directory()),
                                        has_shared_states));
  }

  Status<> store_secrets() {
    const Result<std::string, FileError> key = disk_.read(key_path(directory_.values().name));
    const LocalCertificates local = TRY(on_disk("Cannot read a certificate", read_local_certificates(disk_)));
    if ((!key && local.files.empty()) || !directory_.has_stack("s3")) return {};
    // The state that the directory has may be from before the apply.
    const std::optional<state::State> buckets = directory_.root_state("s3").read();
    TRY(shown_unless(buckets.has_value()));
    TRY(directory_.connect());
    bucket_ = directory_.bucket("config");
    if (std::ranges::count(ids_of(*buckets), bucket_) == 0) return {};
    if (key) TRY(share_key(*key));
    return local.files.empty() ? Status<>() : share_certificates(local);
  }

 private:
  // The apply has succeeded, and the stored files are in order.
  Status<> warn(std::string summary, std::string detail) const {
    directory_.reporter.warn(std::move(summary), std::move(detail));
    return {};
  }

  void say_stored(const char* what, const char* command) const {
    directory_.reporter.say(fmt::format(
        "Stored {} in s3://{} (encrypted with KMS). Other operators run \"terrace {}\".", what, bucket_, command));
  }

  Status<> share_key(const std::string& key) {
    constexpr const char* kAction = "Storing the SSH key";
    const std::string& name = directory_.values().name;
    const auto stored =
        TRY(directory_.query(kAction, aws::read_object(directory_.aws(), bucket_, stored_key_name(name))));
    if (stored && stored->body == key) return {};
    if (stored)
      return warn(
          "The SSH key of this machine is not the cluster's",
          fmt::format("The config bucket has a different key from {}. To download it, run \"terrace keys fetch\".",
                      key_path(name)));
    const std::optional<KeyPair> pair = TRY(directory_.query(kAction, read_key_pair(directory_.aws(), name)));
    const std::optional<std::string> half = pki::openssh_public_half(key);
    if (!half || !pair || !is_same_key(*half, pair->public_key))
      return warn(
          "The SSH key was not stored",
          fmt::format("{} does not match an EC2 key pair named {}. To compare them, run \"terrace keys exists\".",
                      key_path(name), name));
    TRY(directory_.cluster().call(kAction, store_key(directory_.aws(), bucket_, name, key)));
    say_stored("the SSH key", "keys fetch");
    return {};
  }

  // Returns why the local certificates must not become the cluster's, or an empty string.
  std::string objection(const std::optional<std::string>& published) const {
    Certificates certificates(disk_, directory_.loop.clock(), directory_.random,
                              certificate_owner(directory_.values()));
    if (const Status<std::string> read = certificates.read(); !read) return read.error();
    for (const CertificateReport& report : certificates.reports()) {
      if (report.state == CertificateState::kForeign && !report.certificate)
        return fmt::format("{} {}.", report.file, report.why);
    }
    if (!certificates.report(kEtcdCa).certificate) return {};
    switch (compare_bundle(certificates, published)) {
      case Published::kSame:
      case Published::kOlder:
        return {};
      case Published::kNothing:
      case Published::kNodes:
        return "The etcd CA in certs/ is not published for this cluster. To publish it, run \"terrace certs create\".";
      default:
        return "The cluster uses a different or newer etcd CA than the one in certs/. The operator who created it must "
               "run \"terrace up s3\", which stores it. Then run \"terrace certs fetch\".";
    }
  }

  // Stores the current version again if it has been deleted.
  Status<> restore_version(const LocalCertificates& local, const StoredCertificates& stored) {
    if (TRY(directory_.query(kStoringCertificates, has_stored_version(directory_.aws(), bucket_, stored)))) return {};
    const Error lost = lost_version(bucket_, stored);
    if (!is_version(local.files, stored)) return warn(lost.message, lost.detail);
    TRY(directory_.cluster().call(kStoringCertificates, store_version(directory_.aws(), bucket_, local.files)));
    say_stored("the certificates again", "certs fetch");
    return {};
  }

  Status<> share_certificates(const LocalCertificates& local) {
    constexpr const char* kNotStored = "The certificates were not stored";
    aws::Backend& backend = directory_.aws();
    const auto stored = TRY(directory_.query(kStoringCertificates, read_stored_certificates(backend, bucket_)));
    if (stored) TRY(restore_version(local, *stored));
    const LocalCopy copy = compare_certificates(local, stored);
    if (copy == LocalCopy::kBehind) return {};
    if (copy == LocalCopy::kDiverged) return warn(kNotStored, outdated_text(copy));
    if (copy == LocalCopy::kAhead) {
      const auto published = TRY(
          directory_.query(kStoringCertificates, read_parameter(backend, etcd_ca_parameter(directory_.values().name))));
      if (std::string why = objection(published); !why.empty()) return warn(kNotStored, std::move(why));
      if (!TRY(directory_.query(kStoringCertificates, store_certificates(backend, bucket_, local.files, stored))))
        return warn(kNotStored, outdated_text(LocalCopy::kDiverged));
      say_stored("the certificates", "certs fetch");
    }
    return on_disk("Cannot write to certs/", write_certificate_base(disk_, local.files));
  }

  static constexpr const char* kStoringCertificates = "Storing the certificates";
  Directory& directory_;
  FileSystem& disk_;
  std::string bucket_;
};

// Returns nullopt if there are none, or they can't be read.
std::optional<StoredCertificates> stored_certificates_of(Directory& directory) {
  auto stored = directory.until_signal(read_stored_certificates(directory.aws(), directory.bucket("config")));
  return stored && stored->ok() ? std::move(**stored) : std::nullopt;
}

bool has_all_stored_certificates(Directory& directory) {
  const std::optional<StoredCertificates> stored = stored_certificates_of(directory);
  const Result<LocalCertificates, FileError> local = read_local_certificates(directory.files);
  return stored && local && !is_outdated(compare_certificates(*local, stored)) &&
         std::ranges::all_of(stored->digests, [&](const auto& file) { return local->files.contains(file.first); });
}

// Fails if the index can't be read, or if the index or its version has been deleted. `stored` takes what was read.
Status<> check_stored_certificates(Directory& directory, std::optional<StoredCertificates>* stored) {
  const std::string action = "Reading the stored certificates";
  const std::string bucket = directory.bucket("config");
  const Cluster& opened = directory.cluster();
  *stored = TRY(opened.call(action, read_stored_certificates(directory.aws(), bucket)));
  if (*stored) {
    if (TRY(opened.call(action, has_stored_version(directory.aws(), bucket, **stored)))) return {};
    return Failure{lost_version(bucket, **stored)};
  }
  if (TRY(opened.call(action, list_stored_certificates(directory.aws(), bucket))).empty()) return {};
  return fail_with(Error::kDamaged, "The index of the stored certificates is gone",
                   fmt::format("s3://{}/terrace/certs/ has versions, but no index.json. On a machine that has certs/, "
                               "run \"terrace up s3\".",
                               bucket));
}

}  // namespace

Status<> share_local_files(Directory& directory, FileSystem& disk) {
  LocalFileSharing sharing(directory, disk);
  TRY(sharing.record_ignored());
  return sharing.store_secrets();
}

bool has_site_certificate(Directory& directory) {
  if (directory.files.exists("certs/site.pem")) return true;
  if (!directory.has_stack("elb-dockerhub")) return false;
  if (directory.was_created("elb-dockerhub"))
    return applied_site_certificate(directory.state("elb-dockerhub")).has_value();
  if (!directory.was_created("s3") || !directory.connect()) return false;
  const std::optional<StoredCertificates> stored = stored_certificates_of(directory);
  return stored && stored->certificates.contains("site.pem");
}

Status<> add_certificate_facts(Directory& directory, HealthFacts& facts) {
  Certificates certificates(directory.files, directory.loop.clock(), directory.random,
                            certificate_owner(directory.values()));
  const LocalCertificates local = TRY(on_disk("Cannot read a certificate", read_local_certificates(directory.files)));
  if (const Status<std::string> read = certificates.read(); !read)
    return refuse("Cannot read a certificate", read.error());
  std::optional<StoredCertificates> stored;
  if (const Status<> checked = directory.was_created("s3") ? check_stored_certificates(directory, &stored) : Status<>();
      !checked.ok())
    facts.unreadable.push_back(
        {Unreadable::Part::kCertificates, checked.error().detail, checked.error().code == Error::kDenied});
  if (stored && compare_certificates(local, stored) != LocalCopy::kAhead)
    certificates.read_without_keys(stored->certificates);
  facts.certificates = certificates.reports();
  const auto may_exist = [&](const char* stack) { return directory.was_created(stack) || !directory.can_read(stack); };
  facts.has_wide_deploy_roles = directory.values().flag("wide_deploy_roles");
  facts.uses_site_certificate = may_exist("elb-ci") || may_exist("elb-dockerhub");
  return {};
}

std::set<std::string> stored_copies(Directory& directory, const Plans& plans) {
  std::set<std::string> copies;
  const std::string bucket = directory.bucket("config");
  if (!destroys_bucket(plans, bucket)) return copies;
  const std::string& name = directory.values().name;
  if (const Result<std::string, FileError> key = directory.files.read(key_path(name))) {
    const auto object = directory.loop.run(aws::read_object(directory.aws(), bucket, stored_key_name(name)));
    if (object && *object && (*object)->body == *key) copies.insert(bucket + "/" + stored_key_name(name));
  }
  if (!has_all_stored_certificates(directory)) return copies;
  if (const auto keys = directory.loop.run(list_stored_certificates(directory.aws(), bucket))) {
    for (const std::string& key : *keys) copies.insert(join_path(bucket, key));
  }
  return copies;
}

Status<> remove_stored_copies(Directory& directory, const std::set<std::string>& copies) {
  for (const std::string& copy : copies) {
    const std::size_t slash = copy.find('/');
    TRY(directory.cluster().call("Deleting s3://" + copy,
                                 aws::remove_object(directory.aws(), copy.substr(0, slash), copy.substr(slash + 1))));
  }
  return {};
}

}  // namespace terrace::cluster
