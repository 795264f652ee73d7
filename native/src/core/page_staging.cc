#include "core/page_staging.h"

#include <algorithm>
#include <stdexcept>
#include <utility>

#include "core/page_codec.h"

namespace mycelium {

namespace {

// The pages allocated at once: 4 MiB, or two huge pages. At this size, zeroing dominates the cost.
constexpr size_t kSegmentPagesMax = 1024;

// Memory needed at a peak is kept for about this many rounds.
constexpr size_t kPeakDecay = 8;

}  // namespace

PageStaging::PageStaging(size_t pages)
    : staged_(pages),
      slots_(std::max<size_t>(pages, 1) * sizeof(Slot)),
      segment_pages_(std::clamp<size_t>(pages, 1, kSegmentPagesMax)) {
  if (pages > kPagesMax) throw std::out_of_range("more pages than a page number can name");
}

PageStaging::Slot* PageStaging::Slots() const {
  // SAFETY: a mapping is aligned to a page, and holds one Slot per page number.
  return reinterpret_cast<Slot*>(slots_.data());
}

const uint8_t* PageStaging::Data(Slot slot) const {
  if (slot == kZeroSlot) return kZeroPage;
  const size_t index = slot - 1;
  return segments_[index / segment_pages_].data() + index % segment_pages_ * kPageBytes;
}

uint8_t* PageStaging::Room(Slot slot) {
  const size_t index = slot - 1;
  return segments_[index / segment_pages_].data() + index % segment_pages_ * kPageBytes;
}

PageStaging::Slot PageStaging::Take() {
  if (!free_.empty()) {
    const Slot slot = free_.back();
    free_.pop_back();
    return slot;
  }
  if (used_ == segments_.size() * segment_pages_) {
    AnonymousMemory segment(segment_pages_ * kPageBytes);
    segment.Populate();
    segments_.push_back(std::move(segment));
    // Reserve room for every slot to become free, so that Drop and Assign cannot fail.
    free_.reserve(segments_.size() * segment_pages_);
  }
  return static_cast<Slot>(++used_);
}

void PageStaging::Drop(Slot slot) {
  if (slot != kZeroSlot) free_.push_back(slot);
}

void PageStaging::Assign(size_t page, Slot slot) {
  if (staged_.Test(page)) {
    Drop(Slots()[page]);
  } else {
    staged_.Set(page);
    ++count_;
  }
  Slots()[page] = slot;
}

void PageStaging::Clear() {
  recent_peak_ = std::max(used_, recent_peak_ - recent_peak_ / kPeakDecay);
  used_ = 0;
  count_ = 0;
  free_.clear();
  staged_.ClearAll();
  // Keep room for the recent peak, and as much again up to one segment. The next capture, which
  // pauses the guest, then need not allocate even if it is a little larger.
  KeepRoomFor(recent_peak_ + std::min(recent_peak_, segment_pages_));
}

void PageStaging::Shrink() {
  recent_peak_ = 0;
  KeepRoomFor(used_);
}

void PageStaging::KeepRoomFor(size_t slots) {
  const size_t keep = slots / segment_pages_ + 1;
  if (segments_.size() <= keep) return;
  segments_.resize(keep);
  free_.shrink_to_fit();
  free_.reserve(segments_.size() * segment_pages_);
}

}  // namespace mycelium
