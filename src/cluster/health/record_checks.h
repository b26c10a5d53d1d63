// Finds the records in the bucket that can't be read, or that are known to have been deleted. The nodes cache most
// records, so they may notice that only much later.
#pragma once

#include "cluster/health/health_facts.h"
#include "records/storage/bucket_store.h"

namespace terrace::cluster {

struct RecordChecks {
  std::vector<Error> errors;
  size_t withheld = 0;  // the records that were not checked, because the credentials are those of a reader
};

// Leaves out the records that `facts` were read from, those of nodes that are gone, and old versions of applications.
Task<RecordChecks> check_records(Loop& loop, BucketStore& bucket, const HealthFacts& facts);

}  // namespace terrace::cluster
