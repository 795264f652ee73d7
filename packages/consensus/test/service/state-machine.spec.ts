import { inspect } from 'node:util'
import type { NodeId } from '@mycelium/interface'
import { expect, onTestFinished, test, vi } from 'vitest'
import { JSON_DEPTH_MAX } from '../../src/constants.ts'
import { decodeTransition, StateMachine } from '../../src/service/state-machine.ts'

const proposer = 'proposer' as NodeId
type Bank = { accounts: Record<string, unknown>; log: unknown[] }
const BANK: Bank = { accounts: { ann: { balance: 1 } }, log: [] }

/** Decides one command, which runs `apply`. */
function decide<State>(initial: State, apply: (state: State) => unknown, incremental = true) {
  const machine = new StateMachine({ initial, apply: apply as () => unknown, incremental })
  const state = machine.load(machine.initial)
  const before = state.frozen as State
  const { data, outcomes } = machine.draft(state, ['0'], proposer)
  machine.run(state, { data, proposer }, 'decided').commit()
  const { state: hash } = decodeTransition(data)
  return { machine, hash, outcome: outcomes[0], before, after: state.frozen as State }
}

test.each([
  [false, '1452e65abccb190b0e5795b6e778e63b30487bf2680cc0516e72e34e8fd100cd', 32],
  [true, '6216942569f7ef6b5a173f7102008a97be9ba2500587e2d9e56031b76e67381c', 33],
])('the hashes in existing logs stay valid, with incremental %s', (incremental, hash, size) => {
  const decided = decide(BANK, ({ log }) => log.push('é'), incremental)
  expect([decided.hash, decided.machine.genesisData.length]).toEqual([hash, size])
})

test('an incremental command leaves what it does not change uncopied', () => {
  const { before, after } = decide(BANK, (state) => {
    state.accounts = state.accounts || {}
    state.log.push(state.accounts['ann'])
  })
  expect(after).toEqual({ ...BANK, log: [{ balance: 1 }] })
  expect(after.accounts).toBe(before.accounts)
  expect(Object.isFrozen(after.log[0])).toBe(true)
})

test('a command that changes the state does not parse it again for the warning', () => {
  const apply = (state: unknown): object => ({ length: (state as Bank).log.push(0) })
  const machine = new StateMachine({ initial: BANK, apply })
  const state = machine.load(machine.initial)
  const parse = vi.spyOn(JSON, 'parse')
  onTestFinished(() => parse.mockRestore())
  machine.draft(state, ['0'], proposer)
  expect(parse.mock.calls.filter(([text]) => text === machine.initial)).toHaveLength(1)
})

test('a result may contain parts of an incremental state, and console.log shows them', () => {
  const { outcome } = decide(BANK, (state) => [state.accounts, inspect(state)])
  expect(outcome).toEqual({ result: [BANK.accounts, inspect(BANK)] })
})

test('__proto__ is an ordinary key of an incremental state', () => {
  const { after } = decide(BANK, ({ accounts }) => (accounts['__proto__'] ??= { balance: 2 }))
  expect(Object.keys(after.accounts)).toEqual(['ann', '__proto__'])
})

const nested = (depth: number): unknown => (depth === 0 ? 0 : [nested(depth - 1)])

test.each<[(state: Bank) => unknown, RegExp | undefined]>([
  [({ log }) => log.push(nested(JSON_DEPTH_MAX - 2)), undefined],
  [({ log }) => log.push(nested(JSON_DEPTH_MAX - 1)), /nested more than 64/],
  [(state) => state.log.push(state), /contains itself/],
  [({ log }) => (log.length = 2 ** 32 - 1), /^state.log\[0] must be a JSON value, got undefined/],
  [({ accounts }) => (accounts['bob'] = new Map()), /^state.accounts.bob .* instance of Map/],
  [(state) => Object.freeze(state), /only assignments and delete, got Object.freeze/],
])('an incremental state takes only JSON within the limits: %#', (apply, message) => {
  const { outcome, after } = decide(BANK, apply)
  if (message === undefined) return expect(outcome).toEqual({ result: 1 })
  expect([(outcome as Error).message, after]).toEqual([expect.stringMatching(message), BANK])
})

test('only an apply that returns a new state instead of changing it causes a warning, once', () => {
  const warn = vi.spyOn(process, 'emitWarning').mockReturnValue()
  onTestFinished(() => warn.mockRestore())
  const counter = { count: 0 }
  for (const incremental of [false, true]) {
    decide(counter, (state) => state, incremental)
    decide(counter, ({ count }) => ({ found: count }), incremental)
    decide(counter, (state) => ({ count: ++state.count }), incremental)
  }
  expect(warn).not.toHaveBeenCalled()
  const reducer = ({ count }: typeof counter): object => ({ count: count + 1 })
  expect(decide(counter, reducer)).toMatchObject({
    outcome: { result: { count: 1 } },
    after: counter,
  })
  decide(counter, reducer, false)
  expect(warn.mock.calls).toEqual([
    [expect.stringMatching(/in place/), { code: 'MYCELIUM_MISUSE' }],
  ])
})
