/** Fast 32-bit hashes that spread nodes over parts and rings. They protect nothing. */

const FNV_OFFSET = 0x811c9dc5
const FNV_PRIME = 0x01000193

/** Returns the FNV-1a hash of bytes, or of the code units of a text. */
export function hashOf(data: string | Uint8Array): number {
  let hash = FNV_OFFSET
  for (let at = 0; at < data.length; at++) {
    const unit = typeof data === 'string' ? data.charCodeAt(at) : (data[at] ?? 0)
    hash = Math.imul(hash ^ unit, FNV_PRIME)
  }
  return mix(hash, 0)
}

/** Derives an unrelated hash for each salt, with the finalizer of MurmurHash3. */
export function mix(hash: number, salt: number): number {
  let mixed = hash + Math.imul(salt, 0x9e3779b9)
  mixed = Math.imul(mixed ^ (mixed >>> 16), 0x85ebca6b)
  mixed = Math.imul(mixed ^ (mixed >>> 13), 0xc2b2ae35)
  return (mixed ^ (mixed >>> 16)) >>> 0
}
