#pragma once

#include <cstdint>

namespace mycelium::storage {

// As packages/volume/src/block-sums.ts has them.
inline constexpr uint32_t kHoleSum = 0;
inline constexpr uint32_t kZeroSum = 1;
uint32_t SumOf(const uint8_t* block);

}  // namespace mycelium::storage
