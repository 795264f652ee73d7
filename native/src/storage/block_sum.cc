#include "storage/block_sum.h"

#include <zlib.h>
#if defined(__x86_64__)
#include <wmmintrin.h>
#endif

#include "storage/bytes.h"

namespace mycelium::storage {

namespace {

#if defined(__x86_64__)
[[gnu::target("pclmul")]] __m128i Moved(__m128i bits, __m128i by) {
  return _mm_clmulepi64_si128(bits, by, 0x00) ^ _mm_clmulepi64_si128(bits, by, 0x11);
}

// Computes a block's CRC-32 with PCLMULQDQ. Node's zlib uses tables here, which took half of the
// thread's time. The block is folded into 16 bytes with the same remainder (Gopal et al., Fast CRC
// Computation for Generic Polynomials Using PCLMULQDQ Instruction, 2009). The constants for a shift
// by n bits are x^(n-32) and x^(n+32) modulo P, reflected.
[[gnu::target("pclmul")]] uLong FoldedCrc(const uint8_t* block) {
  const __m128i by_512 = _mm_set_epi64x(0x1c6e41596, 0x154442bd4);
  const __m128i by_128 = _mm_set_epi64x(0x0ccaa009e, 0x1751997d0);
  const auto* parts = reinterpret_cast<const __m128i_u*>(block);
  __m128i rest[] = {parts[0] ^ _mm_cvtsi32_si128(-1), parts[1], parts[2], parts[3]};
  for (size_t at = 4; at < kBlockBytes / 16; at += 4) {
#pragma GCC unroll 4
    for (size_t one = 0; one < 4; one++) rest[one] = Moved(rest[one], by_512) ^ parts[at + one];
  }
  for (size_t one = 1; one < 4; one++) rest[0] = Moved(rest[0], by_128) ^ rest[one];
  return crc32(0xffffffff, reinterpret_cast<const uint8_t*>(rest), 16);
}
#endif

uLong CrcOf(const uint8_t* block) {
#if defined(__x86_64__)
  if (__builtin_cpu_supports("pclmul")) return FoldedCrc(block);
#endif
  // This call makes Node's zlib detect the CPU's features.
  static const uLong start = crc32(0, nullptr, 0);
  return crc32(start, block, kBlockBytes);
}

}  // namespace

uint32_t SumOf(const uint8_t* block) {
  if (IsZeroBlock(block)) return kZeroSum;
  const auto sum = static_cast<uint32_t>(CrcOf(block));
  return sum > kZeroSum ? sum : sum + 2;
}

}  // namespace mycelium::storage
