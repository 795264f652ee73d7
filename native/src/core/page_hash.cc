#include "core/page_hash.h"

#define XXH_INLINE_ALL
#if defined(__x86_64__)
// These are the macros with which xxh_x86dispatch.c makes xxhash.h compile its AVX2 loops too.
#define XXH_X86DISPATCH
#define XXH_DISPATCH_AVX2 1
#define XXH_TARGET_AVX2 __attribute__((target("avx2")))
#endif
#include "core/page_bitmap.h"
#include "core/page_codec.h"
#include "xxhash.h"

namespace mycelium {

namespace {

#if defined(__x86_64__)
XXH_TARGET_AVX2 uint64_t HashLongAvx2(std::span<const uint8_t> bytes, uint64_t seed) {
  return XXH3_hashLong_64b_withSeed_internal(bytes.data(), bytes.size(), seed, XXH3_accumulate_avx2,
                                             XXH3_scrambleAcc_avx2, XXH3_initCustomSecret_avx2);
}
#endif

uint64_t HashWithSeed(std::span<const uint8_t> bytes, uint64_t seed) {
#if defined(__x86_64__)
  static const bool has_avx2 = __builtin_cpu_supports("avx2");
  if (has_avx2 && bytes.size() > XXH3_MIDSIZE_MAX) return HashLongAvx2(bytes, seed);
#endif
  return XXH3_64bits_withSeed(bytes.data(), bytes.size(), seed);
}

}  // namespace

uint64_t HashPage(const uint8_t* page, uint64_t page_number) {
  return BestPageOps().is_zero(page) ? 0 : HashNonZeroPage(page, page_number);
}

uint64_t HashNonZeroPage(const uint8_t* page, uint64_t page_number) {
  const uint64_t hash = HashWithSeed({page, kPageBytes}, page_number + 1);
  return hash == 0 ? 1 : hash;
}

uint64_t HashBytes(std::span<const uint8_t> bytes) { return HashWithSeed(bytes, 0); }

}  // namespace mycelium
