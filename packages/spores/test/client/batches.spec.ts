/** Tests how a client batches its calls into messages. */
import { describe, expect, it } from 'vitest'
import { CALLS_WAITING_MAX, MESSAGE_BYTES_MAX, REQUESTS_MAX } from '../../src/constants.ts'
import { SESSION_WINDOW } from '../../src/core/client/client-session.ts'
import type { PrimaryAnswer } from '../../src/core/protocol/model.ts'
import { A, ScriptedMembers } from './scripted-members.ts'

/** Holds back the responses to executions and reads until `letGo` is called. */
function holding(members: ScriptedMembers): { letGo(): void } {
  const held: (() => void)[] = []
  members.script = async (request, by): Promise<PrimaryAnswer> => {
    if (request.type === 'execute' || request.type === 'range') {
      await new Promise<void>((resolve) => held.push(resolve))
    }
    return members.answer(request, by)
  }
  return {
    letGo: () => {
      for (const resolve of held.splice(0)) resolve()
    },
  }
}

describe('client calls', () => {
  it('made in one event loop turn are sent in one message', async () => {
    await using members = new ScriptedMembers()
    await members.drive(members.put('first'))
    await members.drive(Promise.all(Array.from({ length: 20 }, (_, at) => members.put(`k${at}`))))
    const sizes = members.messages('execute').map(({ requests }) => requests.length)
    expect(sizes).toEqual([1, 20])
  })

  it('need two messages first: to find the leader and to open a session', async () => {
    await using members = new ScriptedMembers()
    await members.drive(Promise.all([members.put('k'), members.put('l')]))
    const types = members.heard.map(({ requests }) => requests.map(({ type }) => type))
    expect(types).toEqual([['members'], ['open-session'], ['execute', 'execute']])
    expect(members.clock.now()).toBeLessThanOrEqual(1)
  })

  it('are batched while two messages are in flight, reads and writes separately', async () => {
    await using members = new ScriptedMembers()
    await members.drive(Promise.all([members.put('first'), members.client.get('first')]))
    const before = members.heard.length
    const { letGo } = holding(members)
    const calls: Promise<unknown>[] = []
    for (let turn = 0; turn < 5; turn++) {
      calls.push(members.put(`${turn}`), members.put(`${turn}`), members.client.get('k'))
      await members.elapse(1)
    }
    const sizes = (type: 'execute' | 'range'): readonly number[] =>
      members.heard
        .slice(before)
        .filter(({ requests }) => requests.some((one) => one.type === type))
        .map(({ requests }) => requests.length)
    expect(sizes('execute')).toEqual([2, 2])
    expect(sizes('range')).toEqual([1, 1])
    letGo()
    await members.elapse(0)
    expect(sizes('execute')).toEqual([2, 2, 6])
    expect(sizes('range')).toEqual([1, 1, 3])
    letGo()
    await members.drive(Promise.all(calls))
  })

  it('can have more messages in flight with a higher batchesMax', async () => {
    await using members = new ScriptedMembers({ batchesMax: 3 })
    await members.drive(members.put('first'))
    const { letGo } = holding(members)
    const calls: Promise<unknown>[] = []
    for (let turn = 0; turn < 5; turn++) {
      calls.push(members.put(`${turn}`))
      await members.elapse(0)
    }
    expect(members.messages('execute')).toHaveLength(1 + 3)
    letGo()
    await members.elapse(0)
    letGo()
    await members.drive(Promise.all(calls))
  })

  it('are split so that no message exceeds the size limit', async () => {
    await using members = new ScriptedMembers()
    await members.drive(members.put('first'))
    const value = 'v'.repeat(1_048_576)
    await members.drive(Promise.all([1, 2, 3, 4, 5].map((at) => members.put(`k${at}`, value))))
    const messages = members.messages('execute').slice(1)
    expect(messages.map(({ requests }) => requests.length)).toEqual([3, 2])
    for (const { bytes } of messages) expect(bytes).toBeLessThanOrEqual(MESSAGE_BYTES_MAX)
  })

  it('never have their size underestimated, even with maximum framing overhead', async () => {
    await using members = new ScriptedMembers()
    await members.drive(members.put('first'))
    // This maximizes the framing overhead: 128 one-byte keys, each with a lease.
    const value = new Uint8Array()
    const leaseId = 2n ** 64n - 1n
    const success = Array.from({ length: 128 }, () => ({
      type: 'put' as const,
      key: 'k',
      value,
      leaseId,
    }))
    const compare = success.map(({ key }) => ({ key, modRevision: leaseId }))
    const range = { start: 'k', end: 'l' }
    const failure = success.map(() => ({ type: 'delete' as const, range }))
    const calls = Array.from({ length: SESSION_WINDOW }, async () => {
      await members.client.transact({ compare, success, failure })
    })
    await members.drive(Promise.all(calls))
    for (const { bytes } of members.heard) expect(bytes).toBeLessThanOrEqual(MESSAGE_BYTES_MAX)
    const [message] = members.messages('execute').slice(1)
    const counted = (message?.requests.length ?? 0) * (64 + 4 * 128 + 128 * 3 * 24)
    expect(message?.bytes).toBeLessThanOrEqual(counted)
  })

  it(`are limited to ${REQUESTS_MAX} per message`, async () => {
    await using members = new ScriptedMembers()
    await members.drive(members.client.get('first'))
    const calls = Array.from({ length: REQUESTS_MAX + 1 }, () => members.client.get('k'))
    await members.drive(Promise.all(calls))
    const sizes = members.messages('range').map(({ requests }) => requests.length)
    expect(sizes).toEqual([1, REQUESTS_MAX, 1])
  })

  it(`have a window of ${SESSION_WINDOW} operations in flight`, async () => {
    await using members = new ScriptedMembers()
    await members.drive(members.put('first'))
    const { letGo } = holding(members)
    const calls = Array.from({ length: SESSION_WINDOW + 10 }, () => members.put('k'))
    await members.elapse(0)
    expect(members.requests('execute')).toHaveLength(1 + SESSION_WINDOW)
    members.script = undefined
    letGo()
    await members.drive(Promise.all(calls))
    const sequences = members.requests('execute').map(({ sequence }) => sequence)
    expect(sequences).toEqual(Array.from({ length: SESSION_WINDOW + 11 }, (_, at) => at + 1))
    const last = members.requests('execute').at(-1)
    expect(last?.answeredBelow).toBe(SESSION_WINDOW + 2)
  })

  it(`queue up to ${CALLS_WAITING_MAX}; one more fails at once as unavailable`, async () => {
    await using members = new ScriptedMembers()
    for (const name of [A, 'b', 'c'] as (typeof A)[]) members.disconnect(name)
    const calls = Array.from({ length: CALLS_WAITING_MAX }, () => members.client.get('k'))
    for (const call of calls) call.catch(() => {})
    const more = members.client.get('k')
    await expect(more).rejects.toMatchObject({ code: 'ERR_KV_UNAVAILABLE' })
    const writes = members.put('k') // another kind of call, with its own queue
    members.connect(A)
    await members.drive(Promise.all([...calls, writes]))
    await members.drive(members.client.get('k'))
  })

  it('free their queue slots when aborted while waiting', async () => {
    await using members = new ScriptedMembers()
    members.disconnect(A)
    members.disconnect('b' as typeof A)
    members.disconnect('c' as typeof A)
    for (let round = 0; round < 3; round++) {
      const controller = new AbortController()
      const { signal } = controller
      const calls = Array.from({ length: CALLS_WAITING_MAX }, () =>
        members.client.get('k', { signal }),
      )
      const outcomes = Promise.allSettled(calls)
      controller.abort(new Error(`round ${round}`))
      const reasons = (await outcomes).map((one) => 'reason' in one && String(one.reason))
      expect(new Set(reasons)).toEqual(new Set([`Error: round ${round}`]))
    }
    members.connect(A)
    await members.drive(members.client.get('k'))
    expect(members.requests('range')).toHaveLength(1)
  })

  it('are retried if their responses do not fit into one message', async () => {
    await using members = new ScriptedMembers()
    await members.drive(members.client.get('first'))
    const value = new Uint8Array(1_048_576)
    members.script = (request, by) => {
      const answer = members.answer(request, by)
      if (request.type !== 'range' || answer.type !== 'range' || !('key' in request.range)) {
        return answer
      }
      const { key } = request.range
      return { ...answer, items: [{ key, value, createRevision: 1n, modRevision: 1n }] }
    }
    const keys = Array.from({ length: 7 }, (_, at) => `k${at}`)
    const found = await members.drive(Promise.all(keys.map((key) => members.client.get(key))))
    expect(found.map((item) => item?.key)).toEqual(keys)
    const sizes = members.messages('range').map(({ requests }) => requests.length)
    expect(sizes).toEqual([1, 7, 4, 1])
  })
})
