#include "node/apps/data/step_text.h"

#include <map>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "node/apps/data/data_plans.h"

namespace terrace::node {

std::string step_text(const DataJob& job) {
  using Kind = DataStep::Kind;
  static const std::map<Kind, const char*> kTexts = {
      {Kind::kPrepare, "Preparing"},
      {Kind::kCreate, "Deploying {app} without tasks"},
      {Kind::kHold, "Waiting for the deploys and runs of {app}"},
      {Kind::kStop, "Stopping the tasks"},
      {Kind::kRecord, "Saving the version and the secrets"},
      {Kind::kSwitch, "Assigning {volumes} to {node}"},
      {Kind::kRelease, "Updating the list of volumes"},
      {Kind::kStart, "Starting the tasks on {node}"},
      {Kind::kRedeploy, "Running the migrations, and starting the tasks"},
      {Kind::kRemove, "Removing {app} again"},
      {Kind::kExpire, "Deleting expired backups"},
      {Kind::kOpenTrial, "Creating a scratch database"},
      {Kind::kCloseTrial, "Dropping the scratch database"},
      {Kind::kPull, "Pulling the image of {service} on {node}"},
      {Kind::kClaim, "Creating {volumes} on {node}"},
      {Kind::kConnect, "Checking the dump and the database on {node}"},
      {Kind::kDump, "Dumping the database on {node}"},
      {Kind::kSaveDump, "Saving the dump on {node}"},
      {Kind::kWarmUp, "Getting ready to save {volumes} on {node}"},
      {Kind::kSave, "Saving {volumes} on {node}"},
      {Kind::kCopyOut, "Copying {volumes} from {node}"},
      {Kind::kCopyIn, "Copying {volumes} to {node}"},
      {Kind::kFetch, "Fetching {volumes} to {node}"},
      {Kind::kFetchDump, "Fetching the dump to {node}"},
      {Kind::kLoad, "Loading the database from {node}"},
      {Kind::kEndLoad, "Rolling back the load from {node}"},
      {Kind::kTrial, "Loading the dump into the scratch database from {node}"},
      {Kind::kSwap, "Replacing the files of {volumes} on {node}"},
      {Kind::kDiscard, "Cleaning up on {node}"},
      {Kind::kErase, "Deleting the files of {volumes} on {node}"},
      {Kind::kCheck, "Reading the backups on {node}"},
      {Kind::kForget, "Pruning the repository on {node}"},
      {Kind::kOther, "Taking a step of a later version"}};
  const DataStep& step = job.step();
  return fmt::format(fmt::runtime(kTexts.at(step.kind)), fmt::arg("app", job.request.app),
                     fmt::arg("node", step.instance),
                     fmt::arg("volumes", fmt::format("{}", fmt::join(step.volumes, ", "))),
                     fmt::arg("service", pulls_dump_image(step) ? "pg_dump" : step.service));
}

}  // namespace terrace::node
