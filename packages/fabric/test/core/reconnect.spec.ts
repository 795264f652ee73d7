import type { NodeId } from '@mycelium/interface'
import { createSeededRandom } from '@mycelium/simulator'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { backoffMs } from '../../src/core/backoff.ts'
import { median } from '../../src/core/median.ts'
import {
  createReconnect,
  type Reconnect,
  type ReconnectConfig,
  type ReconnectEffect,
} from '../../src/core/reconnect.ts'

const CONFIG: ReconnectConfig = {
  peersMax: 4,
  discoveredMax: 2,
  addressesMax: 3,
  dialsMax: 2,
  delayMsMin: 100,
  delayMsMax: 10_000,
  discoveredDelayMsMax: 100_000,
  stableMs: 5_000,
}

const [a, b, c, d, e] = ['a', 'b', 'c', 'd', 'e'] as NodeId[] as [
  NodeId,
  NodeId,
  NodeId,
  NodeId,
  NodeId,
]

function create(config: Partial<ReconnectConfig> = {}): Reconnect {
  return createReconnect({ random: createSeededRandom(1) }, { ...CONFIG, ...config })
}

function learn(core: Reconnect, peers: readonly NodeId[], now = 0): ReconnectEffect[] {
  return peers.flatMap((peer) => core.step({ type: 'learn', peer, addresses: [`at ${peer}`] }, now))
}

it('waits longer before the first dial of a new peer if it has many links', () => {
  const firstDialAt = (links: number): number => {
    const core = create()
    for (let at = 0; at < links; at++) core.step({ type: 'up', peer: `${at}` as NodeId }, 0)
    return learn(core, [a]).length > 0 ? 0 : untilDial(core).at
  }
  expect(firstDialAt(3)).toBeLessThanOrEqual(CONFIG.delayMsMin)
  expect([4, 30, 500].map((links) => firstDialAt(links) - firstDialAt(0))).toEqual([400, 4e3, 4e3])
})

/** Ticks at each deadline until a peer is dialled. */
function untilDial(core: Reconnect): { readonly at: number; readonly effects: ReconnectEffect[] } {
  for (;;) {
    const at = core.nextDeadline()
    if (at === undefined) throw new Error('nothing will be dialled')
    const effects = core.step({ type: 'tick' }, at)
    if (effects.length > 0) return { at, effects }
  }
}

describe('a known peer', () => {
  it('is dialled once, within the initial backoff range', () => {
    const core = create()
    expect(learn(core, [a])).toEqual([])
    const { at, effects } = untilDial(core)
    expect(at).toBeLessThanOrEqual(CONFIG.delayMsMin)
    expect(effects).toEqual([{ type: 'dial', peer: a, addresses: ['at a'] }])
    expect(core.step({ type: 'tick' }, at + 60_000)).toEqual([])
    expect(core.nextDeadline()).toBeUndefined()
  })

  it('is redialled indefinitely, within the backoff range for its failure count', () => {
    const core = create()
    learn(core, [a])
    let last = untilDial(core).at
    const delays: number[] = []
    for (let failure = 1; failure <= 200; failure++) {
      core.step({ type: 'dialled', peer: a }, last)
      const { at } = untilDial(core)
      const range = Math.min(CONFIG.delayMsMax, CONFIG.delayMsMin * 2 ** failure)
      expect(at - last).toBeGreaterThan(0)
      expect(at - last).toBeLessThanOrEqual(range)
      delays.push((at - last) / range)
      last = at
    }
    // Full jitter is uniform, so the mean is about a half and samples come near both bounds.
    expect(delays.reduce((sum, share) => sum + share) / delays.length).toBeCloseTo(0.5, 0)
    expect(Math.min(...delays)).toBeLessThan(0.1)
    expect(Math.max(...delays)).toBeGreaterThan(0.9)
  })

  it('is dialled starting with a different address on each attempt', () => {
    const core = create()
    core.step({ type: 'learn', peer: a, addresses: ['x', 'y', 'x', 'z', 'past the bound'] }, 0)
    const firsts: string[] = []
    for (let round = 0; round < 4; round++) {
      const { at, effects } = untilDial(core)
      const [dial] = effects
      if (dial?.type === 'dial') firsts.push(dial.addresses.join(''))
      core.step({ type: 'dialled', peer: a }, at)
    }
    expect(firsts).toEqual(['xyz', 'yzx', 'zxy', 'xyz'])
  })

  it('is not dialled while it is connected, whichever side dialled', () => {
    const core = create()
    core.step({ type: 'up', peer: a }, 0)
    learn(core, [a])
    expect(core.nextDeadline()).toBeUndefined()
    core.step({ type: 'down', peer: a }, 6_000)
    const at = core.nextDeadline()
    expect(at).toBeGreaterThan(6_000)
    expect(at).toBeLessThanOrEqual(6_000 + CONFIG.delayMsMin)
  })

  it('counts a disconnect as a failure only if the connection was not yet stable', () => {
    for (const [lastsMs, failures] of [
      [CONFIG.stableMs - 1, 5],
      [CONFIG.stableMs, 0],
    ] as const) {
      const delays: number[] = []
      for (let seed = 0; seed < 50; seed++) {
        const core = createReconnect({ random: createSeededRandom(seed) }, CONFIG)
        learn(core, [a])
        let now = untilDial(core).at
        for (let failure = 0; failure < 4; failure++) {
          core.step({ type: 'dialled', peer: a }, now)
          now = untilDial(core).at
        }
        core.step({ type: 'up', peer: a }, now)
        core.step({ type: 'dialled', peer: a }, now)
        now += lastsMs
        core.step({ type: 'down', peer: a }, now)
        delays.push((core.nextDeadline() ?? 0) - now)
      }
      const range = CONFIG.delayMsMin * 2 ** failures
      expect(Math.max(...delays)).toBeLessThanOrEqual(range)
      expect(Math.max(...delays)).toBeGreaterThan(range / 2)
    }
  })

  it('is retried soon if its addresses are new, but not if they are unchanged', () => {
    const core = create()
    learn(core, [a])
    let now = untilDial(core).at
    for (let failure = 0; failure < 12; failure++) {
      core.step({ type: 'dialled', peer: a }, now)
      now = untilDial(core).at
    }
    core.step({ type: 'dialled', peer: a }, now)
    const due = core.nextDeadline() ?? 0
    learn(core, [a], now)
    expect(core.nextDeadline()).toBe(due)
    core.step({ type: 'learn', peer: a, addresses: ['elsewhere'] }, now)
    expect(core.nextDeadline()).toBeLessThanOrEqual(now + CONFIG.delayMsMin)
    expect(core.known).toEqual([{ peer: a, addresses: ['elsewhere'] }])
  })

  it('is retried soon after hurry, like all others', () => {
    const core = create({ dialsMax: 4 })
    learn(core, [a, b])
    core.step({ type: 'tick' }, 1_000)
    for (const peer of [a, b]) core.step({ type: 'dialled', peer }, 1_000)
    core.step({ type: 'hurry' }, 1_000)
    const effects = core.step({ type: 'tick' }, 1_000 + CONFIG.delayMsMin)
    expect(effects.map(({ type }) => type)).toEqual(['dial', 'dial'])
  })

  it('once forgotten is not dialled, and a dial in progress is cancelled', () => {
    const core = create()
    learn(core, [a])
    const { at } = untilDial(core)
    expect(core.step({ type: 'forget', peer: a }, at)).toEqual([{ type: 'cancel', peer: a }])
    expect(core.step({ type: 'dialled', peer: a }, at)).toEqual([])
    expect(core.nextDeadline()).toBeUndefined()
    expect(core.known).toEqual([])
  })
})

describe('limits', () => {
  it('concurrent dials are limited, and a waiting peer gets the next free slot', () => {
    const core = create({ dialsMax: 2 })
    learn(core, [a, b, c, d])
    const dials = core.step({ type: 'tick' }, 1_000)
    expect(dials).toHaveLength(2)
    expect(core.nextDeadline()).toBeUndefined()
    const [first] = dials
    if (first === undefined) throw new Error('no dial')
    const [next] = core.step({ type: 'dialled', peer: first.peer }, 1_000)
    expect(next).toMatchObject({ type: 'dial' })
    expect(dials.map(({ peer }) => peer)).not.toContain(next?.peer)
  })

  it('a peer with fewer failures is dialled before long-unreachable ones', () => {
    const core = create({ dialsMax: 1 })
    learn(core, [a, b])
    let now = 1_000
    let [dial] = core.step({ type: 'tick' }, now)
    // The two peers fail in turn: at any time one is being dialled and the other is due.
    for (let round = 0; round < 10; round++) {
      now += 20_000
      ;[dial] = core.step({ type: 'dialled', peer: dial?.peer ?? e }, now)
    }
    now += 15_000
    learn(core, [c], now)
    now += 1_000
    const next = core.step({ type: 'dialled', peer: dial?.peer ?? e }, now)
    expect(next).toEqual([{ type: 'dial', peer: c, addresses: ['at c'] }])
  })

  it('at the limit of known peers a new one is refused, but an existing one is not', () => {
    const core = create()
    expect(learn(core, [a, b, c, d])).toEqual([])
    expect(learn(core, [e])).toEqual([{ type: 'full', peer: e }])
    expect(learn(core, [d])).toEqual([])
    expect(core.known).toHaveLength(4)
    core.step({ type: 'forget', peer: a }, 0)
    expect(learn(core, [e])).toEqual([])
  })
})

describe('a discovered peer', () => {
  const discover = (core: Reconnect, peer: NodeId, now = 0): ReconnectEffect[] =>
    core.step({ type: 'discover', peer, addresses: [`near ${peer}`] }, now)

  it('is dialled, but is not listed as known', () => {
    const core = create()
    discover(core, a)
    expect(untilDial(core).effects).toEqual([{ type: 'dial', peer: a, addresses: ['near a'] }])
    expect(core.known).toEqual([])
  })

  it('at the limit replaces the one with the most failures', () => {
    const core = create()
    discover(core, a)
    discover(core, b)
    for (let round = 0; round < 3; round++) {
      core.step({ type: 'tick' }, 100_000 * (round + 1))
      core.step({ type: 'dialled', peer: a }, 100_000 * (round + 1))
    }
    core.step({ type: 'dialled', peer: b }, 300_000)
    discover(core, c, 300_000)
    const dialled = core.step({ type: 'tick' }, 900_000).map(({ peer }) => peer)
    expect(dialled.toSorted()).toEqual([b, c])
  })

  it('is dialled soon at a new address, but not for a repeated one', () => {
    const core = create()
    learn(core, [a])
    const failAt = (now: number): void => {
      core.step({ type: 'tick' }, now)
      core.step({ type: 'dialled', peer: a }, now)
    }
    for (let round = 1; round <= 10; round++) failAt(round * 100_000)
    discover(core, a, 1_000_000)
    expect(core.nextDeadline()).toBeLessThanOrEqual(1_000_000 + CONFIG.delayMsMin)
    // It moves again while it is being dialled, and then returns.
    core.step({ type: 'tick' }, 1_001_000)
    core.step({ type: 'discover', peer: a, addresses: ['elsewhere'] }, 1_001_000)
    core.step({ type: 'dialled', peer: a }, 1_002_000)
    expect(core.nextDeadline()).toBeLessThanOrEqual(1_002_000 + CONFIG.delayMsMin)
    discover(core, a, 1_002_000)
    failAt(1_100_000)
    const deadline = core.nextDeadline()
    discover(core, a, 1_100_000)
    expect(core.nextDeadline()).toBe(deadline)
  })

  it('adds to the addresses of a known peer without replacing any', () => {
    const core = create()
    learn(core, [a])
    discover(core, a)
    expect(core.known).toEqual([{ peer: a, addresses: ['at a'] }])
    expect(untilDial(core).effects).toEqual([
      { type: 'dial', peer: a, addresses: ['near a', 'at a'] },
    ])
  })
})

it('backoff stays in 1..range for any number of failures', async () => {
  await fc.assert(
    fc.property(fc.nat(), fc.nat(10_000), (seed, failures) => {
      const range = { delayMsMin: 250, delayMsMax: 30_000 }
      const delay = backoffMs(createSeededRandom(seed), failures, range)
      expect(Number.isInteger(delay)).toBe(true)
      expect(delay).toBeGreaterThanOrEqual(1)
      expect(delay).toBeLessThanOrEqual(Math.min(30_000, 250 * 2 ** failures))
    }),
  )
})

it('median returns the middle value', () => {
  expect([[], [3], [1, 9], [9, 1, 5], [4, 1, 3, 2]].map(median)).toEqual([undefined, 3, 5, 5, 2.5])
})
