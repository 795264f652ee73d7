/** The failure detector between the host processes of a VM. */
import type { WatchPeer } from '@mycelium/endophyte'
import type { Clock, NodeId } from '@mycelium/interface'
import { ProbeLosses, watchMachine } from '@mycelium/rhizomorph'
import { PEER_TIMES } from '../channels/channel-times.ts'
import type { LeaseRelease } from './lease-release.ts'

/** The silence after which a peer's kernel is probed: a little more than a keep-alive interval. */
const QUIET_MS = PEER_TIMES.keepAliveMs + 20
/** The active host decides first, so that the guest stays where it is if only the link is cut. */
const PROBES = { active: 3, standby: 4 } as const

/** Creates a detector that probes the port on which a peer receives lease releases. */
export function createWatchPeer(clock: Clock, ports: Pick<LeaseRelease, 'placesOf'>): WatchPeer {
  const known = new Map<NodeId, { readonly process: string; readonly losses: ProbeLosses }>()
  return ({ channel, role, signal }, changed) => {
    const targets = () => ports.placesOf(channel.remote)
    // A false alarm ends the channel, so its lesson must last for as long as the peer's process.
    const process = JSON.stringify(targets())
    const before = known.get(channel.remote)
    const losses = before?.process === process ? before.losses : new ProbeLosses()
    known.set(channel.remote, { process, losses })
    const heardAt = () => channel.stats().heardAt
    watchMachine(
      { clock, targets, heardAt, changed },
      { quietMs: QUIET_MS, probes: PROBES[role], losses, signal },
    )
  }
}
