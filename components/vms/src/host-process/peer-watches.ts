import type { WatchPeer } from '@mycelium/endophyte'
import type { Clock, MonotonicMs, NodeId } from '@mycelium/interface'
import { type NodeChannels, ProbeLosses, watchMachine } from '@mycelium/rhizomorph'
import {
  idleKeepAliveOf,
  QUIET_MS,
  UNWATCHED_IDLE_MS,
  watchedIdleMsOf,
} from '../host-protocol/channel-times.ts'
import { partsOf } from '../host-protocol/purposes.ts'
import type { LeaseRelease } from './lease-release.ts'

/** The active host decides first, so that the guest stays where it is if only the link is cut. */
const PROBES = { active: 3, standby: 4 } as const
/** The channels beside the one for checkpoints. */
const UNWATCHED: ReadonlySet<string> = new Set(['wills', 'checks'])

/**
 * The failure detector between the host processes of a VM. While the daemon hears a peer's machine,
 * the channels to it ping rarely and their silence starts no probes. Otherwise this process watches
 * the peer by itself. The daemon's word never counts as a verdict (ADR 135).
 */
export class PeerWatches {
  readonly #clock: Clock
  /** Each is called when the heard machines change. */
  readonly #followers = new Set<() => void>()
  /** The last sign of life of each peer that has been missed since. */
  readonly #aliveAt = new Map<NodeId, MonotonicMs>()
  #heard: readonly NodeId[] = []

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Sets the nodes whose machines the daemon hears. Without a daemon there are none. */
  setHeard(nodes: readonly NodeId[]): void {
    for (const node of this.#heard) {
      if (!nodes.includes(node)) this.#sawAlive(node, this.#clock.now() - QUIET_MS)
    }
    this.#heard = nodes
    for (const follow of this.#followers) follow()
  }

  /** Returns the last sign of life of a peer that has just been reported as down. */
  silentSince(node: NodeId): MonotonicMs {
    // If the machine is still heard, the process has died, which its link shows at once.
    return (this.#heard.includes(node) ? undefined : this.#aliveAt.get(node)) ?? this.#clock.now()
  }

  #sawAlive(node: NodeId, at: MonotonicMs | undefined): void {
    if (at !== undefined) this.#aliveAt.set(node, Math.max(at, this.#aliveAt.get(node) ?? at))
  }

  /**
   * Lets the channels to heard machines ping rarely.
   * @param hasMemory - true if a channel for checkpoints finds a hung peer, so that no other must
   */
  slowDown(
    providers: readonly Pick<NodeChannels, 'setIdleKeepAlive'>[],
    { hasMemory, ttlMs }: { readonly hasMemory: boolean; readonly ttlMs: number },
  ): void {
    const follow = (): void => {
      for (const provider of providers) {
        provider.setIdleKeepAlive((channel) => {
          if (!this.#heard.includes(channel.remote)) return undefined
          if (hasMemory && UNWATCHED.has(partsOf(channel.purpose).what)) return UNWATCHED_IDLE_MS
          return idleKeepAliveOf(channel) ?? watchedIdleMsOf(ttlMs)
        })
      }
    }
    this.#followers.add(follow)
    follow()
  }

  /** Creates a detector that probes the port on which a peer receives lease releases. */
  detectorOver(ports: Pick<LeaseRelease, 'placesOf'>): WatchPeer {
    const known = new Map<NodeId, { readonly process: string; readonly losses: ProbeLosses }>()
    return ({ channel, role, signal }, changed) => {
      if (signal.aborted) return
      const targets = () => ports.placesOf(channel.remote)
      // A false alarm ends the channel, so its lesson must last for as long as the peer's process.
      const process = JSON.stringify(targets())
      const before = known.get(channel.remote)
      const losses = before?.process === process ? before.losses : new ProbeLosses()
      known.set(channel.remote, { process, losses })
      const heardAt = () => channel.stats().heardAt
      const report = (isDown: boolean): void => {
        this.#sawAlive(channel.remote, heardAt())
        changed(isDown)
      }
      const watch = watchMachine(
        { clock: this.#clock, targets, heardAt, changed: report },
        { quietMs: QUIET_MS, probes: PROBES[role], losses, signal },
      )
      // A machine that is heard may still have lost the process, whose link then ends.
      const follow = (): void =>
        watch.setHeardElsewhere(channel.state === 'open' && this.#heard.includes(channel.remote))
      for (const type of ['suspended', 'resumed', 'closed'] as const) {
        channel.addEventListener(type, follow, { signal })
      }
      this.#followers.add(follow)
      signal.addEventListener('abort', () => this.#followers.delete(follow), { once: true })
      follow()
    }
  }
}
