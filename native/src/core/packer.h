// Replaces the parts of messages that their receiver already has with references. packing.h has the
// format.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "core/anonymous_memory.h"
#include "core/block_digest.h"
#include "core/digest_table.h"
#include "core/packing.h"

namespace mycelium {

// The most bytes by which a packed message is longer than its original.
inline constexpr size_t kPackingExtraBytes = 4;

// A Packer serves one receiver, and is not thread-safe. It looks only at blocks: the runs of 4,096
// bytes in a message that are a page or a disk block. A block may equal a page of the receiver's
// memory or a block of its disk, or repeat recent bytes at any alignment, as a page of a file
// repeats the network buffers through which it came.
class Packer {
 public:
  // `pages` is the size of the receiver's memory. Throws SystemFailure.
  explicit Packer(size_t pages);

  // Packs a message with blocks at these ascending offsets. `out` needs kPackingExtraBytes more
  // than `message`. Returns the bytes written, or 0 if the message has too few blocks to be worth
  // it, and should be sent as it is. Throws std::out_of_range for invalid offsets or sizes.
  size_t Pack(std::span<const uint8_t> message, std::span<const uint32_t> offsets,
              std::span<uint8_t> out);
  // Like Pack, for a message with the page records of a checkpoint from `records_at` on. It notes
  // the pages for Commit. Also throws ChunkError.
  size_t PackRecords(std::span<const uint8_t> message, size_t records_at, std::span<uint8_t> out);
  // Sets the blocks of the receiver's disk that may be referred to, until the next Commit.
  void SetBlocks(std::span<const uint32_t> blocks, std::span<const Digest> digests);
  // Notes that the receiver applies the records since the last call.
  void Commit();
  // Notes that the receiver's memory and disk are unknown.
  void Forget();
  void ClearWindow();

 private:
  struct Change {
    uint32_t page;
    uint32_t count;
    Digest digest;  // all zero if it is unknown
  };
  struct Block {
    uint32_t offset;
    Digest digest;
  };
  class Writer;

  size_t Write(std::span<const uint8_t> message, std::span<const Block> blocks,
               std::span<uint8_t> out);
  void FindRepeats(Writer& writer, size_t begin, size_t end);

  size_t page_count_;
  DigestTable pages_;
  std::vector<Change> changes_;
  std::optional<DigestTable> blocks_;  // by the index in `block_numbers_`
  std::vector<uint32_t> block_numbers_;
  Window window_;
  AnonymousMemory anchors_;  // see FindRepeats
  size_t blocks_without_repeat_ = 0;
};

}  // namespace mycelium
