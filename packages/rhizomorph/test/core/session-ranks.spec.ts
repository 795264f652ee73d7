import { expect, it } from 'vitest'
import { SessionRig, welcome } from './session-rig.ts'

/** Returns a session whose links have these ranks, and stall after 90 ms. */
function ranked(...ranks: number[]): SessionRig {
  const rig = new SessionRig({ keepAliveMs: 10_000, silenceMs: 30_000 })
  rig.session.start(
    0,
    ranks.map(() => ({})),
  )
  for (const [index, rank] of ranks.entries()) {
    rig.step({ type: 'connected', link: index + 1, rank, isRankShared: true })
    expect(rig.frames()).toContainEqual(expect.objectContaining({ type: 'hello', rank }))
    rig.frame(welcome, index + 1)
  }
  rig.tickAt(0)
  rig.poll()
  rig.now = 20
  for (const index of ranks.keys()) rig.frame({ type: 'pong', token: 0 }, index + 1)
  return rig
}

const linksOf = (fragments: string[]): string => [...new Set(fragments.map(([n]) => n))].join()

it('waits for a full link rather than use one of a higher rank', () => {
  const rig = ranked(2, 1)
  rig.send(100)
  expect(linksOf(rig.fragments())).toBe('2')
  rig.tickAt(100)
  expect(rig.fragments()).toEqual([])
})

it('moves to the next rank while a link stalls, and back when it moves again', () => {
  const rig = ranked(3, 2, 1)
  rig.send(32)
  expect(linksOf(rig.fragments())).toBe('3')
  rig.tickAt(110)
  expect(linksOf(rig.fragments())).toBe('2')
  rig.acknowledge(welcome.state, 3)
  rig.send(32)
  expect(linksOf(rig.fragments())).toBe('3')
})

it('sends no rank to a peer that would reject it', () => {
  const rig = new SessionRig()
  rig.session.start(0, [{}])
  rig.step({ type: 'connected', link: 1, rank: 2, isRankShared: false })
  const [hello] = rig.frames()
  expect(hello?.type).toBe('hello')
  expect(hello).not.toHaveProperty('rank')
})
