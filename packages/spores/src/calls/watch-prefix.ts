import {
  type AbortOptions,
  type KeyValue,
  type KeyValueState,
  KeyValueUnavailableError,
  KeyValueWatchSlowError,
  type Revision,
} from '@mycelium/interface'
import { readPrefix } from '@mycelium/interface/mirror'
import { isInternalKey } from '../core/protocol/internal-keys.ts'
import { untilStateAnswers } from '../client/primary-ready.ts'

interface WatchDeps<Change> {
  readonly state: KeyValueState
  changeOf(key: string, bytes: Uint8Array | undefined): Change
}

/** See `KeyCalls.watch`. The store's own keys are left out. */
export async function* watchPrefix<Change>(
  { state, changeOf }: WatchDeps<Change>,
  prefix: string,
  options: AbortOptions,
): AsyncGenerator<Change, void, undefined> {
  const { items, revision } = await readPresent(state, prefix, options)
  for (const { key, value } of items) {
    options.signal?.throwIfAborted()
    if (!isInternalKey(key)) yield changeOf(key, value)
  }
  for (let from = revision + 1n; ;) {
    try {
      for await (const { changes } of state.watch({ prefix }, { ...options, from })) {
        for (const { key, current } of changes) {
          if (!isInternalKey(key)) yield changeOf(key, current?.value)
        }
      }
      return
    } catch (error) {
      // The next watch reads the history, at the reader's pace.
      if (!(error instanceof KeyValueWatchSlowError)) throw error
      from = error.resumeRevision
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
