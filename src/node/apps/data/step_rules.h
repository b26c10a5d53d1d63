// What all jobs must know of a step. step_rules.cpp has a row for each kind, and does not compile without it.
#pragma once

#include <string>
#include <string_view>

#include "records/data/data_jobs.h"

namespace terrace::node {

struct StepRules {
  // kServer is the leader's work on the database server. An error there or on a node names its step.
  enum Where : uint8_t { kLeader, kServer, kNode };
  // What a run gets. Its files are the step's volumes, or else the dump.
  enum Needs : uint8_t {
    kNothing,
    kFiles,
    kDatabase,    // and its files
    kBucket,      // the application's repository, and no files
    kRepository,  // both
    kSource,      // its files, and the repository of the backup that is restored
    kPause,       // as kRepository, and a volume for the disk's snapshot
  };
  enum Writes : uint8_t {
    kNoFiles,  // that the job must know of
    kDraft,    // a snapshot that may end up in no backup
    kFetched,  // files that are discarded if the job gives up
    kUnused,   // over a copy that must not count any more
    kData,     // over the application's data
  };
  enum Prints : uint8_t { kSilent, kSnapshot, kIdentity };
  enum IfFailed : uint8_t {
    kGiveUp,  // but a lost run gets three attempts
    kSkip,    // and don't wait for its node
    kWarn,    // of the files that stay, and go on. Wait briefly for its node
    kAtomic,  // a failure changes nothing. A lost run is repeated as long as its node exists
    kFinish,  // repeat it as long as its node exists
  };
  // kAfter waits for the step's end. The last two refuse. A kind of job may refuse more: see JobKind::why_final().
  enum IfCancelled : uint8_t { kAtOnce, kAfter, kTooLate, kCleanup };

  DataStep::Kind kind;
  Where where;
  Needs needs;
  Writes writes;
  Prints prints;
  IfFailed if_failed;
  IfCancelled if_cancelled;
  std::string_view text;

  bool needs_repository() const { return needs >= kBucket; }
};

const StepRules& rules_of(const DataStep& step);

// Returns what the job is doing, such as "Saving shop_data on i-1".
std::string step_text(const DataJob& job);

}  // namespace terrace::node
