import { expect, it } from 'vitest'
import { clock, GUEST_VM, makeWorld, until, VM } from './gateway-kit.ts'

it('a gateway distinguishes a new boot from a takeover, and detects a missing host', async () => {
  const world = await makeWorld()
  const { gateway, booted } = await world.gateway()
  const from = { fencing: 1n, counter: 1 }
  const boots: number[] = []
  for (const activation of [{ fencing: 1n }, { fencing: 2n, from }, { fencing: 3n }]) {
    await until('it has no host', () => !gateway.reaches(VM))
    await using host = await world.host(`host-${activation.fencing}`)
    await host.activate(activation)
    await until('it has a host', () => gateway.reaches(VM))
    boots.push(booted.length)
  }
  expect(boots).toEqual([0, 0, 1])
})

it.each(['process', 'machine'])('an idle guest is silent since its %s failed', async (failed) => {
  const world = await makeWorld()
  const waits: number[] = []
  let failedAt: number | undefined
  const { gateway } = await world.gateway('gateway', [GUEST_VM], {
    silentSince: (node) => (failed === 'machine' && node === 'former' ? failedAt : undefined),
    resumed: (_, { waitedMs }) => waits.push(waitedMs),
  })
  const [former, next] = [await world.host('former'), await world.host('next')]
  await former.activate({ fencing: 1n })
  former.hold()
  former.capture()
  former.release(1)
  const idleUntil = clock.now() + 100
  await until('the guest has been idle', () => clock.now() > idleUntil)
  failedAt = clock.now()
  if (failed === 'process') {
    await former[Symbol.asyncDispose]()
    await until('it has no host', () => !gateway.reaches(VM))
  }
  await next.activate({ fencing: 2n, from: { fencing: 1n, counter: 1 } })
  next.open()
  await until('the takeover is measured', () => waits.length > 0)
  expect(waits[0]).toBeLessThanOrEqual(clock.now() - failedAt)
})
