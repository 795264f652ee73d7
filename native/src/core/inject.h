// Obtains a userfaultfd from an unmodified running process, using ptrace.
#pragma once

#include "core/process_watch.h"
#include "core/unique_fd.h"
#include "core/userfault.h"

namespace mycelium {

// Stops the main thread of `process` for under a millisecond and makes it create a userfaultfd.
// That is duplicated into this process and closed in the target, which resumes unaffected: an
// interrupted system call restarts, and a stopped process stays stopped. Blocks for at most two
// seconds if the process cannot be stopped. Throws std::system_error: EPERM with advice, ESRCH if
// it has exited, ETIMEDOUT or ENOTSUP.
UniqueFd InjectUserfaultfd(const ProcessWatch& process, FaultScope scope);

}  // namespace mycelium
