/** The calls that a member, a client and the store in memory share. */
import type { Clock, FencingLeases } from '@mycelium/interface'
import { ABORT_OPTIONS, checkOptions } from '@mycelium/interface/arguments'
import type { LeaseClient } from '@mycelium/lease'
import { withFencedLock } from '../calls/fenced-writes.ts'
import { LOCK_OPTIONS, Locks } from '../calls/lock.ts'
import { untilStateAnswers } from '../client/primary-ready.ts'
import { simpleCallsOver } from '../calls/simple-calls.ts'
import { createKeyCalls, type KeyClient } from '../calls/key-calls.ts'
import { lead } from './lead.ts'
import type { StoreClient } from './store-types.ts'

export interface StoreCallsDeps extends Pick<StoreClient, 'ready'> {
  readonly clock: Clock
  readonly state: KeyClient
  readonly leases: FencingLeases
  /** Frees everything that the calls use. It is called once. */
  close(): Promise<void>
  /**
   * How long `close` waits for the work of locks, in order to release them.
   * @default 3_000
   */
  readonly closeGraceMs?: number
}

/** Creates the public calls. Unlike those that they pass on to, they refuse unknown options. */
export function createStoreCalls(deps: StoreCallsDeps): StoreClient {
  const { clock, state, leases, ready } = deps
  const locks = new Locks({ leases, clock })
  const calls = withFencedLock(simpleCallsOver(state, locks), state)
  let closing: Promise<void> | undefined
  const close = (): Promise<void> =>
    (closing ??= locks.closeBefore(() => deps.close(), deps.closeGraceMs))
  const store: StoreClient = {
    ...createKeyCalls(state),
    clock,
    state,
    ready,
    lock: async (name, work, options) => {
      checkOptions('lock', options, LOCK_OPTIONS)
      return await calls.lock(name, work, options)
    },
    lead: (name, work, options) => lead(store, { name, work }, options),
    close,
    [Symbol.asyncDispose]: close,
  }
  return store
}

/** Creates the calls of a process that is no member. It is ready when the leader answers. */
export function createClientCalls(
  deps: Omit<StoreCallsDeps, 'ready'> & { readonly leases: LeaseClient },
): StoreClient {
  const ready: StoreClient['ready'] = async (options) => {
    checkOptions('ready', options, ABORT_OPTIONS)
    await untilStateAnswers(deps.state, options ?? {})
    await deps.leases.ready(options)
  }
  return createStoreCalls({ ...deps, ready })
}
