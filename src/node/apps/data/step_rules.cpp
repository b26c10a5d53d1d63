#include "node/apps/data/step_rules.h"

#include <array>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "node/apps/data/data_plans.h"

namespace terrace::node {

namespace {

constexpr auto step_table() {
  using enum DataStep::Kind;
  using enum StepRules::Where;
  using enum StepRules::Needs;
  using enum StepRules::Writes;
  using enum StepRules::Prints;
  using enum StepRules::IfFailed;
  using enum StepRules::IfCancelled;
  return std::array<StepRules, kOther + 1>{{
      {kPrepare, kLeader, kNothing, kNoFiles, kSilent, kGiveUp, kAtOnce, "Preparing"},
      {kCreate, kLeader, kNothing, kNoFiles, kSilent, kGiveUp, kAtOnce, "Deploying {app} without tasks"},
      {kHold, kLeader, kNothing, kNoFiles, kSilent, kGiveUp, kAtOnce, "Waiting for the deploys and runs of {app}"},
      {kStop, kLeader, kNothing, kNoFiles, kSilent, kGiveUp, kAtOnce, "Stopping the tasks"},
      {kRecord, kLeader, kNothing, kNoFiles, kSilent, kGiveUp, kAfter, "Saving the version and the secrets"},
      {kSwitch, kLeader, kNothing, kNoFiles, kSilent, kGiveUp, kTooLate, "Assigning {volumes} to {node}"},
      {kRelease, kLeader, kNothing, kNoFiles, kSilent, kGiveUp, kTooLate, "Updating the list of volumes"},
      {kStart, kLeader, kNothing, kNoFiles, kSilent, kGiveUp, kTooLate, "Starting the tasks on {node}"},
      {kRedeploy, kLeader, kNothing, kNoFiles, kSilent, kGiveUp, kTooLate,
       "Running the migrations, and starting the tasks"},
      {kRemove, kLeader, kNothing, kNoFiles, kSilent, kSkip, kCleanup, "Removing {app} again"},
      {kExpire, kLeader, kNothing, kNoFiles, kSilent, kGiveUp, kAfter, "Deleting expired backups"},
      {kOpenTrial, kServer, kNothing, kNoFiles, kSilent, kGiveUp, kAfter, "Creating a scratch database"},
      {kCloseTrial, kServer, kNothing, kNoFiles, kSilent, kGiveUp, kCleanup, "Dropping the scratch database"},
      {kDrop, kServer, kNothing, kNoFiles, kSilent, kFinish, kTooLate, "Deleting the database"},
      {kPull, kNode, kNothing, kNoFiles, kSilent, kGiveUp, kAtOnce, "Pulling the image of {service} on {node}"},
      {kClaim, kNode, kFiles, kNoFiles, kSilent, kGiveUp, kAtOnce, "Creating {volumes} on {node}"},
      {kConnect, kNode, kDatabase, kNoFiles, kSilent, kGiveUp, kAtOnce, "Checking the dump and the database on {node}"},
      {kDump, kNode, kDatabase, kNoFiles, kIdentity, kGiveUp, kAtOnce, "Dumping the database on {node}"},
      {kSaveDump, kNode, kRepository, kNoFiles, kSnapshot, kGiveUp, kAtOnce, "Saving the dump on {node}"},
      {kWarmUp, kNode, kPause, kNoFiles, kSilent, kSkip, kAtOnce, "Getting ready to save {volumes} on {node}"},
      {kSave, kNode, kPause, kDraft, kSnapshot, kGiveUp, kAtOnce, "Saving {volumes} on {node}"},
      {kCopyOut, kNode, kRepository, kDraft, kSnapshot, kGiveUp, kAtOnce, "Copying {volumes} from {node}"},
      {kCopyIn, kNode, kRepository, kUnused, kSilent, kGiveUp, kAtOnce, "Copying {volumes} to {node}"},
      {kFetch, kNode, kSource, kFetched, kSilent, kGiveUp, kAtOnce, "Fetching {volumes} to {node}"},
      {kFetchDump, kNode, kSource, kFetched, kSilent, kGiveUp, kAtOnce, "Fetching the dump to {node}"},
      {kLoad, kNode, kDatabase, kData, kIdentity, kAtomic, kAtOnce, "Loading the database from {node}"},
      {kEndLoad, kNode, kDatabase, kNoFiles, kSilent, kGiveUp, kAtOnce, "Rolling back the load from {node}"},
      {kTrial, kNode, kDatabase, kNoFiles, kSilent, kGiveUp, kAtOnce,
       "Loading the dump into the scratch database from {node}"},
      {kSwap, kNode, kFiles, kData, kSilent, kFinish, kTooLate, "Replacing the files of {volumes} on {node}"},
      {kDiscard, kNode, kFiles, kNoFiles, kSilent, kWarn, kCleanup, "Cleaning up on {node}"},
      {kErase, kNode, kFiles, kUnused, kSilent, kGiveUp, kAtOnce, "Deleting the files of {volumes} on {node}"},
      {kCheck, kNode, kBucket, kNoFiles, kSilent, kGiveUp, kAtOnce, "Reading the backups on {node}"},
      {kForget, kNode, kBucket, kNoFiles, kSilent, kGiveUp, kAtOnce, "Pruning the repository on {node}"},
      {kOther, kLeader, kNothing, kNoFiles, kSilent, kGiveUp, kTooLate, "Taking a step of a later version"},
  }};
}
constexpr auto kStepTable = step_table();

constexpr bool has_all_steps() {
  for (size_t i = 0; i < kStepTable.size(); ++i) {
    const StepRules& row = kStepTable.at(i);
    const bool is_run = i >= DataStep::kPull && i < DataStep::kOther;
    if (row.kind != i || row.text.empty() || (row.where == StepRules::kNode) != is_run) return false;
  }
  return true;
}
static_assert(has_all_steps(), "each kind of step needs a whole row, in the order of DataStep::Kind");

}  // namespace

const StepRules& rules_of(const DataStep& step) {
  return kStepTable.at(step.kind);
}

std::string step_text(const DataJob& job) {
  const DataStep& step = job.step();
  return fmt::format(fmt::runtime(rules_of(step).text), fmt::arg("app", job.request.app),
                     fmt::arg("node", step.place.name),
                     fmt::arg("volumes", fmt::format("{}", fmt::join(step.volumes, ", "))),
                     fmt::arg("service", pulls_dump_image(step) ? "pg_dump" : step.service));
}

}  // namespace terrace::node
