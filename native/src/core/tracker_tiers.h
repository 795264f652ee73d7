// The factories of the individual tracking methods (tiers). MakeTracker chooses among them.
#pragma once

#include <functional>
#include <memory>

#include "core/memory.h"
#include "core/process_watch.h"
#include "core/tracker.h"

namespace mycelium {

// What a tracker watches: this process's writes through `memory`, or those of `process` through its
// own mapping.
struct TrackerTarget {
  std::shared_ptr<Memory> memory;
  std::shared_ptr<const ProcessWatch> process;  // null for this process
  TrackerOptions options;
};

// Each factory throws std::system_error, with the reason, if its tier is unavailable.
std::unique_ptr<DirtyTracker> MakeAsyncTracker(const TrackerTarget& target);
std::unique_ptr<DirtyTracker> MakeSyncTracker(const TrackerTarget& target);
std::unique_ptr<DirtyTracker> MakeLogTracker(const TrackerTarget& target);
std::unique_ptr<DirtyTracker> MakeHashTracker(const TrackerTarget& target);
std::unique_ptr<DirtyTracker> MakeShadowTracker(const TrackerTarget& target);

std::unique_ptr<DirtyTracker> MakeTierTracker(TrackerTier tier, const TrackerTarget& target);

// A function like MakeTierTracker. Tests substitute their own.
using TrackerFactory =
    std::function<std::unique_ptr<DirtyTracker>(TrackerTier, const TrackerTarget&)>;

const char* TierName(TrackerTier tier);

// Tests a tier on a small private memory. Throws std::system_error (ENOTSUP) if it misses a write
// from user mode or the kernel, or keeps reporting unwritten pages.
void SelfTest(TrackerTier tier, const TrackerFactory& make = MakeTierTracker);

// Like MakeTracker, but creates the trackers with `make`.
TrackerReport ChooseTracker(const std::shared_ptr<Memory>& memory, const TrackerOptions& options,
                            const TrackerFactory& make);

}  // namespace mycelium
