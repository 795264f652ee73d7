import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import type { ClientCall, PrimaryReport } from '@mycelium/drills/testing'
import { findViolation, type Operation, type SequentialModel } from '@mycelium/simulator'
import { expect, it, onTestFinished } from 'vitest'
import { BUNDLE, NO_CACHE } from './bundle.ts'

/** What is promised, times this, is the deadline: tests share their machine. */
const SLACK = 3
const DRILL_MS_MAX = 400_000

type Input = Pick<ClientCall, 'kind' | 'key' | 'value' | 'expected'>
type Output = NonNullable<ClientCall['output']> | null
type State = ReadonlyMap<string, string>

/** One copy of the keys, on which calls happen one after the other. */
const REGISTERS: SequentialModel<State, Input, Output> = {
  initial: new Map(),
  apply: (state, { kind, key, value = '', expected }) => {
    const found = state.get(key) ?? null
    if (kind === 'get') return { state, output: found }
    if (kind === 'cas' && found !== expected) return { state, output: false }
    return { state: new Map([...state, [key, value]]), output: true }
  },
  isSame: (one, other) => one === other,
  keyOf: (state) => JSON.stringify([...state]),
  partitionOf: ({ key }) => key,
}

function operationOf(call: ClientCall): Operation<Input, Output> {
  const { client, kind, key, value, expected, output, invokedAt, returnedAt } = call
  const optional = {
    ...(value !== undefined && { value }),
    ...(expected !== undefined && { expected }),
  }
  return {
    client,
    input: { kind, key, ...optional },
    ...(output !== undefined && { output }),
    invokedAt,
    returnedAt,
  }
}

/**
 * Without what says nothing: a read without an answer, and writes without an answer that nobody has
 * seen. Each value is written once, so the others can be told apart; with
 * them the search for an order would have no end.
 */
function telling(calls: readonly ClientCall[]): readonly ClientCall[] {
  const seen = new Set<unknown>()
  for (const { kind, output, expected } of calls) {
    if (kind === 'get') seen.add(output)
    if (kind === 'cas' && output === true) seen.add(expected)
  }
  return calls.filter(
    ({ kind, output, value }) => output !== undefined || (kind !== 'get' && seen.has(value)),
  )
}

it(
  'loses nothing, and is linearizable, when keepers are killed, frozen, cut off and replaced',
  async () => {
    const folder = mkdtempSync(join(tmpdir(), 'drill-state-'))
    const history = join(folder, 'history.jsonl')
    const args = ['drill', 'state', '-o', 'json', '--history', history, '--slack', `${SLACK}`]
    const child = spawn(process.execPath, [BUNDLE, ...args], {
      stdio: ['ignore', 'pipe', 'pipe'],
      env: { ...process.env, ...NO_CACHE, TMPDIR: folder },
    })
    onTestFinished(() => {
      child.kill('SIGKILL')
      rmSync(folder, { recursive: true })
    })
    const [stdout, stderr] = await Promise.all([
      text(child.stdout),
      text(child.stderr),
      child.exitCode ?? once(child, 'exit'),
    ])
    const report = JSON.parse(stdout) as PrimaryReport
    expect(report, stderr).toMatchObject({ ok: true, lost: 0 })
    const cut = report.skipped === undefined ? ['leader cut off'] : []
    const faults = ['leader killed', 'leader frozen', ...cut, 'follower killed']
    expect(report.faults.map(({ what }) => what)).toEqual(faults)
    const calls = readFileSync(history, 'utf8')
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line) as ClientCall)
    expect(calls.filter(({ output }) => output !== undefined).length).toBe(
      report.writes + report.reads,
    )
    const said = telling(calls)
    expect(findViolation(REGISTERS, said.map(operationOf))).toBeUndefined()
    // Proof that the check bites: an answer that no order explains.
    const last = said.findLast(({ kind, output }) => kind === 'get' && typeof output === 'string')
    expect(last).toBeDefined()
    const wrong = said.map((one) => (one === last ? { ...one, output: 'nobody wrote it' } : one))
    expect(findViolation(REGISTERS, wrong.map(operationOf))).toBeDefined()
  },
  DRILL_MS_MAX,
)
