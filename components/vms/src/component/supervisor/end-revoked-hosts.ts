/** Ends the host processes of a revoked node, which would otherwise outlive its daemon. */
import type { Clock } from '@mycelium/interface'
import { pause, withTimeout } from '@mycelium/interface/system'
import type { LocalHost } from './local-host.ts'

/** How long the node must be without a leader before a guest ends. An election is shorter. */
const LEADERLESS_MS_MIN = 20_000
/** The time limit, which is below the 90 s that systemd gives a daemon to stop. */
const END_MS_MAX = 60_000
const POLL_INTERVAL_MS = 250

export interface RevokedHostsDeps {
  readonly clock: Clock
  /** Returns the host processes that still run. */
  readonly hosts: () => readonly Pick<LocalHost, 'state' | 'isEnding' | 'end'>[]
  /** Returns true while the node knows a leader of the shared state. */
  readonly hasLeader: () => boolean
}

/**
 * Ends the standbys at once. A single member can claim that this node is revoked, so a running
 * guest ends only if the majority has dropped the node too.
 */
export async function endRevokedHosts({
  clock,
  hosts,
  hasLeader,
}: RevokedHostsDeps): Promise<void> {
  let ledAt = clock.now()
  await withTimeout({ clock, ms: END_MS_MAX }, async (signal) => {
    while (hosts().length > 0 && !signal.aborted) {
      if (hasLeader()) ledAt = clock.now()
      const isCutOff = clock.now() - ledAt >= LEADERLESS_MS_MIN
      for (const host of hosts())
        if (!host.isEnding && (isCutOff || host.state.role === 'backup')) host.end()
      await pause(POLL_INTERVAL_MS, signal, clock)
    }
  })
}
