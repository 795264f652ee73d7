import type { AbortOptions, KeyValueState } from '@mycelium/interface'
import { readPrefix } from '@mycelium/interface/mirror'
import { NOTHING } from '../client/watch-poller.ts'
import { isInternalKey } from '../core/internal-keys.ts'
import { textOf } from '../simple-calls.ts'
import type { StoreChange } from './store-types.ts'

/** See `Store.watch`. The store's own keys are left out. */
export async function* watchPrefix(
  state: KeyValueState,
  prefix: string,
  options: AbortOptions,
): AsyncGenerator<StoreChange, void, undefined> {
  const { revision } = await state.range(NOTHING, options)
  const atRevision = { ...options, revision }
  for (const { key, value } of await readPrefix(state, prefix, atRevision)) {
    options.signal?.throwIfAborted()
    if (!isInternalKey(key)) yield { key, value: textOf(key, value) }
  }
  for await (const { changes } of state.watch({ prefix }, { ...options, from: revision + 1n })) {
    for (const { key, current } of changes) {
      if (!isInternalKey(key)) yield { key, value: current && textOf(key, current.value) }
    }
  }
}
