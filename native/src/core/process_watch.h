// A handle on another process that is safe against its exit and the reuse of its pid.
#pragma once

#include <sys/types.h>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/failure.h"
#include "core/memory.h"
#include "core/unique_fd.h"

namespace mycelium {

class ProcessWatch {
 public:
  // Throws std::system_error (ESRCH: no such process).
  explicit ProcessWatch(pid_t pid);

  pid_t pid() const { return pid_; }
  int pidfd() const { return pidfd_.get(); }

  // Throws std::system_error (ESRCH) if the process has exited. If it passes, anything opened
  // earlier under /proc/PID belongs to this process, and not to a later one with the same pid.
  void CheckAlive() const;

 private:
  pid_t pid_;
  UniqueFd pidfd_;
};

// A line of /proc/PID/maps.
struct ProcessMapping {
  uint64_t start;
  uint64_t end;
  bool writable;
  bool shared;
  uint64_t offset;
  uint64_t device;  // as returned by makedev
  uint64_t inode;
  std::string name;
};

// Parses a line of /proc/PID/maps. Returns nothing if it is malformed.
std::optional<ProcessMapping> ParseMapping(const std::string& line);

// Reads /proc/PID/maps. Throws std::system_error (EACCES if another user owns the process).
std::vector<ProcessMapping> ReadMappings(const ProcessWatch& process);

// The process does not map the memory (EINVAL): it is the wrong one, or has not mapped it yet.
class MappingMissing : public SystemFailure {
 public:
  using SystemFailure::SystemFailure;
};

// Returns the address at which `process` maps all of `memory`: its largest shared, writable mapping
// of the same file from offset 0. Throws MappingMissing, std::system_error.
uint64_t FindMapping(const ProcessWatch& process, const Memory& memory);

}  // namespace mycelium
