import assert from 'node:assert/strict'
import type { ComplianceCase } from '../base.ts'
import { KV_TTL_MS_MAX, KV_TTL_MS_MIN } from '../constants.ts'
import type { Transaction } from '../key-value-state.ts'
import { codeOf, turn } from './case-kit.ts'
import { assertFields, keyValueCase, type KeyValueContext } from './key-value-state-kit.ts'
import { ALL, put } from './key-value-state-lines.ts'
import type { KeyValueStateSetup } from './key-value-state-setup.ts'

/** A call that is still pending after this long without a connection counts as waiting. */
const WITHOUT_CONNECTION_MS = 15_000

const [READ, WRITE] = [false, true]

/** Asserts that a call failed as unavailable or, if it is a write, with an unknown outcome. */
function assertWithoutConnection(error: unknown, isWrite: boolean): void {
  const possible = ['ERR_KV_UNAVAILABLE', ...(isWrite ? ['ERR_KV_OUTCOME_UNKNOWN'] : [])]
  assert.ok(possible.includes(String(codeOf(error))), String(error))
}

function unconditional(key: string, value: string): Transaction {
  return { compare: [], success: [put(key, value)] }
}

const aborts = [
  keyValueCase('aborted before the call: the reason, and nothing happens', async (context) => {
    const { a, b } = context
    const revision = await a.put('k', '1')
    const leaseId = await a.grant(KV_TTL_MS_MAX)
    await a.put('leased', '1', leaseId)
    const reason = new Error('never mind')
    const options = { signal: AbortSignal.abort(reason) }
    const { state } = a
    for (const call of [
      state.get('k', options),
      state.get('k', { ...options, consistency: 'stale' }),
      state.range(ALL, options),
      state.transact(unconditional('k', '2'), options),
      state.grant(KV_TTL_MS_MIN, options),
      state.keepAlive(leaseId, options),
      state.revoke(leaseId, options),
    ]) {
      assert.equal(await context.errorOf(call), reason)
    }
    await context.elapse(100)
    assert.deepEqual(await b.lines(), ['k=1', 'leased=1'])
    assert.equal((await b.range(ALL)).revision, revision + 1n)
  }),
  keyValueCase('aborted while it waits for a connection: the reason', async (context) => {
    const { a } = context
    await context.connectA(false)
    const { state } = a
    const leaseId = 1n
    type Call = (options: { readonly signal: AbortSignal }) => Promise<unknown>
    const calls: readonly (readonly [boolean, Call])[] = [
      [READ, async (options) => await state.get('k', options)],
      [READ, async (options) => await state.range(ALL, options)],
      [WRITE, async (options) => await state.transact(unconditional('k', '1'), options)],
      [WRITE, async (options) => await state.grant(KV_TTL_MS_MIN, options)],
      [WRITE, async (options) => await state.keepAlive(leaseId, options)],
      [WRITE, async (options) => await state.revoke(leaseId, options)],
    ]
    for (const [isWrite, call] of calls) {
      const controller = new AbortController()
      const reason = new Error('waited for long enough')
      const asked = call({ signal: controller.signal })
      const isSettled = await context.settles(asked, 100)
      if (!isSettled) controller.abort(reason)
      const error = await context.errorOf(asked)
      if (isSettled) assertWithoutConnection(error, isWrite)
      else assert.equal(error, reason)
    }
    await context.connectA(true)
    await a.put('x')
  }),
  keyValueCase('abort stops a call, not the client', async (context) => {
    const { a, b } = context
    for (let round = 0; round < 8; round++) {
      const controller = new AbortController()
      const { signal } = controller
      const reason = new Error('never mind')
      const asked = a.state.transact(unconditional('k', `${round}`), { signal })
      for (let left = round; left > 0; left--) await Promise.resolve()
      controller.abort(reason)
      const outcome: unknown = await context.drive(asked).catch((error: unknown) => error)
      if (outcome instanceof Error) assert.equal(outcome, reason)
      const seen = await b.text('k')
      if (!(outcome instanceof Error)) assert.equal(seen, `${round}`)
      assert.ok([undefined, ...Array(round + 1).keys()].map(String).includes(`${seen}`))
      await a.put('x', `${round}`)
      assert.equal(await b.text('x'), `${round}`)
    }
  }),
]

const unconnected = [
  keyValueCase('cut off: a call waits or is unavailable; the others go on', async (context) => {
    const { a, b, c } = context
    await a.put('k', '0')
    await context.connectA(false)
    const controller = new AbortController()
    const { signal } = controller
    const asked = a.state.transact(unconditional('k', 'cut off'), { signal })
    const isSettled = await context.settles(asked, WITHOUT_CONNECTION_MS)
    const reason = new Error('waited for long enough')
    if (!isSettled) controller.abort(reason)
    const error = await context.errorOf(asked)
    if (isSettled) assertWithoutConnection(error, WRITE)
    else assert.equal(error, reason)
    assert.equal(await b.text('k'), '0', 'it was executed although its client is cut off')
    await b.put('k', '1')
    assert.equal(await c.text('k'), '1')
    await context.connectA(true)
    await a.put('x', 'again')
    await context.elapse(1_000)
    const isSure = codeOf(error) === 'ERR_KV_UNAVAILABLE'
    const possible = isSure ? ['1'] : ['1', 'cut off']
    assert.ok(possible.includes((await b.text('k')) ?? ''))
    assert.equal(await c.text('x'), 'again')
    assert.equal(await a.text('k'), await b.text('k'))
  }),
  keyValueCase('cut off: a linearizable read gives nothing old', async (context) => {
    const { a, b } = context
    await a.put('k', 'old')
    assert.equal(await a.text('k'), 'old')
    await context.connectA(false)
    await b.put('k', 'new')
    const asked = a.state.get('k')
    if (await context.settles(asked, WITHOUT_CONNECTION_MS)) {
      await context.rejectsWithCode(asked, 'ERR_KV_UNAVAILABLE')
    }
    await context.connectA(true)
    assert.equal(await a.text('k'), 'new')
    const outcome: unknown = await context.drive(asked).catch(codeOf)
    if (outcome !== 'ERR_KV_UNAVAILABLE') {
      const value: unknown = Reflect.get(Object(outcome), 'value')
      assert.ok(value instanceof Uint8Array)
      assert.equal(new TextDecoder().decode(value), 'new')
    }
  }),
  keyValueCase('cut off: stale is old at most, and never goes back', async (context) => {
    const { a, b } = context
    const seen = await a.put('k', '1')
    await context.connectA(false)
    await b.put('k', '2')
    const controller = new AbortController()
    const asked = a.state.get('k', { consistency: 'stale', signal: controller.signal })
    if (await context.settles(asked, 500)) {
      const outcome: unknown = await asked.catch(codeOf)
      if (outcome !== 'ERR_KV_UNAVAILABLE') {
        const modRevision: unknown = Reflect.get(Object(outcome), 'modRevision')
        assert.ok(typeof modRevision === 'bigint' && modRevision >= seen)
      }
    } else {
      controller.abort()
      assert.ok((await context.errorOf(asked)) instanceof Error)
    }
    await context.connectA(true)
    assert.equal(await a.text('k'), '2')
    assert.equal(await a.text('k', { consistency: 'stale' }), '2')
  }),
]

/** Counts the interrupted calls that definitely took effect, and those that may have. */
interface Tally {
  acknowledged: number
  unknown: number
}

/** Disconnects the first client at a different moment in each round, then reconnects it. */
async function interrupt(context: KeyValueContext, round: number): Promise<void> {
  // Disconnect immediately, after some microtasks, after an event loop turn or after a delay.
  if (round % 3 === 0) for (let left = round / 3; left > 0; left--) await Promise.resolve()
  else if (round % 3 === 1) await turn()
  else await context.elapse(round)
  await context.connectA(false)
  if (round % 4 === 0) await context.elapse(10 * round)
  await context.connectA(true)
}

async function restart(context: KeyValueContext, round: number): Promise<void> {
  if (round % 2 === 0) for (let left = round / 2; left > 0; left--) await Promise.resolve()
  else await context.elapse(round)
  await context.restart()
}

/** Tallies a call as acknowledged, definitely not executed, or unknown. */
async function count(
  context: KeyValueContext,
  asked: Promise<{ readonly succeeded: boolean }>,
  tally: Tally,
): Promise<void> {
  try {
    const { succeeded } = await context.drive(asked)
    if (succeeded) tally.acknowledged++
  } catch (error) {
    if (codeOf(error) === 'ERR_KV_UNAVAILABLE') return
    assertFields(error, { code: 'ERR_KV_OUTCOME_UNKNOWN' })
    tally.unknown++
  }
}

/** Increments a counter through a client that is disturbed each time. */
async function countDisturbed(
  context: KeyValueContext,
  disturb: (context: KeyValueContext, round: number) => Promise<void>,
): Promise<void> {
  const { a, b } = context
  const tally: Tally = { acknowledged: 0, unknown: 0 }
  for (let round = 0; round < 36; round++) {
    const found = await a.get('count')
    const value = found === undefined ? 0 : Number(new TextDecoder().decode(found.value))
    const compare = [{ key: 'count', modRevision: found?.modRevision ?? 0n }]
    const asked = a.state.transact({ compare, success: [put('count', `${value + 1}`)] })
    asked.catch(() => {}) // counted below
    await disturb(context, round)
    await count(context, asked, tally)
  }
  const total = Number((await b.text('count')) ?? '0')
  const { acknowledged, unknown } = tally
  assert.ok(acknowledged <= total, `${acknowledged} acknowledged, ${total} executed`)
  assert.ok(total <= acknowledged + unknown, `${total} executed, ${acknowledged} acknowledged`)
}

const once = [
  keyValueCase('a compare and set around a cut is executed at most once', async (context) => {
    await countDisturbed(context, interrupt)
  }),
  keyValueCase('a compare and set around a restart is executed at most once', async (context) => {
    await countDisturbed(context, restart)
  }),
  keyValueCase('a put around a cut makes one revision, once', async (context) => {
    const { a, b } = context
    const log = await b.watchFromNow(ALL)
    const outcomes: string[] = []
    for (let round = 0; round < 36; round++) {
      const asked = a.state.transact(unconditional('k', `${round}`))
      asked.catch(() => {}) // checked below
      await interrupt(context, round)
      const tally: Tally = { acknowledged: 0, unknown: 0 }
      await count(context, asked, tally)
      outcomes.push(tally.acknowledged > 0 ? 'once' : tally.unknown > 0 ? 'unknown' : 'never')
    }
    await log.until(await a.put('end'))
    for (const [round, outcome] of outcomes.entries()) {
      const times = log.lines.filter((line) => line.endsWith(` k=${round}`)).length
      const possible = { once: [1], unknown: [0, 1], never: [0] }[outcome]
      assert.ok(possible?.includes(times), `round ${round}: ${outcome}, executed ${times} times`)
    }
    await log.stop()
  }),
  keyValueCase(
    'what was acknowledged is not executed again by a later connection',
    async (context) => {
      const { a, b } = context
      const first = await a.put('k', 'first')
      const second = await b.put('k', 'second')
      for (let round = 0; round < 4; round++) {
        await context.connectA(false)
        await context.elapse(500)
        await context.connectA(true)
        await a.get('k')
      }
      await context.restart()
      assert.equal(second, first + 1n)
      assert.equal(await b.text('k'), 'second')
      assert.equal((await a.range(ALL)).revision, second)
    },
  ),
]

const restarts = [
  keyValueCase('a restart keeps keys, revisions and the past', async (context) => {
    const { a, b, c } = context
    const one = await a.put('k', '1')
    const two = await b.write(put('k', '2'), put('other', '2'))
    const three = await c.delete({ key: 'other' })
    await context.restart()
    for (const client of [a, b, c]) {
      assert.deepEqual(await client.lines(), ['k=2'])
      assert.deepEqual(await client.lines({ revision: one }), ['k=1'])
      assert.deepEqual(await client.lines({ revision: two }), ['k=2', 'other=2'])
      const { createRevision, modRevision } = (await client.get('k')) ?? {}
      assert.deepEqual([createRevision, modRevision], [one, two])
    }
    assert.equal(await b.put('k', '3'), three + 1n)
  }),
  keyValueCase('a restart keeps what is compacted compacted', async (context) => {
    const { a } = context
    const one = await a.put('k', '1')
    const compactRevision = await a.put('k', '2')
    await a.put('k', '3')
    await context.compact(compactRevision)
    await context.restart()
    const error = await context.errorOf(a.state.get('k', { revision: one }))
    assertFields(error, { code: 'ERR_KV_COMPACTED', compactRevision })
    assert.equal(await a.text('k', { revision: compactRevision }), '2')
  }),
  keyValueCase('a client that is cut off stays so over a restart', async (context) => {
    const { a, b } = context
    await context.connectA(false)
    await b.put('k', '1')
    await context.restart()
    const revision = await b.put('k', '2')
    const controller = new AbortController()
    const asked = a.state.get('k', { signal: controller.signal })
    if (await context.settles(asked, 500)) {
      await context.rejectsWithCode(asked, 'ERR_KV_UNAVAILABLE')
    } else {
      controller.abort()
      assert.ok((await context.errorOf(asked)) instanceof Error)
    }
    await context.connectA(true)
    assert.equal((await a.get('k'))?.modRevision, revision)
  }),
]

const closing = [
  keyValueCase(
    'a watch that is read when its client is closed ends as a loop does',
    async (context) => {
      const { a, b } = context
      const revision = await b.put('k', '1')
      const [idle, busy] = [await a.watchFromNow(ALL), a.watch(ALL, { from: revision })]
      await busy.until(revision)
      await context.connectA(false)
      const cutOff = a.watch(ALL)
      await context.close(0)
      for (const log of [idle, busy, cutOff]) assert.equal(await log.ended(), undefined)
      assert.deepEqual(busy.lines, [`${revision} k=1`])
    },
  ),
  keyValueCase('closed: ERR_KV_CLOSED from every call; the others go on', async (context) => {
    const { a, b } = context
    await a.put('k', '1')
    await context.close(0)
    await context.close(0)
    const { state } = a
    for (const call of [
      state.get('k'),
      state.range(ALL),
      state.transact(unconditional('k', '2')),
      state.grant(KV_TTL_MS_MIN),
      state.keepAlive(1n),
      state.revoke(1n),
    ]) {
      await context.rejectsWithCode(call, 'ERR_KV_CLOSED')
    }
    assertFields(await a.watch(ALL).ended(), { code: 'ERR_KV_CLOSED' })
    assert.equal(await b.text('k'), '1')
    await b.put('k', '3')
  }),
  keyValueCase('a call that waits when its client is closed ends', async (context) => {
    const { a, b } = context
    await context.connectA(false)
    const asked = [
      a.state.get('k'),
      a.state.transact(unconditional('k', '1')),
      a.state.grant(KV_TTL_MS_MIN),
    ]
    const outcomes = Promise.all(asked.map(async (call) => codeOf(await context.errorOf(call))))
    await context.close(0)
    for (const code of await outcomes) assert.ok(CODES_WHEN_CLOSED.includes(String(code)))
    await b.put('k', '2')
    await context.elapse(1_000)
    const possible = (await outcomes)[1] === 'ERR_KV_OUTCOME_UNKNOWN' ? ['1', '2'] : ['2']
    assert.ok(possible.includes((await b.text('k')) ?? ''))
  }),
  keyValueCase(
    'a transaction under way when its client is closed is not denied',
    async (context) => {
      const { a, b, c } = context
      for (const [index, client] of [a, b].entries()) {
        const asked = client.state.transact(unconditional(`k${index}`, '1'))
        asked.catch(() => {}) // checked below
        for (let left = index; left > 0; left--) await Promise.resolve()
        await context.close(index)
        const outcome: unknown = await context.drive(asked).catch(codeOf)
        await context.elapse(1_000)
        const isThere = (await c.get(`k${index}`)) !== undefined
        if (outcome === 'ERR_KV_OUTCOME_UNKNOWN') continue
        const isRefused = CODES_WHEN_CLOSED.includes(String(outcome))
        assert.equal(isThere, !isRefused, `${String(outcome)}, but ${isThere ? '' : 'not '}there`)
      }
    },
  ),
]

/** The errors with which pending calls may fail when their client is closed. */
const CODES_WHEN_CLOSED = ['ERR_KV_CLOSED', 'ERR_KV_UNAVAILABLE', 'ERR_KV_OUTCOME_UNKNOWN']

export const faultCases: readonly ComplianceCase<KeyValueStateSetup>[] = [
  ...aborts,
  ...unconnected,
  ...once,
  ...restarts,
  ...closing,
]
