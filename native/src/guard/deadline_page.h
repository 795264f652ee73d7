// The page of a memory file that a host process shares with the guard of its QEMU. Integers are
// aligned and in native byte order. Each field has one writer, which its comment names first.
//
// packages/endophyte/src/machine/guard.ts has the same layout, and its test compares the two.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>

namespace mycelium::guard {

inline constexpr std::size_t kPageBytes = 4096;
// "MYCGUARD" in memory, read as a little-endian integer.
inline constexpr std::uint64_t kMagic = 0x44524155'4743594d;
inline constexpr std::uint64_t kVersion = 1;
inline constexpr std::size_t kReleaseBytesMax = 1024;
inline constexpr std::size_t kWillBytesMax = 1280;
inline constexpr std::size_t kHeirsMax = 16;

enum class State : std::uint64_t {
  kStarting = 0,
  kRunning = 1,  // the program runs: exec succeeded
  kDead = 2,     // reaped
  kFailed = 3,   // could not be started; `status` holds errno
  kPaused = 4,   // stopped by the guard, which has disarmed the kernel's timer
};

// Why the guarded process is dead.
enum class Reason : std::uint64_t {
  kNone = 0,
  kOwnExit = 1,      // it exited on its own
  kDeadline = 2,     // the deadline passed, or something else ended a pause
  kHostDied = 3,     // the host process died
  kSignal = 4,       // the guard was asked to end
  kBadDeadline = 5,  // the deadline was implausibly far ahead
};

// The TCP address of a successor: a host to notify when the program has died. IPv4 addresses are
// mapped into IPv6.
struct Heir {
  std::uint8_t address[16];
  std::uint8_t port[2];  // big-endian
  std::uint8_t reserved[2];
};
static_assert(sizeof(Heir) == 20);

using Word = std::atomic<std::uint64_t>;
static_assert(Word::is_always_lock_free && sizeof(Word) == 8);

struct DeadlinePage {
  Word magic;          // host, before the guard starts
  Word version;        // host, before the guard starts
  Word deadline_ns;    // host: CLOCK_BOOTTIME; 0: none yet. Once set, 0 changes nothing
  Word guard_pid;      // guard
  Word child_pid;      // guard: the guarded process
  Word state;          // guard: State
  Word reason;         // guard: Reason, before state becomes kDead
  Word status;         // guard: exit code, or 128 + signal, before state becomes kDead
  Word armed_ns;       // guard: the deadline to which the kernel's timer is set; 0: none
  Word died_at_ns;     // guard: when the guarded process was reaped
  Word is_locked;      // guard: 1 if its memory is locked
  Word release_bytes;  // host: length of `release`, written last; 0: none
  Word will_bytes;     // host: length of `will`, written last; 0: none
  Word heirs;          // host: how many of `heir` are set, before `will_bytes`
  Word is_announced;   // host, before the guard starts: 1 if SIGURG follows the first deadline
  Word pause_lead_ns;  // host, before the guard starts: how early it pauses; 0: it only kills
  std::uint8_t release[kReleaseBytesMax];  // host: the lease release for --release-path
  std::uint8_t will[kWillBytesMax];        // host: the lease release to send to each successor
  Heir heir[kHeirsMax];                    // host: the successors
};
static_assert(offsetof(DeadlinePage, release_bytes) == 88);
static_assert(offsetof(DeadlinePage, will_bytes) == 96);
static_assert(offsetof(DeadlinePage, release) == 128);
static_assert(offsetof(DeadlinePage, will) == 1152);
static_assert(offsetof(DeadlinePage, heir) == 2432);
static_assert(sizeof(DeadlinePage) <= kPageBytes);

}  // namespace mycelium::guard
