/** Witnesses that break their contract. */
import { describe, expect, it } from 'vitest'
import type { Machine } from '../../sim/pair/machine.ts'
import type { SimWitness } from '../../sim/pair/sim-witness.ts'
import { POLL_INTERVAL_MS } from '../../src/core/witness/witness-poller.ts'
import { pathOf } from '../../src/witness/record-wire.ts'
import { expectNoWrite, planted, type Scene, whole } from './pair-kit.ts'

describe('a witness loses two records of the vote holder', () => {
  async function lost(): Promise<Scene> {
    const scene = await whole({ loadMsMax: 1_000 })
    const { garden, nas, leader, follower, third } = scene
    await garden.run(2_000)
    follower.crash()
    await garden.writes(leader)
    leader.crash()
    leader.start()
    await garden.writes(leader)
    for (const number of [2, 3]) expect(nas.files.delete(pathOf(third, number))).toBe(true)
    garden.world.network.partition([])
    return scene
  }

  it('no gap remains if it fails while they are being recreated', async () => {
    const { garden, nas, leader, follower } = await lost()
    const { size } = nas.files
    nas.answerMs = 200
    await garden.until('one is there', () => nas.files.size > size, 2 * POLL_INTERVAL_MS)
    nas.weather = 'away'
    await garden.run(500)
    nas.weather = 'well'
    await garden.run(5_000)
    expect(nas.files.size).toBe(size + 2)
    follower.start()
    await expectNoWrite(garden, follower)
    await garden.writes(leader)
  })

  it('the holder stops writing when it finds that the other machine took the vote', async () => {
    const { garden, leader, follower } = await lost()
    garden.judge.expect = () => {} // the violation is expected
    follower.start()
    await garden.writes(follower)
    await garden.checkPlaces()
    await expectNoWrite(garden, leader)
  })
})

describe('one machine sees a separate copy of the witness', () => {
  function copy(nas: SimWitness, { node }: Machine): void {
    for (const [path, data] of nas.files) nas.mountPointOf(node).set(path, data)
    nas.unmountedAt.add(node)
  }

  it.each(['status', 'a restart'])('%s detects it, and the witness loses its vote', async (by) => {
    const { garden, nas, leader, follower, third } = await whole()
    for (const machine of garden.machines) machine.places = [nas]
    await garden.run(1_000)
    copy(nas, follower)
    if (by === 'status') {
      await garden.checkPlaces([leader])
      expect(leader.standing).toMatchObject({ mayDie: [], limit: { why: 'place-apart' } })
    } else {
      follower.crash()
      follower.start()
    }
    await garden.until('one decides', () => garden.third === undefined, 5_000)
    nas.unmountedAt.clear()
    await garden.whole()
    expect(garden.third).not.toBe(third)
  })

  it('the machine that detected it does not take the vote', async () => {
    const { garden, nas, follower } = await whole()
    await garden.run(1_000)
    copy(nas, follower)
    await garden.checkPlaces([follower])
    garden.world.network.partition([])
    await expectNoWrite(garden, follower)
  })

  it('if the copy is synchronised every second, the witness gets no vote', async () => {
    const garden = planted()
    const [[nas], [founder, other]] = [garden.places, garden.machines]
    for (const machine of garden.machines) {
      machine.places = [nas]
      machine.start()
    }
    for (let seconds = 0; seconds < 15; seconds++) {
      const before = new Map(nas.mountPointOf(other.node))
      await garden.run(seconds === 0 ? 0 : 1_000)
      for (const [path, data] of nas.mountPointOf(other.node)) {
        if (before.get(path) !== data) nas.files.set(path, data)
      }
      copy(nas, other)
      expect(garden.third).toBeUndefined()
    }
    expect(founder.standing?.limit?.why).toBe('place-apart')
  })

  it('if both machines continued, they report split brain, even after a restart', async () => {
    const { garden, nas, follower } = await whole()
    garden.judge.expect = () => {} // the violation cannot be prevented
    await garden.run(1_000)
    copy(nas, follower)
    garden.world.network.partition([])
    await garden.writes(follower)
    garden.world.network.heal()
    for (let lives = 0; lives < 2; lives++) {
      await garden.run(5_000)
      for (const machine of garden.machines) {
        expect(machine.standing).toMatchObject({ mayDie: [], limit: { why: 'split' } })
        machine.crash()
        machine.start()
      }
    }
  })
})
