/** How the active host keeps its guest's checkpoints within the target delay. */
import { randomFillSync } from 'node:crypto'
import { createRegion, PAGE_BYTES } from '@mycelium/ram'
import { expect, test } from 'vitest'
import { PAGES } from './memory-machine.ts'
import { makeNetwork } from './role-network.ts'
import { segmentOf } from './segments.ts'

const MEBIBYTE = 2 ** 20
const REQUEST = segmentOf({ from: 2, data: 100 })
const eventually = <Value>(read: () => Value) => expect.poll(read, { timeout: 30_000 })

/** Returns a pair whose next checkpoint is stuck, after `first` has reached the guest. */
async function stuckPair(first: Uint8Array) {
  const { world, outside } = await makeNetwork()
  world.config = { maxDelayMs: 50, ownPorts: [2_376] }
  world.newRegion = () => createRegion({ bytes: 8 * MEBIBYTE })
  const { active, standby } = await world.pair()
  const delivered: number[] = []
  active.machine.onDeliver = ({ length }) => void delivered.push(length)
  outside.bring(first)
  await eventually(() => delivered.splice(0)).toEqual([first.length])
  const blocked = active.block()
  await blocked.isReached
  const fillMemory = () => randomFillSync(active.machine.region.buffer, PAGES * PAGE_BYTES)
  return { world, outside, active, standby, delivered, blocked, fillMemory }
}

test('a guest with clients is paused at its limit, and its state survives a takeover', async () => {
  const { world, active, standby, blocked, fillMemory } = await stuckPair(REQUEST)
  fillMemory()
  await eventually(() => active.machine.isRunning).toBe(false)
  await eventually(() => active.host.stats()?.delay?.delayMs).toBeGreaterThan(50)
  expect(active.host.stats()?.delay).toMatchObject({ maxDelayMs: 50 })
  expect(active.host.stats()?.delay?.slowdown).toBeGreaterThan(0)
  const memory = Buffer.from(active.machine.region.buffer.subarray(PAGES * PAGE_BYTES))
  blocked.end()
  await active.until('the large checkpoint', () =>
    active.told('epoch').some(({ dirtyPages }) => dirtyPages > PAGES),
  )
  await active.shows(5)
  await eventually(() => active.machine.intensity).toBe(0)
  active.machine.die('SIGKILL')
  await world.takenOverBy(standby)
  expect(memory.equals(standby.machine.region.buffer.subarray(PAGES * PAGE_BYTES))).toBe(true)
})

test('a guest that only its operator talks to runs on, until a client comes', async () => {
  const own = segmentOf({ from: 2, to: 2_376, data: 100 })
  const { outside, active, blocked, fillMemory } = await stuckPair(own)
  fillMemory()
  await eventually(() => active.host.stats()?.pacing.level).toBeGreaterThan(0.01)
  const { count } = active.machine
  await eventually(() => active.machine.count).toBeGreaterThan(count + 10)
  expect(active.host.stats()?.delay?.delayMs).toBe(0)
  outside.bring(REQUEST)
  await eventually(() => active.machine.isRunning).toBe(false)
  blocked.end()
  await active.shows(5)
})

test('a paused guest resumes when its standby is lost', async () => {
  const { active, standby, blocked, fillMemory } = await stuckPair(REQUEST)
  fillMemory()
  await eventually(() => active.machine.isRunning).toBe(false)
  await standby.host.stop()
  blocked.end()
  await active.shows(5)
  await eventually(() => active.host.stats()?.delay).toBeUndefined()
})

test('a small request overtakes an upload, which arrives with later checkpoints', async () => {
  const { outside, delivered, blocked } = await stuckPair(REQUEST)
  const batch = Buffer.concat(Array.from({ length: 40 }, () => segmentOf({ from: 1, data: 1_448 })))
  for (let count = 0; count < 20; count++) outside.bring(batch)
  outside.bring(REQUEST)
  await eventually(() => delivered.at(-1)).toBe(REQUEST.length)
  const total = () => delivered.reduce((sum, bytes) => sum + bytes, 0)
  expect(total()).toBeLessThan(10 * batch.length)
  blocked.end()
  await eventually(total).toBe(20 * batch.length + REQUEST.length)
})
