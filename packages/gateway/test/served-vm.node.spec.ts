import { expect, it } from 'vitest'
import { makeWorld, until, VM } from './gateway-kit.ts'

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
