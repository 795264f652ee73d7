/** Tests clients and leases while leaders fail. */
import type { Random } from '@mycelium/interface'
import { createSeededRandom } from '@mycelium/simulator'
import { describe, expect, it } from 'vitest'
import { TestGroup } from './group-kit.ts'

/** Clients must find a new leader within this time after its election. */
const FOUND_WITHIN_MS = 60

function codeOf(error: unknown): unknown {
  return error instanceof Error && 'code' in error ? error.code : error
}

/** Creates a key that nobody else creates, so a second execution would not succeed. */
async function create(group: TestGroup, index: number, key: string): Promise<unknown> {
  const { client } = group.node(index)
  try {
    const { succeeded } = await client.transact({
      compare: [{ key, modRevision: 0n }],
      success: [{ type: 'put', key, value: Buffer.from(key) }],
    })
    return succeeded ? 'created' : 'executed twice'
  } catch (error) {
    return codeOf(error)
  }
}

describe('after a leader fails', () => {
  it.each([1, 2, 3])('its clients soon find the next leader: seed %d', async (seed) => {
    await using group = await TestGroup.begin({ seed })
    await group.drive(Promise.all([0, 1, 2].map((index) => create(group, index, `first${index}`))))
    const { leader } = group
    if (leader === undefined) throw new Error('nobody leads')
    await group.kill(leader)
    const created = Promise.all([0, 1, 2].map((index) => create(group, index, `next${index}`)))
    await group.until(() => group.leader !== undefined)
    expect(group.leader).not.toBe(leader)
    const outcomes = await group.drive(created, FOUND_WITHIN_MS)
    expect(outcomes).toEqual(['created', 'created', 'created'])
  })

  it('a lease survives, and its link soon reconnects', async () => {
    await using group = await TestGroup.begin()
    const { leases } = group.node(0)
    const record = Buffer.from('r')
    const lease = await group.drive(leases.acquire('n', { ttlMs: 3_000, record }))
    const { leader } = group
    if (leader === undefined) throw new Error('nobody leads')
    await group.kill(leader)
    await group.until(() => group.leader !== undefined)
    await group.drive(lease.update(Buffer.from('s')), FOUND_WITHIN_MS)
    await group.elapse(10_000)
    expect(lease.lost.aborted).toBe(false)
    expect(Buffer.from((await group.drive(leases.read('n'))).record).toString()).toBe('s')
  })
})

/** Randomly kills and starts members, and disconnects clients. */
async function trouble(group: TestGroup, random: Random): Promise<void> {
  const [servers, clients] = [group.servers, group.nodes.slice(0, 3)]
  const server = servers[random.below(servers.length)]
  const client = clients[random.below(clients.length)]
  if (server === undefined || client === undefined) return
  const isDead = server.replica === undefined
  switch (random.below(4)) {
    case 0:
      if (isDead) await group.start(server)
      else if (servers.every(({ replica }) => replica !== undefined)) await group.kill(server)
      break
    case 1:
      group.cutOff(client.name)
      break
    default:
      group.connect(client.name)
      if (isDead) await group.start(server)
  }
}

describe('under crashes and partitions', () => {
  it.each([1, 2, 3, 4])('no write runs twice or is misreported: seed %d', async (seed) => {
    await using group = await TestGroup.begin({ seed, client: { timeoutMs: 3_000 } })
    const random = createSeededRandom(seed)
    const outcomes = new Map<string, unknown>()
    const running: Promise<void>[] = []
    for (let round = 0; round < 60; round++) {
      for (let index = 0; index < 3; index++) {
        const key = `${round}/${index}`
        running.push(create(group, index, key).then((outcome) => void outcomes.set(key, outcome)))
      }
      await group.elapse(random.below(40))
      if (random.below(3) === 0) await trouble(group, random)
    }
    for (const { name } of group.nodes) group.connect(name)
    for (const server of group.servers) if (server.replica === undefined) await group.start(server)
    await group.drive(Promise.all(running))
    const page = await group.drive(group.node(1).client.range({ prefix: '' }, { limit: 10_000 }))
    const there = new Set(page.items.map(({ key }) => key))
    const seen = new Set<unknown>()
    for (const [key, outcome] of outcomes) {
      seen.add(outcome)
      if (outcome === 'ERR_KV_OUTCOME_UNKNOWN') continue
      expect([key, outcome, there.has(key)]).toEqual([key, outcome, outcome === 'created'])
      if (outcome !== 'created') expect(outcome).toBe('ERR_KV_UNAVAILABLE')
    }
    expect(seen).toContain('created')
    expect(outcomes.size).toBe(180)
  })
})
