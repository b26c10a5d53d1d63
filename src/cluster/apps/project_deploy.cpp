#include "cluster/apps/project_deploy.h"

#include <fmt/format.h>

#include "cluster/apps/deploy_summary.h"
#include "cluster/apps/new_digests.h"

namespace terrace::cluster {

namespace {

// An application that stays private hears it once.
std::string label_proposal(const Apps& apps, const DeployPlan& plan) {
  const std::optional<app::StackSettings>& settings = apps.settings();
  if (plan.running || !settings) return {};
  return propose_public_label(plan.app, settings->https.domain);
}

std::string next_command(const Apps& apps, const DeployPlan& plan) {
  const ListedApp* listed = apps.listed(plan.app.name);
  if (plan.running || listed == nullptr || !listed->database) return "terrace apps logs -follow " + plan.app.name;
  return fmt::format("terrace apps logs -follow {0}, or to load your data, terrace apps import {0} DUMP",
                     plan.app.name);
}

// After a failed deploy, a remark may be the cause.
std::set<std::string> known_remarks(const DeployPlan& plan) {
  const AppReport* reported = find_app(plan.report, plan.app.name);
  if (!plan.running || (reported != nullptr && !reported->failed.empty())) return {};
  return plan.desired.remarks;
}

class DeploySequence {
 public:
  DeploySequence(const Host& host, Processes& processes, Apps& apps, const DeployOptions& options)
      : host_(host), apps_(apps), options_(options), buildx_(host, processes) {}

  Result<ProjectDeploy> run(const AppFolder& folder) {
    plan_ = TRY(read_deploy(apps_, folder));
    plan_.pull = options_.pull;
    plan_.remarks = report_remarks(apps_.reporter, plan_.app.package,
                                   options_.repeats_remarks ? std::set<std::string>() : known_remarks(plan_));
    TRY(choose_builds(apps_, buildx_, options_.building, plan_));
    const std::string proposal = label_proposal(apps_, plan_);
    apps_.reporter.note(proposal);
    if (const std::optional<MissingListing> missing = TRY(find_missing_listing(apps_, plan_))) TRY(list(*missing));
    TRY(check(apps_));
    if (!options_.is_dry_run && !plan_.builds.empty()) TRY(options_.with_signals([this] { return build(); }));
    TRY(find_new_digests(apps_, plan_, options_.is_dry_run));
    if (options_.is_dry_run) return ProjectDeploy{std::move(plan_)};
    report_changes(apps_.reporter, plan_);
    std::string next = proposal.empty() ? next_command(apps_, plan_) : "add the label above, and deploy again";
    AppRequest request = TRY(request_deploy(apps_, plan_, options_.commit));
    return ProjectDeploy{std::move(plan_), std::move(request), std::move(next)};
  }

  // The application that this deploy has listed, or an empty string.
  const std::string& listed() const { return listed_; }

 private:
  Status<> check(Apps& apps) {
    TRY(use_running_images(apps, plan_));
    return check_deploy(apps, plan_);
  }

  // A deploy that its checks refuse lists nothing.
  Status<> list(const MissingListing& missing) {
    if (options_.is_dry_run || !options_.list) return Failure{missing.error};
    Apps planned = apps_.with_listing(missing.app, missing.entry);
    TRY(check(planned));
    TRY(options_.list(missing));
    TRY(apps_.read_settings());
    if (apps_.listed(missing.app) == nullptr) return Failure{missing.error};
    listed_ = missing.app;
    return refresh_deploy(apps_, plan_);
  }

  Status<> build() {
    TRY(build_images(apps_, buildx_, options_.building, plan_));
    TRY(require_no_session_lock(host_, apps_.cluster));  // a build can take long
    TRY(refresh_deploy(apps_, plan_));
    TRY(check_deploy(apps_, plan_));
    return apps_.reporter.check_interrupt();
  }

  const Host& host_;
  Apps& apps_;
  const DeployOptions& options_;
  const Buildx buildx_;
  DeployPlan plan_;
  std::string listed_;
};

}  // namespace

Result<ProjectDeploy> deploy_project(const Host& host, Processes& processes, Apps& apps, const AppFolder& folder,
                                     const DeployOptions& options) {
  DeploySequence sequence(host, processes, apps, options);
  Result<ProjectDeploy> done = sequence.run(folder);
  if (!done.ok() && !sequence.listed().empty())
    apps.reporter.note(sequence.listed() + " stays listed and confined. The next deploy goes on from there.");
  return done;
}

}  // namespace terrace::cluster
