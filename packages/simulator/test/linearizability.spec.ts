import type { Random } from '@mycelium/interface'
import { describe, expect, it } from 'vitest'
import {
  createSeededRandom,
  findViolation,
  type Operation,
  type SequentialModel,
} from '../src/index.ts'

type Input =
  | { readonly kind: 'read'; readonly key?: string }
  | { readonly kind: 'write'; readonly value: number; readonly key?: string }
  | { readonly kind: 'add'; readonly value: number; readonly key?: string }
type Call = Operation<Input, number>

/** A model of a register, whose `add` returns the sum. */
const register: SequentialModel<number, Input, number> = {
  initial: 0,
  apply: (state, input) => {
    if (input.kind === 'read') return { state, output: state }
    if (input.kind === 'write') return { state: input.value, output: 0 }
    return { state: state + input.value, output: state + input.value }
  },
  isSame: (one, other) => one === other,
  keyOf: String,
  partitionOf: ({ key = '' }) => key,
}

/** Parses operations such as `w1@0-5`, `r1@3-9`, `a2=3@1-2` and `w1@4-` (never answered). */
function history(text: string): readonly Call[] {
  return text.split(' ').map((word, at) => {
    const match = /^([a-z]?:)?([rwa])(\d+)(?:=(\d+))?@(\d+)-(\d*)$/.exec(word)
    const [, key = '', kind, value, sum, from, to] = match ?? []
    const number = Number(value)
    const input: Input =
      kind === 'r'
        ? { kind: 'read', key }
        : { kind: kind === 'w' ? 'write' : 'add', value: number, key }
    const output = kind === 'r' ? number : kind === 'w' ? 0 : Number(sum)
    const times = { invokedAt: Number(from), returnedAt: Number(to) }
    return { client: `c${at}`, input, ...times, ...(to !== '' && { output }) }
  })
}
const isGood = (calls: readonly Call[]): boolean => findViolation(register, calls) === undefined

describe('linearizable histories', () => {
  it.each([
    ['one after the other', 'w1@0-1 r1@2-3 w2@4-5 r2@6-7'],
    ['a read during a write sees the old value', 'w1@0-9 r0@1-2'],
    ['or the new one', 'w1@0-9 r1@1-2'],
    ['reads during a write, old then new', 'w1@0-9 r0@1-2 r1@3-4'],
    ['two writes at once, in either order', 'w1@0-9 w2@0-9 r1@10-11'],
    ['Herlihy and Wing (1990), a register', 'w0@0-5 w1@3-8 r1@6-9 r0@1-4'],
    ['what was never answered has happened', 'w1@0- r1@5-6'],
    ['what was never answered has happened late', 'w1@0- r0@5-6 r1@7-8'],
    ['what was never answered has not happened', 'w1@0- r0@5-6 r0@7-8'],
    ['sums', 'a1=1@0-9 a2=3@0-9 r3@10-11'],
    ['sums, the other way round', 'a1=3@0-9 a2=2@0-9 r3@10-11'],
    ['two keys, each for itself', 'x:w1@0-1 y:w2@0-1 x:r1@2-3 y:r2@2-3'],
    ['touching: one may count as before the other', 'w1@0-5 r0@5-6'],
  ])('%s', (_, text) => {
    expect(isGood(history(text))).toBe(true)
  })
})

describe('non-linearizable histories', () => {
  it.each([
    ['a write that was acknowledged is lost', 'w1@0-1 r0@2-3'],
    ['a stale read', 'w1@0-1 w2@2-3 r1@4-5'],
    ['back in time: new, then old', 'w1@0-9 r1@1-2 r0@3-4'],
    ['a value from nowhere', 'w1@0-1 r7@2-3'],
    ['an old value comes back', 'w1@0-1 w2@2-3 r2@4-5 r1@6-7'],
    ['two readers see two writes in different orders', 'w1@0-9 w2@0-9 r1@1-2 r2@3-4 r1@5-6'],
    ['a sum is counted twice', 'a1=1@0-1 a1=1@2-3'],
    ['a sum is lost', 'a1=1@0-9 a2=2@0-9 r2@10-11'],
    ['what was never answered happens twice', 'w1@0- w2@1-2 r1@3-4 w3@5-6 r1@7-8'],
    ['what was never answered happens before it was asked', 'r1@0-1 w1@2-'],
    [
      'after Kingsbury, etcd and Consul (2014): a leader that is none any more answers',
      'w1@0-1 w2@2-5 r2@3-6 r1@7-8',
    ],
    ['one of two keys', 'x:w1@0-1 y:w2@0-1 x:r1@2-3 y:r0@2-3'],
  ])('%s', (_, text) => {
    expect(isGood(history(text))).toBe(false)
  })

  it('the failing partition is named', () => {
    const violation = findViolation(register, history('x:w1@0-1 y:w2@0-1 x:r1@2-3 y:r0@2-3'))
    expect(violation?.partition).toBe('y:')
    expect(violation?.operations).toHaveLength(2)
  })
})

describe('queues, after figure 1 of Herlihy and Wing (1990)', () => {
  type QueueInput =
    | { readonly kind: 'enqueue'; readonly item: string }
    | { readonly kind: 'dequeue' }
  const queue: SequentialModel<string, QueueInput, string> = {
    initial: '',
    apply: (state, input) => {
      if (input.kind === 'enqueue') return { state: state + input.item, output: 'ok' }
      return { state: state.slice(1), output: state.slice(0, 1) || 'empty' }
    },
    isSame: (one, other) => one === other,
    keyOf: String,
    partitionOf: () => 'queue',
  }
  /**
   * Checks a queue history. In `A:Ex@0-5`, A enqueues x. In `B:Dx@6-9`, B dequeues x. A bare `D`
   * has no response yet.
   */
  const isQueue = (text: string): boolean => {
    const calls = text.split(' ').map((word): Operation<QueueInput, string> => {
      const [, client = '', kind, item = '', from, to] =
        /^([ABC]):([ED])([a-z]?)@(\d+)-(\d*)$/.exec(word) ?? []
      const times = { invokedAt: Number(from), returnedAt: to === '' ? Infinity : Number(to) }
      const input: QueueInput = kind === 'E' ? { kind: 'enqueue', item } : { kind: 'dequeue' }
      const output = kind === 'E' ? 'ok' : item
      return { client, input, ...times, ...(to !== '' && { output }) }
    })
    return findViolation(queue, calls) === undefined
  }

  it.each([
    [
      'a: two enqueues at once, dequeued in either order',
      'A:Ex@0-3 B:Ey@1-4 B:Dx@5-7 A:Dy@6-9 A:Ez@10-11',
      true,
    ],
    ['b: y overtakes x, which was enqueued before', 'A:Ex@0-1 B:Ey@2-3 A:Dy@4-6', false],
    ['c: what is dequeued may still be being enqueued', 'A:Ex@0- B:Dx@1-2', true],
    ['d: one item is dequeued twice', 'A:Ex@0-3 B:Ey@1-2 A:Dy@4-6 C:Dy@5-7', false],
  ] as const)('%s', (_, text, expected) => {
    expect(isQueue(text)).toBe(expected)
  })
})

/**
 * Checks linearizability by trying every order of the answered operations and any of the unanswered
 * ones, across all keys at once.
 */
function byBruteForce(calls: readonly Call[]): boolean {
  const isAnswered = ({ output }: Call): boolean => output !== undefined
  const go = (rest: readonly Call[], states: Readonly<Record<string, number>>): boolean => {
    if (!rest.some(isAnswered)) return true
    return rest.some((call) => {
      const isPossible = rest.every((other) => {
        return other === call || !isAnswered(other) || other.returnedAt >= call.invokedAt
      })
      if (!isPossible) return false
      const { key = '' } = call.input
      const next = register.apply(states[key] ?? 0, call.input)
      if (isAnswered(call) && next.output !== call.output) return false
      return go(
        rest.filter((other) => other !== call),
        { ...states, [key]: next.state },
      )
    })
  }
  return go(calls, {})
}

function randomCall(random: Random, keys: number): Call {
  const key = 'xyz'[random.below(keys)] ?? 'x'
  const kind = (['read', 'write', 'add'] as const)[random.below(3)] ?? 'read'
  const input = kind === 'read' ? { kind, key } : { kind, key, value: 1 + random.below(2) }
  const output = kind === 'write' ? 0 : random.below(4)
  const invokedAt = random.below(13)
  const times = { invokedAt, returnedAt: invokedAt + random.below(7) }
  return { client: 'c', input, ...times, ...(random.below(6) > 0 && { output }) }
}

it.each([1, 2, 3])('agrees with brute force on small histories of %i keys', (keys) => {
  let good = 0
  for (let seed = 1; seed <= 5_000; seed++) {
    const random = createSeededRandom(seed)
    const calls = Array.from({ length: 1 + random.below(6) }, () => randomCall(random, keys))
    const expected = byBruteForce(calls)
    if (expected) good++
    expect(isGood(calls), `seed ${seed}`).toBe(expected)
  }
  expect(good).toBeGreaterThan(500)
  expect(good).toBeLessThan(4_500)
})

it('long histories with low concurrency are decided fast; a limit stops the others', () => {
  const calls: Call[] = []
  for (let at = 0; at < 3_000; at++) {
    const input = { kind: 'add', value: 1 } as const
    const times = { invokedAt: 2 * at, returnedAt: 2 * at + 3 }
    calls.push({ client: `c${at % 2}`, input, output: at + 1, ...times })
  }
  expect(isGood(calls)).toBe(true)
  const together = calls.map((one) => ({ ...one, invokedAt: 0, output: 1 }))
  expect(() => findViolation(register, together, { stepsMax: 100 })).toThrow('no decision in 100')
})

it('an undecided key does not hide a non-linearizable one', () => {
  const times = { client: 'c', invokedAt: 0, returnedAt: 1 }
  const hard = Array.from({ length: 200 }, (): Call => {
    return { ...times, input: { kind: 'add', value: 1, key: 'hard' }, output: 1 }
  })
  const wrong: Call = { ...times, input: { kind: 'read', key: 'wrong' }, output: 7 }
  for (const stepsMax of [100, 1_000]) {
    expect(() => findViolation(register, hard, { stepsMax })).toThrow('no decision')
    expect(findViolation(register, [...hard, wrong], { stepsMax })?.partition).toBe('wrong')
  }
})
