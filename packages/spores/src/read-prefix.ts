import {
  type AbortOptions,
  type KeyRange,
  keyRangeAfter,
  type KeyValue,
  type KeyValueState,
} from '@mycelium/interface'

/** Reads all items under a prefix, page by page. Rejects as {@link KeyValueState.range} does. */
export async function readPrefix(
  state: Pick<KeyValueState, 'range'>,
  prefix: string,
  options: AbortOptions = {},
): Promise<KeyValue[]> {
  const all: KeyValue[] = []
  for (let range: KeyRange = { prefix }; ;) {
    const { items, more } = await state.range(range, options)
    all.push(...items)
    const last = items.at(-1)
    if (!more || last === undefined) return all
    range = keyRangeAfter(range, last.key)
  }
}
