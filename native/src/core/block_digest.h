// Keyed digests of 4,096-byte blocks, by which equal pages and disk blocks are recognised.
#pragma once

#include <cstdint>

namespace mycelium {

struct Digest {
  uint64_t low;
  uint64_t high;
  bool operator==(const Digest&) const = default;
};

// Digests the kPageBytes at `block`. The result is never all zero.
//
// It is four rounds of NH (Black et al., UMAC, CRYPTO 1999), folded to 128 bits. For any two
// different blocks, each round collides under at most 2^-32 of all keys. The key is random for each
// process, and digests never leave it, so whoever chooses the blocks cannot search for a collision.
// Throws SystemFailure if the system has no random numbers.
Digest DigestBlock(const uint8_t* block);

}  // namespace mycelium
