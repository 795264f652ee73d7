/** Wires a store in memory from the client and the calls of a real one. */
import { checkRange, type Clock, TransportUnreachableError } from '@mycelium/interface'
import { checkOptions } from '@mycelium/interface/arguments'
import { createClockOver, createSystemRandom } from '@mycelium/interface/system'
import { createLeaseClientOver } from '@mycelium/lease'
import type { PrimaryTransport } from '../client/ports.ts'
import { GroupClient } from '../client/primary-client.ts'
import { MESSAGE_BYTES_MAX } from '../constants.ts'
import { QUOTA_BYTES_MAX, QUOTA_BYTES_MIN } from '../core/protocol/extensions.ts'
import { createClientCalls } from '../standalone/store-calls.ts'
import type { StoreClient, StoreOptions } from '../standalone/store-types.ts'
import { MEMORY_NODE, MemoryReplica } from './memory-replica.ts'

export type MemoryStoreOptions = Pick<StoreOptions, 'quotaBytes'>

const NO_PEERS: PrimaryTransport = {
  self: MEMORY_NODE,
  messageBytesMax: MESSAGE_BYTES_MAX,
  peers: () => [],
  request: (to) => Promise.reject(new TransportUnreachableError(to, 'it has no network')),
  addEventListener: () => {},
}

/**
 * Creates an empty store for tests, which has no files and no sockets. It runs the state machine of
 * a real store, so its calls have the same results, limits and errors. They settle without timers,
 * and TTLs follow `Date.now`, so it works with fake timers as with real ones.
 *
 * @throws {TypeError} if an option is unknown
 * @throws {RangeError} if the quota is out of range
 */
export function createMemoryStore(options: MemoryStoreOptions = {}): StoreClient {
  checkOptions('createMemoryStore', options, { quotaBytes: 'number?' })
  const quotaBytes = options?.quotaBytes ?? undefined
  checkRange('quotaBytes', quotaBytes ?? QUOTA_BYTES_MIN, [QUOTA_BYTES_MIN, QUOTA_BYTES_MAX])
  const time = createDateClock()
  const replica = new MemoryReplica(time, { quotaBytes })
  // A lock's renewal is answered within its timer, in case a test runs many without microtasks.
  const schedule: Clock['schedule'] = (at, callback) =>
    time.schedule(at, () => {
      callback()
      replica.settle()
    })
  const deps = { clock: { ...time, schedule }, random: createSystemRandom() }
  // No request is ever lost, so the client's timeouts could only end calls that a test has skipped.
  const clock: Clock = { ...time, schedule: () => () => {} }
  const state = new GroupClient(
    {
      ...deps,
      clock,
      transport: NO_PEERS,
      nodes: () => [MEMORY_NODE],
      local: replica,
      isStore: true,
    },
    {},
  )
  const leases = createLeaseClientOver(
    { ...deps, link: (handlers) => replica.link(handlers) },
    { self: MEMORY_NODE },
  )
  const close = async (): Promise<void> => void (await Promise.all([state.close(), leases.stop()]))
  // No holder comes after a close, and the work of a lock may wait for a timer that never fires.
  return createClientCalls({ clock: deps.clock, state, leases, close, closeGraceMs: 0 })
}

/** Creates a clock that advances with `Date.now`, which all fake timers replace, but never back. */
function createDateClock(): Clock {
  let [nowMs, unixMs] = [0, Date.now()]
  return createClockOver(() => {
    const before = unixMs
    unixMs = Date.now()
    return (nowMs += Math.max(0, unixMs - before))
  })
}
