// A cache of page copies with random eviction. With LRU, a writer that cycles through more pages
// than fit would never get a hit.
#pragma once

#include <cstddef>
#include <cstdint>
#include <random>
#include <vector>

#include "core/anonymous_memory.h"

namespace mycelium {

class PageCache {
 public:
  // Creates a cache for pages 0 .. pages - 1. Memory is allocated on use. Throws SystemFailure.
  explicit PageCache(size_t pages);

  size_t count() const { return owners_.size() - free_.size(); }
  // Returns the kPageBytes of a cached page, or null.
  uint8_t* Find(size_t page) const;
  // Returns uninitialized space for an uncached page, evicting another if `capacity` is reached.
  // Returns null if `capacity` is 0. Throws std::bad_alloc.
  uint8_t* Admit(size_t page, size_t capacity);
  void Forget(size_t page);

 private:
  uint32_t& PlaceOf(size_t page) const;

  AnonymousMemory contents_;
  AnonymousMemory places_;        // for each page: its index in `owners_` plus 1, or 0
  std::vector<uint32_t> owners_;  // for each slot: its page, unless the slot is in `free_`
  std::vector<uint32_t> free_;
  std::minstd_rand lot_;
};

}  // namespace mycelium
