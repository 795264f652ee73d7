import type { Clock, Defaulted, Revision } from '../base.ts'
import type { KeyValueState } from '../key-value-state.ts'
import { createSystemClock } from '../system.ts'
import { MemoryKeyValueGroup } from './key-value-memory-group.ts'
import { MemoryKeyValueLink } from './key-value-memory-link.ts'
import { MemoryKeyValueState } from './key-value-memory-state.ts'
import { KeyValueModel, type KeyValueModelInit } from './key-value-model.ts'

export interface MemoryKeyValueStatesDeps {
  /** For the leases of keys. */
  readonly clock: Pick<Clock, 'now' | 'schedule'>
}

export interface MemoryKeyValueStatesInit extends KeyValueModelInit {
  /** How many clients the state has. @default 3 */
  readonly clientsCount?: number
  /**
   * What calls without a connection do: wait for it, or reject with `ERR_KV_UNAVAILABLE` or
   * `ERR_KV_OUTCOME_UNKNOWN`. Watches wait. @default 'wait'
   */
  readonly disconnected?: 'wait' | 'reject'
  /** Revisions that are kept, the newest included. @default 10_000 */
  readonly revisionsMax?: number
}

/** Clients of one state inside this process, and the faults between. */
export interface MemoryKeyValueStates extends AsyncDisposable {
  /** All connected at first. */
  readonly states: readonly KeyValueState[]
  /** Cuts a client off: no question arrives, and no answer. Idempotent. */
  disconnect(index: number): void
  /** What waits goes on. Idempotent. */
  connect(index: number): void
  /** Calls of that client end with `ERR_KV_CLOSED`, its watches without an error. Idempotent. */
  close(index: number): void
  /** The state starts anew with everything that was acknowledged. Clients connect again. */
  restart(): void
  /** Forgets what came before `revision`. */
  compact(revision: Revision): void
  /** Closes all clients and takes back the timer. Idempotent. */
  stop(): Promise<void>
}

const CLIENTS_DEFAULT = 3
const REVISIONS_DEFAULT = 10_000

/**
 * {@link KeyValueState}s inside this process: the whole contract over a {@link KeyValueModel}.
 * Questions and answers arrive in later microtasks, never inside the call.
 *
 * @throws {RangeError} `clientsCount` or `revisionsMax` is not a positive integer
 */
export function createMemoryKeyValueStates(
  { clock = createSystemClock() }: Defaulted<MemoryKeyValueStatesDeps>,
  init: MemoryKeyValueStatesInit = {},
): MemoryKeyValueStates {
  const { clientsCount = CLIENTS_DEFAULT, revisionsMax = REVISIONS_DEFAULT } = init
  for (const [name, count] of Object.entries({ clientsCount, revisionsMax })) {
    if (Number.isInteger(count) && count >= 1) continue
    throw new RangeError(`${name} must be a positive integer, got ${count}`)
  }
  const group = new MemoryKeyValueGroup(clock, new KeyValueModel(init), revisionsMax)
  const rejects = init.disconnected === 'reject'
  const links = Array.from({ length: clientsCount }, () => new MemoryKeyValueLink(rejects))
  const linkOf = (index: number): MemoryKeyValueLink => {
    const link = links[index]
    if (link === undefined) throw new RangeError(`index must be a client, got ${index}`)
    return link
  }
  const stop = async (): Promise<void> => {
    for (const link of links) link.close()
    group.stop()
  }
  return {
    states: links.map((link) => new MemoryKeyValueState(link, group)),
    disconnect: (index) => linkOf(index).disconnect(),
    connect: (index) => linkOf(index).connect(),
    close: (index) => linkOf(index).close(),
    restart: () => {
      const connected = links.filter(({ isConnected }) => isConnected)
      for (const link of connected) link.disconnect()
      group.restart()
      for (const link of connected) link.connect()
    },
    compact: (revision) => group.compact(revision),
    stop,
    [Symbol.asyncDispose]: stop,
  }
}
