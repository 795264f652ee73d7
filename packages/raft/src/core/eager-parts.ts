/**
 * Reads the first part eagerly, so that a `capture` written as a generator sees the state as it is
 * now, and not as it is when the parts are consumed.
 */
export function startEagerly(parts: Iterable<Uint8Array>): Iterable<Uint8Array> {
  const iterator = parts[Symbol.iterator]()
  const first = iterator.next()
  return resumed(iterator, first)
}

function* resumed(
  iterator: Iterator<Uint8Array>,
  first: IteratorResult<Uint8Array>,
): Iterable<Uint8Array> {
  let isOver = false
  try {
    for (let next = first; ; next = iterator.next()) {
      isOver = next.done === true
      if (next.done) return
      yield next.value
    }
  } finally {
    if (!isOver) iterator.return?.()
  }
}
