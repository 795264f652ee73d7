// Reference-counted buffers, which a request, the log, a socket and the kernel can share.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cstdint>
#include <cstring>
#include <memory>
#include <vector>

namespace mycelium::storage {

inline constexpr size_t kBlockBytes = 4096;

inline bool IsZeroBlock(const uint8_t* block) {
  return block[0] == 0 && std::memcmp(block, block + 1, kBlockBytes - 1) == 0;
}

struct Bytes {
  std::shared_ptr<uint8_t> memory;
  size_t size = 0;

  uint8_t* data() const { return memory.get(); }
  Bytes Part(size_t at, size_t length) const { return {{memory, data() + at}, length}; }
};

// A buffer pool. With malloc, the memory that a flush frees would return to the system and be
// faulted in again by the next writes. The pool must outlive its buffers.
class BytesPool {
 public:
  Bytes Take(size_t size) {
    const size_t rank = std::bit_width(std::max(size, kBlockBytes) - 1);
    auto& free = free_.at(rank);
    uint8_t* memory;
    if (free.empty()) {
      memory = new uint8_t[size_t{1} << rank];
    } else {
      memory = free.back().release();
      free.pop_back();
      free_bytes_ -= size_t{1} << rank;
    }
    return {{memory, [this, rank](uint8_t* used) { Keep(Memory(used), rank); }}, size};
  }

  void Trim() {
    for (auto& free : free_) free.clear();
    free_bytes_ = 0;
  }

 private:
  using Memory = std::unique_ptr<uint8_t[]>;
  // The most idle memory kept: enough for a full log and the writes in flight.
  static constexpr size_t kFreeBytesMax = 48 << 20;

  void Keep(Memory memory, size_t rank) {
    if (free_bytes_ >= kFreeBytesMax) return;
    free_bytes_ += size_t{1} << rank;
    free_[rank].push_back(std::move(memory));
  }

  std::array<std::vector<Memory>, 32> free_;
  size_t free_bytes_ = 0;
};

}  // namespace mycelium::storage
