// The format of packed messages, and its decoder. packer.h has the encoder.
//
// FORMAT. A packed message is a sequence of steps, each of which produces the next bytes of the
// original. Integers are little-endian. A step starts with a u32: bits 0-1 are the kind, and bits
// 2-31 the number of bytes that it produces, which is not 0.
//
//   0 literal  the bytes follow, and are also appended to the window
//   1 repeat   u32 offset in the window
//   2 page     u32 number of a page of the receiver's memory; 4,096 bytes
//   3 block    u32 number of a block of the receiver's disk; 4,096 bytes
//
// The window is a ring of kWindowBytes that lasts from one message to the next. A repeat does not
// cross its end.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "core/anonymous_memory.h"
#include "core/memory.h"

namespace mycelium {

enum class StepKind : uint8_t { kLiteral = 0, kRepeat = 1, kPage = 2, kBlock = 3 };

// The window holds what a link of 1 Gbit/s carries in 140 ms, which is more than one checkpoint.
inline constexpr size_t kWindowBytes = size_t{1} << 24;
// The size of the longest original.
inline constexpr size_t kPackedBytesMax = size_t{1} << 24;

// The recent literals, which sender and receiver keep alike. Memory is allocated on use.
class Window {
 public:
  Window() : memory_(kWindowBytes) {}

  const uint8_t* data() const { return memory_.data(); }
  // The offset of the next byte.
  size_t next() const { return appended_ % kWindowBytes; }
  // The end of the part that has been written.
  size_t end() const { return appended_ < kWindowBytes ? appended_ : kWindowBytes; }
  void Append(std::span<const uint8_t> bytes);
  // Empties it, and frees its memory.
  void Clear();

 private:
  AnonymousMemory memory_;
  uint64_t appended_ = 0;
};

// A block of the receiver's disk, and the offset in the original at which it belongs.
struct BlockPlace {
  uint32_t block;
  uint32_t offset;
};

class Unpacker {
 public:
  explicit Unpacker(std::shared_ptr<Memory> memory) : memory_(std::move(memory)) {}

  // Fills `original`, except for the disk blocks, which it returns. Throws ChunkError unless the
  // steps are valid and produce exactly that many bytes. The window is then undefined.
  std::vector<BlockPlace> Unpack(std::span<const uint8_t> packed, std::span<uint8_t> original);
  void ClearWindow() { window_.Clear(); }

 private:
  std::shared_ptr<Memory> memory_;
  Window window_;
};

}  // namespace mycelium
