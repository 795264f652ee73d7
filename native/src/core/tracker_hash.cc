// Tier C: a hash of each page. Works everywhere, costs a read of all populated memory per scan,
// and reports the pages whose content changed. Two contents of a page with the same hash are taken
// for equal: 2^-64 for each page that changed.
#include <algorithm>
#include <atomic>
#include <thread>
#include <vector>

#include "core/blocked_signals.h"
#include "core/page_hash.h"
#include "core/tracker_tiers.h"

namespace mycelium {
namespace {

// The pages that a thread takes at a time: 4 MiB, about half a millisecond. It is a multiple of 64,
// so that no two threads write to one word of a bitmap.
constexpr size_t kPagesPerSlice = 1024;
// A thread is started for every so many slices, so that starting it costs a few per cent at most.
constexpr size_t kSlicesPerThreadMin = 4;
// The bound on the threads of a scan. More would mostly wait for the memory bus.
constexpr size_t kThreadsMax = 8;

class HashTracker final : public DirtyTracker {
 public:
  explicit HashTracker(const TrackerTarget& target)
      : target_(target), hashes_(target.memory->pages()) {
    PageBitmap ignored(target.memory->pages());
    Compare(ignored);
  }

  TrackerTier tier() const override { return TrackerTier::kHash; }

  void Scan(PageBitmap& out) override {
    Compare(out);
    if (target_.process != nullptr) target_.process->CheckAlive();
  }

  void Taken(size_t page, const uint8_t* copy) override {
    hashes_[page] = copy == nullptr ? 0 : HashPage(copy, page);
  }

 private:
  void Compare(PageBitmap& out) {
    PageBitmap populated(hashes_.size());
    target_.memory->PopulatedPages(populated);
    std::atomic<size_t> next = 0;
    const auto work = [&] {
      for (size_t first; (first = next.fetch_add(kPagesPerSlice)) < hashes_.size();) {
        CompareSlice(first, populated, out);
      }
    };
    const size_t threads = std::min({populated.Count() / (kPagesPerSlice * kSlicesPerThreadMin),
                                     size_t{std::thread::hardware_concurrency()}, kThreadsMax});
    std::vector<std::jthread> helpers;
    try {
      const BlockedSignals blocked;  // signals of the program are for its own threads
      while (helpers.size() + 1 < threads) helpers.emplace_back(work);
    } catch (const std::system_error&) {
      // The limit on threads is reached. Those that run do all the work.
    }
    work();
  }

  // A page that is written while it is hashed gets the hash of a mixture, which the next scan will
  // find to differ, unless it was read as it then stays; in both cases it is reported.
  void CompareSlice(size_t first, const PageBitmap& populated, PageBitmap& out) {
    const uint8_t* const data = target_.memory->data();
    for (size_t page = first; page < std::min(first + kPagesPerSlice, hashes_.size()); ++page) {
      // Reading a hole would populate it. It counts as a page of zeroes, whose hash is 0.
      const uint64_t hash = populated.Test(page) ? HashPage(data + page * kPageBytes, page) : 0;
      if (hash == hashes_[page]) continue;
      hashes_[page] = hash;
      out.Set(page);
    }
  }

  TrackerTarget target_;
  std::vector<uint64_t> hashes_;
};

}  // namespace

std::unique_ptr<DirtyTracker> MakeHashTracker(const TrackerTarget& target) {
  return std::make_unique<HashTracker>(target);
}

}  // namespace mycelium
