/**
 * Regroups `parts` into chunks of `bytes` bytes without copying. There is at least one chunk, and
 * the last may be shorter. `parts` is consumed lazily, and closed when this generator is closed.
 */
export function* inChunks(
  parts: Iterable<Uint8Array>,
  bytes: number,
): Generator<{ readonly parts: readonly Uint8Array[]; readonly isLast: boolean }> {
  let chunk: Uint8Array[] = []
  let room = bytes
  for (const part of parts) {
    let rest = part
    while (rest.byteLength > 0) {
      // Only now is it certain that the full chunk is not the last.
      if (room === 0) {
        yield { parts: chunk, isLast: false }
        chunk = []
        room = bytes
      }
      const taken = rest.subarray(0, room)
      chunk.push(taken)
      room -= taken.byteLength
      rest = rest.subarray(taken.byteLength)
    }
  }
  yield { parts: chunk, isLast: true }
}
