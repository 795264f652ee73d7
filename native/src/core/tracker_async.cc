// Tier A (`async`): the kernel records writes in the page tables, so writers never wait.
#include <fcntl.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <string>
#include <vector>

#include "core/descriptor.h"
#include "core/failure.h"
#include "core/kernel_abi.h"
#include "core/tracker_tiers.h"
#include "core/userfault.h"

namespace mycelium {
namespace {

constexpr uint64_t kAsyncFeatures = kernel::kFeaturePagefaultFlagWp |
                                    kernel::kFeatureWpHugetlbfsShmem |
                                    kernel::kFeatureWpUnpopulated | kernel::kFeatureWpAsync;

// The regions returned per ioctl. 4,096 take 96 KiB, and more would save nothing because the kernel
// works on 512 at a time.
constexpr size_t kRegionsPerCall = 4096;

class AsyncTracker final : public DirtyTracker {
 public:
  AsyncTracker(TrackerTarget target, uint64_t start, UniqueFd pagemap, UniqueFd uffd)
      : target_(std::move(target)),
        start_(start),
        pagemap_(std::move(pagemap)),
        uffd_(std::move(uffd)),
        regions_(kRegionsPerCall) {}

  // Closing is not enough: a freshly forked child also has the descriptor, so the next tracker
  // could not register.
  ~AsyncTracker() override { Unregister(uffd_.get(), start_, target_.memory->bytes()); }

  TrackerTier tier() const override { return TrackerTier::kAsync; }

  void Scan(PageBitmap& out) override {
    const uint64_t end = start_ + target_.memory->bytes();
    for (uint64_t at = start_; at < end;) at = ScanOnce(at, end, out);
    CheckAddressSpace();
  }

 private:
  // Finds the written pages and write-protects them again. Exactly these masks select the kernel's
  // fast path, which also reports unpopulated page table entries.
  //
  // A scan that also protects invalidates its whole range for KVM, which then faults on every page
  // that the guest merely reads. So under KVM the scan only reads, and each run is protected by a
  // separate call. A page stays "written" until then and is copied afterwards, so no write is lost.
  // Runs must not be merged across a gap, or a write to the gap between the two steps would be
  // lost.
  uint64_t ScanOnce(uint64_t from, uint64_t end, PageBitmap& out) {
    const bool protects_runs = target_.options.uses_kvm;
    kernel::PagemapScanArg scan{};
    scan.size = sizeof(scan);
    scan.flags = kernel::kScanCheckWpAsync | (protects_runs ? 0 : kernel::kScanWpMatching);
    scan.start = from;
    scan.end = end;
    scan.vec = reinterpret_cast<uint64_t>(regions_.data());
    scan.vec_len = regions_.size();
    scan.category_mask = kernel::kPageIsWritten;
    scan.return_mask = kernel::kPageIsWritten;
    const int count = ioctl(pagemap_.get(), kernel::kPagemapScan, &scan);
    if (count < 0 && errno == ESRCH) ThrowEnded();
    if (count < 0) {
      ThrowErrno("ioctl", errno == EPERM ? "PAGEMAP_SCAN: the memory was remapped and is not "
                                           "watched any more"
                                         : "PAGEMAP_SCAN");
    }
    for (int index = 0; index < count; ++index) {
      const kernel::PageRegion& region = regions_[static_cast<size_t>(index)];
      // Regions consist of host pages, each of which may span several 4 KiB pages.
      out.SetRange((region.start - start_) / kPageBytes, (region.end - start_) / kPageBytes);
      if (protects_runs) {
        SetWriteProtection(uffd_.get(), region.start, region.end - region.start, true);
      }
    }
    if (scan.walk_end <= from) throw SystemFailure(EIO, "ioctl", "PAGEMAP_SCAN does not advance");
    return scan.walk_end;
  }

  // Throws if the address space is gone. On some kernels, scanning it then succeeds and finds
  // nothing (6.18 returns ESRCH). A read of pagemap returns an entry only while it exists. Checking
  // the process is not enough: it loses its address space first, and keeps its pid across exec.
  void CheckAddressSpace() const {
    if (target_.process == nullptr) return;
    uint64_t entry = 0;
    const auto offset =
        static_cast<off_t>(start_ / static_cast<uint64_t>(sysconf(_SC_PAGESIZE)) * sizeof(entry));
    const ssize_t got = pread(pagemap_.get(), &entry, sizeof(entry), offset);
    if (got < 0) ThrowErrno("pread", "pagemap");
    if (got == sizeof(entry)) return;
    ThrowEnded();
  }

  [[noreturn]] void ThrowEnded() const {
    const pid_t pid = target_.process == nullptr ? getpid() : target_.process->pid();
    throw SystemFailure(ESRCH, "ioctl", "process " + std::to_string(pid) + " has ended");
  }

  TrackerTarget target_;
  uint64_t start_;
  UniqueFd pagemap_;
  UniqueFd uffd_;
  std::vector<kernel::PageRegion> regions_;
};

}  // namespace

std::unique_ptr<DirtyTracker> MakeAsyncTracker(const TrackerTarget& target) {
  const ProcessWatch* process = target.process.get();
  const uint64_t start = process == nullptr ? reinterpret_cast<uint64_t>(target.memory->data())
                                            : FindMapping(*process, *target.memory);
  const std::string who = process == nullptr ? "self" : std::to_string(process->pid());
  UniqueFd pagemap(open(("/proc/" + who + "/pagemap").c_str(), O_RDONLY | O_CLOEXEC));
  if (!pagemap.valid()) ThrowErrno("open", "/proc/" + who + "/pagemap");
  if (process != nullptr) process->CheckAlive();
  UniqueFd uffd = process == nullptr
                      ? OpenUserfaultfd(FaultScope::kUserMode)
                      : DescriptorOf(*process, target.options, FaultScope::kUserMode);
  EnableFeatures(uffd.get(), kAsyncFeatures);
  RegisterForWriteProtection(uffd.get(), start, target.memory->bytes());
  auto tracker = std::make_unique<AsyncTracker>(target, start, std::move(pagemap), std::move(uffd));
  // Nothing is protected yet, so nothing is lost: the first scan reports every populated page and
  // protects it.
  return tracker;
}

}  // namespace mycelium
