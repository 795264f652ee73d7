import type { Clock, Revision } from '../base.ts'
import type { KeyValueState } from '../key-value-state.ts'

/** The fixture of {@link keyValueStateCases}: clients of a state that nothing else uses. */
export interface KeyValueStateSetup extends AsyncDisposable {
  /** At least three connected clients. The state is empty and nothing is compacted. */
  readonly clients: readonly { readonly state: KeyValueState }[]
  /** The clock of clients and state, real or virtual. */
  readonly clock: Pick<Clock, 'now'>
  readonly limits: {
    /**
     * The number of concurrent calls that the cases may make on one client. They use at most 64.
     */
    readonly callsMax: number
    /** The state's quota for keys and values, from 4 MiB to 16 MiB. */
    readonly quotaBytes: number
  }
  /**
   * Advances time: waits on a real clock, or moves a virtual one and runs the timers that are due.
   * The cases call it whenever they wait. They call only one setup method at a time, so each method
   * must settle on its own, and may move the clock to do so.
   */
  elapse(ms: number): Promise<void>
  /**
   * Disconnects client `index` from the state, or reconnects it. While it is disconnected, no
   * requests, responses or watch events pass.
   */
  setConnected(index: number, connected: boolean): Promise<void>
  /**
   * Crashes the whole state and restarts it from its durable data, without compacting. Clients that
   * are not disconnected reconnect.
   */
  restart(): Promise<void>
  /**
   * Compacts below `revision`, which is at most the newest. Resolves when that applies everywhere.
   */
  compact(revision: Revision): Promise<void>
  /** Closes the KeyValueState of client `index`. It is idempotent. */
  close(index: number): Promise<void>
}
