import { ABORT_OPTIONS, checkOptions, checkType } from '@mycelium/interface/arguments'
import { pause } from '@mycelium/interface/system'
import type { FencedWork } from '../calls/fenced-writes.ts'
import type { LockOptions } from '../calls/lock.ts'
import type { Store } from './store-types.ts'

/** The errors of a lost lock or majority, and of a watch that has fallen behind meanwhile. */
const INTERRUPTIONS = new Set([
  'ERR_LEASE_LOST',
  'ERR_LEASE_UNAVAILABLE',
  'ERR_KV_UNAVAILABLE',
  'ERR_KV_OUTCOME_UNKNOWN',
  'ERR_KV_COMPACTED',
  'ERR_KV_WATCH_SLOW',
])
/** The delay before the next campaign, which lets another member win first. */
const CAMPAIGN_PAUSE_MS = 100

/** See `Store.lead`. */
export async function lead<T>(
  store: Pick<Store, 'clock' | 'lock' | 'ready'>,
  { name, work }: { readonly name: string; readonly work: FencedWork<T> },
  options: Omit<LockOptions, 'wait' | 'waitMs'> | undefined,
): Promise<T> {
  checkType('name', name, 'string')
  checkType('work', work, 'function')
  checkOptions('lead', options, { ...ABORT_OPTIONS, ttlMs: 'number?' })
  const signal = options?.signal ?? new AbortController().signal
  for (;;) {
    await store.ready({ signal })
    try {
      return await store.lock(name, work, options)
    } catch (error) {
      const { code = '', loss } = (error ?? {}) as {
        readonly code?: string
        readonly loss?: string
      }
      if (!INTERRUPTIONS.has(code)) throw error
      // The store is closing, and the next round says so.
      if (loss === 'abandoned') continue
    }
    await pause(CAMPAIGN_PAUSE_MS, signal, store.clock)
  }
}
