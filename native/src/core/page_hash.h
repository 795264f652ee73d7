// XXH3-64 hashes (xxhash 0.8) of pages, images and payloads. They are not keyed, so they detect
// accidents and not attacks. Peers are authenticated by their channel.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

namespace mycelium {

// Hashes the kPageBytes at `page`. The result is 0 if and only if the page is zero. Otherwise it is
// XXH3-64 with the seed `page_number` + 1, with 0 mapped to 1. The seed makes the hash depend on
// the position, so the sum of all page hashes modulo 2^64 identifies an image: its root.
uint64_t HashPage(const uint8_t* page, uint64_t page_number);

// Like HashPage, for a page that is known to be non-zero.
uint64_t HashNonZeroPage(const uint8_t* page, uint64_t page_number);

// XXH3-64 without a seed.
uint64_t HashBytes(std::span<const uint8_t> bytes);

}  // namespace mycelium
