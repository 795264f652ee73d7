import { describe, expect, it } from 'vitest'
import { bulkState, data, only, SessionRig, zero } from './session-rig.ts'

describe('several links: scheduling', () => {
  it('redundant: sends each fragment over two links, the copy only while it is needed', () => {
    const rig = SessionRig.measured(3, { strategy: 'redundant' })
    rig.send(10)
    const names = rig.fragments()
    expect(names).toHaveLength(2)
    expect(new Set(names.map((name) => name.slice(0, 1))).size).toBe(2)
    rig.send(10)
    const first = rig.next()
    rig.acknowledge(bulkState(2), first?.link)
    expect(rig.fragments()).toEqual([])
  })

  it('control messages use the link with the shortest round trip, whatever the strategy', () => {
    const rig = SessionRig.measured(2, { strategy: 'weighted-round-robin' })
    rig.frame({ type: 'ping', token: 0 }, 2)
    rig.now = 200
    rig.tickAt(10_000)
    rig.frames()
    rig.now = 10_005
    rig.frame({ type: 'pong', token: 10_000 }, 2)
    for (let count = 0; count < 3; count++) rig.send(1, 'control')
    expect(rig.fragments()).toEqual(['2 0/0', '2 1/0', '2 2/0'])
  })

  it('adaptive: a link that carried only small messages gets its share of a large load', () => {
    const rig = SessionRig.measured(2, { strategy: 'adaptive', bufferBytesMax: 16_000 })
    // Control messages use only link 1, because its round trip is shorter.
    rig.now = 24
    rig.tickAt(10_000)
    rig.all()
    rig.now = 10_001
    rig.frame({ type: 'pong', token: 10_000 }, 1)
    for (let count = 0; count < 40; count++) {
      rig.send(1, 'control')
      expect(rig.fragments()).toEqual([`1 ${count}/0`])
      rig.now += 20
      const control = { delivered: count + 1, consumedBytes: count + 1 }
      rig.acknowledge({ ...zero, control }, 1)
    }
    for (let count = 0; count < 20; count++) rig.send(16)
    const links = rig.fragments().map((name) => name.slice(0, 1))
    expect(links.filter((link) => link === '1').length).toBeGreaterThan(2)
    expect(links.filter((link) => link === '2').length).toBeGreaterThan(2)
  })

  it('reports each link, with shares that sum to 1', () => {
    const rig = SessionRig.measured(2)
    rig.send(40)
    rig.fragments(only(1))
    rig.frame(data(), 2)
    const reports = rig.session.links()
    expect(reports).toMatchObject([
      { link: 1, path: 0, sentBytes: 40, flightBytes: 40, receivedBytes: 0, health: 'healthy' },
      { link: 2, path: 1, sentBytes: 0, flightBytes: 0, receivedBytes: 4, roundTripMs: 20 },
    ])
    expect(reports.reduce((sum, { share }) => sum + share, 0)).toBeCloseTo(1)
  })
})
