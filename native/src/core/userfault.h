// The userfaultfd operations that trackers need.
#pragma once

#include <cstddef>
#include <cstdint>

#include "core/unique_fd.h"

namespace mycelium {

// The kinds of faults that a userfaultfd can handle.
enum class FaultScope {
  kUserMode,   // no privilege needed; enough for asynchronous write protection
  kKernelToo,  // also kernel-mode faults, such as from read(2) into the memory
};

// Creates a userfaultfd for this process. Throws std::system_error: EPERM if kKernelToo is not
// permitted, or ENOSYS.
UniqueFd OpenUserfaultfd(FaultScope scope);

// Performs the API handshake, which must come first. Throws std::system_error (EINVAL if the kernel
// lacks one of `features`).
void EnableFeatures(int uffd, uint64_t features);

// Registers a range of the address space of `uffd` for write protection.
void RegisterForWriteProtection(int uffd, uint64_t start, uint64_t bytes);
void Unregister(int uffd, uint64_t start, uint64_t bytes);

// Sets or lifts write protection. Lifting wakes the writers that wait. Throws std::system_error
// (ESRCH: the address space is gone).
void SetWriteProtection(int uffd, uint64_t start, uint64_t bytes, bool is_protected);

}  // namespace mycelium
