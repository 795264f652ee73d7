// A thread of another process under ptrace. This code neither allocates nor throws, because it runs
// in a helper process that shares its parent's address space.
#pragma once

#include <signal.h>
#include <sys/types.h>
#include <sys/user.h>

#include <array>
#include <cstdint>

namespace mycelium {

// The step that failed, and why.
struct TraceFailure {
  int error = 0;  // an errno, or 0 for success
  const char* step = "";
};

class Tracee {
 public:
  explicit Tracee(pid_t pid) : pid_(pid) {}
  Tracee(const Tracee&) = delete;
  Tracee& operator=(const Tracee&) = delete;
  // Restores and detaches the thread, if it is held.
  ~Tracee() { Release(); }

  // Stops the thread, and saves its registers and signal mask.
  bool Hold();
  // Makes the thread execute a system call, using the instruction at address `instruction`. Returns
  // false if that fails. The call's own return value (or -errno) is stored in `result`.
  bool Call(uint64_t instruction, uint64_t number, std::array<uint64_t, 3> arguments, long& result);
  // Restores the thread and lets it run. It is idempotent.
  bool Release();

  const TraceFailure& failure() const { return failure_; }

 private:
  enum class Stop { kEvent, kSyscall, kSignal, kNone };

  bool Fail(const char* step);
  bool FailWith(int error, const char* step);
  Stop Wait(int64_t deadline_ns, int& signal);
  bool WaitForEvent(int64_t deadline_ns);
  bool WaitForSyscallStop(int64_t deadline_ns);
  bool GetRegisters(user_regs_struct& registers);
  bool SetRegisters(user_regs_struct registers);
  bool Restore();

  pid_t pid_;
  bool seized_ = false;
  bool held_ = false;
  bool changed_ = false;
  user_regs_struct saved_{};
  uint64_t signal_mask_ = 0;
  TraceFailure failure_;
};

// Returns the address of a system call instruction in [start, end) of process `pid`, or 0.
uint64_t FindSyscallInstruction(pid_t pid, uint64_t start, uint64_t end);

}  // namespace mycelium
