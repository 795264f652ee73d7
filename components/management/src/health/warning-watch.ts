import type { Finding } from '@mycelium/component'
import type { Fabric, TwinsFound } from '@mycelium/fabric'
import { type Membership, recoveryOf } from '@mycelium/identity'
import type { Clock, Defaulted, Logger, MonotonicMs, NodeId } from '@mycelium/interface'
import { withClock } from '@mycelium/interface/system'
import { Lockout } from '../core/health/lockout.ts'
import {
  certificateWarning,
  clockStepWarning,
  clockWarning,
  twinsWarning,
} from '../core/health/warnings.ts'

/**
 * How long a duplicate identity is reported. The duplicate disconnects for good, so other nodes
 * cannot tell when it has been fixed.
 */
const DUPLICATE_WARNING_MS = 3_600_000

export interface WarningWatchDeps {
  readonly clock: Clock
  readonly logger: Logger
  readonly fabric: Fabric
  readonly membership: Membership
}

/** Tracks and logs the warnings of a running node. */
export class WarningWatch {
  /** Set if this node has disconnected because an older node has the same identity. */
  yielded: Finding | undefined
  readonly #deps: WarningWatchDeps
  /** The duplicate identity warnings, at most one per member. */
  readonly #twins = new Map<NodeId, { readonly warning: Finding; readonly until: MonotonicMs }>()
  readonly #lockout = new Lockout()
  #logged: ReadonlySet<string> = new Set()

  constructor(given: Defaulted<WarningWatchDeps>) {
    const deps = (this.#deps = withClock(given))
    deps.fabric.addEventListener('twins', ({ detail }) => this.#found(detail))
    deps.membership.addEventListener('member:refused', ({ detail: { reason, isByPeer } }) => {
      if (isByPeer) this.#lockout.refused(reason, deps.clock.now())
    })
    deps.membership.addEventListener('certificate:renewed', () =>
      this.#lockout.renewed(deps.clock.now()),
    )
  }

  /** Set if the other members will not admit this node again without a new token. */
  get lockout(): Finding | undefined {
    const { clock, fabric, membership } = this.#deps
    const own = membership.status().network?.certificate
    if (fabric.peers.length > 0) this.#lockout.connected(clock.now())
    const isPastRenewal = recoveryOf(membership).isPastRenewal()
    return own && this.#lockout.warning({ ...own, isPastRenewal }, clock.now())
  }

  /** The clock or certificate time problem that may keep members from connecting, if any. */
  get timeWarning(): Finding | undefined {
    const { clock, fabric, membership } = this.#deps
    const own = membership.status().network?.certificate
    const unixMs = clock.unixMs()
    return clockWarning(fabric.clocks, unixMs) ?? (own && certificateWarning(own, unixMs))
  }

  get all(): Finding[] {
    const { clock, fabric } = this.#deps
    const now = clock.now()
    const twins = [...this.#twins.values()].filter(({ until }) => now < until)
    const grave = this.timeWarning ?? this.lockout
    const all = [...twins.map(({ warning }) => warning), grave ?? clockStepWarning(fabric.clocks)]
    return all.filter((warning) => warning !== undefined)
  }

  /** Logs new warnings. Time warnings are compared by name, because their figures keep changing. */
  logNew(): void {
    const keyOf = ({ name, message }: Finding): string => (name === 'identity' ? message : name)
    const { all } = this
    for (const { message, fix } of all.filter((one) => !this.#logged.has(keyOf(one)))) {
      this.#deps.logger.log('warn', message, { fix })
    }
    this.#logged = new Set(all.map(keyOf))
  }

  #found(twins: TwinsFound): void {
    const warning = twinsWarning(twins)
    if (twins.role === 'younger') this.yielded = warning
    const until =
      twins.role === 'younger' ? Infinity : this.#deps.clock.now() + DUPLICATE_WARNING_MS
    this.#twins.set(twins.node, { warning, until })
  }
}
