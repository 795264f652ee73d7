import { ReconcileLoop } from '@mycelium/component'
import type { Clock, Logger, NodeId } from '@mycelium/interface'

/**
 * Between two looks. Longer: what a look could not do is done later. Shorter: more questions to the
 * leader, one a look.
 */
export const LOOK_EVERY_MS = 5_000

export interface RevokedRemovalDeps {
  readonly clock: Clock
  readonly logger: Logger
}

/** What is looked at, and what is done about it. Calls reject when they cannot be carried out. */
export interface RevokedRemovalPorts {
  /** May this node remove others? Asked at every look. */
  mayRemove(): boolean
  isRevoked(node: NodeId): boolean
  /** Records in the shared state, and whose they are. */
  records(): readonly { readonly node: NodeId; readonly key: string }[]
  /** Nodes that keep the state, as the leader sees them. */
  members(signal: AbortSignal): Promise<readonly NodeId[]>
  deleteRecord(key: string, signal: AbortSignal): Promise<void>
  removeMember(node: NodeId, signal: AbortSignal): Promise<void>
}

/**
 * Takes revoked nodes out of the group that keeps the state, and their records out of it. It goes
 * by what is there and not by the moment of the revocation: then there may have been no leader, or
 * it was the leader that was revoked. Every authority does so, as a client, whoever leads; doing it
 * twice does no harm.
 */
export class RevokedRemoval implements AsyncDisposable {
  readonly #deps: RevokedRemovalDeps
  readonly #ports: RevokedRemovalPorts
  readonly #stopped = new AbortController()
  readonly #loop: ReconcileLoop
  #running: Promise<void> | undefined
  /** Of the last look: logged when they are others. */
  #failures = ''

  constructor(deps: RevokedRemovalDeps, ports: RevokedRemovalPorts) {
    this.#deps = deps
    this.#ports = ports
    const { signal } = this.#stopped
    this.#loop = new ReconcileLoop(deps, {
      name: 'revoked nodes',
      intervalMs: LOOK_EVERY_MS,
      signal,
    })
  }

  /** Looks now, and again and again. To be called at the start, and when something has changed. */
  look(): void {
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
    this.#tell(failures)
  }

  async #members(signal: AbortSignal): Promise<ReadonlySet<NodeId>> {
    try {
      return new Set(await this.#ports.members(signal))
    } catch (error) {
      // Nobody leads: the next look may find a leader.
      this.#deps.logger.log('debug', 'members not known', { error: String(error) })
      return new Set()
    }
  }

  #tell(failures: readonly string[]): void {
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
