/**
 * Checks on demand whether connected peers still answer. Heartbeats cut the connection to a machine
 * that has lost power only after 10 s or more, which is too late for a status report.
 */
import type { Connection } from '@libp2p/interface'
import type { Clock } from '@mycelium/interface'
import { CHECK_MS_MAX } from './constants.ts'

export interface PeerChecksDeps {
  readonly clock: Clock
  /** Pings over a connection, and rejects if no answer comes. */
  ping(connection: Connection): Promise<unknown>
}

interface Check {
  readonly ended: Promise<void>
  end(): void
  isSilent: boolean
}

/** A verdict never cuts a connection, so a wrong one about a busy peer does no harm. */
export class PeerChecks {
  readonly #deps: PeerChecksDeps
  /** The checks that have had no answer yet. */
  readonly #unanswered = new WeakMap<Connection, Check>()

  constructor(deps: PeerChecksDeps) {
    this.#deps = deps
  }

  /** Returns true if a check has timed out, and nothing has arrived since. */
  isSilent(connection: Connection): boolean {
    return this.#unanswered.get(connection)?.isSilent === true
  }

  /** Notes that something has arrived on the connection. */
  heard(connection: Connection): void {
    this.#unanswered.get(connection)?.end()
    this.#unanswered.delete(connection)
  }

  /** Resolves when {@link isSilent} is up to date. Concurrent callers share one ping. */
  check(connection: Connection): Promise<void> {
    return (this.#unanswered.get(connection) ?? this.#start(connection)).ended
  }

  #start(connection: Connection): Check {
    const { clock } = this.#deps
    const { promise: ended, resolve } = Promise.withResolvers<void>()
    const giveUp = (): void => {
      check.isSilent = true
      check.end()
    }
    const cancelTimer = clock.schedule(clock.now() + CHECK_MS_MAX, giveUp)
    const end = (): void => {
      cancelTimer()
      resolve()
    }
    const check: Check = { ended, end, isSilent: false }
    this.#unanswered.set(connection, check)
    this.#deps.ping(connection).then(() => this.heard(connection), giveUp)
    return check
  }
}
