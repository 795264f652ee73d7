#include "core/block_digest.h"

#include <sys/random.h>

#include <cstddef>
#include <cstring>

#include "core/failure.h"
#include "core/page_bitmap.h"
#include "core/page_hash.h"

#if defined(__x86_64__)
#include <immintrin.h>
#else
#include <arm_neon.h>
#endif

namespace mycelium {

namespace {

constexpr size_t kRounds = 4;
// NH multiplies each 32-bit word of one half of such a group with one of the other half.
constexpr size_t kGroupBytes = 32;

// Each round reads the key one group further on, which keeps the bound (the Toeplitz construction).
struct DigestKey {
  alignas(64) uint8_t bytes[kPageBytes + (kRounds - 1) * kGroupBytes];
};

DigestKey MakeDigestKey() {
  DigestKey key;
  for (size_t done = 0; done < sizeof key.bytes;) {
    const ssize_t got = getrandom(key.bytes + done, sizeof key.bytes - done, 0);
    if (got < 0 && errno != EINTR) ThrowErrno("getrandom");
    if (got > 0) done += static_cast<size_t>(got);
  }
  return key;
}

using Words [[gnu::vector_size(16)]] = uint32_t;
using Sums [[gnu::vector_size(16)]] = uint64_t;

Words LoadWords(const uint8_t* bytes) {
  Words words;
  std::memcpy(&words, bytes, sizeof words);
  return words;
}

// Adds the four 64-bit products of the words of `one` and `other` to the two lanes of `sums`.
Sums AddProducts(Sums sums, Words one, Words other) {
#if defined(__x86_64__)
  const auto even = _mm_mul_epu32(__m128i(one), __m128i(other));
  const auto odd = _mm_mul_epu32(__m128i(Sums(one) >> 32), __m128i(Sums(other) >> 32));
  return sums + Sums(even) + Sums(odd);
#else
  return vmlal_high_u32(vmlal_u32(sums, vget_low_u32(one), vget_low_u32(other)), one, other);
#endif
}

}  // namespace

Digest DigestBlock(const uint8_t* block) {
  static const DigestKey key = MakeDigestKey();
  Sums sums[kRounds] = {};
  for (size_t at = 0; at < kPageBytes; at += kGroupBytes) {
    const Words one = LoadWords(block + at);
    const Words other = LoadWords(block + at + sizeof one);
#pragma GCC unroll 4
    for (size_t round = 0; round < kRounds; ++round) {
      const uint8_t* const added = key.bytes + at + round * kGroupBytes;
      sums[round] =
          AddProducts(sums[round], one + LoadWords(added), other + LoadWords(added + sizeof one));
    }
  }
  const auto fold = [&](size_t round) {
    const uint64_t pair[] = {sums[round][0] + sums[round][1],
                             sums[round + 1][0] + sums[round + 1][1]};
    // SAFETY: any object may be read as bytes.
    return HashBytes({reinterpret_cast<const uint8_t*>(pair), sizeof pair});
  };
  const uint64_t high = fold(2);
  return {fold(0), high == 0 ? 1 : high};
}

}  // namespace mycelium
