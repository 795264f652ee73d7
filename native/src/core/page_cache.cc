#include "core/page_cache.h"

#include <algorithm>

#include "core/page_bitmap.h"

namespace mycelium {

PageCache::PageCache(size_t pages)
    : contents_(std::max<size_t>(pages, 1) * kPageBytes),
      places_(std::max<size_t>(pages, 1) * sizeof(uint32_t)) {
  // Slots are used from the start, so at most one huge page is partly filled.
  contents_.PreferHuge(0, contents_.bytes());
}

uint32_t& PageCache::PlaceOf(size_t page) const {
  // SAFETY: a mapping is aligned to a page, and holds one number per page.
  return reinterpret_cast<uint32_t*>(places_.data())[page];
}

uint8_t* PageCache::Find(size_t page) const {
  const uint32_t place = PlaceOf(page);
  return place == 0 ? nullptr : contents_.data() + size_t{place - 1} * kPageBytes;
}

uint8_t* PageCache::Admit(size_t page, size_t capacity) {
  if (capacity == 0) return nullptr;
  size_t index = owners_.size();
  if (!free_.empty()) {
    index = free_.back();
    free_.pop_back();
  } else if (index < capacity) {
    owners_.emplace_back();
  } else {
    index = lot_() % owners_.size();
    PlaceOf(owners_[index]) = 0;
  }
  owners_[index] = static_cast<uint32_t>(page);
  PlaceOf(page) = static_cast<uint32_t>(index + 1);
  return Find(page);
}

void PageCache::Forget(size_t page) {
  if (PlaceOf(page) == 0) return;
  free_.push_back(PlaceOf(page) - 1);
  PlaceOf(page) = 0;
}

}  // namespace mycelium
