import {
  type AbortOptions,
  type KeyValue,
  type KeyValueState,
  KeyValueUnavailableError,
  type Revision,
} from '@mycelium/interface'
import { readPrefix } from '@mycelium/interface/mirror'
import { isInternalKey } from '../core/internal-keys.ts'
import { untilStateAnswers } from '../primary-ready.ts'
import { textOf } from '../simple-calls.ts'
import type { StoreChange } from './store-types.ts'

/** See `Store.watch`. The store's own keys are left out. */
export async function* watchPrefix(
  state: KeyValueState,
  prefix: string,
  options: AbortOptions,
): AsyncGenerator<StoreChange, void, undefined> {
  const { items, revision } = await readPresent(state, prefix, options)
  for (const { key, value } of items) {
    options.signal?.throwIfAborted()
    if (!isInternalKey(key)) yield { key, value: textOf(key, value) }
  }
  for await (const { changes } of state.watch({ prefix }, { ...options, from: revision + 1n })) {
    for (const { key, current } of changes) {
      if (!isInternalKey(key)) yield { key, value: current && textOf(key, current.value) }
    }
  }
}

/** Reads all pages at one revision. Like a watch, it outlasts the loss of the majority. */
async function readPresent(
  state: KeyValueState,
  prefix: string,
  options: AbortOptions,
): Promise<{ readonly items: readonly KeyValue[]; readonly revision: Revision }> {
  for (;;) {
    const at = { ...options, revision: await untilStateAnswers(state, options) }
    try {
      return { items: await readPrefix(state, prefix, at), revision: at.revision }
    } catch (error) {
      if (!(error instanceof KeyValueUnavailableError)) throw error
    }
  }
}
