/** Checks both ends of the multiplexer against a model that counts each stream's bytes. */
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { test } from 'vitest'
import { WINDOW_BYTES_MAX } from '../../src/constants.ts'
import type { MuxEffect, MuxRole } from '../../src/core/mux-types.ts'
import { MuxPair, PRIORITIES } from './mux-pair.ts'

const STREAMS_MAX = 4
const ROLES = ['opener', 'acceptor'] as const
const other = (role: MuxRole): MuxRole => (role === 'opener' ? 'acceptor' : 'opener')

/** One end of one stream as its user sees it. */
interface End {
  written: number
  isWriting: boolean
  isEnded: boolean
  hasSentEnd: boolean
  hasSentReset: boolean
  received: number
  read: number
  hasPeerEnded: boolean
  isReleased: boolean
  isReset: boolean
}
const newEnd = (): End => ({
  written: 0,
  isWriting: false,
  isEnded: false,
  hasSentEnd: false,
  hasSentReset: false,
  received: 0,
  read: 0,
  hasPeerEnded: false,
  isReleased: false,
  isReset: false,
})
/** A released stream counts toward the limit while the peer still needs its reset. */
const isCounted = (end: End): boolean =>
  !end.isReleased || !(end.hasSentReset || end.isReset || (end.hasSentEnd && end.hasPeerEnded))
/** Returns the expected byte at an offset of a stream. */
const byteAt = (id: number, at: number): number => (id * 31 + at * 7 + (at >> 8)) & 0xff

class Judge {
  readonly pair: MuxPair = new MuxPair(STREAMS_MAX)
  readonly streams: Map<number, Record<MuxRole, End>> = new Map<number, Record<MuxRole, End>>()
  readonly accepted: Set<number> = new Set<number>()
  readonly waiting: Set<number> = new Set<number>()

  constructor() {
    this.pair.onEffect = (at, effect) => this.#onEffect(at, effect)
    this.pair.onSent = (from, { id, type }) => {
      const end = this.streams.get(id)?.[from]
      assert(end !== undefined)
      if (type === 'end') end.hasSentEnd = true
      if (type === 'reset') end.hasSentReset = true
    }
    this.pair.onDrained = (at, id) => {
      const end = this.streams.get(id)?.[at]
      if (end !== undefined) end.isWriting = false
    }
  }

  #onEffect(at: MuxRole, effect: MuxEffect): void {
    const { id } = effect
    const ends = this.streams.get(id)
    assert(ends !== undefined)
    const end = ends[at]
    assert(!end.isReleased, `${effect.type} of a released stream`)
    switch (effect.type) {
      case 'opened':
        assert.equal(at, 'acceptor')
        this.waiting.add(id)
        break
      case 'accepted':
        assert(at === 'opener' && this.accepted.has(id))
        break
      case 'data': {
        const from = ends[other(at)]
        for (const part of effect.parts) {
          for (const byte of part) {
            if (byte !== byteAt(id, end.received++)) assert.fail(`stream ${id}: another byte`)
          }
        }
        assert(end.received <= from.written && !end.hasPeerEnded)
        assert(end.received - end.read <= WINDOW_BYTES_MAX)
        break
      }
      case 'ended':
        assert(ends[other(at)].isEnded && !end.hasPeerEnded)
        assert.equal(end.received, ends[other(at)].written)
        end.hasPeerEnded = true
        break
      case 'reset':
        end.isReset = true
        break
    }
  }

  open(): void {
    const count = [...this.streams.values()].filter(({ opener }) => isCounted(opener)).length
    assert.equal(this.pair.ends.opener.streamCount, count)
    const id = this.pair.ends.opener.open()
    assert.equal(id === undefined, count === STREAMS_MAX)
    if (id !== undefined) this.streams.set(id, { opener: newEnd(), acceptor: newEnd() })
  }

  accept(): void {
    for (const id of this.waiting) {
      this.waiting.delete(id)
      this.accepted.add(id)
      this.pair.step('acceptor', { type: 'accept', id })
      return
    }
  }

  /** Returns the stream ends that are accepted and not yet released. */
  usable(at: MuxRole): [number, End][] {
    return [...this.streams]
      .filter(([id, ends]) => this.accepted.has(id) && !ends[at].isReleased)
      .map(([id, ends]) => [id, ends[at]])
  }

  write(at: MuxRole, id: number, end: End, size: number): void {
    if (end.isWriting || end.isEnded) return
    const bytes = new Uint8Array(size)
    for (let index = 0; index < size; index++) bytes[index] = byteAt(id, end.written + index)
    end.written += size
    end.isWriting = size > 0
    const half = size >> 1
    this.pair.step(at, {
      type: 'write',
      id,
      parts: [bytes.subarray(0, half), bytes.subarray(half)],
    })
  }

  end(at: MuxRole, id: number, end: End): void {
    if (end.isWriting || end.isEnded) return
    end.isEnded = true
    this.pair.step(at, { type: 'end', id })
  }

  read(at: MuxRole, id: number, end: End, size: number): void {
    const bytes = Math.min(size, end.received - end.read)
    if (bytes === 0) return
    end.read += bytes
    this.pair.step(at, { type: 'consumed', id, bytes })
  }

  release(at: MuxRole, id: number, end: End): void {
    end.isReleased = true
    this.pair.step(at, { type: 'release', id, code: 'aborted' })
  }

  /** Delivers and reads all remaining data. */
  finish(): void {
    for (;;) {
      this.pair.settle()
      let isReading = false
      for (const at of ROLES) {
        for (const [id, end] of this.usable(at)) {
          if (end.received > end.read) isReading = true
          this.read(at, id, end, Infinity)
        }
      }
      if (!isReading) break
    }
    for (const [id, ends] of this.streams) this.#checkEnd(id, ends)
    for (const at of ROLES) {
      for (const [id, ends] of this.streams)
        if (!ends[at].isReleased) this.release(at, id, ends[at])
    }
    this.pair.settle()
    for (const at of ROLES) assert.equal(this.pair.ends[at].streamCount, 0)
  }

  #checkEnd(id: number, ends: Record<MuxRole, End>): void {
    if (!this.accepted.has(id)) return
    for (const at of ROLES) {
      const [here, there] = [ends[at], ends[other(at)]]
      if (there.isReleased && !here.isReleased && !here.isReset) {
        assert(here.isEnded && here.hasPeerEnded, `stream ${id} goes on at ${at} alone`)
      }
      const isWhole = ![here, there].some((end) => end.isReset || end.isReleased)
      if (!isWhole) continue
      assert.equal(here.received, there.written, `stream ${id} at ${at}`)
      assert.equal(here.hasPeerEnded, there.isEnded)
    }
  }
}

type Step = (judge: Judge) => void
const role = fc.constantFrom(...ROLES)
/** Generates an action on one of the usable streams. */
const onStream = (
  act: (judge: Judge, at: MuxRole, id: number, end: End, size: number) => void,
  sizeMax: number,
): fc.Arbitrary<Step> =>
  fc.tuple(role, fc.nat({ max: 3 }), fc.nat({ max: sizeMax })).map(([at, index, size]) => {
    return (judge: Judge) => {
      const usable = judge.usable(at)
      const chosen = usable[index % Math.max(1, usable.length)]
      if (chosen !== undefined) act(judge, at, ...chosen, size)
    }
  })
const moving: fc.Arbitrary<Step> = fc
  .tuple(role, fc.constantFrom(...PRIORITIES), fc.boolean(), fc.nat({ max: 200 }))
  .map(([from, priority, isSend, count]) => ({ pair }) => {
    for (let done = 0; done <= count; done++) {
      if (!(isSend ? pair.send(from, priority) : pair.deliver(from, priority))) break
    }
  })
const steps = fc.array(
  fc.oneof(
    { weight: 2, arbitrary: fc.constant<Step>((judge) => judge.open()) },
    { weight: 2, arbitrary: fc.constant<Step>((judge) => judge.accept()) },
    { weight: 4, arbitrary: onStream((judge, ...write) => judge.write(...write), 3_000) },
    // These writes can exceed the initial window.
    { weight: 1, arbitrary: onStream((judge, ...write) => judge.write(...write), 200_000) },
    { weight: 1, arbitrary: onStream((judge, at, id, end) => judge.end(at, id, end), 0) },
    { weight: 3, arbitrary: onStream((judge, ...read) => judge.read(...read), 100_000) },
    { weight: 1, arbitrary: onStream((judge, at, id, end) => judge.release(at, id, end), 0) },
    { weight: 8, arbitrary: moving },
    { weight: 2, arbitrary: fc.constant<Step>(({ pair }) => pair.settle()) },
  ),
  { minLength: 40, maxLength: 200, size: '+1' },
)

test('every byte of each stream arrives once and in order, or the stream is reset', async () => {
  await fc.assert(
    fc.property(steps, (chosen) => {
      const judge = new Judge()
      for (const step of chosen) step(judge)
      judge.finish()
    }),
    { numRuns: 300 },
  )
})
