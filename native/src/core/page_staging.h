// The staging area: page copies held between capture and encoding on the sender, or between arrival
// and apply on the receiver. Its memory grows in segments, is reused, and shrinks after a peak.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/anonymous_memory.h"
#include "core/page_bitmap.h"

namespace mycelium {

class PageStaging {
 public:
  // The handle of storage for one page. kZeroSlot is a zero page and needs no storage.
  using Slot = uint32_t;
  static constexpr Slot kZeroSlot = 0;

  // Covers pages 0 .. pages - 1. Throws std::out_of_range beyond kPagesMax, or SystemFailure.
  explicit PageStaging(size_t pages);

  const PageBitmap& pages() const { return staged_; }
  size_t count() const { return count_; }
  // The slots that are taken. Staged zero pages have none.
  size_t slot_count() const { return used_ - free_.size(); }
  bool Has(size_t page) const { return staged_.Test(page); }
  // Returns the slot of a page, or kZeroSlot if it is not staged.
  Slot SlotOf(size_t page) const { return staged_.Test(page) ? Slots()[page] : kZeroSlot; }
  // Returns a slot's kPageBytes, which are valid until it is dropped.
  const uint8_t* Data(Slot slot) const;
  // Like Data, but writable. `slot` must not be kZeroSlot.
  uint8_t* Room(Slot slot);

  // Allocates an uninitialized slot. Throws SystemFailure or std::bad_alloc, with nothing changed.
  Slot Take();
  // Frees a slot that was taken but not assigned to a page.
  void Drop(Slot slot);
  // Makes `slot` the content of `page`, and frees the page's previous slot.
  void Assign(size_t page, Slot slot);
  // Unstages all pages.
  void Clear();
  // Frees the room that is kept for a past peak. Staged pages stay.
  void Shrink();
  // The memory allocated for page contents.
  size_t memory_bytes() const { return segments_.size() * segment_pages_ * kPageBytes; }

 private:
  Slot* Slots() const;
  void KeepRoomFor(size_t slots);

  PageBitmap staged_;
  size_t count_ = 0;
  AnonymousMemory slots_;  // a Slot per page, valid for the staged pages
  std::vector<AnonymousMemory> segments_;
  size_t segment_pages_;
  std::vector<Slot> free_;
  size_t used_ = 0;         // the slots allocated since Clear
  size_t recent_peak_ = 0;  // the decaying peak of `used_`
};

}  // namespace mycelium
