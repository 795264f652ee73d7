// Finds a numbered block by its digest.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "core/anonymous_memory.h"
#include "core/block_digest.h"

namespace mycelium {

// A hash table with chains. It uses 22 bytes for each block, but only where blocks were set.
class DigestTable {
 public:
  // Covers blocks 0 .. count - 1. Throws SystemFailure.
  explicit DigestTable(size_t count);

  std::optional<uint32_t> Find(const Digest& digest) const;
  // Records the content of a block. It replaces any other block with that digest, so that a memory
  // full of equal pages makes no long chain.
  void Set(uint32_t block, const Digest& digest);
  void Forget(uint32_t block);

 private:
  Digest& DigestOf(uint32_t block) const;
  // Returns the link that names the block with this digest, or else the end of its chain. A link
  // is a block's number plus 1, or 0 at the end.
  uint32_t& LinkTo(const Digest& digest) const;
  uint32_t& NextOf(uint32_t block) const;

  size_t chains_;
  AnonymousMemory digests_;  // all zero for a block that is not in the table
  AnonymousMemory nexts_;
  AnonymousMemory heads_;
};

}  // namespace mycelium
