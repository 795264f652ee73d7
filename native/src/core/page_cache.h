// Copies of some pages of a memory. When it is full, a page that comes takes the place of one
// chosen by lot: by age, a writer that goes round through more pages than fit would never find one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <random>
#include <vector>

#include "core/anonymous_memory.h"

namespace mycelium {

class PageCache {
 public:
  // For pages 0 .. pages - 1. Takes memory only for what it holds. Throws SystemFailure.
  explicit PageCache(size_t pages);

  size_t count() const { return owners_.size() - free_.size(); }
  // kPageBytes; null if it does not hold the page.
  uint8_t* Find(size_t page) const;
  // Room, with any content, for a page that it does not hold. While it holds `capacity` pages or
  // more, another one goes. Null if that is 0. Throws std::bad_alloc.
  uint8_t* Admit(size_t page, size_t capacity);
  void Forget(size_t page);

 private:
  uint32_t& PlaceOf(size_t page) const;

  AnonymousMemory contents_;
  AnonymousMemory places_;        // for each page: its index in `owners_` plus 1, or 0
  std::vector<uint32_t> owners_;  // for each place: its page, unless the place is in `free_`
  std::vector<uint32_t> free_;
  std::minstd_rand lot_;
};

}  // namespace mycelium
