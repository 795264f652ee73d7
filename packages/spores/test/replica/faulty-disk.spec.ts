import { describe, expect, it } from 'vitest'
import { DISK_HUNG_MS } from '../../src/replica/replica.ts'
import { statusOf } from '../../src/primary/primary-status.ts'
import { TestGroup } from '../client/group-kit.ts'
import { put } from '../core/state/state-kit.ts'

const write = (group: TestGroup, key: string, msMax = 100) =>
  group.drive(group.node(0).client.transact({ compare: [], success: [put(key)] }), msMax)

async function begun() {
  const group = await TestGroup.begin({ clients: 1 })
  await write(group, 'first', 5_000)
  const leader = group.leader!
  const [one, other] = group.servers.filter((server) => server !== leader)
  return { group, leader, followers: [one!, other!] as const }
}

describe('a leader whose disk hangs', () => {
  it('keeps responding, hands over within seconds, and catches up later', async () => {
    const { group, leader } = await begun()
    await using _ = group
    const resume = leader.disk.hang()
    await write(group, 'a')
    expect(await group.drive(group.node(0).client.get('a'), 100)).toMatchObject({ key: 'a' })
    await group.until(() => ![leader, undefined].includes(group.leader), 2_500)
    await write(group, 'b', 1_000)
    await group.until(() => statusOf(leader.replica!).logFault === 'hung', DISK_HUNG_MS - 1_500)
    expect(statusOf(leader.replica!)).toMatchObject({
      logFault: 'hung',
      message: '3 voters, 1 with a faulty disk, tolerates 0 more failures',
    })
    resume()
    await group.elapse(1_000)
    expect(statusOf(leader.replica!).logFault).toBeUndefined()
    expect(leader.replica!.state.revision).toBe(group.leader!.replica!.state.revision)
  })

  it('lets no lease expire that is being renewed', async () => {
    const { group, leader } = await begun()
    await using _ = group
    const { client, leases } = group.node(0)
    const fencing = await group.drive(
      leases.acquire('vm', { ttlMs: 1_500, record: new Uint8Array() }),
    )
    const { leaseId } = await group.drive(client.grant(2_000))
    leader.disk.hang()
    await write(group, 'a', 60_000)
    for (let round = 0; round < 30; round++) {
      await group.elapse(600)
      await group.drive(client.keepAlive(leaseId), 1_000)
    }
    expect(group.leader).not.toBe(leader)
    expect(fencing.lost.aborted).toBe(false)
  })

  it('stays leader while the others lack a majority, and still renews leases', async () => {
    const { group, leader, followers } = await begun()
    await using _ = group
    const init = { ttlMs: 1_500, record: new Uint8Array() }
    const fencing = await group.drive(group.node(0).leases.acquire('vm', init))
    await group.kill(followers[0])
    await group.elapse(2_000)
    leader.disk.hang()
    await expect(write(group, 'a', 3 * DISK_HUNG_MS)).rejects.toThrow()
    await group.elapse(DISK_HUNG_MS)
    expect(group.leader).toBe(leader)
    expect(statusOf(leader.replica!).logFault).toBe('hung')
    expect(fencing.lost.aborted).toBe(false)
  })
})

it('a follower whose disk hangs reports it', async () => {
  const { group, leader, followers } = await begun()
  await using _ = group
  followers[0].disk.hang()
  await write(group, 'a')
  await group.until(() => statusOf(followers[0].replica!).logFault === 'hung', DISK_HUNG_MS + 500)
  expect(group.leader).toBe(leader)
})

it('a watch leaves a replica whose disk hangs', async () => {
  const { group, followers } = await begun()
  await using _ = group
  const [sick] = followers
  const { client } = group.nodes.find(({ name }) => name === sick.name)!
  const watch = client.watch({ key: 'a' })[Symbol.asyncIterator]()
  await group.drive(watch.next())
  await group.elapse(500)
  sick.disk.hang()
  await write(group, 'a')
  expect((await group.drive(watch.next(), 3_000)).value).toMatchObject({ changes: [{ key: 'a' }] })
})

describe('a disk that is reported as faulty', () => {
  it('makes an idle leader hand over, and is not counted as a spare vote', async () => {
    const { group, leader } = await begun()
    await using _ = group
    group.faulty.add(leader.name)
    await group.until(() => ![leader, undefined].includes(group.leader), 1_000)
    await group.elapse(2_050)
    for (const { replica } of group.servers)
      expect(statusOf(replica!).message).toMatch(/tolerates 0 more/)
  })

  it('causes no election where most disks are faulty', async () => {
    const { group, leader, followers } = await begun()
    await using _ = group
    const { term } = leader.replica!.raft.state
    group.faulty.add(leader.name).add(followers[0].name)
    await group.elapse(10_000)
    expect(leader.replica!.raft.state).toMatchObject({ role: 'leader', term })
  })
})
