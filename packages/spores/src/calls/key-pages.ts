/** Reads and deletes the keys of a prefix in pages, without the store's own keys. */
import {
  type AbortOptions,
  type KeyRange,
  keyRangeAfter,
  type KeyValue,
  type KeyValueState,
  KeyValueTooLargeError,
  RANGE_LIMIT_MAX,
} from '@mycelium/interface'
import { checkKey, checkKeyRange } from '../client/check-arguments.ts'
import { isInternalKey } from '../core/protocol/internal-keys.ts'
import type { ListOptions, ListPage } from './key-types.ts'

/** Only the last page can be empty. */
export async function readPage(
  state: KeyValueState,
  prefix: string,
  { after, revision, ...options }: ListOptions,
): Promise<ListPage<KeyValue>> {
  checkKeyRange({ prefix })
  if (after !== undefined) {
    checkKey(after)
    if (!after.startsWith(prefix)) throw new RangeError(`after must have the prefix, got ${after}`)
  }
  const range = after === undefined ? { prefix } : keyRangeAfter({ prefix }, after)
  const page = await state.range(range, { ...options, ...(revision !== undefined && { revision }) })
  const items = page.items.filter(({ key }) => !isInternalKey(key))
  const next = page.more ? page.items.at(-1)?.key : undefined
  if (items.length > 0 || next === undefined) return { items, next, revision: page.revision }
  return await readPage(state, prefix, { ...options, after: next, revision: page.revision })
}

/** See `KeyCalls.deletePrefix`. A page's keys always fit into one revision. */
export async function deletePrefix(
  state: KeyValueState,
  prefix: string,
  options: AbortOptions,
): Promise<void> {
  const remove = (range: KeyRange): Promise<unknown> =>
    state.transact({ compare: [], success: [{ type: 'delete', range }] }, options)
  try {
    return void (await remove({ prefix }))
  } catch (error) {
    if (!(error instanceof KeyValueTooLargeError && error.what === 'transaction')) throw error
  }
  let after: string | undefined
  do {
    const page = await readPage(state, prefix, { ...options, after, limit: RANGE_LIMIT_MAX })
    const [first, last] = [page.items[0], page.items.at(-1)]
    if (first && last) await remove({ start: first.key, end: `${last.key}\0` })
    after = page.next
  } while (after !== undefined)
}
