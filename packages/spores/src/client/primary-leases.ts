import type { Clock, Defaulted, Random } from '@mycelium/interface'
import { createUptimeClock, withClockAndRandom } from '@mycelium/interface/system'
import { createLeaseClientOver, type LeaseClient } from '@mycelium/lease'
import type { LeaseLoop } from '../lease-loop.ts'
import { LeaderLink } from './leader-link.ts'
import type { LeaderSource, LeaseTransport } from './ports.ts'

export interface PrimaryLeasesDeps {
  /** Must go on while the machine sleeps. @default `createUptimeClock()` */
  readonly clock: Clock
  readonly random: Random
  /** One client of leases for each: a member takes those of one node for one. */
  readonly transport: LeaseTransport
  /** `leaders` of the client of the state. */
  readonly leaders: LeaderSource
  /** To the server of this node, if it may keep the state. */
  readonly loop?: LeaseLoop
}

export interface PrimaryLeasesInit {
  /** Milliseconds to stop what a lease protects: as `LeaseClientOverInit` says. @default 20 */
  readonly stopBudgetMs?: number
  /**
   * Milliseconds without a leader after which reads and acquisitions fail.
   *
   * @default 5_000
   */
  readonly unavailableAfterMs?: number
}

/** Fencing leases that the network's leader grants. What it acquires is held by this node. */
export type PrimaryLeases = LeaseClient

/** @throws {RangeError} an option is out of range */
export function createPrimaryLeases(
  deps: Defaulted<PrimaryLeasesDeps>,
  init: PrimaryLeasesInit = {},
): PrimaryLeases {
  const { clock, random, transport, leaders, loop } = withClockAndRandom(deps, createUptimeClock)
  const link = { clock, random: random.fork('link'), transport, leaders, loop }
  return createLeaseClientOver(
    { clock, random: random.fork('tokens'), link: (handlers) => new LeaderLink(link, handlers) },
    { ...init, self: transport.self },
  )
}
