import type { Clock, Defaulted, Random } from '@mycelium/interface'
import { checkFactory } from '@mycelium/interface/arguments'
import { createUptimeClock, withClockAndRandom } from '@mycelium/interface/system'
import { createLeaseClientOver, type LeaseClient } from '@mycelium/lease'
import type { LeaseLoop } from './lease-loopback.ts'
import { LeaderLink } from './leader-link.ts'
import type { LeaderSource, LeaseTransport } from '../client/ports.ts'

export interface PrimaryLeasesDeps {
  /**
   * A clock that keeps running while the machine is suspended.
   * @default `createUptimeClock()`
   */
  readonly clock: Clock
  readonly random: Random
  /** Use one lease client for each transport, because a replica treats a node as one client. */
  readonly transport: LeaseTransport
  /** The `leaders` of the shared state's client. */
  readonly leaders: LeaderSource
  /** The loopback to this node's own server, if it can be a replica. */
  readonly loop?: LeaseLoop
}

export interface PrimaryLeasesInit {
  /**
   * The time to stop what a lease protects, in ms. See `LeaseClientOverInit`.
   * @default 20
   */
  readonly stopBudgetMs?: number
  /**
   * How long reads and acquisitions wait for a leader before they fail, in ms.
   *
   * @default 5_000
   */
  readonly unavailableAfterMs?: number
  /**
   * Says that the transport loses messages only to a peer that it reports as down. The leader is
   * then greeted every 6 s instead of twice a second, unless a request goes unanswered.
   *
   * @default false
   */
  readonly isTransportReliable?: boolean
}

/** A client for the fencing leases that the leader grants. This node holds what it acquires. */
export type PrimaryLeases = LeaseClient

/**
 * Creates a client for fencing leases.
 *
 * @throws {RangeError} if an option is out of range
 */
export function createPrimaryLeases(
  deps: Defaulted<PrimaryLeasesDeps>,
  init: PrimaryLeasesInit = {},
): PrimaryLeases {
  checkFactory(
    'createPrimaryLeases',
    [deps, { transport: ['send'], leaders: ['follow'] }],
    [
      init,
      { stopBudgetMs: 'number?', unavailableAfterMs: 'number?', isTransportReliable: 'boolean?' },
    ],
  )
  const { clock, random, transport, leaders, loop } = withClockAndRandom(deps, createUptimeClock)
  const { isTransportReliable: isReliable, ...times } = init
  const link = { clock, random: random.fork('link'), transport, leaders, loop, isReliable }
  return createLeaseClientOver(
    { clock, random: random.fork('tokens'), link: (handlers) => new LeaderLink(link, handlers) },
    { ...times, self: transport.self },
  )
}
