import { afterEach, describe, expect, it } from 'vitest'
import { NotKeeperError, PrimaryState } from '../../src/index.ts'
import type { Replica } from '../../src/replica/replica.ts'
import { TestGroup, type TestGroupInit } from '../client/group-kit.ts'
import { put, transact } from '../core/state/state-kit.ts'

const POLL = { type: 'poll', range: { prefix: '' }, from: 99n, waitMs: 60_000 } as const
const never = (): AbortSignal => new AbortController().signal

let groups: AsyncDisposableStack = new AsyncDisposableStack()

afterEach(async () => {
  await groups.disposeAsync()
  groups = new AsyncDisposableStack()
})

async function begun(init: TestGroupInit): Promise<TestGroup> {
  return groups.use(await TestGroup.begin({ clients: 0, ...init }))
}

function keeperOf({ servers }: TestGroup, index = 0): Replica {
  const replica = servers[index]?.replica
  if (replica === undefined) throw new Error('no keeper')
  return replica
}

async function write(group: TestGroup, key: string): Promise<void> {
  const { client } = group.node(0)
  await group.drive(client.transact({ compare: [], success: [put(key)] }))
}

describe('a replica', () => {
  it('leads at once if no other member could', async () => {
    const group = groups.use(new TestGroup({ servers: 1, clients: 0 }))
    const [server] = group.servers
    if (server === undefined) throw new Error('no server')
    await group.start(server)
    // No election could finish this soon.
    await group.until(() => keeperOf(group).server.isInCharge, 50)
    expect(keeperOf(group).server.leader).toBe(server.name)
    expect(keeperOf(group).view()).toMatchObject({ leader: server.name, revision: 0n })
  })

  it('waits for an election where others could lead', async () => {
    const group = groups.use(new TestGroup({ servers: 2, clients: 0 }))
    for (const server of group.servers) await group.start(server)
    await group.elapse(50)
    expect(group.leader).toBeUndefined()
    await group.until(() => group.leader !== undefined)
  })

  it('recovers everything acknowledged after a restart', async () => {
    const group = await begun({ servers: 1 })
    await write(group, 'a')
    const [server] = group.servers
    if (server === undefined) throw new Error('no server')
    await group.kill(server)
    await group.start(server)
    await group.until(() => keeperOf(group).server.isInCharge)
    const { items } = keeperOf(group).state.range({ prefix: '' }, { limit: 10 })
    expect(items.map(({ key }) => key)).toEqual(['a'])
  })

  it('captures everything acknowledged earlier, even if it is not applied yet', async () => {
    const group = await begun({ servers: 3 })
    const follower = group.servers.findIndex((server) => server !== group.leader)
    const replica = keeperOf(group, follower)
    await write(group, 'a')
    const parts = await group.drive(replica.capture())
    const state = new PrimaryState()
    state.restore(Buffer.concat([...parts]))
    expect(state.range({ prefix: '' }, { limit: 10 }).items.map(({ key }) => key)).toEqual(['a'])
  })
})

describe('a replica without a majority', () => {
  it('captures nothing, and waits until the caller aborts', async () => {
    const group = await begun({ servers: 3 })
    const [one, ...others] = group.servers
    for (const server of others) await group.kill(server)
    const late = new AbortController()
    const captured = expect(one?.replica?.capture({ signal: late.signal })).rejects.toThrow('late')
    await group.elapse(500)
    late.abort(new Error('late'))
    await captured
  })
})

describe('a replica whose disk fails', () => {
  it('stops leading, and others take over', async () => {
    const group = await begun({ servers: 3, clients: 1 })
    const failing = group.leader
    if (failing === undefined) throw new Error('no leader')
    await write(group, 'a')
    failing.disk.fail()
    expect(failing.replica?.server.isInCharge).toBe(false)
    expect(failing.replica?.server.leader).toBeUndefined()
    await group.until(() => group.leader !== undefined)
    await write(group, 'b')
    expect(group.leader).not.toBe(failing)
    // None of its timers acts after the stop.
    await group.elapse(10_000)
  })
})

describe('requests to a replica', () => {
  it('are answered when they are applied', async () => {
    const group = await begun({ servers: 1 })
    const replica = keeperOf(group)
    const [opened] = await group.drive(
      replica.server.ask([{ type: 'open-session' }], { signal: never() }),
    )
    if (opened?.type !== 'session') throw new Error('no session')
    const { session } = opened
    const operation = transact(put('a'))
    const request = { type: 'execute', session, sequence: 1, answeredBelow: 1, operation } as const
    const [answer] = await group.drive(replica.server.ask([request], { signal: never() }))
    expect(answer).toMatchObject({ type: 'result', result: { succeeded: true, revision: 1n } })
  })

  it('are not accepted if they are already aborted', async () => {
    const group = await begun({ servers: 1 })
    const reason = new Error('too late')
    const asked = keeperOf(group).server.ask([{ type: 'members' }], {
      signal: AbortSignal.abort(reason),
    })
    await expect(asked).rejects.toBe(reason)
  })

  it('reject with the reason when aborted, and leak nothing', async () => {
    const group = await begun({ servers: 1 })
    const given = new AbortController()
    const asked = keeperOf(group).server.ask([POLL], { signal: given.signal })
    const reason = new Error('no more')
    given.abort(reason)
    await expect(asked).rejects.toBe(reason)
    await write(group, 'a') // nobody waits for its change
  })

  it('that are pending when it stops are told that it is no longer a replica', async () => {
    const group = await begun({ servers: 1 })
    const replica = keeperOf(group)
    const asked = replica.server.ask([POLL], { signal: never() })
    const told = expect(asked).rejects.toThrow(NotKeeperError)
    await replica.stop()
    await told
    await replica.stop()
  })

  it("are answered on timeout by the replica's own timer", async () => {
    const group = await begun({ servers: 1 })
    const poll = { ...POLL, waitMs: 2_000 }
    const begin = group.clock.now()
    const [answer] = await group.drive(keeperOf(group).server.ask([poll], { signal: never() }))
    expect(answer).toEqual({ type: 'changes', batches: [], next: 99n })
    const waited = group.clock.now() - begin
    expect(waited).toBeGreaterThanOrEqual(2_000)
    expect(waited).toBeLessThanOrEqual(2_200) // two poll intervals
  })
})

it('a stopped replica leaves no timer behind', async () => {
  const group = groups.use(new TestGroup({ servers: 1, clients: 0 }))
  const [server] = group.servers
  if (server === undefined) throw new Error('no server')
  const before = group.clock.pendingCount
  await group.start(server)
  await group.elapse(500)
  expect(group.clock.pendingCount).toBeGreaterThan(before)
  await keeperOf(group).stop()
  await group.elapse(500)
  expect(group.clock.pendingCount).toBe(before)
})
