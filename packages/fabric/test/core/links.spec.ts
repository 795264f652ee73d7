import type { NodeId } from '@mycelium/interface'
import { createSeededRandom } from '@mycelium/simulator'
import { describe, expect, it } from 'vitest'
import {
  createLinks,
  INTERVALS_WITHOUT_PING_MAX,
  type Links,
  type LinksConfig,
  type LinksInput,
} from '../../src/core/links.ts'

const CONFIG: LinksConfig = {
  heartbeatMs: 4_000,
  missesMax: 2,
  roundTripsMax: 3,
  lingerMs: 1_000,
  connectionsPerPeerMax: 3,
}

const [a, m, z] = ['a', 'm', 'z'] as NodeId[] as [NodeId, NodeId, NodeId]

function create(self: NodeId = m): Links {
  return createLinks({ self, random: createSeededRandom(1) }, CONFIG)
}

function open(
  peer: NodeId,
  connection: number,
  kind: { readonly isOutbound?: boolean; readonly isRelayed?: boolean } = {},
): LinksInput {
  return { type: 'opened', peer, connection, isOutbound: true, isRelayed: false, ...kind }
}

const pong = (connection: number, roundTripMs = 1): LinksInput => ({
  type: 'pong',
  connection,
  roundTripMs,
})

describe('data from the peer', () => {
  /** Returns the time of the next ping, while the peer sends every second until `untilMs`. */
  function nextPing(links: Links, untilMs: number): number {
    for (let now = 1_000; ; now += 1_000) {
      if (now <= untilMs) links.heard(1, now)
      const effects = links.step({ type: 'tick' }, now)
      if (effects.some((one) => one.type === 'ping' && one.connection === 1)) return now
    }
  }
  function after(...inputs: LinksInput[]): Links {
    const links = create(z)
    for (const input of [open(a, 1), ...inputs]) links.step(input, 0)
    return links
  }

  it('puts off the ping until one heartbeat after it ends', () => {
    expect(nextPing(after(pong(1)), 20_000)).toBe(20_000 + CONFIG.heartbeatMs)
  })

  it('does not put it off for ever', () => {
    expect(nextPing(after(pong(1)), 1e6)).toBe(INTERVALS_WITHOUT_PING_MAX * CONFIG.heartbeatMs)
  })

  it('does not put it off after a missed ping, or beside a second connection', () => {
    const missed = after(pong(1), { type: 'silence', connection: 1 })
    for (const links of [missed, after(open(a, 2), pong(1))]) {
      expect(nextPing(links, 1e6)).toBeLessThanOrEqual(1.25 * CONFIG.heartbeatMs)
    }
  })
})

describe('one connection', () => {
  it('is reported up, pinged immediately and about every heartbeat, then reported down', () => {
    const links = create()
    expect(links.step(open(z, 1), 0)).toEqual([
      { type: 'up', peer: z, connection: 1 },
      { type: 'ping', connection: 1 },
    ])
    expect(links.used(z)).toBe(1)
    expect(links.nextDeadline()).toBeUndefined()
    links.step(pong(1), 10)
    const at = links.nextDeadline() ?? 0
    expect(at).toBeGreaterThanOrEqual(10 + 3_000)
    expect(at).toBeLessThanOrEqual(10 + 5_000)
    expect(links.step({ type: 'tick' }, at - 1)).toEqual([])
    expect(links.step({ type: 'tick' }, at)).toEqual([{ type: 'ping', connection: 1 }])
    const closed = links.step({ type: 'closed', connection: 1 }, at)
    expect(closed).toEqual([{ type: 'down', peer: z }])
    expect(links.step({ type: 'closed', connection: 1 }, at)).toEqual([])
    expect(links.peers).toEqual([])
  })

  it('is pinged again after one missed response, and closed after two', () => {
    const links = create()
    links.step(open(z, 1), 0)
    expect(links.step({ type: 'silence', connection: 1 }, 5_000)).toEqual([])
    expect(links.nextDeadline()).toBe(6_000)
    expect(links.step({ type: 'tick' }, 6_000)).toEqual([{ type: 'ping', connection: 1 }])
    expect(links.step({ type: 'silence', connection: 1 }, 11_000)).toEqual([
      { type: 'cut', connection: 1, why: 'silent' },
      { type: 'down', peer: z },
    ])
  })

  it('a response resets the count of missed pings', () => {
    const links = create()
    links.step(open(z, 1), 0)
    for (let round = 0; round < 5; round++) {
      expect(links.step({ type: 'silence', connection: 1 }, round)).toEqual([])
      links.step(pong(1), round)
    }
  })

  it('reports the median of recent round trips', () => {
    const links = create()
    links.step(open(z, 1), 0)
    expect(links.roundTripMs(z)).toBeUndefined()
    for (const ms of [900, 10, 30, 20]) links.step(pong(1, ms), 0)
    expect(links.roundTripMs(z)).toBe(20)
    expect(links.roundTripMs(a)).toBeUndefined()
  })

  it('is closed immediately when its peer is dropped, and its later events are ignored', () => {
    const links = create()
    links.step(open(z, 1), 0)
    links.step(open(z, 2), 0)
    links.step(pong(1), 0)
    expect(links.step({ type: 'drop', peer: z }, 0)).toEqual([
      { type: 'cut', connection: 1, why: 'dropped' },
      { type: 'cut', connection: 2, why: 'dropped' },
      { type: 'down', peer: z },
    ])
    expect(links.step(pong(1), 1)).toEqual([])
    expect(links.step({ type: 'silence', connection: 2 }, 1)).toEqual([])
    expect(links.step({ type: 'drop', peer: z }, 1)).toEqual([])
    expect(links.nextDeadline()).toBeUndefined()
  })
})

describe('two connections', () => {
  it('when both sides dial, the one dialled by the smaller id is used once it responds', () => {
    const links = create(m)
    links.step(open(z, 1, { isOutbound: false }), 0)
    links.step(pong(1), 0)
    expect(links.step(open(z, 2, { isOutbound: true }), 10)).toEqual([
      { type: 'ping', connection: 1 },
      { type: 'ping', connection: 2 },
    ])
    expect(links.used(z)).toBe(1)
    expect(links.step(pong(1), 20)).toEqual([])
    expect(links.step(pong(2), 30)).toEqual([{ type: 'use', peer: z, connection: 2 }])
    // The old connection lingers, so that responses in flight can arrive.
    expect(links.step({ type: 'tick' }, 1_029)).toEqual([])
    expect(links.step({ type: 'tick' }, 1_030)).toEqual([{ type: 'close', connection: 1 }])
    expect(links.used(z)).toBe(2)
  })

  it('the one dialled by the smaller id is kept when the other arrives later', () => {
    const links = create(m)
    links.step(open(z, 1, { isOutbound: true }), 0)
    links.step(open(z, 2, { isOutbound: false }), 10)
    expect(links.step(pong(1), 20)).toEqual([])
    expect(links.step(pong(2), 20)).toEqual([])
    expect(links.used(z)).toBe(1)
    expect(links.step({ type: 'tick' }, 1_020)).toEqual([{ type: 'close', connection: 2 }])
  })

  it('the node with the greater id makes the same choice, and closes nothing', () => {
    const links = create(m)
    links.step(open(a, 1, { isOutbound: true }), 0)
    links.step(pong(1), 0)
    links.step(open(a, 2, { isOutbound: false }), 10)
    expect(links.step(pong(2), 20)).toEqual([{ type: 'use', peer: a, connection: 2 }])
    links.step(pong(1), 20)
    expect(links.step({ type: 'tick' }, 2_000)).toEqual([])
    expect(links.step({ type: 'closed', connection: 1 }, 2_000)).toEqual([])
    expect(links.used(a)).toBe(2)
  })

  it('if the one in use fails, the other takes over as soon as it responds', () => {
    const links = create(m)
    links.step(open(z, 1, { isOutbound: true }), 0)
    links.step(pong(1), 0)
    links.step({ type: 'tick' }, 5_000)
    links.step(open(z, 2, { isOutbound: false }), 5_000)
    expect(links.step(pong(2), 10)).toEqual([{ type: 'use', peer: z, connection: 2 }])
    expect(links.step({ type: 'silence', connection: 1 }, 20)).toEqual([
      { type: 'cut', connection: 1, why: 'silent' },
    ])
  })

  it('a direct one is preferred to a relayed one', () => {
    const links = create(m)
    links.step(open(z, 1, { isRelayed: true }), 0)
    links.step(open(z, 2, { isOutbound: false }), 0)
    links.step(pong(1), 0)
    expect(links.step(pong(2), 0)).toEqual([{ type: 'use', peer: z, connection: 2 }])
  })

  it('of two from the same dialler, the newer is used', () => {
    const links = create(m)
    links.step(open(z, 1), 0)
    links.step(pong(1), 0)
    links.step(open(z, 2), 0)
    expect(links.step(pong(2), 0)).toEqual([{ type: 'use', peer: z, connection: 2 }])
  })

  it('a lingering one that is needed again stays open', () => {
    const links = create(m)
    links.step(open(z, 1, { isOutbound: false }), 0)
    links.step(open(z, 2), 0)
    links.step(pong(1), 0)
    links.step(pong(2), 0)
    const closed = links.step({ type: 'closed', connection: 2 }, 500)
    expect(closed).toEqual([{ type: 'use', peer: z, connection: 1 }])
    const later = links.step({ type: 'tick' }, 1_500)
    expect(later.map(({ type }) => type)).not.toContain('close')
    expect(links.used(z)).toBe(1)
  })

  it('a connection past the limit is closed, and nothing else changes', () => {
    const links = create()
    for (const connection of [1, 2, 3]) links.step(open(z, connection), 0)
    expect(links.step(open(z, 4), 0)).toEqual([{ type: 'cut', connection: 4, why: 'too-many' }])
    expect(links.step({ type: 'closed', connection: 4 }, 0)).toEqual([])
    expect(links.used(z)).toBe(1)
  })
})

describe('two incarnations of one peer', () => {
  const answer = (connection: number, name: 'old' | 'new'): LinksInput => ({
    type: 'pong',
    connection,
    roundTripMs: 1,
    life: { name, startedAt: name === 'old' ? -100 : 0 },
  })

  /** Connects a peer's new incarnation while a ping to its old one is in flight. */
  function both(): Links {
    const links = create()
    links.step(open(z, 1), 0)
    links.step(open(z, 2), 1)
    return links
  }

  it('the new one is used once it responds; one late response of the old is no duplicate', () => {
    const links = both()
    expect(links.step(answer(2, 'new'), 2)).toEqual([{ type: 'use', peer: z, connection: 2 }])
    expect(links.step(answer(1, 'old'), 3)).toEqual([{ type: 'ping', connection: 1 }])
  })

  it('are duplicates if the old one responds again, and the old one is used', () => {
    const links = both()
    links.step(answer(2, 'new'), 2)
    links.step(answer(1, 'old'), 3)
    const [older, younger] = [
      { connection: 1, life: 'old' },
      { connection: 2, life: 'new' },
    ]
    expect(links.step(answer(1, 'old'), 4)).toEqual([
      { type: 'twins', older, younger },
      { type: 'use', peer: z, connection: 1 },
    ])
    expect(links.step({ type: 'tick' }, 2_000)).toEqual([])
  })

  it('one incarnation on two connections is not a duplicate', () => {
    const links = both()
    const effects = [1, 1, 2].flatMap((connection) => links.step(answer(connection, 'old'), 2))
    expect(effects.map(({ type }) => type)).toEqual(['ping', 'use'])
  })
})
