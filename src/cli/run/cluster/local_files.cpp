#include "cli/run/cluster/local_files.h"

#include <algorithm>

#include <fmt/format.h>

#include "aws/objects.h"
#include "cli/run/cluster/nodes.h"
#include "cli/run/own_process.h"
#include "cli/run/signals.h"
#include "cluster/directory/ignored_files.h"
#include "cluster/parameters.h"
#include "cluster/secrets/site_certificate.h"
#include "cluster/secrets/stored_key.h"
#include "cluster/state_values.h"
#include "pki/openssh.h"

namespace terrace::cli {

namespace {

// Each function returns false after printing an error, or after Ctrl-C.
class LocalFileSharing {
 public:
  LocalFileSharing(Context& context, ClusterAccess& access, bool json)
      : context_(context), access_(access), json_(json) {}

  bool record_ignored() {
    const bool has_shared_states = std::ranges::any_of(access_.stacks().stacks(), [](const auto& stack) {
      const std::optional<config::Backend>& backend = stack.second.configuration->root->backend;
      return backend && backend->type != "local";
    });
    const Status<FileError> written = cluster::record_ignored_files(
        context_.files,
        cluster::find_ignored_files(context_.files, access_.aws_access().processes, working_directory()),
        has_shared_states);
    return written || context_.refuse("Cannot record the files that git ignores", written.error().message);
  }

  bool store_secrets() {
    const Result<std::string, FileError> key = context_.files.read(key_path(access_.values().name));
    const Result<cluster::LocalCertificates, FileError> local = cluster::read_local_certificates(context_.files);
    if (!local) return context_.refuse("Cannot read a certificate", local.error().message);
    if ((!key && local->files.empty()) || !access_.stacks().stacks().contains("s3")) return true;
    // The state that `access_` has may be from before the apply.
    const std::optional<state::State> buckets = access_.root_state("s3").read();
    if (!buckets || !access_.connect()) return false;
    bucket_ = access_.bucket("config");
    const std::vector<std::string> ids = cluster::ids_of(*buckets);
    if (std::ranges::find(ids, bucket_) == ids.end()) return true;
    return (!key || store_key(*key)) && (local->files.empty() || store_certificates(*local));
  }

 private:
  // Runs a request. Returns nullopt if it fails.
  template <typename T>
  std::optional<Result<T, aws::ApiError>> request(const char* action, Task<Result<T, aws::ApiError>> task) {
    std::optional<Result<T, aws::ApiError>> result = run_until_signal(context_, std::move(task));
    if (!result || result->ok()) return result;
    access_.fail(action, result->error());
    return std::nullopt;
  }

  // Returns true: the apply has succeeded, and the stored files are in order.
  bool warn(std::string summary, std::string detail) const {
    Diagnostics diagnostics;
    diagnostics.warning(std::move(summary), std::move(detail));
    if (!json_) context_.show(diagnostics);
    return true;
  }

  void say_stored(const char* what, const char* command) const {
    if (!json_)
      context_.print(fmt::format("Stored {} in s3://{} (encrypted with KMS). Other operators run \"terrace {}\".\n",
                                 what, bucket_, command));
  }

  bool store_key(const std::string& key) {
    constexpr const char* kAction = "Storing the SSH key";
    const std::string& name = access_.values().name;
    const auto stored = request(kAction, aws::read_object(access_.aws(), bucket_, cluster::stored_key_name(name)));
    if (!stored) return false;
    if (const std::optional<aws::StoredObject>& object = **stored)
      return object->body == key ||
             warn("The SSH key of this machine is not the cluster's",
                  fmt::format(
                      "The config bucket has a different key from {}. To download it, run \"terrace keys fetch\".",
                      key_path(name)));
    const auto pair = request(kAction, cluster::read_key_pair(access_.aws(), name));
    if (!pair) return false;
    const std::optional<std::string> half = pki::openssh_public_half(key);
    if (!half || !**pair || !cluster::is_same_key(*half, (**pair)->public_key))
      return warn(
          "The SSH key was not stored",
          fmt::format("{} does not match an EC2 key pair named {}. To compare them, run \"terrace keys exists\".",
                      key_path(name), name));
    const Status<aws::ApiError> written = context_.loop.run(cluster::store_key(access_.aws(), bucket_, name, key));
    if (!written) return access_.refuse(kAction, written.error());
    say_stored("the SSH key", "keys fetch");
    return true;
  }

  // Returns why the local certificates must not become the cluster's, or an empty string.
  std::string objection(const std::optional<std::string>& published) const {
    cluster::Certificates certificates(context_.files, context_.clock, context_.random,
                                       cluster::certificate_owner(access_.values()));
    if (const Status<std::string> read = certificates.read(); !read) return read.error();
    for (const cluster::CertificateReport& report : certificates.reports()) {
      if (report.state == cluster::CertificateState::kForeign && !report.certificate)
        return fmt::format("{} {}.", report.file, report.why);
    }
    if (!certificates.report(cluster::kEtcdCa).certificate) return {};
    switch (cluster::compare_bundle(certificates, published)) {
      case cluster::Published::kSame:
      case cluster::Published::kOlder:
        return {};
      case cluster::Published::kNothing:
      case cluster::Published::kNodes:
        return "The etcd CA in certs/ is not published for this cluster. To publish it, run \"terrace certs create\".";
      default:
        return "The cluster uses a different or newer etcd CA than the one in certs/. The operator who created it must "
               "run \"terrace up s3\", which stores it. Then run \"terrace certs fetch\".";
    }
  }

  // Stores the current version again if it has been deleted.
  bool restore_version(const cluster::LocalCertificates& local, const cluster::StoredCertificates& stored) {
    constexpr const char* kAction = "Storing the certificates";
    const auto exists = request(kAction, cluster::has_stored_version(access_.aws(), bucket_, stored));
    if (!exists || **exists) return exists.has_value();
    const Error lost = cluster::lost_version(bucket_, stored);
    if (!cluster::is_version(local.files, stored)) return warn(lost.message, lost.detail);
    const Status<aws::ApiError> written =
        context_.loop.run(cluster::store_version(access_.aws(), bucket_, local.files));
    if (!written) return access_.refuse(kAction, written.error());
    say_stored("the certificates again", "certs fetch");
    return true;
  }

  bool store_certificates(const cluster::LocalCertificates& local) {
    constexpr const char* kAction = "Storing the certificates";
    const auto stored = request(kAction, cluster::read_stored_certificates(access_.aws(), bucket_));
    if (!stored) return false;
    if (**stored && !restore_version(local, ***stored)) return false;
    const cluster::LocalCopy copy = cluster::compare_certificates(local, **stored);
    if (copy == cluster::LocalCopy::kBehind) return true;
    if (copy == cluster::LocalCopy::kDiverged)
      return warn("The certificates were not stored", cluster::outdated_text(copy));
    if (copy == cluster::LocalCopy::kAhead) {
      const auto published =
          request(kAction, cluster::read_parameter(access_.aws(), cluster::etcd_ca_parameter(access_.values().name)));
      if (!published) return false;
      if (std::string why = objection(**published); !why.empty())
        return warn("The certificates were not stored", std::move(why));
      const auto won = request(kAction, cluster::store_certificates(access_.aws(), bucket_, local.files, **stored));
      if (!won) return false;
      if (!**won)
        return warn("The certificates were not stored", cluster::outdated_text(cluster::LocalCopy::kDiverged));
      say_stored("the certificates", "certs fetch");
    }
    const Status<FileError> recorded = cluster::write_certificate_base(context_.files, local.files);
    return recorded || context_.refuse("Cannot write to certs/", recorded.error().message);
  }

  Context& context_;
  ClusterAccess& access_;
  bool json_;
  std::string bucket_;
};

// Returns nullopt if there are none, or they can't be read.
std::optional<cluster::StoredCertificates> stored_certificates_of(Context& context, ClusterAccess& access) {
  auto stored = run_until_signal(context, cluster::read_stored_certificates(access.aws(), access.bucket("config")));
  return stored && stored->ok() ? std::move(**stored) : std::nullopt;
}

bool has_all_stored_certificates(Context& context, ClusterAccess& access) {
  const std::optional<cluster::StoredCertificates> stored = stored_certificates_of(context, access);
  const Result<cluster::LocalCertificates, FileError> local = cluster::read_local_certificates(context.files);
  return stored && local && !cluster::is_outdated(cluster::compare_certificates(*local, stored)) &&
         std::ranges::all_of(stored->digests, [&](const auto& file) { return local->files.contains(file.first); });
}

// Fails if the index can't be read, or if the index or its version has been deleted. `stored` takes what was read.
Status<> check_stored_certificates(ClusterAccess& access, std::optional<cluster::StoredCertificates>* stored) {
  const std::string action = "Reading the stored certificates";
  const std::string bucket = access.bucket("config");
  const cluster::Cluster& opened = access.cluster();
  *stored = TRY(opened.call(action, cluster::read_stored_certificates(access.aws(), bucket)));
  if (*stored) {
    if (TRY(opened.call(action, cluster::has_stored_version(access.aws(), bucket, **stored)))) return {};
    return Failure{cluster::lost_version(bucket, **stored)};
  }
  if (TRY(opened.call(action, cluster::list_stored_certificates(access.aws(), bucket))).empty()) return {};
  return fail_with(Error::kDamaged, "The index of the stored certificates is gone",
                   fmt::format("s3://{}/terrace/certs/ has versions, but no index.json. On a machine that has certs/, "
                               "run \"terrace up s3\".",
                               bucket));
}

}  // namespace

bool share_local_files(Context& context, ClusterAccess& access, bool json) {
  LocalFileSharing sharing(context, access, json);
  return sharing.record_ignored() && sharing.store_secrets();
}

bool has_site_certificate(Context& context, ClusterAccess& access) {
  if (context.files.exists("certs/site.pem")) return true;
  if (!access.stacks().stacks().contains("elb-dockerhub")) return false;
  if (access.was_created("elb-dockerhub"))
    return cluster::applied_site_certificate(access.state("elb-dockerhub")).has_value();
  if (!access.was_created("s3") || !access.connect()) return false;
  const std::optional<cluster::StoredCertificates> stored = stored_certificates_of(context, access);
  return stored && stored->certificates.contains("site.pem");
}

bool add_certificate_facts(Context& context, ClusterAccess& access, cluster::HealthFacts& facts) {
  cluster::Certificates certificates(context.files, context.clock, context.random,
                                     cluster::certificate_owner(access.values()));
  const Result<cluster::LocalCertificates, FileError> local = cluster::read_local_certificates(context.files);
  const Status<std::string> read = certificates.read();
  if (!local || !read) return context.refuse("Cannot read a certificate", local ? read.error() : local.error().message);
  std::optional<cluster::StoredCertificates> stored;
  if (const Status<> checked = access.was_created("s3") ? check_stored_certificates(access, &stored) : Status<>();
      !checked.ok())
    facts.unreadable.push_back(
        {cluster::Unreadable::Part::kCertificates, checked.error().detail, checked.error().code == Error::kDenied});
  if (stored && cluster::compare_certificates(*local, stored) != cluster::LocalCopy::kAhead)
    certificates.read_without_keys(stored->certificates);
  facts.certificates = certificates.reports();
  return true;
}

std::set<std::string> stored_copies(Context& context, ClusterAccess& access, const cluster::Destructions& plans) {
  std::set<std::string> copies;
  const std::string bucket = access.bucket("config");
  if (!cluster::destroys_bucket(plans, bucket)) return copies;
  const std::string& name = access.values().name;
  if (const Result<std::string, FileError> key = context.files.read(key_path(name))) {
    const auto object = context.loop.run(aws::read_object(access.aws(), bucket, cluster::stored_key_name(name)));
    if (object && *object && (*object)->body == *key) copies.insert(bucket + "/" + cluster::stored_key_name(name));
  }
  if (!has_all_stored_certificates(context, access)) return copies;
  if (const auto keys = context.loop.run(cluster::list_stored_certificates(access.aws(), bucket))) {
    for (const std::string& key : *keys) copies.insert(join_path(bucket, key));
  }
  return copies;
}

bool remove_stored_copies(Context& context, ClusterAccess& access, const std::set<std::string>& copies) {
  for (const std::string& copy : copies) {
    const std::size_t slash = copy.find('/');
    const auto removed =
        context.loop.run(aws::remove_object(access.aws(), copy.substr(0, slash), copy.substr(slash + 1)));
    if (!removed) return access.refuse("Deleting s3://" + copy, removed.error());
  }
  return true;
}

}  // namespace terrace::cli
