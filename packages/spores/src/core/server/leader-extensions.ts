/**
 * The extensions at the leader. It keeps the store's time, decides each expiry and the quota, and
 * logs them. A new leader continues from the last time in the log, so a TTL neither starts over nor
 * ends early, whatever the clocks say.
 */
import type { MonotonicMs, NodeId } from '@mycelium/interface'
import type { Command, PrimaryAnswer } from '../protocol/model.ts'
import { NOT_LEADER } from '../protocol/outcomes.ts'
import { ExtensionsGate, type GatePorts } from './extensions-gate.ts'
import type { StoreOperation } from '../protocol/extensions.ts'

/**
 * How often the time is logged while any key has a TTL. A change of leader prolongs each TTL by up
 * to this time. A shorter one costs an idle store more disk syncs.
 */
const TIME_LOGGED_EVERY_MS = 5_000

export interface LeaderExtensionsPorts extends GatePorts {
  readonly state: GatePorts['state'] & {
    readonly quotaBytes: number
    readonly nextExpiry: number | undefined
  }
}

export interface ExtensionsInit {
  /** The quota that this member sets while it leads. If absent, it leaves the quota as it is. */
  readonly quotaBytes?: number | undefined
}

export class LeaderExtensions {
  readonly #ports: LeaderExtensionsPorts
  readonly #init: ExtensionsInit
  readonly #gate: ExtensionsGate
  /** The store's time minus the local clock's, while this replica is in charge. */
  #offsetMs: number | undefined
  /** The kinds of this leader's own entries that are not applied yet. */
  readonly #proposed = new Set<Command['type']>()

  constructor(ports: LeaderExtensionsPorts, init: ExtensionsInit) {
    this.#ports = ports
    this.#init = init
    this.#gate = new ExtensionsGate(ports)
  }

  takeCharge(now: MonotonicMs): void {
    this.#offsetMs = (this.#ports.state.extensions?.timeMs ?? 0) - now
    this.#setQuota(now)
  }

  lost(): void {
    this.#offsetMs = undefined
    this.#gate.lost()
  }

  /** Returns whether a node may become a replica. */
  admits(node: NodeId, now: MonotonicMs): boolean {
    return this.#gate.admits(node, now)
  }

  /** Answers a request for the extensions. See {@link ExtensionsGate.open}. */
  request(isWanted: boolean, now: MonotonicMs): PrimaryAnswer {
    if (!isWanted) return { type: 'done' }
    return this.#offsetMs === undefined ? NOT_LEADER : this.#gate.open(now)
  }

  /** Returns the operation with the store's time, or undefined if it has to be retried. */
  stamp(operation: StoreOperation, now: MonotonicMs): StoreOperation | undefined {
    if (this.#offsetMs === undefined || this.#gate.open(now).type !== 'done') return undefined
    return { ...operation, atMs: Math.floor(now + this.#offsetMs) }
  }

  tick(now: MonotonicMs): void {
    if (this.#offsetMs === undefined) return
    this.#gate.record(now)
    this.#setQuota(now)
    this.#expire(Math.floor(now + this.#offsetMs))
  }

  #setQuota(now: MonotonicMs): void {
    const { quotaBytes } = this.#init
    if (quotaBytes === undefined || quotaBytes === this.#ports.state.quotaBytes) return
    this.#gate.open(now)
    // The entry that enables the extensions is ahead of this one in the log.
    if (this.#gate.isOpen) this.#propose({ type: 'set-quota', quotaBytes })
  }

  #expire(atMs: number): void {
    const { extensions, nextExpiry } = this.#ports.state
    if (extensions === undefined || nextExpiry === undefined) return
    if (atMs < Math.min(nextExpiry, extensions.timeMs + TIME_LOGGED_EVERY_MS)) return
    // If more keys are due than one entry deletes, the next follows at once.
    this.#propose({ type: 'expire', atMs }, () => this.#expire(atMs))
  }

  #propose(command: Command, applied?: () => void): void {
    if (this.#proposed.has(command.type)) return
    this.#proposed.add(command.type)
    this.#ports.propose(command, (kind) => {
      this.#proposed.delete(command.type)
      if (kind === 'applied') applied?.()
    })
  }
}
