/** The calls that a member, a client and the store in memory share. */
import type { Clock, FencingLeases } from '@mycelium/interface'
import { checkOptions, checkType } from '@mycelium/interface/arguments'
import { libraryPrefixOf } from '../core/library-leases.ts'
import { withFencedLock } from '../fenced-writes.ts'
import { LOCK_OPTIONS } from '../lock.ts'
import { createSimpleCalls } from '../simple-calls.ts'
import { createKeyCalls, type KeyClient } from './key-calls.ts'
import { lead } from './lead.ts'
import type { StoreClient } from './store-types.ts'

export interface StoreCallsDeps extends Pick<StoreClient, 'ready'> {
  readonly clock: Clock
  readonly state: KeyClient
  readonly leases: FencingLeases
  /** Frees everything that the calls use. It is called once. */
  close(): Promise<void>
}

/** A lock replaces its lease's record, in which a volume or a replicated memory keeps its state. */
function checkLockName(name: string): void {
  checkType('name', name, 'string')
  const prefix = libraryPrefixOf(name)
  if (prefix === undefined) return
  throw new RangeError(`name must not begin with ${prefix}, which a library uses, got ${name}`)
}

/** Creates the public calls. Unlike those that they pass on to, they refuse unknown options. */
export function createStoreCalls(deps: StoreCallsDeps): StoreClient {
  const { clock, state, leases, ready } = deps
  const calls = withFencedLock(createSimpleCalls({ state, leases }), state)
  let closing: Promise<void> | undefined
  const close = (): Promise<void> => (closing ??= deps.close())
  const store: StoreClient = {
    ...createKeyCalls(state),
    clock,
    state,
    ready,
    lock: async (name, work, options) => {
      checkOptions('lock', options, LOCK_OPTIONS)
      checkLockName(name)
      return await calls.lock(name, work, options)
    },
    lead: (name, work, options) => lead(store, { name, work }, options),
    close,
    [Symbol.asyncDispose]: close,
  }
  return store
}
