#include "cluster/run/stack_files.h"

#include <algorithm>
#include <cerrno>
#include <set>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "aws/objects.h"
#include "aws/provider/advice.h"
#include "aws/types/iam/key_digest.h"
#include "base/forwarding_file_system.h"
#include "base/json_fields.h"
#include "base/text.h"
#include "cluster/directory/agent_archives.h"
#include "cluster/directory/ignored_files.h"
#include "cluster/secrets/site_certificate.h"
#include "cluster/secrets/stored_key.h"
#include "cluster/state_values.h"
#include "cluster/values.h"

namespace terrace::cluster {

namespace {

// Returns the attributes of an object that one of the platform's modules created, or null.
nlohmann::json module_object(const state::State& state, const std::string& type, const std::string& name) {
  for (auto& [address, attributes] : objects_of_type(state, type)) {
    if (address.starts_with("module.") && address.ends_with("." + name)) return std::move(attributes);
  }
  return nullptr;
}

Values values_of_stack(const std::map<std::string, plan::Variable>& variables) {
  Values values;
  for (const auto& [name, variable] : variables) values.all.emplace(name, variable.value.without_marks_deep());
  values.name = values.text("cluster_name");
  values.region = values.text("region");
  values.profile = values.text("profile");
  values.allowed_account_ids = values.texts("allowed_account_ids");
  return values;
}

}  // namespace

// What the stacks of a run read only once.
struct StackFiles::Shared {
  explicit Shared(const Host& its_host) : host(its_host), has_stored(host.loop) {}

  Host host;
  std::optional<IgnoredFiles> ignored;
  std::optional<Result<LocalCertificates, FileError>> local;
  bool reads_stored = false;
  Event has_stored;
  std::optional<Result<std::optional<StoredCertificates>, aws::ApiError>> stored;
};

// What is read from disk() goes into saved plans.
class StackFiles::View final : public ForwardingFileSystem {
 public:
  View(Shared& shared, FileSystem& disk, const std::string& directory)
      : ForwardingFileSystem(disk),
        shared_(shared),
        root_(directory_of(directory_of(directory))),
        stack_("stacks" + directory.substr(directory.rfind('/'))) {}

  Task<Diagnostics> prepare(const config::Configuration& configuration, Values values, const state::State& state) {
    replaced_.clear();
    findings_ = Diagnostics();
    folders_.clear();
    for (const auto& [key, module] : configuration.modules)
      folders_.insert(clean_path(join_path(stack_, module->directory)));
    has_shared_states_ = configuration.root->backend && configuration.root->backend->type != "local";
    values_ = std::move(values);
    ignition_ = text_at(module_object(state, "aws_s3_object", "node_config"), "content");
    const bool has_nodes = folders_.contains("modules/node-group");
    const bool has_balancer = folders_.contains("modules/load-balancer");
    if (values_.name.empty() || values_.region.empty() || (!has_nodes && !has_balancer)) co_return Diagnostics();
    auto opening = shared_.host.pool.open(values_.provider_config());
    const Checked<std::shared_ptr<aws::Backend>> opened = co_await opening;
    if (!opened.diagnostics.has_errors()) aws_ = opened.value;  // otherwise the stack's provider reports it
    if (has_balancer) co_await choose_certificate(state);
    if (has_nodes && aws_) {
      co_await choose_public_key(state);
      co_await choose_agent(state);
    }
    co_return Diagnostics();
  }

  Diagnostics check() {
    if (!shared_.ignored) shared_.ignored = find_ignored_files(shared_.host.files, shared_.host.processes, root_);
    IgnoredFiles own = *shared_.ignored;
    for (std::set<std::string>* paths : {&own.present, &own.missing})
      std::erase_if(*paths, [this](const std::string& path) { return !reads(path); });
    if (has_shared_states_ && !own.has_record && !ignition_.empty())
      own.missing = missing_node_files(shared_.host.files, root_, split(stack_, '/')[1], ignition_);
    Diagnostics diagnostics = check_ignored_files(own, has_shared_states_);
    diagnostics.append(findings_);
    return diagnostics;
  }

  Result<std::string, FileError> read(const std::string& path) override {
    const std::string* content = replacement(path);
    if (content == nullptr) return disk().read(path);
    if (content->empty()) return Failure<FileError>{{ENOENT, "open " + path + ": No such file or directory"}};
    return *content;
  }
  Result<FileInfo, FileError> info(const std::string& path) override {
    if (replacement(path) == nullptr) return disk().info(path);
    const Result<std::string, FileError> content = read(path);
    if (!content) return Failure<FileError>{content.error()};
    return FileInfo{false, content->size(), 0600};
  }

 private:
  // The functions of the language use absolute paths.
  const std::string* replacement(const std::string& path) const {
    const auto found = replaced_.empty() ? replaced_.end() : replaced_.find(clean_path(path));
    return found == replaced_.end() ? nullptr : &found->second;
  }
  void replace(const std::string& path, std::string content) { replaced_[join_path(root_, path)] = std::move(content); }

  // Returns whether this stack's plan reads the file. A folder of nodes/ that has a stack's name belongs to that stack.
  bool reads(const std::string& path) const {
    if (!path.starts_with("nodes/")) return folders_.contains(directory_of(path));
    const std::string owner = "stacks/" + split(path, '/')[1];
    return folders_.contains("modules/node-config") && (owner == stack_ || !disk().exists(join_path(root_, owner)));
  }

  std::string config_bucket() const { return values_.bucket(aws_->account_id, "config"); }

  Task<void> read_stored() {
    if (std::exchange(shared_.reads_stored, true)) {
      Event& has_stored = shared_.has_stored;
      co_await has_stored;
      co_return;
    }
    auto reading = read_stored_certificates(*aws_, config_bucket());
    shared_.stored = co_await reading;
    shared_.has_stored.set();
  }

  // Returns the stored certificate, or the local one if it was changed on this machine.
  Task<SiteCertificate> current_certificate(LocalCertificates local, StoredCertificates stored,
                                            std::optional<SiteCertificate> applied) {
    const LocalCopy copy = compare_certificates(local, stored);
    if (is_outdated(copy))
      findings_.warning("The plan does not use the certificates of this machine", outdated_text(copy));
    SiteCertificate ours = site_certificate(local.files);
    const SiteCertificate theirs = site_certificate(stored.certificates);
    if (ours.root.empty()) ours.root = theirs.root;
    const bool is_usable = !is_outdated(copy) && !ours.certificate.empty() && !ours.key.empty();
    if (theirs.certificate.empty() || (is_usable && !serves_the_same(ours, theirs))) co_return ours;
    if (applied && (serves_the_same(theirs, *applied) || is_newer_than_stored(*applied, stored))) co_return *applied;
    if (is_usable) co_return ours;
    auto downloading = download_certificates(*aws_, config_bucket(), std::move(stored));
    const auto files = co_await downloading;
    if (files) co_return site_certificate(*files);
    findings_.warning("The plan does not use the stored certificate", aws::with_advice(files.error()));
    co_return SiteCertificate();
  }

  Task<void> choose_certificate(const state::State& state) {
    const std::optional<SiteCertificate> applied = applied_site_certificate(state);
    // A saved plan keeps these files, but not the other keys.
    for (const char* path : {"certs/site.pem", "certs/site-key.pem", "certs/rootCA.pem", kCertificateBase})
      (void)disk().read(join_path(root_, path));
    if (!shared_.local) shared_.local = read_local_certificates(shared_.host.files, root_);
    const Result<LocalCertificates, FileError>& local = *shared_.local;
    if (!local) {
      findings_.error("Cannot read a certificate", local.error().message + ".");
      co_return;
    }
    SiteCertificate wanted = site_certificate(local->files);
    bool is_stored = false;
    // A load balancer without a certificate stays so until a machine with certs/ applies it.
    if (aws_ && (applied || !local->files.empty() || state.resources.empty())) {
      co_await read_stored();
      const auto& stored = *shared_.stored;
      if (!stored) {
        findings_.warning("Cannot read the stored certificates",
                          "Load balancers keep their certificate. " + aws::with_advice(stored.error()));
        if (applied) wanted = *applied;
      } else if (stored->has_value()) {
        is_stored = true;
        auto choosing = current_certificate(*local, **stored, applied);
        wanted = co_await choosing;
      }
    }
    if (applied && keeps(*applied, wanted, is_stored)) {
      wanted = *applied;
      // The state has only the key's digest, and nothing after an import.
      const std::string own = site_certificate(local->files).key;
      if (wanted.key.empty() || wanted.key == aws::key_digest(own)) wanted.key = own;
    } else if (const std::string owner = cluster_of(wanted); !owner.empty() && owner != values_.name) {
      findings_.error("The certificates belong to another cluster",
                      fmt::format("certs/site.pem was issued for the cluster {}. To issue certificates for {} from the "
                                  "same root CA, run \"terrace certs create\".",
                                  owner, values_.name));
    }
    replace("certs/site.pem", std::move(wanted.certificate));
    replace("certs/site-key.pem", std::move(wanted.key));
    replace("certs/rootCA.pem", std::move(wanted.root));
  }

  bool keeps(const SiteCertificate& applied, SiteCertificate wanted, bool is_stored) {
    if (wanted.root.empty()) wanted.root = applied.root;
    if (wanted.certificate.empty() || serves_the_same(wanted, applied)) return true;
    if (!is_rollback(wanted, applied, is_stored)) return false;
    findings_.warning("The plan does not use the certificates of this machine",
                      "A load balancer has a newer certificate than certs/, and keeps it. The operator who renewed it "
                      "must run \"terrace up s3\", which stores it. Then run \"terrace certs fetch\".");
    return true;
  }

  // EC2's key pair tells a key that was deleted or replaced from one that is only missing or outdated here.
  Task<void> choose_public_key(const state::State& state) {
    const std::string applied = text_at(module_object(state, "aws_key_pair", "operator[0]"), "public_key");
    const std::string path = key_path(values_.name) + ".pub";
    const Result<std::string, FileError> local = disk().read(join_path(root_, path));
    if (applied.empty() || !values_.text("ssh_public_key").empty() || (local && trim(*local) == applied)) co_return;
    auto reading = read_key_pair(*aws_, values_.name);
    const auto pair = co_await reading;
    if (!pair) {
      findings_.error("Reading the cluster's key pair failed", aws::with_advice(pair.error()));
      co_return;
    }
    if (!pair->has_value()) co_return;
    const std::string& current = (*pair)->public_key;
    const bool is_current = local && is_same_key(*local, current);
    if (local && !is_current)
      findings_.warning("The plan does not use the SSH key of this machine",
                        fmt::format("{} is not the key of the EC2 key pair {}. To download the cluster's key, run "
                                    "\"terrace keys fetch\".",
                                    path, values_.name));
    if (is_same_key(applied, current))
      replace(path, applied);
    else if (!is_current)
      replace(path, current.substr(0, current.find_first_of(" \n", current.find(' ') + 1)) + " " + values_.name);
  }

  Task<void> choose_agent(const state::State& state) {
    const nlohmann::json applied = module_object(state, "aws_s3_object", "agent[0]");
    const bool is_arm = text_at(applied, "key").find("/terraced-arm64-") != std::string::npos;
    const std::string path = agent_path(is_arm ? Architecture::kArm64 : Architecture::kAmd64);
    if (applied.is_null() || disk().exists(join_path(root_, path))) co_return;
    auto reading = aws::read_object(*aws_, text_at(applied, "bucket"), text_at(applied, "key"));
    auto object = co_await reading;
    if (object && object->has_value()) {
      replace(path, std::move((*object)->body));
      co_return;
    }
    findings_.error("The agent of the nodes is missing",
                    fmt::format("{} is not on this machine, and can't be read from the cloudinit bucket. Restore it "
                                "from git, or run \"terrace upgrade\".",
                                path));
  }

  Shared& shared_;
  std::string root_;               // the cluster directory, absolute
  std::string stack_;              // "stacks/vpc"
  std::set<std::string> folders_;  // of the stack and its modules
  bool has_shared_states_ = false;
  Values values_;
  std::string ignition_;  // the applied configuration of the stack's nodes
  std::shared_ptr<aws::Backend> aws_;
  std::map<std::string, std::string> replaced_;  // by absolute path; empty content hides the file
  Diagnostics findings_;                         // of prepare(); they don't concern a destroy
};

StackFiles::StackFiles(const Host& host) : shared_(std::make_unique<Shared>(host)) {}

StackFiles::~StackFiles() = default;

apply::Effects StackFiles::in(const std::string& directory, apply::Effects effects) {
  const std::string stacks = directory_of(directory);
  if (!stacks.ends_with("/stacks") || !is_cluster_directory(shared_->host.files, directory_of(stacks))) return effects;
  std::unique_ptr<View>& kept = views_[directory];
  if (!kept) kept = std::make_unique<View>(*shared_, effects.files, directory);
  View& view = *kept;
  return {view,
          effects.loop,
          effects.random,
          effects.providers,
          effects.backends,
          effects.plan_observer,
          std::move(effects.print_state),
          std::move(effects.prepare_providers),
          [&view](const config::Configuration& configuration, const std::map<std::string, plan::Variable>& variables,
                  const state::State& state) { return view.prepare(configuration, values_of_stack(variables), state); },
          [&view] { return view.check(); }};
}

}  // namespace terrace::cluster
