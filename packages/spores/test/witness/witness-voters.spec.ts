/** Tests a pair of machines whose third voter is a witness. */
import { describe, expect, it } from 'vitest'
import { POLL_INTERVAL_MS } from '../../src/core/witness/witness-poller.ts'
import { WITNESS_AWAY_MS_MAX } from '../../src/core/witness/witness-offers.ts'
import { faultsOf } from '../../src/component/state/state-faults.ts'
import { pairWords } from '../../src/core/witness/status-words.ts'
import { statusOf } from '../../src/primary/primary-status.ts'
import { pathOf } from '../../src/witness/record-wire.ts'
import { expectNoWrite, planted, whole } from './pair-kit.ts'

describe('two machines get a witness as third voter', () => {
  it('that is not listed as a member, and is polled once a minute', async () => {
    const { garden, nas, leader } = await whole()
    expect(leader.life?.replica.view()).toMatchObject({ members: [{}, {}], votersWanted: 2 })
    const before = { ...nas.sent }
    await garden.run(POLL_INTERVAL_MS + 1_000)
    expect(nas.sent).toEqual({ ...before, read: before.read + 6 })
  })

  it('and know its latency at once', async () => {
    const garden = planted()
    garden.places[0].answerMs = 500
    for (const machine of garden.machines) machine.start()
    expect((await garden.whole()).leader.standing?.leaseTtlMs).toBe(5_000)
  })

  it('without calling it unmounted while its first record is being created', async () => {
    const garden = planted()
    const { unmountedAt } = garden.places[0]
    const limits = () => garden.machines.map(({ standing }) => standing?.limit?.why)
    // The second machine sees the record late.
    unmountedAt.add(garden.machines[1].node)
    for (const machine of garden.machines) machine.start()
    await garden.until('the offer', () => limits().includes('forming'))
    await garden.run(4_000)
    expect(limits()).toEqual(['forming', 'forming'])
    unmountedAt.clear()
    expect((await garden.whole()).leader.standing?.place).toBe('nas')
  })

  it.each([0, 300, 600, 1_200, 2_400])(
    'although the founder restarts %i ms after it has begun to create the first record',
    async (ms) => {
      const garden = planted()
      const [founder] = garden.machines
      garden.places[0].answerMs = 500
      for (const machine of garden.machines) machine.start()
      await garden.until('the offer', () => founder.standing?.limit?.why === 'forming')
      await garden.run(ms)
      founder.crash()
      await garden.run(1_000)
      founder.start()
      expect((await garden.whole()).leader.standing?.mayDie).toHaveLength(2)
    },
  )

  it('only when both run a version that supports it', async () => {
    const garden = planted()
    const [founder, other] = garden.machines
    other.isOld = true
    for (const machine of garden.machines) machine.start()
    await garden.run(20_000)
    expect(garden.voters).toEqual([founder.raftId])
    expect(garden.places[0].files.size).toBe(0)
    expect(founder.standing?.limit).toEqual({ why: 'unable', node: other.node })
    other.crash()
    other.isOld = false
    other.start()
    await garden.whole()
  })

  it.each([0, 1] as const)(
    'using the next witness, if machine %i has not mounted the first',
    async (at) => {
      const garden = planted()
      garden.places[0].unmountedAt.add(garden.machines[at].node)
      for (const machine of garden.machines) machine.start()
      await garden.until('it says why', () => garden.leader?.standing?.limit?.why === 'place-empty')
      expect((await garden.whole()).leader.standing?.place).toBe('bucket')
    },
  )

  it('once a witness that was full has free space', async () => {
    const garden = planted()
    for (const place of garden.places) place.weather = 'full'
    for (const machine of garden.machines) machine.start()
    await garden.until('it says why', () =>
      /full/.test(garden.leader?.standing?.limit?.error ?? ''),
    )
    garden.places[0].weather = 'well'
    await garden.whole()
  })

  it('that is replaced by a third machine, and by a new voter for another pair', async () => {
    const { garden, third, follower } = await whole({ hasSpare: true })
    garden.machines[2]?.start()
    await garden.until('three machines vote', () => garden.third === undefined)
    expect(garden.voters).toHaveLength(3)
    await garden.during(garden.bench(follower))
    await garden.whole()
    expect(garden.third).not.toBe(third)
    await garden.until('the learner knows', () => follower.standing?.mayDie.length === 2)
  })

  it('that is removed when the witness is no longer configured', async () => {
    const { garden, leader } = await whole()
    for (const machine of garden.machines) machine.places = []
    await garden.until('one decides', () => garden.voters.length === 1)
    await garden.writes(leader)
    expect(leader.standing).toBeUndefined()
  })
})

describe('when a machine fails', () => {
  it('the leader continues through a partition of any length, using two records', async () => {
    const { garden, leader, follower, third, records } = await whole()
    garden.world.network.partition([])
    await garden.writes(leader, 1_000)
    await expectNoWrite(garden, follower)
    expect(leader.standing).toMatchObject({ mayDie: [], limit: { why: 'alone' } })
    garden.world.network.heal()
    await garden.whole()
    expect([garden.third, records()]).toEqual([third, 3])
  })

  it.each(['leader', 'follower'] as const)('writes do not wait for a %s to stop', async (role) => {
    const scene = await whole()
    await scene[role].stop()
    await scene.garden.writes(role === 'leader' ? scene.follower : scene.leader, 300)
  })

  it('a machine that shuts down returns the vote first', async () => {
    const { garden, leader, follower } = await whole()
    follower.crash()
    await garden.run(5_000)
    garden.world.network.setFaults({ delayMsMin: 60, delayMsMax: 60 })
    follower.start()
    await garden.until('it is back', () => leader.standing?.limit?.why === 'catching-up')
    await garden.during(leader.stop())
    await garden.writes(follower)
  })

  it('the leader continues without a follower whose disk hangs', async () => {
    const { garden, leader, follower } = await whole()
    follower.isDiskStuck = true
    await garden.writes(leader, 3_000)
  })

  it('a leader whose disk hangs reports it, and the other machine continues', async () => {
    const { garden, leader, follower } = await whole()
    leader.isDiskStuck = true
    await garden.writes(follower, 3_000)
    const { node } = leader
    for (const { standing } of garden.machines) {
      expect(standing).toMatchObject({ mayDie: [node], limit: { why: 'disk-stuck', node } })
    }
  })

  it('a leader whose disk hangs renews leases until the witness lets it hand over', async () => {
    const { garden, nas, leader, follower } = await whole()
    const init = { ttlMs: 3_500, record: new Uint8Array() }
    const lease = await garden.during(follower.life!.leases.acquire('guest', init))
    nas.answerMs = 8_000
    leader.isDiskStuck = true
    await garden.until('it says why', () => leader.standing?.blockedBy === leader.node)
    expect(pairWords(follower.standing!)).toContain(
      `writes wait, because the disk of ${leader.node} hangs and ${follower.node} cannot use the`,
    )
    await garden.writes(follower)
    expect(lease.lost.aborted).toBe(false)
  })

  it('the pair waits for a hung machine that wrote alone and no longer leads', async () => {
    const { garden, leader, follower } = await whole()
    follower.crash()
    await garden.writes(leader)
    leader.isDiskStuck = true
    leader.process?.pause()
    await garden.run(3_000)
    leader.process?.resume()
    follower.start()
    await expectNoWrite(garden, follower)
    const { node } = leader
    expect(follower.standing).toMatchObject({ blockedBy: node, limit: { why: 'alone', node } })
    expect(faultsOf(statusOf(leader.life!.replica), node)).toContainEqual(
      expect.objectContaining({ name: 'state-blocked' }),
    )
    leader.isDiskStuck = false
    await garden.whole()
  })

  it('neither takes the vote after both were paused', async () => {
    const { garden, records } = await whole()
    for (const { process } of garden.machines) process?.pause()
    await garden.run(900)
    for (const { process } of garden.machines) process?.resume()
    await garden.run(2_000)
    expect(records()).toBe(1)
  })

  it('a returning machine waits for the one that wrote alone, and says since when', async () => {
    const { garden, leader, follower } = await whole()
    follower.crash()
    await garden.writes(leader)
    const since = leader.standing?.limit?.since ?? NaN
    leader.crash()
    follower.start()
    await expectNoWrite(garden, follower)
    expect(follower.standing?.limit).toEqual({ why: 'waiting', node: leader.node, since })
    follower.crash()
    leader.start()
    await garden.writes(leader)
  })

  it('either leads after a power cut, though nothing was written since they paired', async () => {
    const { garden, follower } = await whole({ loadMsMax: 1e9 })
    await garden.run(1_000)
    for (const machine of garden.machines) machine.crash()
    follower.start()
    await garden.until('it leads', () => garden.leader === follower, 10_000)
  })

  it('a holder whose disk was rolled back to before it took the vote does not write', async () => {
    const { garden, leader, follower } = await whole()
    await garden.run(1_000)
    const backup = leader.disk.backUp()
    await garden.run(1_000)
    follower.crash()
    await garden.writes(leader)
    leader.crash()
    leader.disk.restore(backup)
    leader.start()
    await expectNoWrite(garden, leader)
    expect(leader.standing?.limit?.why).toBe('behind')
  })

  it('a machine whose disk was restored from a backup does not take the vote', async () => {
    const { garden, leader, follower } = await whole()
    await garden.run(1_000)
    follower.crash()
    const backup = follower.disk.backUp()
    await garden.writes(leader)
    follower.start()
    await garden.whole()
    for (const machine of garden.machines) machine.crash()
    await garden.run(100) // A heartbeat that is still on its way would reveal the loss.
    follower.disk.restore(backup)
    follower.marks.clear()
    follower.start()
    await expectNoWrite(garden, follower)
    expect(follower.standing?.limit?.why).toBe('behind')
  })
})

describe('when the witness fails', () => {
  it.each(['away', 'full'] as const)('while it is %s, both nodes are needed', async (weather) => {
    const { garden, nas, leader, follower } = await whole()
    nas.weather = weather
    await garden.checkPlaces()
    await garden.writes(leader)
    const standing = { mayDie: [], limit: { why: `place-${weather}` } }
    expect(leader.standing).toMatchObject(standing)
    leader.crash()
    await expectNoWrite(garden, follower)
    expect(follower.standing).toMatchObject(standing)
    nas.weather = 'well'
    await garden.writes(follower, 3_000)
  })

  it('for only one machine, a check on the other shows it', async () => {
    const { garden, nas, leader, follower } = await whole()
    await garden.run(1_000)
    nas.unmountedAt.add(follower.node)
    await garden.checkPlaces([leader])
    const { node } = follower
    expect(leader.standing).toMatchObject({ mayDie: [node], limit: { why: 'place-empty', node } })
  })

  it('an unresponsive witness is not relied on', async () => {
    const { garden, nas, leader } = await whole()
    nas.answerMs = 3_600_000
    await garden.checkPlaces()
    expect(leader.standing?.limit?.why).toBe('place-away')
    nas.answerMs = 20
    await garden.whole()
  })

  it('a fully isolated machine does not report it as slow', async () => {
    const { garden, nas, leader } = await whole()
    garden.world.network.partition([])
    nas.answerMs = 8_000
    await garden.run(4_000)
    garden.world.network.heal()
    nas.answerMs = 20
    await garden.whole()
    expect(leader.standing?.leaseTtlMs).toBeUndefined()
  })

  it('the next witness takes over after ten minutes', async () => {
    const { garden, nas, leader } = await whole({ loadMsMax: 10_000 })
    nas.weather = 'away'
    await garden.run(WITNESS_AWAY_MS_MAX)
    expect(leader.standing).toMatchObject({ place: 'nas', mayDie: [] })
    await garden.whole(2 * POLL_INTERVAL_MS)
    expect(leader.standing?.place).toBe('bucket')
  })

  it.each(['leader', 'follower'] as const)(
    'a slow witness raises the required TTL, so that the %s keeps its lease',
    async (role) => {
      const { garden, nas, ...roles } = await whole()
      const { life } = roles[role]
      if (life === undefined) throw new Error('it does not run')
      nas.answerMs = 1_500
      await garden.checkPlaces()
      const ttlMs = roles[role].standing?.leaseTtlMs ?? 0
      expect(ttlMs).toBe(9_000)
      const lease = await garden.during(
        life.leases.acquire('guest', { ttlMs, record: new Uint8Array() }),
      )
      // Just before a renewal.
      await garden.run(ttlMs / 3 - 100)
      roles[role === 'leader' ? 'follower' : 'leader'].crash()
      await garden.run(2 * ttlMs)
      expect(lease.lost.aborted).toBe(false)
    },
  )

  it('a machine that boots before it is mounted writes nothing there, and waits', async () => {
    const { garden, nas, follower } = await whole()
    await garden.run(1_000)
    for (const machine of garden.machines) machine.crash()
    nas.unmountedAt.add(follower.node)
    follower.start()
    await expectNoWrite(garden, follower)
    expect(follower.standing?.limit?.why).toBe('place-empty')
    expect(nas.mountPointOf(follower.node).size).toBe(0)
    nas.unmountedAt.clear()
    await garden.writes(follower)
  })

  it('the vote holder recreates lost records within a minute', async () => {
    const { garden, nas, leader, follower, third } = await whole()
    follower.crash()
    await garden.writes(leader)
    leader.crash()
    leader.start()
    await garden.writes(leader)
    for (const number of [2, 3]) expect(nas.files.delete(pathOf(third, number))).toBe(true)
    await garden.run(POLL_INTERVAL_MS + 1_000)
    leader.crash()
    follower.start()
    await expectNoWrite(garden, follower)
  })

  it.each(['emptied', 'restored', 'scribbled on'])('if %s, it gets a new voter', async (how) => {
    const { garden, nas, leader, follower, third } = await whole()
    follower.crash()
    await garden.writes(leader)
    follower.start()
    await garden.whole()
    if (how === 'emptied') nas.files.clear()
    else if (how === 'restored') nas.files.delete(pathOf(third, 3))
    else nas.files.set(pathOf(third, 4), nas.files.get(pathOf(third, 2)) ?? new Uint8Array())
    await garden.checkPlaces()
    await garden.whole()
    expect(garden.third).not.toBe(third)
  })
})
