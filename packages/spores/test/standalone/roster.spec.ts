import type { NodeId } from '@mycelium/interface'
import { createSystemClock } from '@mycelium/interface/system'
import { createMemoryTransports } from '@mycelium/interface/testing'
import { assert, expect, it, vi } from 'vitest'
import { Roster } from '../../src/standalone/roster.ts'

it('logs once that the notes of a member are malformed', async () => {
  const [clock, list, log] = [createSystemClock(), ['a', 'b'] as NodeId[], vi.fn()]
  const [transport, other] = createMemoryTransports({ clock }, list).transports
  assert(transport !== undefined && other !== undefined)
  const done = new AbortController()
  let asked = 0
  other.handle(() => {
    if (++asked === 3) done.abort()
    return Promise.resolve(Buffer.from('{}'))
  })
  const status = () => ({ phase: 'searching' }) as const
  const roster = new Roster(
    { clock, logger: { log }, transport, status, ownGroup: () => undefined, link: () => {} },
    { list },
  )
  await expect(roster.settled({ voters: 1, signal: done.signal })).rejects.toThrow(/aborted/)
  const message = expect.stringMatching(/^b counts as unreachable: a member's note is malformed/)
  expect(log.mock.calls).toEqual([['warn', message, { peer: 'b' }]])
})
