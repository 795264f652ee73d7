/**
 * Takes the first part now: so a capture written as a generator looks at the state of this moment,
 * and not of the one in which its parts are first asked for.
 */
export function begun(parts: Iterable<Uint8Array>): Iterable<Uint8Array> {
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
