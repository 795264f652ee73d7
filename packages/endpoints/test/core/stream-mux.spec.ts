import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { REFUSALS_MAX, WINDOW_BYTES_FIRST, WINDOW_BYTES_MAX } from '../../src/constants.ts'
import type { MuxEffect, MuxFrame, MuxInput, MuxRole } from '../../src/core/mux-types.ts'
import { StreamMux } from '../../src/core/stream-mux.ts'
import { StreamFrameError } from '../../src/errors.ts'
import { DATA_BYTES, MuxPair } from './mux-pair.ts'

const at = (role: MuxRole, streamsMax = 4): StreamMux =>
  new StreamMux({ role, streamsMax, dataBytesMax: DATA_BYTES })
const data = (id: number, size: number, isStarved = false): MuxFrame => ({
  type: 'data',
  id,
  isStarved,
  parts: [new Uint8Array(size)],
})
const take = (mux: StreamMux, ...frames: MuxFrame[]): MuxEffect[] =>
  frames.flatMap((frame) => [...mux.step({ type: 'frame', frame })])

/** Returns an acceptor that has accepted stream 1. */
const serving = (): StreamMux => {
  const mux = at('acceptor')
  take(mux, { type: 'open', id: 1 })
  mux.step({ type: 'accept', id: 1 })
  mux.next('bulk')
  return mux
}
/** Returns an opener whose stream 1 is not accepted yet. */
const opening = (): StreamMux => {
  const mux = at('opener')
  mux.open()
  mux.next('bulk')
  return mux
}

describe('what the peer may not do', () => {
  it.each<[string, () => StreamMux, MuxFrame[]]>([
    ['open at the opener', () => at('opener'), [{ type: 'open', id: 1 }]],
    ['open a number again', serving, [{ type: 'open', id: 1 }]],
    ['use a stream that never was', serving, [data(2, 1)]],
    ['accept at the acceptor', serving, [{ type: 'accept', id: 1 }]],
    [
      'accept twice',
      opening,
      [
        { type: 'accept', id: 1 },
        { type: 'accept', id: 1 },
      ],
    ],
    ['send before it accepts', opening, [data(1, 1)]],
    ['end before it accepts', opening, [{ type: 'end', id: 1 }]],
    ['send after its end', serving, [{ type: 'end', id: 1 }, data(1, 1)]],
    [
      'end twice',
      serving,
      [
        { type: 'end', id: 1 },
        { type: 'end', id: 1 },
      ],
    ],
    ['send a byte more than granted', serving, [data(1, WINDOW_BYTES_FIRST), data(1, 1)]],
    ['grant more than a window', serving, [{ type: 'credit', id: 1, bytes: WINDOW_BYTES_MAX }]],
  ])('%s', (_, make, frames) => {
    const mux = make()
    const last = frames.at(-1)
    take(mux, ...frames.slice(0, -1))
    expect(() => take(mux, ...(last === undefined ? [] : [last]))).toThrow(StreamFrameError)
  })

  it('use a stream whose open frame has not been sent', () => {
    const mux = at('opener')
    mux.open()
    expect(() => take(mux, { type: 'accept', id: 1 })).toThrow(StreamFrameError)
  })

  it('(but it may send and grant exactly up to the window limit)', () => {
    expect(take(serving(), data(1, WINDOW_BYTES_FIRST))).toHaveLength(1)
    const grown = { type: 'credit', id: 1, bytes: WINDOW_BYTES_MAX - WINDOW_BYTES_FIRST } as const
    expect(() => take(serving(), grown)).not.toThrow()
  })
})

it('any input from a peer is handled within the limits, or is a protocol error', async () => {
  const id = fc.integer({ min: 1, max: 6 })
  const frame: fc.Arbitrary<MuxFrame> = fc.oneof(
    fc.record({ type: fc.constantFrom('open' as const, 'accept' as const, 'end' as const), id }),
    fc.record({ type: fc.constant('reset' as const), id, code: fc.constant('busy' as const) }),
    fc.record({ type: fc.constant('credit' as const), id, bytes: fc.constantFrom(1, 2 ** 23) }),
    fc.tuple(id, fc.constantFrom(1, 60_000), fc.boolean()).map((made) => data(...made)),
  )
  const release: fc.Arbitrary<MuxInput> = fc.record({
    type: fc.constant('release' as const),
    id,
    code: fc.constant('aborted' as const),
  })
  const input = fc.oneof(
    { weight: 6, arbitrary: frame.map((made): MuxInput => ({ type: 'frame', frame: made })) },
    { weight: 1, arbitrary: release },
    { weight: 1, arbitrary: id.map((made): MuxInput => ({ type: 'accept', id: made })) },
  )
  const role = fc.constantFrom('opener' as const, 'acceptor' as const)
  await fc.assert(
    fc.property(role, fc.array(input, { maxLength: 30 }), (made, inputs) => {
      const mux = at(made)
      if (made === 'opener') while (mux.open() !== undefined) mux.next('bulk')
      try {
        for (const each of inputs) mux.step(each)
      } catch (error) {
        if (!(error instanceof StreamFrameError)) throw error
      }
      expect(mux.streamCount).toBeLessThanOrEqual(4)
      for (let count = 0; mux.next('bulk') !== undefined; count++) expect(count).toBeLessThan(20)
    }),
    { numRuns: 3_000 },
  )
})

describe('limits', () => {
  it('an opener stays within its stream limit, and can open again after a release', () => {
    const mux = at('opener', 2)
    expect([mux.open(), mux.open(), mux.open()]).toEqual([1, 2, undefined])
    // It was never sent, so it needs no reset.
    mux.step({ type: 'release', id: 1, code: 'aborted' })
    expect(mux.open()).toBe(3)
    const frames = [mux.next('bulk'), mux.next('bulk'), mux.next('bulk')]
    expect(frames.map((send) => send?.frame)).toEqual([
      { type: 'open', id: 2 },
      { type: 'open', id: 3 },
      undefined,
    ])
  })

  it('an acceptor refuses streams over its limit, and fails after too many refusals', () => {
    const mux = at('acceptor', 1)
    const opens = (count: number, first: number): MuxFrame[] =>
      Array.from({ length: count }, (_, index) => ({ type: 'open', id: first + index }))
    expect(take(mux, ...opens(1 + REFUSALS_MAX, 1))).toEqual([{ type: 'opened', id: 1 }])
    expect(mux.next('bulk')?.frame).toEqual({ type: 'reset', id: 2, code: 'busy' })
    const [first, ...more] = opens(2, REFUSALS_MAX + 2)
    take(mux, ...(first === undefined ? [] : [first]))
    expect(() => take(mux, ...more)).toThrow(StreamFrameError)
  })

  it('no refusal is sent for a stream that the opener has already reset', () => {
    const mux = at('acceptor', 1)
    take(mux, { type: 'open', id: 1 }, { type: 'open', id: 2 })
    take(mux, { type: 'reset', id: 2, code: 'aborted' })
    expect(mux.next('bulk')).toBeUndefined()
  })
})

/** Returns both ends with open streams, and the amount that the acceptor has received. */
function connected(streams = 1): { pair: MuxPair; got: Map<number, number> } {
  const pair = new MuxPair(streams)
  const got = new Map<number, number>()
  pair.onEffect = (role, effect) => {
    if (effect.type === 'opened') pair.step('acceptor', { type: 'accept', id: effect.id })
    if (effect.type !== 'data' || role !== 'acceptor') return
    const bytes = effect.parts.reduce((sum, { byteLength }) => sum + byteLength, 0)
    got.set(effect.id, (got.get(effect.id) ?? 0) + bytes)
  }
  for (let count = 0; count < streams; count++) pair.ends.opener.open()
  pair.settle()
  return { pair, got }
}
const write = (id: number, size: number): MuxInput => ({
  type: 'write',
  id,
  parts: [new Uint8Array(size)],
})

describe('flow control', () => {
  it('a stream that is not read does not block other streams', () => {
    const { pair, got } = connected(2)
    pair.step('opener', write(1, 1_000_000))
    pair.settle()
    pair.step('opener', write(2, 1_000))
    pair.settle()
    expect([...got]).toEqual([
      [1, WINDOW_BYTES_FIRST],
      [2, 1_000],
    ])
  })

  it('streams take turns, one frame each', () => {
    const { pair } = connected(2)
    pair.step('opener', write(1, 3 * DATA_BYTES))
    pair.step('opener', write(2, 2 * DATA_BYTES))
    const ids: (number | undefined)[] = []
    for (let count = 0; count < 6; count++) ids.push(pair.ends.opener.next('bulk')?.frame.id)
    expect(ids).toEqual([1, 2, 1, 2, 1, undefined])
  })

  it('the window grows for a reader that keeps up, not for one that does not', () => {
    const { pair, got } = connected(1)
    const readAll = (): number => {
      const bytes = got.get(1) ?? 0
      got.set(1, 0)
      if (bytes > 0) pair.step('acceptor', { type: 'consumed', id: 1, bytes })
      return bytes
    }
    pair.step('opener', write(1, 100 * WINDOW_BYTES_MAX))
    const portions: number[] = []
    for (let round = 0; round < 12; round++) {
      // A full window arrives before each read, so the reader cannot keep up.
      while (pair.send('opener', 'bulk'));
      while (pair.deliver('opener', 'bulk'));
      portions.push(readAll())
      while (pair.send('acceptor', 'control'));
      while (pair.deliver('acceptor', 'control'));
    }
    expect(new Set(portions)).toEqual(new Set([WINDOW_BYTES_FIRST]))
    let largest = 0
    for (let round = 0; round < 12; round++) {
      let portion = 0
      while (pair.send('opener', 'bulk'));
      while (pair.deliver('opener', 'bulk')) portion += readAll() // The reader keeps up.
      largest = Math.max(largest, portion)
      while (pair.send('acceptor', 'control'));
      while (pair.deliver('acceptor', 'control'));
    }
    expect(largest).toBeLessThanOrEqual(WINDOW_BYTES_MAX)
    expect(largest).toBeGreaterThan(WINDOW_BYTES_MAX - DATA_BYTES)
  })
})

describe('the end of a stream', () => {
  it('a reset carries its reason to the other end, and late data is dropped', () => {
    const { pair } = connected(1)
    const effects: MuxEffect[] = []
    pair.onEffect = (_, effect) => effects.push(effect)
    pair.step('opener', write(1, 10))
    pair.send('opener', 'bulk')
    pair.step('acceptor', { type: 'release', id: 1, code: 'unreachable' })
    pair.settle()
    expect(effects).toEqual([{ type: 'reset', id: 1, code: 'unreachable' }])
    pair.step('opener', { type: 'release', id: 1, code: 'aborted' })
    pair.settle()
    expect([pair.ends.opener.streamCount, pair.ends.acceptor.streamCount]).toEqual([0, 0])
  })

  it('releasing a half-closed stream resets it', () => {
    const { pair } = connected(1)
    const effects: MuxEffect[] = []
    pair.onEffect = (_, effect) => effects.push(effect)
    pair.step('opener', { type: 'end', id: 1 })
    pair.settle()
    pair.step('opener', { type: 'release', id: 1, code: 'aborted' })
    pair.settle()
    expect(effects).toEqual([
      { type: 'ended', id: 1 },
      { type: 'reset', id: 1, code: 'aborted' },
    ])
  })

  it('no frames are sent after both sides have ended', () => {
    const { pair } = connected(1)
    for (const role of ['opener', 'acceptor'] as const) pair.step(role, { type: 'end', id: 1 })
    pair.settle()
    for (const role of ['opener', 'acceptor'] as const) {
      pair.step(role, { type: 'release', id: 1, code: 'aborted' })
      expect(pair.ends[role].next('bulk')).toBeUndefined()
      expect(pair.ends[role].streamCount).toBe(0)
    }
  })
})
