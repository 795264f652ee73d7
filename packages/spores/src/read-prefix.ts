import {
  type AbortOptions,
  type KeyRange,
  keyRangeAfter,
  type KeyValue,
  type KeyValueState,
} from '@mycelium/interface'

/** All that stands under a prefix, page by page. Rejects as {@link KeyValueState.range}. */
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
