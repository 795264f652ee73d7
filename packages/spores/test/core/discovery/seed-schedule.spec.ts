import type { NodeId } from '@mycelium/interface'
import { expect, it } from 'vitest'
import { SeedSchedule } from '../../../src/core/discovery/seed-schedule.ts'

const [ANN, BOB] = ['ann', 'bob'] as [NodeId, NodeId]

interface Script {
  fingerprint?(second: number): string
  unreachable?(second: number): NodeId[]
  isWitnessUp?(second: number): boolean
}

/** Polls once a second, and returns the seconds of all writes and reads. */
function run(seconds: number, script: Script): { write: number[]; read: number[] } {
  const schedule = new SeedSchedule()
  const times = { write: [] as number[], read: [] as number[] }
  for (let second = 0; second < seconds; second++) {
    const now = second * 1_000
    const fingerprint = script.fingerprint?.(second) ?? ''
    const unreachable = script.unreachable?.(second) ?? []
    for (const { type } of schedule.step({ type: 'poll', fingerprint, unreachable }, now)) {
      times[type].push(second)
      const isOk = script.isWitnessUp?.(second) ?? true
      schedule.step(type === 'read' ? { type, isOwnLost: false } : { type: 'written', isOk }, now)
    }
  }
  return times
}

it('writes 5 s after a change, even if changes go on, and otherwise once a day', () => {
  const fingerprint = (second: number): string => String(Math.min(Math.max(second, 99), 108))
  expect(run(90_000, { fingerprint })).toEqual({ write: [5, 105, 111, 86_511], read: [] })
})

it('reads after 10 s, then after pauses that double from 20 s to 10 minutes', () => {
  const { read } = run(2_000, { unreachable: () => [ANN] })
  expect(read).toEqual([10, 30, 70, 150, 310, 630, 1_230, 1_830])
})

it('reads soon when one more member is unreachable, and not if it returns within 10 s', () => {
  const unreachable = (second: number): NodeId[] => (second < 200 ? [ANN] : [ANN, BOB])
  expect(run(240, { unreachable }).read).toEqual([10, 30, 70, 150, 210, 230])
  expect(run(99, { unreachable: (second) => (second % 10 < 9 ? [ANN] : []) }).read).toEqual([])
})

it('retries a failed write with growing pauses, and reads soon after it succeeds', () => {
  const script: Script = { unreachable: () => [ANN], isWitnessUp: (second) => second > 100 }
  expect(run(180, script)).toEqual({ write: [5, 15, 35, 75, 155], read: [10, 30, 70, 150, 165] })
})

it('starts no call while one of its kind hangs', () => {
  const schedule = new SeedSchedule()
  const poll = (now: number) =>
    schedule.step({ type: 'poll', fingerprint: String(now), unreachable: [ANN] }, now)
  expect([0, 10_000, 1e6, 1e9].flatMap(poll).map(({ type }) => type)).toEqual(['write', 'read'])
})
