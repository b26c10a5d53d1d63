// Applies a change despite lost responses. If AWS may have executed a failed request, the object is read and the change
// continues from there, as the next run would after a kill.
#pragma once

#include <functional>

#include "aws/codec.h"
#include "base/loop.h"
#include "schema/provider.h"

namespace terrace::aws {

// What the attempts at one change share.
struct Attempts {
  // Null until an update is repeated. No read shows steps such as a restart or the start of an instance refresh, so the
  // repetition takes every step that the first attempt had to.
  lang::Value first_prior;
  bool in_doubt = false;  // a request of the last attempt failed, but may have been executed
};

using ApplyOnce = std::function<Task<schema::ApplyResponse>(schema::ApplyRequest request, Attempts& attempts)>;

// Applies `request` with as many attempts as needed. Reads the current object through `provider`.
Task<schema::ApplyResponse> apply_settled(schema::Provider& provider, Loop& loop, schema::ApplyRequest request,
                                          ApplyOnce apply_once);

// note_doubt() adds a diagnostic for a request that may have been executed. take_doubts() removes those diagnostics and
// returns whether there were any.
void note_doubt(Diagnostics& diagnostics, const ApiError& error);
bool take_doubts(Diagnostics& diagnostics);

}  // namespace terrace::aws
