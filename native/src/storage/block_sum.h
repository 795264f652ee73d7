#pragma once

#include <cstdint>

namespace mycelium::storage {

// The block checksum and its reserved values, as in packages/volume/src/block-sums.ts.
inline constexpr uint32_t kHoleSum = 0;
inline constexpr uint32_t kZeroSum = 1;
uint32_t SumOf(const uint8_t* block);

}  // namespace mycelium::storage
