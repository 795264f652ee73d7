import { createSeededRandom } from '@mycelium/simulator'
import { describe, expect, it } from 'vitest'
import { MESSAGES_AHEAD_MAX } from '../../src/core/session-constants.ts'
import type { ReceivedFrame, SessionState } from '../../src/core/session-types.ts'
import {
  bulkState,
  data,
  type Effect,
  fragments,
  message,
  SessionRig,
  typesOf,
  welcome,
  zero,
} from './session-rig.ts'

const state = (peer: SessionState, linkBytes = 0): ReceivedFrame => {
  return { type: 'state', state: peer, linkBytes }
}
const end = (control: number, bulk: number): ReceivedFrame => ({ type: 'end', control, bulk })
const half = { bytes: new Uint8Array(2) }

describe('session', () => {
  it('closes the link on every protocol violation by the peer', () => {
    const bad: readonly [RegExp, ReceivedFrame[]][] = [
      [/came while 0 is missing/, [data({ sequence: MESSAGES_AHEAD_MAX })]],
      [/byte 2 of 4 came at 0/, [data({ offset: 2, ...half })]],
      [/byte 0 of 4 came at 2/, [data(half), data()]],
      [/came at 2/, [data(half), data({ offset: 2, totalBytes: 5 })]],
      [/came at 2/, [data(half), data({ offset: 2, sequence: 1 })]],
      [/over to the other class/, [data(half), data({ offset: 2, priority: 'control', ...half })]],
      [/reaches beyond/, [data({ bytes: new Uint8Array(5) })]],
      [/reaches beyond byte 16/, [data({ totalBytes: 40, bytes: new Uint8Array(17) })]],
      [/has 5 bytes and 4/, [data({ sequence: 1 }), ...fragments(1, 5)]],
      [/announces 101 of 100/, [data({ totalBytes: 101 })]],
      [/announces 0/, [data({ totalBytes: 0, bytes: new Uint8Array(0) })]],
      [/without credit/, [data({ priority: 'control', totalBytes: 11 })]],
      [/acknowledges 1 of 0/, [state(bulkState(1))]],
      [/credit for what/, [state(bulkState(0, 1))]],
      [/an end that was not sent/, [state({ ...zero, ended: true })]],
      [/has got 1 of 0 bytes/, [state(zero, 1)]],
      [/after its end/, [end(0, 0), data()]],
      [/after its end/, [end(0, 1), data({ sequence: 1 })]],
      [/another message than before/, [end(0, 2), end(0, 1)]],
      [/before messages that it sent/, [data(), end(0, 0)]],
      [/close that was not sent/, [{ type: 'closed' }]],
      [/sends welcome twice/, [welcome]],
      [/sends refused twice/, [{ type: 'refused', reason: 'no-listener' }]],
    ]
    for (const [why, frames] of bad) {
      const rig = SessionRig.opened()
      const effects = frames.flatMap((frame) => rig.frame(frame))
      const types = typesOf(effects).slice(-4)
      expect(types, String(why)).toEqual(['disconnect', 'link-down', 'suspended', 'connect'])
      expect(effects.find(({ type }) => type === 'disconnect')).toMatchObject({
        why: expect.stringMatching(why) as string,
      })
    }
  })

  it('a peer may not send before the greeting, or claim higher limits than offered', () => {
    for (const frame of [data(), { ...welcome, bufferBytesMax: 161 }]) {
      const rig = new SessionRig()
      rig.session.start(0, [{}])
      rig.step({ type: 'connected', link: 1 })
      rig.next()
      expect(typesOf(rig.frame(frame))).toEqual(['disconnect', 'over'])
    }
    const early = new SessionRig()
    early.session.start(0, [{}])
    early.step({ type: 'connected', link: 1 })
    expect(typesOf(early.frame(welcome))).toEqual(['disconnect', 'over'])
  })

  it('a peer may send up to its credit, which is replenished as data is consumed', () => {
    const rig = SessionRig.opened()
    const whole = (sequence: number): string[] =>
      typesOf(fragments(sequence, 75).flatMap((frame) => rig.frame(frame)))
    expect([whole(0), whole(1)]).toEqual([['deliver'], ['deliver']])
    rig.step({ type: 'consumed', priority: 'bulk', bytes: 75 })
    expect(rig.next()).toMatchObject({
      frame: {
        type: 'state',
        state: { bulk: { delivered: 2, consumedBytes: 75 } },
        linkBytes: 150,
      },
    })
    expect(whole(2)).toEqual(['deliver'])
    expect(rig.frame(data({ sequence: 3 }))[0]).toMatchObject({ type: 'disconnect' })
  })

  it('a control message overtakes a partly sent bulk message', () => {
    const rig = SessionRig.opened()
    rig.send(40)
    expect(rig.next()).toMatchObject({ frame: { priority: 'bulk', offset: 0 } })
    rig.send(3, 'control')
    expect(rig.frames()).toMatchObject([
      { priority: 'control', offset: 0, totalBytes: 3 },
      { priority: 'bulk', offset: 16 },
      { priority: 'bulk', offset: 32 },
    ])
  })

  it('waits for buffer space, then for credit', () => {
    const rig = SessionRig.opened()
    const send = (bytes: number): string[] =>
      typesOf(rig.step({ type: 'send', message: message(bytes) }))
    expect([send(100), send(50), send(1)]).toEqual([['accepted'], ['accepted'], []])
    expect(rig.session.waitingCount).toBe(1)
    // Only the initial window is sent at first. Acknowledgements make room for the rest.
    const portions: number[] = []
    for (let count = rig.poll().length; count > 0; count = rig.poll().length) {
      portions.push(count)
      rig.acknowledge(zero)
    }
    expect(portions[0]).toBe(4)
    expect(portions.reduce((sum, count) => sum + count)).toBe(7 + 4)
    expect(typesOf(rig.acknowledge(bulkState(1)))).toEqual(['released', 'accepted'])
    expect(rig.poll()).toEqual([]) // The message is delivered but not yet consumed.
    rig.acknowledge(bulkState(1, 100))
    expect(rig.poll()).toEqual(['data'])
  })

  it('sends keepalives, measures the round trip, and closes a silent link', () => {
    const rig = SessionRig.opened()
    expect(rig.session.nextDeadline()).toBe(100)
    expect(rig.tickAt(99)).toEqual([])
    expect(rig.poll()).toEqual([])
    rig.tickAt(100)
    expect(rig.frames()).toEqual([{ type: 'ping', token: 100 }])
    rig.now = 130
    rig.frame({ type: 'pong', token: 100 })
    rig.frame({ type: 'pong', token: 7 })
    expect(rig.session.counts.rttMs).toBe(30)
    rig.frame({ type: 'ping', token: 5 })
    expect(rig.frames()).toEqual([{ type: 'pong', token: 5 }])
    for (const now of [200, 300, 400, 429]) expect(rig.tickAt(now)).toEqual([])
    const types = ['disconnect', 'link-down', 'suspended', 'connect']
    const effects = rig.tickAt(430)
    expect(typesOf(effects)).toEqual(types)
    expect(effects).toContainEqual({ type: 'suspended', since: 130 })
  })

  it('pings before it declares a peer silent, since this process may have been paused', () => {
    const rig = SessionRig.measured(1, { keepAliveMs: 100, silenceMs: 300 })
    expect(rig.tickAt(10_000)).toEqual([])
    expect(rig.poll()).toEqual(['ping'])
    expect(rig.session.nextDeadline()).toBe(10_100)
    rig.now = 10_099
    rig.frame({ type: 'pong', token: 10_000 })
    expect(rig.tickAt(20_000)).toEqual([])
    expect(rig.tickAt(20_099)).toEqual([])
    expect(typesOf(rig.tickAt(20_100))).toContain('disconnect')
  })

  it('reconnects immediately, then with backoff, up to the limit and the grace period', () => {
    const rig = SessionRig.opened()
    rig.frame(data())
    rig.cut()
    const waits: number[] = []
    let effects: Effect[] = []
    for (let link = 2; !effects.some(({ type }) => type === 'over'); link++) {
      expect(rig.session.linkUp).toBe(false)
      rig.step({ type: 'disconnected', link, why: 'refused' })
      const at = rig.session.nextDeadline() ?? NaN
      waits.push(at - rig.now)
      effects = rig.tickAt(at)
    }
    expect(Math.max(...waits)).toBeLessThanOrEqual(40)
    expect(waits[0]).toBeLessThanOrEqual(10)
    expect(Math.max(...waits.slice(2, -1))).toBeGreaterThan(20)
    expect(rig.now).toBe(1_000)
    expect(effects).toMatchObject([
      { type: 'over', end: { by: 'loss', why: 'no link for 1000 ms' } },
    ])
    expect(rig.session.nextDeadline()).toBeUndefined()
  })

  it('a connection attempt without a response times out', () => {
    const rig = SessionRig.opened()
    rig.cut()
    expect(rig.session.nextDeadline()).toBe(50)
    expect(rig.tickAt(50)).toMatchObject([{ type: 'disconnect', link: 2 }])
    expect(rig.step({ type: 'connected', link: 2 })).toMatchObject([
      { type: 'disconnect', link: 2, why: 'it came too late' },
    ])
  })

  it('a refusal is reported as a refusal before the session opens, and as a loss after', () => {
    const fresh = new SessionRig()
    fresh.session.start(0, [{}])
    fresh.step({ type: 'connected', link: 1 })
    expect(fresh.next()).toMatchObject({ frame: { type: 'hello', fresh: true, path: 0 } })
    const refused = { by: 'refusal', reason: 'queue-full' }
    expect(fresh.frame({ type: 'refused', reason: 'queue-full' })).toMatchObject([{ end: refused }])
    const rig = SessionRig.opened()
    rig.cut()
    rig.step({ type: 'connected', link: 2 })
    expect(rig.next()).toMatchObject({ frame: { type: 'hello', attempt: 2, fresh: false } })
    expect(rig.frame({ type: 'refused', reason: 'unknown-session' }, 2)).toMatchObject([
      { type: 'over', end: { by: 'loss' } },
    ])
  })

  it('a close whose response is lost still counts as a clean close', () => {
    const rig = SessionRig.opened()
    rig.step({ type: 'close' })
    expect(rig.poll()).toEqual(['close'])
    rig.cut()
    rig.step({ type: 'connected', link: 2 })
    rig.next()
    expect(rig.frame({ type: 'refused', reason: 'unknown-session' }, 2)).toMatchObject([
      { type: 'over', end: { by: 'local' } },
    ])
  })

  it('after the session ends, all input is refused and nothing more is sent', () => {
    const rig = SessionRig.opened()
    const first = rig.send(5)
    expect(rig.step({ type: 'abort' })).toMatchObject([{ type: 'over', unreleased: [first] }])
    expect(rig.poll()).toEqual(['abort'])
    expect(rig.step({ type: 'send', message: message(1) })).toMatchObject([{ type: 'rejected' }])
    expect(rig.frame(data())).toEqual([])
    expect(rig.tickAt(9_999)).toEqual([])
  })

  it('withdraws waiting messages, but not accepted ones', () => {
    const rig = SessionRig.opened()
    const [first, second] = [rig.send(150), rig.send(100), rig.send(50)]
    expect(rig.step({ type: 'withdraw', message: first })).toEqual([])
    expect(rig.step({ type: 'withdraw', message: second })).toEqual([
      { type: 'rejected', message: second },
    ])
    expect(rig.session.waitingCount).toBe(1)
  })

  it('random frames never throw, and allocate no more memory than the credit allows', () => {
    let delivered = 0
    for (let seed = 0; seed < 100; seed++) delivered += bombard(seed)
    expect(delivered).toBeGreaterThan(150)
  })
})

/**
 * Feeds mostly valid frames in random order over two links to a session that also sends.
 *
 * @returns the number of delivered messages
 */
function bombard(seed: number): number {
  const random = createSeededRandom(seed, 'bombard')
  const rig = SessionRig.opened(2)
  const links = [1, 2]
  let delivered = 0
  /** Most frames of a message agree on its size, as they should. */
  const sizes = Array.from({ length: 6 }, () => 1 + random.below(60))
  for (let count = 0; count < 200; count++) {
    rig.now += random.below(20)
    const link = links[random.below(links.length)] ?? 1
    const sequence = random.below(sizes.length)
    const all = fragments(sequence, random.below(30) === 0 ? 110 : (sizes[sequence] ?? 1))
    const peer: SessionState = {
      control: { delivered: random.below(2), consumedBytes: random.below(3) },
      bulk: { delivered: random.below(6), consumedBytes: random.below(60) },
      ended: random.below(10) === 0,
    }
    const fitting = all[random.below(all.length)] ?? data()
    const frames: ReceivedFrame[] = [
      ...Array.from({ length: 8 }, () => fitting),
      data({ sequence, offset: random.below(3), bytes: new Uint8Array(random.below(20)) }),
      state(peer, rig.sentBytes.get(link)),
      state(zero, random.below(40)),
      { type: 'ping', token: 1 },
      { ...welcome, state: peer },
    ]
    const effects = rig.frame(frames[random.below(frames.length)] ?? data(), link)
    if (random.below(3) === 0) rig.send(1 + random.below(100))
    rig.poll()
    for (const effect of [...effects, ...rig.tickAt(rig.now)]) {
      if (effect.type === 'deliver') delivered++
      if (effect.type !== 'connect') continue
      links[effect.path] = effect.link
      rig.step({ type: 'connected', link: effect.link })
      rig.next((number) => number === effect.link)
      rig.frame(welcome, effect.link)
    }
    // Avoid `expect` here, which would dominate the run time.
    if (rig.allocatedBytes > 160) throw new Error(`took ${rig.allocatedBytes} bytes`)
  }
  return delivered
}
