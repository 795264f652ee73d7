/** Yields the results of `load` in order, and keeps up to `count` loads in flight. */
export async function* prefetch<Item, Result>(
  items: Iterable<Item>,
  count: number,
  load: (item: Item) => Promise<Result>,
): AsyncGenerator<Result> {
  const loading: Promise<Result>[] = []
  for (const item of items) {
    const next = load(item)
    next.catch(() => {}) // It is awaited in its turn, unless an earlier one fails.
    if (loading.push(next) === count) yield await (loading.shift() ?? next)
  }
  for (const rest of loading) yield await rest
}
