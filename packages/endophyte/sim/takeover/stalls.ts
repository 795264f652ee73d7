/** The simulated checks of standbys around the real {@link StallWatch}. */
import type { NodeId } from '@mycelium/interface'
import type { StallEffect } from '../../src/core/active/stalls.ts'
import { StallWatch } from '../../src/active/stall-watch.ts'
import type { Flusher } from './disk.ts'
import { after, note } from './events.ts'
import type { Host } from './host-types.ts'
import type { OutputCommit } from './output-commit.ts'
import type { StandbyLinks } from './standby-links.ts'

/** How often a pending check looks at its standby. */
const CHECK_POLL_MS = 50

export interface StallsDeps {
  readonly host: Host
  readonly commit: OutputCommit
  readonly links: StandbyLinks
  readonly flusher: Flusher
  readonly signal: AbortSignal
  handOver(): void
}

export function watchStalls(deps: StallsDeps): StallWatch {
  const { host, commit, links, flusher, signal } = deps
  const { scenario, clock, id: self } = host
  const { hosts, unprotected, isBestEffort } = scenario.setup
  const check = (peer: NodeId): void => {
    const process = host.machine.peers.get(peer)?.process
    const { disk } = process?.machine ?? {}
    if (!scenario.network.connects(self, peer)) watch.checked(peer, 'failed')
    else if (!process?.standby || process.isReleased) watch.checked(peer, 'unsupported')
    else if (!process.isResponsive || disk?.isHung) after(clock, CHECK_POLL_MS, () => check(peer))
    else after(clock, disk?.syncMs ?? 0, () => watch.checked(peer, 'passed'))
  }
  const perform = (effect: StallEffect): void => {
    if (effect.type === 'check') return void after(clock, 1, () => check(effect.peer))
    note(scenario, self, `stall: ${effect.type}`)
    if (effect.type === 'drop') links.drop(effect.peer)
    else if (effect.type === 'hand-over') deps.handOver()
  }
  const watch: StallWatch = new StallWatch(
    {
      ...{ clock, signal, perform },
      isWaiting: () => !host.isReleased,
      facts: () => {
        commit.leaseTimer.check()
        return {
          isLeaseInTime: commit.leaseTimer.isInTime,
          peers: hosts.filter((id) => id !== self),
          owing: commit.core.state === 'held' ? links.owing : new Map(),
          successors: commit.core.protection.successors.filter((id) => links.attached.includes(id)),
          diskWaitsSince: flusher.waitsSince,
        }
      },
    },
    { mustHold: unprotected === 'hold', isBestEffort },
  )
  watch.review()
  return watch
}
