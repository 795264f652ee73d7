/**
 * Up to this size V8 stores bytes inline and a copy costs 40 ns. A longer copy needs its own
 * allocation, and a microsecond (Node 24, EPYC).
 */
const CHEAP_BYTES = 64

/**
 * Returns bytes that are safe to retain: a copy, unless the view covers at least half of its
 * buffer. So a value pins at most twice its size in memory, and a long one is not copied.
 */
export function ownedBytes(bytes: Uint8Array): Uint8Array {
  if (bytes.length > CHEAP_BYTES && bytes.length * 2 >= bytes.buffer.byteLength) return bytes
  return bytes.slice()
}
