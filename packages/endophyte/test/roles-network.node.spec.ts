/** Both roles with a network: real leases, channels and gateway, and no QEMU. */
import { setTimeout as delay, setImmediate as nextTurn } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { BUSY_PAUSES } from '../src/constants.ts'
import { TRANSFER_BYTES_MIN } from '../src/core/checkpoint/transfer-detector.ts'
import { frameOf } from './number-frames.ts'
import { makeNetwork } from './role-network.ts'

test('a takeover never rolls back released frames, and traffic continues', async () => {
  const { world, outside } = await makeNetwork()
  const { active, standby } = await world.pair()
  await active.until('frames', () => outside.seen.length > 5)
  outside.arrive(1)
  await active.until('a frame for the guest', () => active.machine.delivered.length > 0)
  let seenBefore = 0
  let loaded = 0
  standby.onEvent = (name) => {
    if (name !== 'takeover') return
    seenBefore = outside.seen.at(-1) ?? 0
    loaded = standby.machine.count
  }
  outside.arrive(2)
  await active.crash()
  outside.arrive(3)
  await standby.until('its takeover', () => standby.told('takeover').at(0))
  expect(loaded).toBeGreaterThanOrEqual(seenBefore)
  await standby.until('frames', () => (outside.seen.at(-1) ?? 0) > loaded + 5)
  const isGrowing = outside.seen.every((number, index) => number > (outside.seen[index - 1] ?? 0))
  expect(isGrowing, outside.seen.join()).toBe(true)
  // Frames that the guest may have missed are replayed in order.
  await standby.until('all frames', () => standby.machine.delivered.at(-1) === 3)
  expect(standby.machine.delivered.slice(-2)).toEqual([2, 3])
})

test('a guest regains its network after a failed migration', async () => {
  const { world, outside } = await makeNetwork()
  const { active, standby } = await world.pair()
  standby.onEvent = (name) => {
    if (name === 'takeover') standby.machine.die('SIGKILL')
  }
  await expect(active.host.handOver(standby.id)).rejects.toMatchObject({
    code: 'ERR_ENDOPHYTE_NOT_MOVED',
  })
  const { count } = active.machine
  outside.arrive(1)
  await active.until('a frame for the guest', () => active.machine.delivered.includes(1))
  await active.until('frames', () => (outside.seen.at(-1) ?? 0) > count + 5)
  const isGrowing = outside.seen.every((number, index) => number > (outside.seen[index - 1] ?? 0))
  expect(isGrowing, outside.seen.join()).toBe(true)
})

test('a host that a gateway fences stops its guest', async () => {
  const { world, outside } = await makeNetwork()
  const active = await world.active('a')
  await active.until('frames', () => outside.seen.length > 5)
  const other = await world.node('b')
  await other.port?.activate({ fencing: 1_000n })
  expect(await active.over()).toMatchObject({ code: 'ERR_ENDOPHYTE_LEASE_LOST' })
  expect(active.machine.isGone).toBe(true)
})

test('with unprotected: hold, no frame is released until a standby is in sync', async () => {
  const { world, outside } = await makeNetwork()
  world.config = { unprotected: 'hold' }
  const active = await world.active('a')
  await active.until('frames of the guest', () => active.machine.count > 50)
  expect(outside.seen).toEqual([])
  const standby = await world.standby('b')
  active.host.setPeers([standby.id])
  await active.until('frames outside', () => outside.seen.length > 50)
  expect(outside.seen[0]).toBe(1)
})

test('outgoing frames trigger a checkpoint sooner when the guest is idle', async () => {
  const { world } = await makeNetwork()
  world.config = { intervalMs: 500 }
  const { active } = await world.pair()
  const pauseMs = 20
  active.machine.onSave = () => delay(pauseMs)
  const rests = (): number[] => {
    const epochs = active.told('epoch').filter((epoch) => epoch.pauseMs >= pauseMs - 1)
    return epochs.slice(1).map(({ startedAt }, at) => startedAt - (epochs[at]?.startedAt ?? 0))
  }
  const busyMs = BUSY_PAUSES * (pauseMs - 1)
  await active.until('long rests', () => rests().length >= 6)
  expect(rests().at(-1)).toBeGreaterThan(busyMs)
  active.machine.isIdle = true
  await active.until('a short rest', () => (rests().at(-1) ?? Infinity) < busyMs)
})

test.each(['download', 'upload'])(
  "a busy guest's %s is checkpointed at the first gap in its frames",
  async (direction) => {
    const { world, outside } = await makeNetwork()
    world.config = { intervalMs: 2_000 }
    const { active } = await world.pair()
    const { machine } = active
    const pauseMs = 20
    const window = Array.from({ length: TRANSFER_BYTES_MIN / frameOf(0).length }, () => 0)
    machine.onSave = () => delay(pauseMs)
    // The guest sends nothing of its own, and each acknowledgement lets one window pass.
    machine.throttle = () => true
    machine.intensity = 1
    const pass = (): void => {
      if (direction === 'upload') outside.arrive(...window)
      machine.send(direction === 'upload' ? [0] : window)
    }
    active.host.addEventListener('epoch', pass)
    pass()
    const isShort = (): boolean => {
      const [before, last] = active.told('epoch').slice(-2)
      if (!before || !last || before.pauseMs < pauseMs - 1) return false
      return last.startedAt - before.startedAt < BUSY_PAUSES * (pauseMs - 1)
    }
    const first = active.told('epoch').length
    await active.until('a short rest', () => active.told('epoch').length > first + 8 && isShort())
  },
)

test('a transfer is watched for an idle guest once per checkpoint, not per frame', async () => {
  const { world } = await makeNetwork()
  world.config = { intervalMs: 2_000 }
  const { active } = await world.pair()
  const { machine } = active
  const window = Array.from({ length: TRANSFER_BYTES_MIN / frameOf(0).length }, () => 0)
  machine.onSave = () => delay(10) // Without a pause, a checkpoint would always be due at once.
  const surplus = (): number => machine.idleWatches.begun - active.told('epoch').length
  const [before, last] = [surplus(), active.told('epoch').length + 5]
  active.host.addEventListener('epoch', () => machine.send(window))
  machine.send(window)
  while (active.told('epoch').length < last) {
    machine.send([0])
    await nextTurn()
  }
  // The checkpoint of the latest watch has not arrived yet.
  expect(surplus() - before).toBeLessThanOrEqual(1)
  expect(machine.idleWatches.open).toBeLessThanOrEqual(1)
})
