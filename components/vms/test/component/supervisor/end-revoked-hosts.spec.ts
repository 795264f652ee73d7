import { createVirtualClock } from '@mycelium/simulator'
import { expect, it } from 'vitest'
import { endRevokedHosts } from '../../../src/component/supervisor/end-revoked-hosts.ts'

/** Returns the second at which each role is ended, given when the node has a leader. */
async function endsWith(hasLeaderAt: (second: number) => boolean): Promise<object> {
  const clock = createVirtualClock()
  const startedAt = clock.now()
  const second = (): number => (clock.now() - startedAt) / 1_000
  const ends: Record<string, number> = {}
  const all = (['active', 'backup'] as const).map((role) => ({
    state: { role, text: '' },
    isEnding: false,
    end: () => void (ends[role] = second()),
  }))
  const hosts = () => all.filter(({ state }) => !(state.role in ends))
  const ended = endRevokedHosts({ clock, hosts, hasLeader: () => hasLeaderAt(second()) })
  await clock.advance(60_000)
  await ended
  return ends
}

it('ends a guest once the node has been without a leader for long', async () => {
  expect(await endsWith((second) => second <= 2)).toEqual({ backup: 0, active: 22 })
})

it('keeps a guest while a majority accepts the node, also through an election', async () => {
  expect(await endsWith((second) => second < 5 || second > 15)).toEqual({ backup: 0 })
})
