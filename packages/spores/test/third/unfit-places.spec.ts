/** Places that do not keep their word. */
import { describe, expect, it } from 'vitest'
import { LOOK_EVERY_MS } from '../../src/constants.ts'
import { pathOf } from '../../src/third/record-wire.ts'
import { expectNoWrite, type Scene, whole } from './pair-kit.ts'

describe('a place loses two records of a holder', () => {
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

  it('no gap stays when it fails while they are made again', async () => {
    const { garden, nas, leader, follower } = await lost()
    const { size } = nas.files
    nas.answerMs = 200
    await garden.until('one is there', () => nas.files.size > size, 2 * LOOK_EVERY_MS)
    nas.weather = 'away'
    await garden.run(500)
    nas.weather = 'well'
    await garden.run(5_000)
    expect(nas.files.size).toBe(size + 2)
    follower.start()
    await expectNoWrite(garden, follower)
    await garden.writes(leader)
  })

  it('the holder stops when it finds that the other has got in', async () => {
    const { garden, leader, follower } = await lost()
    garden.judge.expect = () => {} // the harm is done
    follower.start()
    await garden.writes(follower)
    await garden.checkPlaces()
    await expectNoWrite(garden, leader)
  })
})
