// Obtains a userfaultfd for another process.
#pragma once

#include "core/process_watch.h"
#include "core/tracker.h"
#include "core/unique_fd.h"
#include "core/userfault.h"

namespace mycelium {

// Returns a userfaultfd of `process`, by the method in `options`. Throws std::system_error: EPERM
// and others with advice, or ETIMEDOUT if the shim sent nothing.
UniqueFd DescriptorOf(const ProcessWatch& process, const TrackerOptions& options, FaultScope scope);

}  // namespace mycelium
