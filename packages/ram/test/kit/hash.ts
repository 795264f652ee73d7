/**
 * A 64-bit hash for tests that run without the addon. Changing any one byte changes it, because its
 * high half is FNV-1a, whose steps are all invertible.
 */
export function testHash(bytes: Uint8Array): bigint {
  let high = 0x811c9dc5
  let low = 0x9e3779b9
  for (const byte of bytes) {
    high = Math.imul(high ^ byte, 0x01000193)
    low = Math.imul((low ^ (low >>> 15)) + byte, 0x2c1b3c6d)
  }
  return (BigInt(high >>> 0) << 32n) | BigInt(low >>> 0)
}
