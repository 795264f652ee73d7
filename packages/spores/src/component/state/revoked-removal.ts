import { ReconcileLoop } from '@mycelium/component'
import type { Clock, Logger, NodeId } from '@mycelium/interface'

/**
 * The interval between passes. A longer one delays retries; a shorter one costs more requests to
 * the leader, one for each pass.
 */
export const POLL_INTERVAL_MS = 5_000

export interface RevokedRemovalDeps {
  readonly clock: Clock
  readonly logger: Logger
}

/** What the removal reads and changes. Calls reject when they fail. */
export interface RevokedRemovalPorts {
  /** Returns whether this node may remove others. It is called on every pass. */
  mayRemove(): boolean
  isRevoked(node: NodeId): boolean
  /** Returns the records in the shared state, each with its node. */
  records(): readonly { readonly node: NodeId; readonly key: string }[]
  /** Returns the voters and learners, as the leader sees them. */
  members(signal: AbortSignal): Promise<readonly NodeId[]>
  deleteRecord(key: string, signal: AbortSignal): Promise<void>
  removeMember(node: NodeId, signal: AbortSignal): Promise<void>
}

/**
 * Removes revoked nodes from the Raft group and deletes their records. It reconciles the current
 * state instead of reacting to a revocation, because at that moment there may be no leader, or the
 * leader may be the revoked node. Every authority runs it as a client, and repeating it is
 * harmless.
 */
export class RevokedRemoval implements AsyncDisposable {
  readonly #deps: RevokedRemovalDeps
  readonly #ports: RevokedRemovalPorts
  readonly #stopped = new AbortController()
  readonly #loop: ReconcileLoop
  #running: Promise<void> | undefined
  /** The failures of the last pass. They are logged only when they change. */
  #failures = ''

  constructor(deps: RevokedRemovalDeps, ports: RevokedRemovalPorts) {
    this.#deps = deps
    this.#ports = ports
    const { signal } = this.#stopped
    this.#loop = new ReconcileLoop(deps, {
      name: 'revoked nodes',
      intervalMs: POLL_INTERVAL_MS,
      signal,
    })
  }

  /** Starts a pass now, and the loop on the first call. Call it at startup and after a change. */
  reconcile(): void {
    this.#loop.wake()
    this.#running ??= this.#loop.run(async () => {
      if (this.#ports.mayRemove()) await this.#removeAll(this.#stopped.signal)
    })
  }

  async #removeAll(signal: AbortSignal): Promise<void> {
    const ports = this.#ports
    const failures: string[] = []
    const attempt = async (what: string, act: () => Promise<void>): Promise<void> => {
      try {
        await act()
      } catch (error) {
        failures.push(`${what}: ${String(error)}`)
      }
    }
    for (const node of await this.#members(signal)) {
      if (!ports.isRevoked(node)) continue
      await attempt(`member ${node}`, () => ports.removeMember(node, signal))
    }
    for (const { node, key } of ports.records()) {
      if (!ports.isRevoked(node)) continue
      await attempt(key, () => ports.deleteRecord(key, signal))
    }
    this.#logFailures(failures)
  }

  async #members(signal: AbortSignal): Promise<ReadonlySet<NodeId>> {
    try {
      return new Set(await this.#ports.members(signal))
    } catch (error) {
      // There may be no leader now. The next pass tries again.
      this.#deps.logger.log('debug', 'members not known', { error: String(error) })
      return new Set()
    }
  }

  #logFailures(failures: readonly string[]): void {
    const [error] = failures
    const text = failures.join('\n')
    if (text === this.#failures || this.#stopped.signal.aborted) return
    this.#failures = text
    if (error === undefined) return
    const count = failures.length
    this.#deps.logger.log('warn', 'revoked nodes are not removed yet', { count, error })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopped.abort(new Error('the node stops'))
    await this.#running
  }
}
