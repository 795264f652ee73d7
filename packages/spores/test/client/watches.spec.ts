import type { NodeId, WatchBatch } from '@mycelium/interface'
import { describe, expect, it } from 'vitest'
import { POLL_EVERY_MS } from '../../src/constants.ts'
import { POLL_GRACE_MS, POLL_WAIT_MS } from '../../src/client/watch-poller.ts'
import type { PrimaryAnswer, PrimaryRequest } from '../../src/core/protocol/model.ts'
import { A, B, C, failed, ScriptedMembers, SELF } from './scripted-members.ts'

type Poll = Extract<PrimaryRequest, { type: 'poll' }>

/** Scripts members so that they hold long polls, and answer short ones with no changes. */
class PollReplica {
  readonly members: ScriptedMembers
  /** The pending polls, and the member that holds each. */
  readonly held: { readonly by: NodeId; readonly poll: Poll; answer(what: PrimaryAnswer): void }[] =
    []

  constructor(members: ScriptedMembers) {
    this.members = members
    members.script = (request, by) => {
      if (request.type !== 'poll' || request.waitMs === 0) return members.answer(request, by)
      return new Promise<PrimaryAnswer>((resolve) => {
        this.held.push({ by, poll: request, answer: resolve })
      })
    }
  }

  /** Answers the newest poll with one change of this revision. */
  tell(revision: bigint): void {
    const change = { key: 'k' }
    const batches = [{ revision, changes: [change] }]
    this.held.pop()?.answer({ type: 'changes', batches, next: revision + 1n })
  }
}

async function begun(init = {}): Promise<ScriptedMembers> {
  const members = new ScriptedMembers(init)
  await members.drive(members.put('first'))
  return members
}

function iteratorOf(members: ScriptedMembers, from?: bigint): AsyncIterator<WatchBatch> {
  const options = from === undefined ? {} : { from }
  return members.client.watch({ prefix: '' }, options)[Symbol.asyncIterator]()
}

describe('a watch', () => {
  it('long-polls one member, and stays with it while it works', async () => {
    await using members = await begun()
    const replica = new PollReplica(members)
    const watch = iteratorOf(members)
    expect((await members.drive(watch.next())).value).toEqual({ revision: 1n, changes: [] })
    const asked: NodeId[] = []
    for (let revision = 2n; revision < 8n; revision++) {
      const next = watch.next()
      await members.elapse(5)
      expect(replica.held).toHaveLength(1)
      expect(replica.held[0]?.poll).toMatchObject({ from: revision, waitMs: POLL_WAIT_MS })
      asked.push(replica.held[0]?.by ?? A)
      replica.tell(revision)
      expect((await members.drive(next)).value).toMatchObject({ revision })
    }
    expect(new Set(asked).size).toBe(1)
    await watch.return?.()
  })

  it('turns to its own replica when that becomes a voter under the same leader', async () => {
    await using members = new ScriptedMembers({}, [A, SELF])
    members.named = [A]
    await members.drive(members.put('first'))
    const replica = new PollReplica(members)
    const watch = iteratorOf(members)
    await members.drive(watch.next())
    await members.elapse(5)
    expect(replica.held.map(({ by }) => by)).toEqual([A])
    members.named = members.voters = [A, SELF]
    replica.tell(2n)
    await members.drive(watch.next())
    await members.elapse(5)
    expect(replica.held.map(({ by }) => by)).toEqual([SELF])
    await watch.return?.()
  })

  it('resumes at another member, from the same revision, when its member is lost', async () => {
    await using members = await begun()
    const replica = new PollReplica(members)
    const watch = iteratorOf(members)
    await members.drive(watch.next())
    const next = watch.next()
    await members.elapse(5)
    const first = replica.held.pop()?.by ?? A
    members.disconnect(first)
    await members.elapse(30)
    const second = replica.held[0]
    expect(second?.by).not.toBe(first)
    expect(second?.poll.from).toBe(2n)
    replica.tell(2n)
    expect((await members.drive(next)).value).toMatchObject({ revision: 2n })
    await watch.return?.()
  })

  it.each([
    ['is busy', failed({ code: 'busy' })],
    ['keeps nothing', failed({ code: 'not-leader' })],
    ['answers something else', { type: 'done' } as const],
  ])('resumes elsewhere when a member %s', async (_what, answer) => {
    await using members = await begun()
    const replica = new PollReplica(members)
    const watch = iteratorOf(members)
    await members.drive(watch.next())
    const next = watch.next()
    await members.elapse(5)
    const first = replica.held.pop()
    first?.answer(answer)
    await members.elapse(30)
    expect(replica.held).toHaveLength(1)
    expect(replica.held[0]?.by).not.toBe(first?.by)
    replica.tell(2n)
    await members.drive(next)
    await watch.return?.()
  })

  it('moves to another member when a response is overdue', async () => {
    await using members = await begun()
    const replica = new PollReplica(members)
    const watch = iteratorOf(members)
    await members.drive(watch.next())
    const next = watch.next()
    await members.elapse(POLL_WAIT_MS + POLL_GRACE_MS + 100)
    expect(replica.held).toHaveLength(2)
    expect(replica.held[0]?.by).not.toBe(replica.held[1]?.by)
    replica.tell(2n)
    await members.drive(next)
    await watch.return?.()
  })

  it.each([
    ['compacted', failed({ code: 'compacted', compactRevision: 9n }), { compactRevision: 9n }],
    ['denied', failed({ code: 'denied', reason: 'no' }), {}],
  ])('ends when it is %s', async (code, answer, fields) => {
    await using members = await begun()
    const replica = new PollReplica(members)
    const watch = iteratorOf(members)
    await members.drive(watch.next())
    const next = watch.next()
    await members.elapse(5)
    replica.held[0]?.answer(answer)
    const expected = { code: `ERR_KV_${code.toUpperCase()}`, ...fields }
    await expect(members.drive(next)).rejects.toMatchObject(expected)
  })

  it('stops polling when the reader returns or aborts, or the client closes', async () => {
    for (const way of ['return', 'abort', 'close'] as const) {
      await using members = await begun()
      const gone: NodeId[] = []
      const controller = new AbortController()
      for (const transport of members.network.transports) {
        if (transport.self === 'self') continue
        transport.addEventListener('message', () => {})
      }
      members.script = (request, by) => {
        if (request.type !== 'poll' || request.waitMs === 0) return members.answer(request, by)
        gone.push(by)
        return undefined
      }
      const { signal } = controller
      const watch = members.client.watch({ prefix: '' }, { signal })[Symbol.asyncIterator]()
      await members.drive(watch.next())
      await members.elapse(5)
      expect(gone).toHaveLength(1)
      if (way === 'return') await watch.return?.()
      else if (way === 'abort') controller.abort(new Error('never mind'))
      else await members.client.close()
      if (way === 'abort') await expect(watch.next()).rejects.toThrow()
      else expect(await watch.next()).toEqual({ value: undefined, done: true })
      await members.elapse(POLL_WAIT_MS)
      expect(gone).toHaveLength(1)
      await members.client.close()
      expect(members.clock.pendingCount).toBe(0)
    }
  })

  it('polls at a fixed interval if the member does not hold long polls', async () => {
    await using members = await begun()
    const watch = iteratorOf(members)
    await members.drive(watch.next())
    const next = watch.next()
    const before = members.heard.length
    await members.elapse(10 * POLL_EVERY_MS)
    expect(members.heard.length - before).toBeGreaterThanOrEqual(9)
    expect(members.heard.length - before).toBeLessThanOrEqual(11)
    next.catch(() => {})
  })
})

describe('watches beyond the long-poll limit', () => {
  it('poll together, in one message per interval', async () => {
    await using members = await begun({ pollsMax: 2 })
    const replica = new PollReplica(members)
    const watches = Array.from({ length: 10 }, () => iteratorOf(members))
    await members.drive(Promise.all(watches.map((watch) => watch.next())))
    const reads = watches.map((watch) => watch.next())
    await members.elapse(5 * POLL_EVERY_MS)
    expect(replica.held).toHaveLength(2)
    const before = members.heard.length
    await members.elapse(10 * POLL_EVERY_MS)
    const polls = members.heard.slice(before)
    expect(polls).toHaveLength(10)
    for (const { requests } of polls) expect(requests).toHaveLength(8)
    members.script = (request) => {
      const batches = [{ revision: 2n, changes: [{ key: 'k' }] }]
      return request.type === 'poll' && request.from === 2n
        ? { type: 'changes', batches, next: 3n }
        : { type: 'changes', batches: [], next: 3n }
    }
    for (const { answer } of replica.held) {
      answer({ type: 'changes', batches: [{ revision: 2n, changes: [{ key: 'k' }] }], next: 3n })
    }
    const found = await members.drive(Promise.all(reads))
    for (const { value } of found) expect(value).toMatchObject({ revision: 2n })
    await Promise.all(watches.map((watch) => watch.return?.()))
  })

  it("long-poll all the same at the client's own replica", async () => {
    await using members = new ScriptedMembers({ pollsMax: 2 }, [A, B, SELF])
    const replica = new PollReplica(members)
    const watches = Array.from({ length: 10 }, () => iteratorOf(members))
    await members.drive(Promise.all(watches.map((watch) => watch.next())))
    await members.elapse(1)
    expect(replica.held.map(({ by }) => by)).toEqual(watches.map(() => SELF))
    await Promise.all(watches.map((watch) => watch.return?.()))
  })

  it('take over the long-poll slot of a watch that ends', async () => {
    await using members = await begun({ pollsMax: 1 })
    const replica = new PollReplica(members)
    const [first, second] = [iteratorOf(members), iteratorOf(members)]
    await members.drive(Promise.all([first.next(), second.next()]))
    second.next().catch(() => {})
    await members.elapse(2 * POLL_EVERY_MS)
    expect(replica.held).toHaveLength(1)
    await first.return?.()
    await members.elapse(2 * POLL_EVERY_MS)
    expect(replica.held).toHaveLength(2)
    expect(new Set([A, B, C])).toContain(replica.held[1]?.by)
  })
})
