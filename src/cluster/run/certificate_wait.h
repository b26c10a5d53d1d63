// Keeps a run from waiting for a certificate that ACM can't issue until the domain's owner has acted.
#pragma once

#include <vector>

#include "cluster/cluster_directory.h"
#include "plan/plan.h"

namespace terrace::cluster {

// Returns, by step, whether the plan's wait for its certificate needs it. The result is empty if there is no such wait.
// It never has the deletion of an address record: old names work until the new ones have a certificate.
std::vector<bool> steps_before_certificate_wait(const plan::Plan& plan, bool with_the_wait = false);

bool requests_certificate(const plan::Plan& plan);
bool deletes_addresses(const plan::Plan& plan);

// Returns an error that says what is missing, or a warning if DNS can't tell. `https` has the certificate, once that is
// requested. If `has_waited`, returns only a warning with all that ACM needs.
Task<Diagnostics> check_certificate_wait(Directory& directory, const state::State& https, bool has_waited);

// Repeats that check until it has no error, the time is over, or the operator interrupts.
Task<Diagnostics> await_dns(Directory& directory, const state::State& https, Duration timeout);

}  // namespace terrace::cluster
