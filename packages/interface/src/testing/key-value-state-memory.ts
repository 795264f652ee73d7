import type { Clock, Defaulted, Revision } from '../base.ts'
import type { KeyValueState } from '../key-value-state.ts'
import { createSystemClock } from '../system.ts'
import { MemoryKeyValueGroup } from './key-value-memory-group.ts'
import { MemoryKeyValueLink } from './key-value-memory-link.ts'
import { MemoryKeyValueState } from './key-value-memory-state.ts'
import { KeyValueModel, type KeyValueModelInit } from './key-value-model.ts'

export interface MemoryKeyValueStatesDeps {
  /** The clock for TTL leases. */
  readonly clock: Pick<Clock, 'now' | 'schedule'>
}

export interface MemoryKeyValueStatesInit extends KeyValueModelInit {
  /** How many clients the state has. @default 3 */
  readonly clientsCount?: number
  /**
   * Whether calls without a connection wait for one, or reject with `ERR_KV_UNAVAILABLE` or
   * `ERR_KV_OUTCOME_UNKNOWN`. Watches always wait.
   * @default 'wait'
   */
  readonly disconnected?: 'wait' | 'reject'
  /**
   * The number of revisions to keep, including the newest.
   * @default 10_000
   */
  readonly revisionsMax?: number
}

/** The clients of one in-memory state, and ways to inject faults. */
export interface MemoryKeyValueStates extends AsyncDisposable {
  /** The clients, which are all connected at first. */
  readonly states: readonly KeyValueState[]
  /** Disconnects a client, so that neither requests nor responses arrive. It is idempotent. */
  disconnect(index: number): void
  /** Reconnects a client, and its waiting calls continue. It is idempotent. */
  connect(index: number): void
  /** Closes a client: its calls fail with `ERR_KV_CLOSED` and its watches end. It is idempotent. */
  close(index: number): void
  /** Restarts the state with all acknowledged writes. Clients reconnect. */
  restart(): void
  /** Discards the revisions before `revision`. */
  compact(revision: Revision): void
  /** Closes all clients and cancels the timer. It is idempotent. */
  stop(): Promise<void>
}

const CLIENTS_DEFAULT = 3
const REVISIONS_DEFAULT = 10_000

/**
 * Creates in-memory {@link KeyValueState} clients that implement the whole contract on a
 * {@link KeyValueModel}. Requests and responses arrive in later microtasks, never synchronously.
 *
 * @throws {RangeError} if `clientsCount` or `revisionsMax` is not a positive integer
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
