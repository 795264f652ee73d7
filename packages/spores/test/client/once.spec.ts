/** Tests that a client's retries execute an operation at most once. */
import type { NodeId } from '@mycelium/interface'
import { describe, expect, it } from 'vitest'
import { BATCH_TIMEOUT_MS, LEADER_SILENT_MS } from '../../src/client/batch-lane.ts'
import { CALL_TIMEOUT_MS, PAUSE_MS_MIN } from '../../src/constants.ts'
import type { PrimaryAnswer, PrimaryRequest } from '../../src/core/protocol/model.ts'
import { A, B, C, failed, ScriptedMembers, transacted } from './scripted-members.ts'

/** A client whose session is open. */
async function begun(init = {}): Promise<ScriptedMembers> {
  const members = new ScriptedMembers(init)
  await members.drive(members.put('first'))
  return members
}

/** Gives these responses to the next executions, one each, and then responds normally. */
function answerFirst(
  members: ScriptedMembers,
  ...answers: readonly (PrimaryAnswer | Error | undefined)[]
): void {
  const left = [...answers]
  members.script = (request, by) =>
    request.type === 'execute' && left.length > 0 ? left.shift() : members.answer(request, by)
}

function sequences(members: ScriptedMembers): readonly string[] {
  return members.requests('execute').map(({ session, sequence }) => `${session}/${sequence}`)
}

const sessionLost: PrimaryAnswer = {
  type: 'result',
  result: { type: 'refused', why: { code: 'session-lost' } },
}

describe('an operation is retried with the same sequence number', () => {
  it.each([
    ['a leader that lost', failed({ code: 'unknown' })],
    ['one that does not lead', failed({ code: 'not-leader' })],
    ['a busy one', failed({ code: 'busy' })],
    ['one that fails', new Error('it fails')],
  ])('after a failure response from %s', async (_what, answer) => {
    await using members = await begun()
    answerFirst(members, answer)
    await members.drive(members.put('k'))
    expect(sequences(members)).toEqual(['100/1', '100/2', '100/2'])
  })

  it('immediately, at the leader that a redirect names', async () => {
    await using members = await begun()
    members.leader = C
    const before = members.clock.now()
    await members.drive(members.put('k'))
    expect(members.messages('execute').map(({ by }) => by)).toEqual([A, A, C])
    expect(members.clock.now() - before).toBeLessThanOrEqual(1)
  })

  it('at the new leader, not the old one, when the connection is lost', async () => {
    await using members = await begun()
    answerFirst(members, undefined)
    const put = members.put('k')
    await members.elapse(1)
    members.leader = B
    const before = members.clock.now()
    members.disconnect(A)
    await members.drive(put)
    expect(members.messages('execute').map(({ by }) => by)).toEqual([A, A, B])
    expect(sequences(members)).toEqual(['100/1', '100/2', '100/2'])
    expect(members.clock.now() - before).toBeLessThanOrEqual(PAUSE_MS_MIN)
  })

  it('promptly, when the leader is silent and other members know a new one', async () => {
    await using members = await begun()
    members.script = (request, by) => (by === A ? undefined : members.answer(request, by))
    members.leader = B
    const before = members.clock.now()
    await members.drive(members.put('k'))
    expect(members.messages('execute').map(({ by }) => by)).toEqual([A, A, B])
    expect(members.clock.now() - before).toBeLessThanOrEqual(LEADER_SILENT_MS + PAUSE_MS_MIN)
  })

  it('after the batch timeout, when the response is lost on a live connection', async () => {
    await using members = await begun()
    answerFirst(members, undefined)
    const before = members.clock.now()
    await members.drive(members.put('k'))
    expect(sequences(members)).toEqual(['100/1', '100/2', '100/2'])
    expect(members.clock.now() - before).toBeGreaterThanOrEqual(BATCH_TIMEOUT_MS)
  })

  it('with backoff while the leader is busy', async () => {
    await using members = await begun()
    answerFirst(members, ...Array.from({ length: 6 }, () => failed({ code: 'busy' })))
    await members.drive(members.put('k'))
    const times = members
      .messages('execute')
      .slice(1)
      .map(({ at }) => at)
    const pauses = times.slice(1).map((at, index) => at - (times[index] ?? 0))
    expect(pauses).toHaveLength(6)
    for (const pause of pauses) expect(pause).toBeGreaterThanOrEqual(PAUSE_MS_MIN / 2)
  })
})

describe('a lost session', () => {
  it('is replaced, and operations known not to have run are retried in the new one', async () => {
    await using members = await begun()
    answerFirst(members, sessionLost, sessionLost)
    await members.drive(Promise.all([members.put('k'), members.put('l')]))
    expect(sequences(members)).toEqual(['100/1', '100/2', '100/3', '101/1', '101/2'])
  })

  it('reports an unknown outcome for an operation that may have run', async () => {
    await using members = await begun()
    answerFirst(members, failed({ code: 'unknown' }), sessionLost)
    const put = members.drive(members.put('k'))
    await expect(put).rejects.toMatchObject({ code: 'ERR_KV_OUTCOME_UNKNOWN' })
    members.script = undefined
    await members.drive(members.put('l'))
    expect(sequences(members)).toEqual(['100/1', '100/2', '100/2', '101/1'])
  })
})

describe('a call that times out', () => {
  it('fails as unavailable if it was never sent', async () => {
    await using members = new ScriptedMembers()
    for (const name of [A, B, C]) members.disconnect(name)
    const calls = [members.put('k'), members.client.get('k'), members.client.keepAlive(1n)]
    const outcomes = await members.drive(Promise.allSettled(calls))
    for (const outcome of outcomes) {
      expect(outcome).toMatchObject({ reason: { code: 'ERR_KV_UNAVAILABLE' } })
    }
    expect(members.clock.now()).toBeGreaterThanOrEqual(CALL_TIMEOUT_MS)
    expect(members.clock.now()).toBeLessThanOrEqual(CALL_TIMEOUT_MS + 5)
  })

  it.each([
    ['not-leader', failed({ code: 'not-leader' })],
    ['busy', failed({ code: 'busy' })],
  ])('fails as unavailable if every attempt was refused: %s', async (_code, answer) => {
    await using members = await begun({ timeoutMs: 500 })
    members.script = (request, by) =>
      request.type === 'execute' ? answer : members.answer(request, by)
    const put = members.drive(members.put('k'))
    await expect(put).rejects.toMatchObject({ code: 'ERR_KV_UNAVAILABLE' })
    expect(members.requests('execute').length).toBeGreaterThan(2)
  })

  it.each([
    ['is under way', [undefined]],
    ['was doubtful once', [failed({ code: 'unknown' }), ...busy(1_000)]],
  ])('has an unknown outcome if an attempt %s', async (_what, answers) => {
    await using members = await begun({ timeoutMs: 500 })
    answerFirst(members, ...answers)
    const put = members.drive(members.put('k'))
    await expect(put).rejects.toMatchObject({ code: 'ERR_KV_OUTCOME_UNKNOWN' })
  })

  it('sends a bounded number of requests meanwhile', async () => {
    await using members = new ScriptedMembers()
    members.leader = undefined
    const put = members.drive(members.put('k'))
    await expect(put).rejects.toMatchObject({ code: 'ERR_KV_UNAVAILABLE' })
    expect(members.heard.length).toBeGreaterThan(10)
    expect(members.heard.length).toBeLessThan(120)
  })

  it("counts as answered in the next request's answeredBelow", async () => {
    await using members = await begun({ timeoutMs: 500 })
    answerFirst(members, undefined)
    await members.drive(members.put('k').catch(() => {}))
    members.script = undefined
    await members.drive(members.put('l'))
    expect(members.requests('execute').at(-1)).toMatchObject({ sequence: 3, answeredBelow: 3 })
  })
})

function busy(count: number): readonly PrimaryAnswer[] {
  return Array.from({ length: count }, () => failed({ code: 'busy' }))
}

describe('an aborted call', () => {
  it('rejects with the reason, is not retried, and does not affect other calls', async () => {
    await using members = await begun()
    answerFirst(members, undefined)
    const controller = new AbortController()
    const reason = new Error('never mind')
    const [aborted, other] = [members.put('k', 'v', controller.signal), members.put('l')]
    await members.elapse(1)
    controller.abort(reason)
    await expect(aborted).rejects.toBe(reason)
    members.disconnect(A)
    members.leader = B
    await members.drive(other)
    const repeated = members.messages('execute').at(-1)?.requests as PrimaryRequest[]
    expect(repeated).toMatchObject([{ sequence: 3, answeredBelow: 3 }])
  })
})

describe('a member that sends a mismatched response', () => {
  it.each([
    ['to something else', { type: 'done' } as const],
    ['to a session', { type: 'session', session: 1 } as const],
  ])('gets the request again: %s', async (_what, answer) => {
    await using members = await begun()
    answerFirst(members, answer)
    await members.drive(members.put('k'))
    expect(sequences(members)).toEqual(['100/1', '100/2', '100/2'])
  })
})

describe('refusals', () => {
  it.each([
    ['denied', failed({ code: 'denied', reason: 'no' }), 'ERR_KV_DENIED'],
    ['full', refusal({ code: 'full' }), 'ERR_KV_FULL'],
    ['leases-full', refusal({ code: 'leases-full' }), 'ERR_KV_FULL'],
    ['too-large', refusal({ code: 'too-large' }), 'ERR_KV_TOO_LARGE'],
    [
      'lease-not-found',
      refusal({ code: 'lease-not-found', leaseId: 7n }),
      'ERR_KV_LEASE_NOT_FOUND',
    ],
  ])('of a write: %s', async (_why, answer, code) => {
    await using members = await begun()
    answerFirst(members, answer)
    await expect(members.drive(members.put('k'))).rejects.toMatchObject({ code })
  })

  it('leave the outcome unknown if an earlier attempt may have run', async () => {
    await using members = await begun()
    answerFirst(members, failed({ code: 'unknown' }), failed({ code: 'denied', reason: 'no' }))
    const put = members.drive(members.put('k'))
    await expect(put).rejects.toMatchObject({ code: 'ERR_KV_OUTCOME_UNKNOWN' })
  })

  it('for a missing lease fail a keep-alive, but not a revoke', async () => {
    await using members = await begun()
    const gone = failed({ code: 'lease-not-found', leaseId: 7n })
    members.script = (request, by) =>
      request.type === 'keep-alive' ? gone : members.answer(request, by)
    const kept = members.drive(members.client.keepAlive(7n))
    await expect(kept).rejects.toMatchObject({ code: 'ERR_KV_LEASE_NOT_FOUND', leaseId: 7n })
    answerFirst(members, refusal({ code: 'lease-not-found', leaseId: 7n }))
    await members.drive(members.client.revoke(7n))
  })
})

type Refusal = Extract<Extract<PrimaryAnswer, { type: 'result' }>['result'], { type: 'refused' }>

function refusal(why: Refusal['why']): PrimaryAnswer {
  return { type: 'result', result: { type: 'refused', why } }
}

describe('membership requests', () => {
  it('are answered by the leader, whose refusals are passed on', async () => {
    await using members = await begun()
    members.leader = B
    const view = await members.drive(members.client.ask({ type: 'members' }))
    expect(view).toMatchObject({ type: 'members' })
    const change = { type: 'promote', node: 'x' as NodeId } as const
    members.script = (request, by) =>
      request.type === 'change-members'
        ? failed({ code: 'refused', reason: 'unknown node' })
        : members.answer(request, by)
    const answer = await members.drive(members.client.ask({ type: 'change-members', change }))
    expect(answer).toEqual(failed({ code: 'refused', reason: 'unknown node' }))
  })

  it('report an unknown outcome for a change that gets no response', async () => {
    await using members = await begun({ timeoutMs: 500 })
    const change = { type: 'add', node: 'x' as NodeId } as const
    members.script = (request, by) =>
      request.type === 'change-members' ? undefined : members.answer(request, by)
    const asked = members.drive(members.client.ask({ type: 'change-members', change }))
    await expect(asked).rejects.toMatchObject({ code: 'ERR_KV_OUTCOME_UNKNOWN' })
  })
})

describe('a stale read', () => {
  it('goes to any one member, and to another if that one is behind', async () => {
    await using members = await begun()
    await members.drive(members.put('k'))
    const asked: NodeId[] = []
    members.script = (request, by) => {
      if (request.type !== 'range') return members.answer(request, by)
      asked.push(by)
      return { type: 'range', items: [], more: false, revision: asked.length === 1 ? 1n : 2n }
    }
    const options = { consistency: 'stale' } as const
    const { revision } = await members.drive(members.client.range({ prefix: '' }, options))
    expect(revision).toBe(2n)
    expect(new Set(asked).size).toBe(2)
    await members.drive(members.client.range({ prefix: '' }, options))
    expect(asked[2]).toBe(asked[1])
  })

  it('backs off and times out when all members are behind', async () => {
    await using members = await begun({ timeoutMs: 1_000 })
    const before = members.heard.length
    members.script = (request, by) =>
      request.type === 'range'
        ? { type: 'range', items: [], more: false, revision: 0n }
        : members.answer(request, by)
    const read = members.client.get('k', { consistency: 'stale' })
    await expect(members.drive(read)).rejects.toMatchObject({ code: 'ERR_KV_UNAVAILABLE' })
    expect(members.heard.length - before).toBeLessThan(150)
  })

  it('falls back to the leader for a revision that the member does not have', async () => {
    await using members = await begun()
    members.script = (request, by) =>
      request.type === 'range' && !request.isLinearizable
        ? failed({ code: 'future-revision', revision: 0n })
        : members.answer(request, by)
    const read = members.client.range({ prefix: '' }, { consistency: 'stale', revision: 1n })
    expect((await members.drive(read)).revision).toBe(1n)
  })
})

describe('options', () => {
  it.each([
    ['timeoutMs', 0],
    ['batchesMax', 0],
    ['batchesMax', 1.5],
    ['pollsMax', -1],
  ])('are refused if invalid: %s %d', (name, value) => {
    expect(() => new ScriptedMembers({ [name]: value })).toThrow(new RegExp(`^${name} must`))
  })
})

it('a closed client fails new calls as closed, and in-flight writes as unknown', async () => {
  const members = await begun()
  answerFirst(members, undefined)
  const put = members.put('k')
  await members.elapse(1)
  members.script = () => transacted(1n)
  const closing = members.client.close()
  await expect(put).rejects.toMatchObject({ code: 'ERR_KV_OUTCOME_UNKNOWN' })
  await closing
  await members.client.close()
  await expect(members.put('l')).rejects.toMatchObject({ code: 'ERR_KV_CLOSED' })
  expect(members.clock.pendingCount).toBe(0)
})
